package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.faults.DueTimes;
import io.raftoral.simulation.faults.FaultSearch;
import io.raftoral.simulation.faults.FaultSites;
import io.raftoral.simulation.faults.FaultSites.Hit;
import io.raftoral.simulation.faults.FaultSummary;
import io.raftoral.simulation.faults.FaultSummary.Fate;
import io.raftoral.simulation.faults.FaultTarget;
import io.raftoral.simulation.faults.FaultTarget.Visit;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.faults.FaultTimeline.EventType;
import io.raftoral.simulation.faults.PlannedFault;
import io.raftoral.simulation.faults.PlannedFault.Action;
import io.raftoral.simulation.faults.PlannedFault.Trigger;
import io.raftoral.simulation.faults.ShortValues;
import io.raftoral.simulation.workflow.ExternalCalls;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EffectRun;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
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

  /** How long before a due time a downtime begins. */
  private static final long DUE_MARGIN_MS = 1_000;

  /** Calls that cannot connect: those of one step name, or all if the name is null. */
  private record Outage(@Nullable String step, long untilMs) {}

  /** The steps of one name in one branch, which follow each other. */
  private record StepSequence(long run, String branch, String name) {}

  /** The calls that one step has made. */
  private static final class StepCalls {
    /** How many calls each execution has made. An old owner's can overlap the new owner's. */
    final IdentityHashMap<EffectContext, Integer> byExecution = new IdentityHashMap<>();

    // The latest execution's consecutive calls. Saved plans number their sites by this count.

    @Nullable EffectContext execution;
    int consecutive;

    int faults;
  }

  private final FaultSites sites;
  private final ClusterControl control;
  private final FaultTimeline timeline;
  private final NodeFaults nodeFaults;
  private final BooleanSupplier crashWorkers;
  private final FaultSummary.Steps steps = new FaultSummary.Steps();
  private final DueTimes dueTimes = new DueTimes();
  private final List<Outage> outages = new ArrayList<>();
  private final List<PlannedFault> moments;

  /** How many steps of each sequence have ended. It tells a retry from the next step. */
  private final Map<StepSequence, Integer> endedSteps = new HashMap<>();

  /** The last step that each workflow has committed, which names its unnamed entries. */
  private final Map<String, String> lastSteps = new HashMap<>();

  /** By operation key. */
  private final Map<String, StepCalls> stepCalls = new HashMap<>();

  /** The request IDs of the updates that each workflow has received, and not answered. */
  private final Map<String, Set<String>> openUpdates = new HashMap<>();

  /** The faults that the current event has triggered. */
  private final List<Runnable> due = new ArrayList<>();

  private int failedCalls;
  private boolean isArmed;
  private boolean hasEnded;

  // How often the test has let the plan choose a moment, and the events of the current wait.

  private int waits;
  private int eventsInWait;
  private boolean isChoosingMoment;

  /**
   * Prepares a plan.
   *
   * @param crashWorkers crashes the workers, and returns whether there were any
   */
  PlanExecution(
      FaultSites sites,
      World world,
      ClusterControl control,
      FaultTimeline timeline,
      BooleanSupplier crashWorkers) {
    this.sites = sites;
    this.control = control;
    this.timeline = timeline;
    this.crashWorkers = crashWorkers;
    moments = sites.faultsOf(Trigger.AT_MOMENT);
    nodeFaults = new NodeFaults(world, control, timeline);
  }

  /** Sets whether events count, and trigger faults. */
  void setArmed(boolean armed) {
    isArmed = armed;
  }

  NodeFaults nodeFaults() {
    return nodeFaults;
  }

  FaultSummary.Steps steps() {
    return steps;
  }

  DueTimes dueTimes() {
    return dueTimes;
  }

  /** Begins no more faults, and returns when the last outage of a service ends. */
  long end() {
    hasEnded = true;
    return outages.stream().mapToLong(Outage::untilMs).max().orElse(0);
  }

  /** Starts or abandons the choice of a moment for the test's next action. */
  void setChoosingMoment(boolean isChoosing) {
    isChoosingMoment = isChoosing;
    eventsInWait = 0;
    waits += isChoosing ? 1 : 0;
  }

  boolean isChoosingMoment() {
    return isChoosingMoment;
  }

  /** Injects the faults that are due. Called between two events. */
  void injectDueFaults() {
    nodeFaults.endDowntimeIfDue();
    while (!due.isEmpty()) {
      due.removeFirst().run();
    }
  }

  /** Counts an event, and returns the faults that it triggers. See {@link FaultSites#visit}. */
  private List<Hit> visit(Trigger trigger, String site, String name, @Nullable Object operation) {
    if (!isArmed || hasEnded) {
      return List.of();
    }
    Visit visit = sites.visit(trigger, site, name, operation);
    List<Hit> hits = sites.hits(visit);
    if (isChoosingMoment && !moments.isEmpty() && trigger.isMoment()) {
      FaultTarget event = new FaultTarget.Numbered(FaultSearch.momentOf(waits), ++eventsInWait);
      moments.stream()
          .filter(each -> each.target().equals(event))
          .forEach(each -> hits.add(new Hit(each, visit)));
    }
    return hits;
  }

  /** Carries out the faults that strike no call, on the node that the supplier names. */
  private void strike(List<Hit> hits, IntSupplier node, String when) {
    for (Hit hit : hits) {
      switch (hit.action().kind()) {
        case CALL, CLIENT, OUTAGE -> {}
        case MOMENT -> {
          if (isChoosingMoment) {
            isChoosingMoment = false;
            sites.strike(hit);
            timeline.add(FaultTimeline.CLIENT, EventType.MOMENT, "the test continues " + when);
          }
        }
        case WORKER -> due.add(() -> strikeWorkers(hit, when));
        default ->
            due.add(() -> {
              if (nodeFaults.inject(hit.fault(), node.getAsInt(), when)) {
                sites.strike(hit);
              }
            });
      }
    }
  }

  /** A crash may fail a task's attempt, so it counts as a failed call. */
  private void strikeWorkers(Hit hit, String when) {
    if (failedCalls < MAX_FAILED_CALLS && crashWorkers.getAsBoolean()) {
      failedCalls++;
      sites.strike(hit);
      timeline.add(FaultTimeline.WORKERS, EventType.CALL_FAULT, "crashes " + when);
    }
  }

  /** Strikes the node that executes a workflow. */
  private void strikeOwner(List<Hit> hits, String workflowId, String when) {
    strike(hits, () -> workflowId.isEmpty() ? control.active() : control.ownerOf(workflowId), when);
  }

  /** Shortens a skip of idle time, if a downtime is to begin before a due time within it. */
  long limitSkipNanos(long skipNanos) {
    long nowMs = control.nowMs(1);
    long limitMs = nowMs + skipNanos / 1_000_000 + DUE_MARGIN_MS;
    for (DueTimes.Due next; (next = dueTimes.poll(limitMs)) != null; ) {
      List<Hit> hits =
          next.atMs() > nowMs
              ? visit(Trigger.BEFORE_DUE, next.name(), next.name(), null)
              : List.of();
      if (!hits.isEmpty()) {
        strike(hits, control::active, "just before " + next.name() + " is due");
        return Math.min(skipNanos, Math.max(0, next.atMs() - DUE_MARGIN_MS - nowMs) * 1_000_000);
      }
    }
    return skipNanos;
  }

  /** Called on a step's thread, before and after its body. Does not return if the node crashes. */
  void atStep(int node, SimRuntime runtime, EffectRun effect, boolean bodyReturned) {
    String step = effect.name();
    StepSequence sequence = new StepSequence(effect.run(), effect.branch(), step);
    List<Hit> hits =
        visit(
            bodyReturned ? Trigger.AFTER_STEP : Trigger.BEFORE_STEP,
            step,
            step,
            List.of(sequence, endedSteps.getOrDefault(sequence, 0)));
    boolean dies = hits.stream().anyMatch(each -> NodeFaults.kills(each.fault()));
    String when =
        bodyReturned
            ? "after " + step + " executed, before its outcome is committed"
            : dies ? "before " + step + " executes" : "as " + step + " starts";
    strike(hits, () -> node, when);
    if (dies) {
      runtime.hold();
    }
  }

  /** Names an event without a name of its own, by the workflow's last step. */
  String afterLastStep(String workflowId, String event) {
    String step = lastSteps.get(workflowId);
    return step == null ? event : event + " after " + step;
  }

  /** Called when the first node has applied a journal entry. */
  void onCommit(String workflowId, long run, String branch, Outcome outcome) {
    if (outcome instanceof Outcome.Received message && message.entry().update()) {
      openUpdatesOf(workflowId).add(message.entry().requestId());
    } else if (outcome instanceof Outcome.Answered answer) {
      openUpdatesOf(workflowId).remove(answer.requestId());
    }
    if (outcome instanceof Outcome.EffectDone step) {
      lastSteps.put(workflowId, step.name());
      if (step.result() instanceof Result.Unknown) {
        steps.add(step.name(), Fate.OUTCOME_UNKNOWN);
      }
      if (step.handling() == null || !step.handling().allowsRetry()) {
        endedSteps.merge(new StepSequence(run, branch, step.name()), 1, Integer::sum);
      }
    }
    String site =
        outcome.kind() + (outcome instanceof Outcome.EffectDone step ? " " + step.name() : "");
    String entry = (outcome.kind() + " " + outcome.name()).strip();
    // The names of the other entries are workflow IDs, which a test may draw at random.
    boolean isNamed =
        !outcome.name().isEmpty()
            && !(outcome instanceof Outcome.ChildStarted
                || outcome instanceof Outcome.ChildEnded
                || outcome instanceof Outcome.MessageSent);
    strikeOwner(
        visit(Trigger.AFTER_COMMIT, site, isNamed ? entry : afterLastStep(workflowId, site), null),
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
    int number = calls.byExecution.merge(step, 1, Integer::sum);
    calls.consecutive = step.equals(calls.execution) ? calls.consecutive + 1 : 1;
    calls.execution = step;
    steps.add(step.effect(), Fate.CALLED);
    List<Hit> hits =
        visit(
            Trigger.AT_CALL,
            calls.consecutive + " " + step.effect(),
            step.effect() + (number == 1 ? "" : "/" + number),
            StepRecorder.operationKeyOf(step));
    String call = (number == 1 ? "the call" : "call " + number) + " of " + step.effect();
    strikeOwner(hits, step.workflowId(), "during " + call);
    int node = control.nodeOf(process);
    int lane = node != 0 ? node : FaultTimeline.WORKERS;
    String subject = step.workflowId() + ": " + call;
    if (isInOutage(hits, step.effect(), lane, subject)) {
      steps.add(step.effect(), Fate.CALL_STRUCK);
      return new ExternalCalls.Disturbance(0, true, false, () -> {});
    }
    PlannedFault fault = chooseCallFault(hits);
    Action action = fault == null ? null : fault.action();
    long delayMs =
        fault == null
            ? 0
            : node == 0 ? Math.min(fault.durationMs(), MAX_TASK_DELAY_MS) : fault.durationMs();
    if (action != null) {
      steps.add(step.effect(), Fate.CALL_STRUCK);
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

  /** Begins the outages among these faults, and returns whether any outage fails a step's call. */
  private boolean isInOutage(List<Hit> hits, String step, int lane, String call) {
    long nowMs = control.nowMs(1);
    for (Hit hit : hits) {
      if (hit.action().kind() == PlannedFault.Kind.OUTAGE) {
        boolean isAll = hit.action() == Action.OUTAGE_ALL;
        outages.add(new Outage(isAll ? null : step, nowMs + hit.fault().durationMs()));
        sites.strike(hit);
        timeline.add(
            lane,
            EventType.CALL_FAULT,
            call
                + " finds "
                + (isAll ? "all services" : "its service")
                + " down for "
                + FaultTimeline.duration(hit.fault().durationMs()));
      }
    }
    return outages.stream()
        .anyMatch(each -> nowMs < each.untilMs && (each.step == null || each.step.equals(step)));
  }

  private StepCalls callsOf(EffectContext step) {
    return stepCalls.computeIfAbsent(StepRecorder.operationKeyOf(step), any -> new StepCalls());
  }

  /** Returns the first of these faults that strikes a call, unless too many calls have failed. */
  private @Nullable PlannedFault chooseCallFault(List<Hit> hits) {
    Hit hit = hits.stream().filter(each -> each.action().failsOneCall()).findFirst().orElse(null);
    if (hit == null || failedCalls == MAX_FAILED_CALLS) {
      return null;
    }
    EffectContext step = currentStep();
    if (step != null
        && ++callsOf(step).faults > MAX_FAILED_CALLS_OF_A_STEP_IN_AN_UPDATE
        && !openUpdatesOf(step.workflowId()).isEmpty()) {
      return null;
    }
    failedCalls++;
    sites.strike(hit);
    return hit.fault();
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
        mayFail
            ? chooseCallFault(visit(Trigger.AT_CLIENT, described.site(), described.site(), null))
            : null;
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
          visit(Trigger.DURING_REQUEST, described.site(), described.site(), null),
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
        text +=
            switch (request) {
              case Request.Start start -> StepRecorder.argument(start.inputJson());
              case Request.Signal signal -> StepRecorder.argument(signal.json());
              default -> "";
            };
        text +=
            command.requestId().isEmpty()
                ? ""
                : ", request ID " + ShortValues.ofId(command.requestId());
      }
      return new ClientRequest(site, text);
    }
  }
}
