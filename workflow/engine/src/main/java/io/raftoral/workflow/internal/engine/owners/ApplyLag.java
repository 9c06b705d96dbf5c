package io.raftoral.workflow.internal.engine.owners;

/**
 * The leader's estimate of a process's apply lag, based on its lease renewal requests. The lag is
 * measured in time, because entries vary widely in size: the leader notes its own applied index and
 * measures how long the process takes to reach it.
 *
 * @param targetIndex the leader's applied index at {@code sinceNanos}
 * @param isCaughtUp whether the process has recently reached that index within the catch-up
 *     threshold
 * @param reportedIndex the highest applied index that the process has reported
 * @param progressNanos when the process last made progress
 */
record ApplyLag(
    long targetIndex, long sinceNanos, boolean isCaughtUp, long reportedIndex, long progressNanos) {
  /**
   * On its first request, a process counts as caught up if it is at most this many entries behind.
   */
  private static final int MAX_INITIAL_LAG_ENTRIES = 16;

  static ApplyLag first(long appliedIndex, long leaderIndex, long nowNanos) {
    return new ApplyLag(
        leaderIndex,
        nowNanos,
        appliedIndex + MAX_INITIAL_LAG_ENTRIES >= leaderIndex,
        appliedIndex,
        nowNanos);
  }

  /**
   * Returns the lag after another request. A lag of up to {@code caughtUpNanos} counts as caught
   * up.
   */
  ApplyLag next(long appliedIndex, long leaderIndex, long nowNanos, long caughtUpNanos) {
    boolean withinThreshold = nowNanos - sinceNanos <= caughtUpNanos;
    long highestIndex = Math.max(appliedIndex, reportedIndex);
    long progress = highestIndex > reportedIndex ? nowNanos : progressNanos;
    return appliedIndex >= targetIndex
        ? new ApplyLag(leaderIndex, nowNanos, withinThreshold, highestIndex, nowNanos)
        : new ApplyLag(
            targetIndex, sinceNanos, isCaughtUp && withinThreshold, highestIndex, progress);
  }
}
