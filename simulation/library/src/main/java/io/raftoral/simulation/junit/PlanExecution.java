package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.faults.FaultTimeline.EventType;
import io.raftoral.simulation.faults.PlannedFault;
import io.raftoral.simulation.faults.PlannedFault.Action;
import io.raftoral.simulation.faults.PlannedFault.Trigger;
import io.raftoral.simulation.workflow.ExternalCalls;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Counts the events of one session, and fires the faults that a {@link FaultPlan} ties to them. */
final class PlanExecution {
  /** A client that tries four times always succeeds. */
  private static final int MAX_FAILED_CALLS = 3;

  /** By default, a step of an update handler has only three attempts. */
  private static final int MAX_FAILED_CALLS_OF_A_STEP_IN_AN_UPDATE = 2;

  /** No time is skipped while a task runs, so a longer delay would be slow to simulate. */
  private static final long MAX_TASK_DELAY_MS = 15_000;

  private static final class Site {
    final int number;
    int visits;

    Site(int number) {
      this.number = number;
    }
  }

  /** The calls that one step has made. */
  private static final class StepCalls {
    @Nullable EffectContext execution;
    int inExecution;
    int faults;
  }

  private final FaultList plan;
  private final ClusterControl control;
  private final FaultTimeline timeline;
  private final NodeFaults nodeFaults;
  private final Map<Trigger, Map<String, Site>> sites = new EnumMap<>(Trigger.class);

  /** By operation key. */
  private final Map<String, StepCalls> stepCalls = new HashMap<>();

  /** The request IDs of the updates that each workflow has received, and not answered. */
  private final Map<String, Set<String>> openUpdates = new HashMap<>();

  /** The node faults that the current event has triggered. */
  private final List<Runnable> due = new ArrayList<>();

  private int failedCalls;
  private boolean isArmed;

  PlanExecution(FaultList plan, World world, ClusterControl control, FaultTimeline timeline) {
    this.plan = plan;
    this.control = control;
    this.timeline = timeline;
    nodeFaults = new NodeFaults(world, control, timeline);
  }

  /** Sets whether events count, and trigger faults. */
  void setArmed(boolean armed) {
    isArmed = armed;
  }

  NodeFaults nodeFaults() {
    return nodeFaults;
  }

  /** Injects the node faults that are due. Called between two events. */
  void injectDueFaults() {
    while (!due.isEmpty()) {
      due.removeFirst().run();
    }
  }

  /** Counts a visit of a site, and returns the faults that it triggers. */
  private List<PlannedFault> visit(Trigger trigger, String name) {
    if (!isArmed) {
      return List.of();
    }
    Map<String, Site> known = sites.computeIfAbsent(trigger, any -> new HashMap<>());
    int next = known.size() + 1;
    Site site = known.computeIfAbsent(name, any -> new Site(next));
    site.visits++;
    return plan.faults().stream()
        .filter(each -> each.trigger() == trigger)
        .filter(each -> each.site() == site.number && each.occurrence() == site.visits)
        .toList();
  }

  /** Schedules the node faults among these, for the node that executes a workflow. */
  private void strikeOwner(List<PlannedFault> faults, String workflowId, String when) {
    for (PlannedFault fault : faults) {
      if (fault.action().isNodeFault()) {
        due.add(
            () ->
                nodeFaults.inject(
                    fault,
                    workflowId.isEmpty() ? control.active() : control.ownerOf(workflowId),
                    when));
      }
    }
  }

  /** Called on a step's thread, before and after its body. Does not return if the node crashes. */
  void atStep(int node, SimRuntime runtime, String step, boolean bodyReturned) {
    List<PlannedFault> faults =
        visit(bodyReturned ? Trigger.AFTER_STEP : Trigger.BEFORE_STEP, step);
    boolean dies = faults.stream().anyMatch(NodeFaults::kills);
    String when =
        bodyReturned
            ? "after " + step + " executed, before its outcome is committed"
            : dies ? "before " + step + " executes" : "as " + step + " starts";
    faults.forEach(fault -> due.add(() -> nodeFaults.inject(fault, node, when)));
    if (dies) {
      runtime.hold();
    }
  }

  /** Called when the first node has applied a journal entry. */
  void onCommit(String workflowId, Outcome outcome) {
    if (outcome instanceof Outcome.Received message && message.entry().update()) {
      openUpdatesOf(workflowId).add(message.entry().requestId());
    } else if (outcome instanceof Outcome.Answered answer) {
      openUpdatesOf(workflowId).remove(answer.requestId());
    }
    String site =
        outcome.kind() + (outcome instanceof Outcome.EffectDone step ? " " + step.name() : "");
    String entry = (outcome.kind() + " " + outcome.name()).strip();
    strikeOwner(
        visit(Trigger.AFTER_COMMIT, site),
        workflowId,
        "after " + workflowId + " committed \"" + entry + "\"");
  }

  private Set<String> openUpdatesOf(String workflowId) {
    return openUpdates.computeIfAbsent(workflowId, any -> new HashSet<>());
  }

  private static @Nullable EffectContext currentStep() {
    return Current.EFFECT.isBound() ? Current.EFFECT.get() : SimWorker.currentTask();
  }

  /** Decides what happens to the {@link SimulatedCall} that the current step or task makes. */
  ExternalCalls.Disturbance onCall(SimRuntime process) {
    EffectContext step = currentStep();
    if (step == null) {
      return ExternalCalls.Disturbance.NONE;
    }
    StepCalls calls = callsOf(step);
    calls.inExecution = step.equals(calls.execution) ? calls.inExecution + 1 : 1;
    calls.execution = step;
    List<PlannedFault> faults = visit(Trigger.AT_CALL, calls.inExecution + " " + step.effect());
    String call =
        (calls.inExecution == 1 ? "the call" : "call " + calls.inExecution)
            + " of "
            + step.effect();
    strikeOwner(faults, step.workflowId(), "during " + call);
    int node = control.nodeOf(process);
    int lane = node != 0 ? node : FaultTimeline.CLIENT;
    String subject = step.workflowId() + ": " + call;
    PlannedFault fault = chooseCallFault(faults);
    Action action = fault == null ? null : fault.action();
    long delayMs =
        fault == null
            ? 0
            : node == 0 ? Math.min(fault.durationMs(), MAX_TASK_DELAY_MS) : fault.durationMs();
    if (action != null) {
      timeline.add(
          lane,
          EventType.CALL_FAULT,
          subject
              + switch (action) {
                case DELAY -> " is delayed by " + delayMs + " ms";
                case FAIL -> " cannot connect";
                default -> " will take effect, but lose its reply";
              });
    }
    return new ExternalCalls.Disturbance(
        delayMs,
        action == Action.FAIL,
        action == Action.LOSE_REPLY,
        () ->
            timeline.add(
                lane, EventType.ANOMALY, subject + " takes effect, after its caller gave up"));
  }

  private StepCalls callsOf(EffectContext step) {
    return stepCalls.computeIfAbsent(step.operationKey(), any -> new StepCalls());
  }

  /** Returns the first of these faults that strikes a call, unless too many calls have failed. */
  private @Nullable PlannedFault chooseCallFault(List<PlannedFault> faults) {
    PlannedFault fault =
        faults.stream().filter(each -> !each.action().isNodeFault()).findFirst().orElse(null);
    if (fault == null || failedCalls == MAX_FAILED_CALLS) {
      return null;
    }
    EffectContext step = currentStep();
    if (step != null
        && ++callsOf(step).faults > MAX_FAILED_CALLS_OF_A_STEP_IN_AN_UPDATE
        && !openUpdatesOf(step.workflowId()).isEmpty()) {
      return null;
    }
    failedCalls++;
    return fault;
  }

  /**
   * Sends a client's request, subject to the plan.
   *
   * @param mayFail whether the caller may see an injected error
   */
  Answer onRequest(Request request, boolean mayFail, Supplier<Answer> send) {
    ClientRequest described = ClientRequest.of(request);
    if (described == null || !isArmed) {
      return send.get();
    }
    PlannedFault fault =
        mayFail ? chooseCallFault(visit(Trigger.AT_CLIENT, described.site())) : null;
    if (fault != null || request instanceof Request.Command) {
      timeline.add(FaultTimeline.CLIENT, EventType.REQUEST, described.text());
    }
    if (fault != null && (fault.action() == Action.REFUSE || request instanceof Request.Read)) {
      timeline.add(FaultTimeline.CLIENT, EventType.CALL_FAULT, "the request is refused");
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the fault plan has refused the request \"" + described.text() + "\"; try again");
    }
    if (fault != null && fault.action() == Action.LOSE_REQUEST) {
      throw unknownOutcome(described, "the request is lost");
    }
    if (request instanceof Request.Command command) {
      strikeOwner(
          visit(Trigger.DURING_REQUEST, described.site()),
          command.workflowId(),
          "during the request \"" + described.site() + "\"");
    }
    Answer answer = send.get();
    if (fault != null) {
      throw unknownOutcome(described, "the request was executed, but its response is lost");
    }
    return answer;
  }

  private RequestOutcomeUnknownException unknownOutcome(ClientRequest request, String fault) {
    timeline.add(FaultTimeline.CLIENT, EventType.CALL_FAULT, fault);
    return new RequestOutcomeUnknownException(
        "under the fault plan, the request \""
            + request.text()
            + "\" got no response, and may have been executed; repeat it with the same IDs");
  }

  /** A request that faults can strike. */
  private record ClientRequest(String site, String text) {
    /** Returns null for waits, and for the reads that the client makes on its own. */
    static @Nullable ClientRequest of(Request request) {
      String site =
          switch (request) {
            case Request.Start start -> "start " + start.type();
            case Request.StartAgain again -> "start " + again.start().type();
            case Request.Signal signal -> (signal.update() ? "update " : "signal ") + signal.name();
            case Request.Cancel cancel -> cancel.terminate() ? "terminate" : "cancel";
            case Request.Command other -> other.getClass().getSimpleName();
            case Request.Query query -> query.asksForPosition() ? null : "query " + query.name();
            case Request.Describe describe -> "describe";
            case Request.ListRuns list -> "list";
            case Request.Search search -> "search";
            default -> null;
          };
      if (site == null) {
        return null;
      }
      String text = site;
      if (request instanceof Request.Command command) {
        text = command.workflowId().isEmpty() ? text : command.workflowId() + ": " + text;
        text += command.requestId().isEmpty() ? "" : ", request ID " + command.requestId();
      }
      return new ClientRequest(site, text);
    }
  }
}
