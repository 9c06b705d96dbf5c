package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.PausedTime;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.HashMap;
import java.util.Map;

/**
 * This node's view of the workflow types that are or were paused (decision 0127). Written by the
 * apply thread, and read by any thread before every side effect.
 */
public final class TypePauses {
  /** The latest pause of each type. */
  private volatile Map<String, Applied.TypePaused> latest = Map.of();

  TypePauses() {}

  /** Replaces the view, at startup or after a snapshot. */
  public void load(StateReader reader) {
    Map<String, Applied.TypePaused> stored = new HashMap<>();
    reader.queues(queue -> {
      if (queue.hasPause()) {
        var pause = queue.getPause();
        stored.put(
            pause.getType(),
            new Applied.TypePaused(
                pause.getType(),
                pause.getSinceMs(),
                pause.getUntilMs(),
                new PausedTime(pause.getBoundsMsList())));
      }
    });
    latest = stored;
  }

  public void onApplied(Applied.TypePaused change) {
    Map<String, Applied.TypePaused> changed = new HashMap<>(latest);
    changed.put(change.type(), change);
    latest = changed;
  }

  /** See {@link PausedTime#deadlineMs}. */
  public long deadlineMs(RunInfo run, long nowMs) {
    Applied.TypePaused pause = latest.get(run.type());
    return (pause == null ? PausedTime.NONE : pause.pausedTime()).deadlineMs(run, nowMs);
  }

  public boolean isPaused(String type) {
    return holds(type, RunHead.NEVER);
  }

  /** Whether an attempt that became due at {@code dueMs} needs a permit of the pause queue. */
  public boolean holds(String type, long dueMs) {
    Applied.TypePaused pause = latest.get(type);
    return pause != null && dueMs <= pause.untilMs();
  }

  /**
   * Whether the type has been paused since before {@code dueMs}, so no node has started that
   * attempt.
   */
  public boolean hasHeldSince(String type, long dueMs) {
    Applied.TypePaused pause = latest.get(type);
    return pause != null && pause.untilMs() == RunHead.NEVER && pause.sinceMs() < dueMs;
  }

  /** The earliest time at which an attempt that was due at {@code dueMs} can have started. */
  public long startMs(String type, long dueMs) {
    Applied.TypePaused pause = latest.get(type);
    return pause != null && pause.sinceMs() < dueMs ? Math.max(dueMs, pause.untilMs()) : dueMs;
  }
}
