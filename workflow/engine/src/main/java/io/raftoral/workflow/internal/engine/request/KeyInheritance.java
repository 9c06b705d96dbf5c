package io.raftoral.workflow.internal.engine.request;

import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.proto.v1.WorkflowProto.RestartKeys;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.support.RestartWarnings;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Determines what a restart does to the operation keys of the failed steps that it repeats
 * (decision 0097). The client has chosen the position, and checked the other steps and runs.
 */
final class KeyInheritance {
  private final RunInfo source;
  private final long position;
  private final FailedSteps failed;

  /** The repeated calls that may have succeeded. */
  private final List<FailedSteps.Call> calls;

  KeyInheritance(StateReader reader, RunInfo source, long position) {
    this.source = source;
    this.position = position;
    failed = new FailedSteps(reader, source);
    calls =
        failed.calls.stream()
            .filter(call -> call.mayHaveSucceeded && call.drops(position, call.end))
            .toList();
  }

  /** Returns the warnings of an ordinary restart. */
  RestartKeys newKeys(RunHead head, Runs runs) {
    RestartKeys.Builder keys = RestartKeys.newBuilder();
    List<RunActivity> activities =
        head.isAsleep() ? head.activities() : runs.activities(source.run(), Integer.MAX_VALUE);
    activities.stream()
        .filter(activity -> activity.kind().equals(RestartWarnings.UNRECORDED))
        .map(activity -> RestartWarnings.unrecordedAttempt(source.workflowId(), activity.name()))
        .distinct()
        .limit(StepCommands.MAX_NAMED_STEPS)
        .forEach(message -> keys.addWarnings(FailedSteps.warning("the " + message)));
    calls.stream()
        .filter(call -> !failed.isCompensated(call))
        .map(FailedSteps.Call::name)
        .distinct()
        .limit(StepCommands.MAX_NAMED_STEPS)
        .forEach(name ->
            keys.addWarnings(
                FailedSteps.warning(
                    "the restart repeats step "
                        + name
                        + " with a new operation key, although its failed attempts in run "
                        + source.run()
                        + " may have succeeded; check that it does not take effect twice. Unlike restart, retryStep keeps the key")));
    return keys.build();
  }

  /**
   * Returns the keys for retrying a step.
   *
   * @throws RefusedException if a key cannot be kept
   */
  RestartKeys sameKeys(String step, boolean isConfirmed, RunHead head, Runs runs, long nowMs) {
    if (!List.of(RunStatus.FAILED, RunStatus.TIMED_OUT, RunStatus.CANCELLED)
        .contains(head.status())) {
      throw refusal("its status is " + head.status());
    }
    if (calls.stream().noneMatch(call -> step.isEmpty() || call.name().equals(step))) {
      throw refusal(
          "every attempt was rejected (notOn, notExecutedOn), and the service may have stored that response under the key");
    }
    boolean cancelled =
        head.status() == RunStatus.CANCELLED
            || head.requests().cancelReason() != null && !head.requests().timedOut();
    Map<BranchPath, InheritedKey> keys = new TreeMap<>();
    for (FailedSteps.Call call : calls) {
      if (cancelled && !call.first.tag().notes().hasCompensation()) {
        throw refusal("it was cancelled");
      }
      add(keys, keyOf(call, runs, nowMs));
      var _ = failed.checkRetry(call, isConfirmed, nowMs);
    }
    for (InheritedKey key : source.origin().inheritedKeys()) {
      if (failed.isUnused(key)) {
        add(
            keys,
            key.toBuilder()
                .setRestartPosition(position)
                .setFromPosition(Math.min(key.getFromPosition(), position + 1))
                .build());
      }
    }
    return RestartKeys.newBuilder()
        .addAllInherited(keys.values())
        .addAllWarnings(
            calls.stream()
                .flatMap(call -> failed.expiryWarning(call, nowMs).stream())
                .distinct()
                .limit(StepCommands.MAX_NAMED_STEPS)
                .toList())
        .build();
  }

  private void add(Map<BranchPath, InheritedKey> keys, InheritedKey key) {
    if (keys.put(BranchPath.ofLabel(key.getBranch()).withoutPositionsAfter(position), key)
        != null) {
      throw refusal("the branch of step " + key.getEffect() + " would resume with another step");
    }
  }

  private InheritedKey keyOf(FailedSteps.Call call, Runs runs, long nowMs) {
    String step = "step " + call.name();
    byte[] arguments = ((Outcome.EffectDone) call.first.outcome()).arguments();
    FailedCall recorded = call.recorded();
    if (call.lastAttempt().failureKind() == FailedCall.Kind.KIND_UNCERTAIN) {
      throw refusal(step + " is at-most-once, and may have succeeded");
    }
    if (call.lastGenerated > 0 && call.drops(position, call.lastGenerated)) {
      throw refusal("the times, IDs or computed values before " + step + " would change");
    }
    if (call.deadlineMs != 0 && !call.drops(position, call.first.position())) {
      throw refusal(
          "the total timeout of "
              + step
              + " cannot start again, because other steps ran between its attempts");
    }
    // With threads, a message during the first attempt moves its outcome away from the key's
    // position.
    if (recorded == null
        && (call.last.author().incarnation() == 0
            || !source.cooperative() && call.followsMessage)) {
      throw refusal("an older release has not recorded the key of " + step);
    }
    return InheritedKey.newBuilder()
        .setBranch(call.branch.label())
        .setRestartPosition(position)
        .setFromPosition(
            call.journal.equals(BranchPath.MAIN) ? Math.min(call.firstPosition(), position + 1) : 1)
        .setEffect(call.name())
        .setArguments(HexFormat.of().formatHex(arguments))
        .setKey(
            recorded == null
                ? runs.operationKey(source, call.branch, call.firstPosition())
                : recorded.getOperationKey())
        .setFirstUsedMs(failed.firstUsedMs(call, nowMs))
        .build();
  }

  /** Returns where in the main journal the total timeouts started that expire by {@code endMs}. */
  List<Long> timeoutStarts(long endMs) {
    return failed.calls.stream()
        .filter(call ->
            call.deadlineMs != 0
                && call.deadlineMs <= endMs
                && call.journal.equals(BranchPath.MAIN)
                && call.drops(position, call.first.position()))
        .map(call -> call.firstPosition() - 1)
        .toList();
  }

  private RefusedException refusal(String reason) {
    return RequestErrors.badRequest(RestartWarnings.notRetried(source.workflowId(), reason));
  }
}
