package io.raftoral.workflow.internal.engine.request;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.proto.v1.WorkflowProto.DecideStep;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.StepDecision;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the command that retries or fails the waiting steps of an open run. It names the positions
 * of their timers and holds, so that it can never end a later wait.
 */
final class StepCommands {
  static final int MAX_NAMED_STEPS = 10;

  private StepCommands() {}

  static Command endBackoffs(
      StateReader reader,
      Runs runs,
      ClusterCapabilities capabilities,
      Request.DecideStep request,
      String requester,
      long nowMs) {
    String id = request.workflowId();
    RunInfo run = reader.info(id);
    if (run == null) {
      throw RequestErrors.unknownWorkflow(id);
    }
    DecideStep.Builder command =
        DecideStep.newBuilder()
            .setWorkflowId(id)
            .setRun(run.run())
            .setRequestId(request.requestId())
            .setBy(requester);
    StepDecision.Builder decision =
        StepDecision.newBuilder()
            .setEffect(request.step())
            .setAction(request.fail() ? StepAction.STEP_ACTION_FAIL : StepAction.STEP_ACTION_RETRY);
    if (!reader.request(run, request.requestId()).known()) {
      if (request.run() != Command.ANY_RUN && !reader.isContinuationOf(run, request.run())) {
        throw RequestErrors.runReplaced(id);
      }
      if (reader.status(run).ended()) {
        throw request.fail()
            ? new RefusedException(
                RefusedException.Code.RUN_ENDED,
                "workflow \""
                    + id
                    + "\" has ended, so no step is waiting; retryStep repeats a failed step with the same key")
            : RequestErrors.runEnded(id);
      }
      Bug bug = reader.head(run).requests().steps().getBug();
      if (bug.hasStep() && isNamed(bug.getStep().getEffect(), request)) {
        decision.setEffect(bug.getStep().getEffect()).setBug(bug);
        return new Command.DecideStep(nowMs, command.setDecision(decision).build());
      }

      WaitingCalls waiting = WaitingCalls.read(reader, runs, run);
      for (WaitingCalls.Call call : named(waiting, request)) {
        if (call.isHeld()) {
          capabilities.requireFormat(Format.ELEVENTH, "failing a step that a pause holds");
          decision.addHeld(
              StepDecision.Limit.newBuilder()
                  .setJournal(call.branch().label())
                  .setPosition(call.position()));
        }
      }
      FailedSteps failed = waiting.steps();
      List<FailedSteps.Call> calls =
          failed.calls.stream()
              .filter(call -> call.timer > 0 && isNamed(call.name(), request))
              .toList();
      Map<String, Long> limits = new TreeMap<>();
      calls.forEach(call -> limits.merge(call.journal.label(), call.timer, Math::max));
      limits.forEach((journal, position) ->
          decision.addLimits(
              StepDecision.Limit.newBuilder().setJournal(journal).setPosition(position)));
      if (!request.fail()) {
        for (FailedSteps.Call call : calls) {
          if (failed.checkRetry(call, request.confirmed(), nowMs)) {
            decision.setAction(StepAction.STEP_ACTION_REPEAT);
          }
        }
        calls.stream()
            .flatMap(call -> failed.expiryWarning(call, nowMs).stream())
            .distinct()
            .limit(MAX_NAMED_STEPS)
            .forEach(command::addWarnings);
      }
    }
    return new Command.DecideStep(nowMs, command.setDecision(decision).build());
  }

  private static boolean isNamed(String step, Request.DecideStep request) {
    return request.step().isEmpty() || request.step().equals(step);
  }

  /** A held step can be failed, but only the end of its pause starts it. */
  private static List<WaitingCalls.Call> named(WaitingCalls all, Request.DecideStep request) {
    String step = request.step();
    List<WaitingCalls.Call> waiting =
        all.calls().stream().filter(call -> request.fail() || !call.isHeld()).toList();
    List<WaitingCalls.Call> named =
        waiting.stream().filter(call -> isNamed(call.name(), request)).toList();
    if (named.isEmpty()) {
      throw RequestErrors.badRequest(
          "workflow \""
              + request.workflowId()
              + "\" has no step "
              + (step.isEmpty() ? "" : step + " ")
              + "that waits for a retry; "
              + (waiting.isEmpty()
                  ? "an attempt may be in flight, which raftoral workflow describe shows"
                  : "the waiting steps are "
                      + waiting.stream()
                          .map(WaitingCalls.Call::name)
                          .distinct()
                          .limit(MAX_NAMED_STEPS)
                          .toList()));
    }
    return named;
  }
}
