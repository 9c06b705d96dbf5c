package io.raftoral.simulation.junit;

import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.faults.FaultTimeline.EventType;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.engine.state.codec.RecordCodec;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.wire.Result;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Adds the executions of steps, and the journal entries that explain them, to a timeline. */
final class StepRecorder implements WorkflowInterceptor {
  private record Journal(long run, String branch) {}

  private final FaultTimeline timeline;
  private final BiConsumer<String, Outcome> onCommit;
  private final Set<String> executedKeys = new HashSet<>();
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

  /** Takes a listener that receives each journal entry once, with its workflow ID. */
  StepRecorder(FaultTimeline timeline, BiConsumer<String, Outcome> onCommit) {
    this.timeline = timeline;
    this.onCommit = onCommit;
  }

  @Override
  public <T extends @Nullable Object> T effect(EffectContext step, Callable<T> attempt)
      throws Exception {
    boolean isRepeated = !executedKeys.add(step.operationKey());
    timeline.add(
        Integer.parseInt(step.node().substring(1)),
        isRepeated ? EventType.ANOMALY : EventType.STEP,
        step.workflowId()
            + ": "
            + step.effect()
            + (isRepeated ? " executes again" : " executes")
            + (step.attempt() > 1 ? ", attempt " + step.attempt() : "")
            + keysOf(step));
    return attempt.call();
  }

  /** Names the keys if they differ, because the step may send any of them. */
  private static String keysOf(EffectContext step) {
    String key = step.idempotencyKey();
    if (!key.equals(step.attemptKey())) {
      return ", idempotencyKey() " + key + ", attemptKey() " + step.attemptKey();
    }
    return key.equals(step.operationKey())
        ? ", key " + key
        : ", idempotencyKey() " + key + ", operationKey() " + step.operationKey();
  }

  void recordWritten(int node, StateKey key, byte[] value) {
    if (key.isRunInfo()) {
      workflowIds.put(key.run(), RecordCodec.decodeInfo(key.run(), value).workflowId());
    } else if (key.isJournal()) {
      String workflowId = workflowIds.getOrDefault(key.run(), "run " + key.run());
      Journal journal = new Journal(key.run(), key.label());
      for (Outcome.JournalEntry entry :
          RecordCodec.decodeJournalEntries(
              key.position(), value, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
        if (entry.position() > positions.getOrDefault(journal, -1L)) {
          positions.put(journal, entry.position());
          Journal branch = new Journal(key.run(), key.label() + entry.tag().branch().label());
          String text = describe(entry.outcome(), branch);
          if (text != null) {
            timeline.add(node, EventType.COMMIT, workflowId + ": " + text);
          }
          onCommit.accept(workflowId, entry.outcome());
        }
      }
    }
  }

  /** Returns null for the entries that would only lengthen a report. */
  private @Nullable String describe(Outcome outcome, Journal branch) {
    if (outcome instanceof Outcome.EffectDone step && step.handling() != null) {
      backoffsMs.put(branch, step.handling().backoffMs());
    }
    return switch (outcome) {
      case Outcome.EffectDone step ->
          step.name()
              + switch (step.result()) {
                case Result.Value value -> " is committed";
                case Result.Failure failure -> " has failed with " + failure.text();
                case Result.Unknown unknown -> " has an unknown outcome";
              };
      case Outcome.Received message -> "receives " + message.kind() + " " + message.name();
      case Outcome.TimerSet timer -> {
        boolean isBackoff = Objects.equals(backoffsMs.remove(branch), timer.durationMs());
        deadlinesMs.put(branch, isBackoff ? Long.MAX_VALUE : timer.deadlineMs());
        yield null;
      }
      case Outcome.TimerFired timer -> {
        Long deadlineMs = deadlinesMs.remove(branch);
        yield deadlineMs != null && timer.atMs() >= deadlineMs ? "a timer fires" : null;
      }
      case Outcome.Cancelled cancelled ->
          (branch.branch().isEmpty() ? "" : "a branch ") + "is cancelled: " + cancelled.reason();
      case Outcome.ChildStarted child -> "starts child " + child.name();
      case Outcome.Ended end ->
          "ends as "
              + end.status()
              + (end.result() instanceof Result.Failure failure ? " with " + failure.text() : "");
      default -> null;
    };
  }
}
