package io.raftoral.simulation.junit;

import io.raftoral.simulation.faults.DueTimes;
import io.raftoral.simulation.faults.FaultSummary.Fate;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.faults.FaultTimeline.EventType;
import io.raftoral.simulation.faults.ShortValues;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.internal.base.AttemptKeySource;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.weave.StepArguments;
import io.raftoral.workflow.internal.wire.Result;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Adds the executions of steps, and the journal entries that explain them, to a timeline. */
final class StepRecorder implements WorkflowInterceptor {
  /** The part that all keys of a cluster share. */
  private static final Pattern KEY_PREFIX = Pattern.compile("simulated-\\p{XDigit}+/");

  /** An outage causes many more attempts, which must not fill a report. */
  private static final int MAX_NOTABLE_ATTEMPTS = 3;

  private record Journal(long run, String branch) {}

  private final FaultTimeline timeline;
  private final PlanExecution plan;
  private final Set<List<Object>> warnings = new HashSet<>();
  private final Set<String> executedKeys = new HashSet<>();

  /** The due times of schedules that any node has written. */
  private final Set<String> scheduledTimes = new HashSet<>();

  private final Map<Long, String> workflowIds = new HashMap<>();

  /** The last position that any node has applied. Every node writes every entry. */
  private final Map<Journal, Long> positions = new HashMap<>();

  /** The backoff of each branch's failed attempt. The next attempt shows it well enough. */
  private final Map<Journal, Long> backoffsMs = new HashMap<>();

  /**
   * The deadline of the last timer that each branch's code has set. The engine also journals fired
   * timers for waits of its own, such as that for the messages before a run's end.
   */
  private final Map<Journal, Long> deadlinesMs = new HashMap<>();

  /** Takes the plan, which receives each journal entry once. */
  StepRecorder(FaultTimeline timeline, PlanExecution plan) {
    this.timeline = timeline;
    this.plan = plan;
  }

  @Override
  public <T extends @Nullable Object> T effect(EffectContext step, Callable<T> attempt)
      throws Exception {
    boolean isRepeated = !executedKeys.add(operationKeyOf(step));
    plan.steps().add(step.effect(), isRepeated ? Fate.REPEATED : Fate.EXECUTED);
    String execution =
        step.workflowId()
            + ": "
            + step.effect()
            + (isRepeated ? " executes again" : " executes")
            + (step.attempt() > 1 ? ", attempt " + step.attempt() : "");
    String keys =
        KEY_PREFIX
            .matcher(keysOf(step))
            .replaceAll(".../")
            .replace(".../" + step.workflowId() + "/", ".../");
    timeline.add(
        Integer.parseInt(step.node().substring(1)),
        isRepeated && step.attempt() <= MAX_NOTABLE_ATTEMPTS ? EventType.ANOMALY : EventType.STEP,
        execution + keys);
    return StepArguments.observe(
        arguments -> {
          if (!arguments.isEmpty()) {
            timeline.amend(
                execution + ", with (" + ShortValues.ofArguments(arguments) + ")" + keys);
          }
        },
        attempt);
  }

  /** Called on every node when a run has got a warning. */
  void warned(int node, String workflowId, long run, RunWarning warning) {
    if (warnings.add(List.of(run, warning.kind(), warning.message()))) {
      timeline.add(
          node, EventType.WARNING, workflowId + ": [" + warning.kind() + "] " + warning.message());
    }
  }

  /** Shows the value of a message, or nothing if it has none. */
  static String argument(byte[] json) {
    String value = show(json);
    return value.isEmpty() ? "" : " (" + value + ")";
  }

  private static String show(byte[] json) {
    String value = Envelopes.isSealed(json) ? "encrypted or stored" : ShortValues.ofJson(json);
    return value.equals("null") ? "" : value;
  }

  private static String result(Result result) {
    String value = result instanceof Result.Value returned ? show(returned.json()) : "";
    return value.isEmpty() ? "" : ", result " + value;
  }

  /** Names the keys if they differ, because the step may send any of them. */
  private static String keysOf(EffectContext step) {
    return step.progress() instanceof AttemptKeySource source
        ? source.peek(() -> readKeys(step))
        : readKeys(step);
  }

  /** Reads the operation key without counting as the step's own use of it. */
  static String operationKeyOf(EffectContext step) {
    return step.progress() instanceof AttemptKeySource source
        ? source.peek(step::operationKey)
        : step.operationKey();
  }

  private static String readKeys(EffectContext step) {
    String key = step.idempotencyKey();
    if (!key.equals(step.attemptKey())) {
      return ", idempotencyKey() " + key + ", attemptKey() " + step.attemptKey();
    }
    return key.equals(step.operationKey())
        ? ", key " + key
        : ", idempotencyKey() " + key + ", operationKey() " + step.operationKey();
  }

  void recordWritten(int node, StateKey key, byte @Nullable [] value) {
    if (key.scheduleDueMs() >= 0) {
      recordDueTime(key, value != null);
    } else if (value != null && key.isRunInfo()) {
      workflowIds.put(key.run(), RecordCodec.decodeInfo(key.run(), value).workflowId());
    } else if (value != null && key.isJournal()) {
      String workflowId = workflowIds.getOrDefault(key.run(), "run " + key.run());
      Journal journal = new Journal(key.run(), key.label());
      for (Outcome.JournalEntry entry :
          RecordCodec.decodeJournalEntries(
              key.position(), value, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
        if (entry.position() > positions.getOrDefault(journal, -1L)) {
          positions.put(journal, entry.position());
          Journal branch = new Journal(key.run(), key.label() + entry.tag().branch().label());
          String text = describe(workflowId, entry.outcome(), branch);
          if (text != null) {
            timeline.add(node, typeOf(entry.outcome()), workflowId + ": " + text);
          }
          plan.onCommit(workflowId, key.run(), branch.branch(), entry.outcome());
        }
      }
    }
  }

  private void recordDueTime(StateKey key, boolean isPending) {
    String name = "schedule " + key.scheduleId();
    String id = name + key.scheduleDueMs();
    if (!isPending) {
      plan.dueTimes().remove(id);
    } else if (scheduledTimes.add(id)) {
      plan.dueTimes().put(new DueTimes.Due(key.scheduleDueMs(), id, name));
    }
  }

  private static EventType typeOf(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Assigned assigned -> EventType.ASSIGNMENT;
      case Outcome.EffectDone step when !(step.result() instanceof Result.Value) ->
          EventType.FAILURE;
      case Outcome.Ended end when !(end.result() instanceof Result.Value) -> EventType.FAILURE;
      default -> EventType.COMMIT;
    };
  }

  /** Returns null for the entries that would only lengthen a report. */
  private @Nullable String describe(String workflowId, Outcome outcome, Journal branch) {
    if (outcome instanceof Outcome.EffectDone step && step.handling() != null) {
      backoffsMs.put(branch, step.handling().backoffMs());
    }
    return switch (outcome) {
      case Outcome.EffectDone step ->
          step.name()
              + switch (step.result()) {
                case Result.Value value -> " is committed" + result(value);
                case Result.Failure failure ->
                    " has failed with " + ShortValues.ofFailure(failure.text());
                case Result.Unknown unknown -> " has an unknown outcome";
              };
      case Outcome.Received message ->
          "receives " + message.kind() + " " + message.name() + argument(message.entry().value());
      case Outcome.Assigned assigned when assigned.result() instanceof Result.Value value -> {
        String shown = show(value.json());
        yield assigned.variable() + " = " + (shown.isEmpty() ? "null" : shown);
      }
      case Outcome.TimeRead time -> "now() is " + Instant.ofEpochMilli(time.timeMs());
      case Outcome.Answered answer ->
          "answers an update"
              + (answer.result() instanceof Result.Failure failure
                  ? " with " + ShortValues.ofFailure(failure.text())
                  : result(answer.result()));
      case Outcome.MessageSent sent ->
          sent.isCancel()
              ? "cancels " + sent.workflowId()
              : "sends signal "
                  + sent.signal()
                  + argument(sent.value())
                  + " to "
                  + sent.workflowId();
      case Outcome.TimerSet timer -> {
        boolean isBackoff = Objects.equals(backoffsMs.remove(branch), timer.durationMs());
        deadlinesMs.put(branch, isBackoff ? Long.MAX_VALUE : timer.deadlineMs());
        if (!isBackoff) {
          String name = plan.afterLastStep(workflowId, "timer");
          plan.dueTimes().put(new DueTimes.Due(timer.deadlineMs(), branch.toString(), name));
        }
        yield null;
      }
      case Outcome.TimerFired timer -> {
        plan.dueTimes().remove(branch.toString());
        Long deadlineMs = deadlinesMs.remove(branch);
        yield deadlineMs != null && timer.atMs() >= deadlineMs ? "a timer fires" : null;
      }
      case Outcome.Cancelled cancelled ->
          (branch.branch().isEmpty() ? "" : "a branch ") + "is cancelled: " + cancelled.reason();
      case Outcome.ChildStarted child -> "starts child " + child.name();
      case Outcome.Ended end ->
          "ends as "
              + end.status()
              + (end.result() instanceof Result.Failure failure
                  ? " with " + ShortValues.ofFailure(failure.text())
                  : result(end.result()));
      default -> null;
    };
  }
}
