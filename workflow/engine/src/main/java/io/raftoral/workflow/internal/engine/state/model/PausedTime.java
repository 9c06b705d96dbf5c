package io.raftoral.workflow.internal.engine.state.model;

import java.util.ArrayList;
import java.util.List;

/**
 * The periods in which a workflow type was paused, which do not count toward its runs' timeouts. A
 * run's deadline is derived from them, so that a pause need not visit the runs. Empty before format
 * 11.
 *
 * @param boundsMs the start and end of each pause, oldest first. The current one has no end
 */
public record PausedTime(List<Long> boundsMs) {
  public static final PausedTime NONE = new PausedTime(List.of());

  /** Part of the state machine: it must be the same on every node. */
  private static final int MAX_PAUSES = 64;

  /** During a pause, a deadline is at least this far away, so that its run can sleep. */
  private static final long MIN_REMAINING_MS = 120_000;

  public PausedTime {
    boundsMs = List.copyOf(boundsMs);
  }

  /** Starts or ends a pause. Merging the two oldest keeps their length, and shortens no timeout. */
  public PausedTime with(boolean paused, long nowMs) {
    if (paused == (boundsMs.size() % 2 == 1)) {
      return this;
    }
    List<Long> bounds = new ArrayList<>(boundsMs);
    bounds.add(nowMs);
    if (bounds.size() > 2 * MAX_PAUSES) {
      long startMs = bounds.removeFirst();
      long oldestMs = bounds.removeFirst() - startMs;
      bounds.set(0, bounds.getFirst() - oldestMs);
    }
    return new PausedTime(bounds);
  }

  /** Returns when a run times out, or when to ask again if a pause has stopped its timeout. */
  public long deadlineMs(RunInfo run, long nowMs) {
    RunInfo.Origin origin = run.origin();
    long deadlineMs = origin.deadlineMs();
    if (boundsMs.isEmpty() || deadlineMs > RunInfo.Origin.NO_DEADLINE / 2) {
      return deadlineMs;
    }
    long countedFromMs = deadlineMs - origin.timeoutMs();
    for (int i = 0; i < boundsMs.size() && boundsMs.get(i) < deadlineMs; i += 2) {
      long stoppedMs = Math.max(boundsMs.get(i), countedFromMs);
      if (i + 1 == boundsMs.size()) {
        return Math.max(nowMs, stoppedMs) + Math.max(deadlineMs - stoppedMs, MIN_REMAINING_MS);
      }
      deadlineMs += Math.max(0, boundsMs.get(i + 1) - stoppedMs);
    }
    return deadlineMs;
  }
}
