package io.raftoral.workflow.engine.owners;

/**
 * The leader's estimate of a process's apply lag, based on its lease renewal requests. The lag is measured in time,
 * because entries vary widely in size: the leader notes its own applied index and measures how long the process takes
 * to reach it.
 *
 * @param owedIndex the leader's applied index at {@code sinceNanos}
 * @param isClose whether the process has recently reached that index within the catch-up threshold
 * @param reportedIndex the highest applied index that the process has reported
 * @param progressNanos when the process last made progress
 */
record ApplyLag(long owedIndex, long sinceNanos, boolean isClose, long reportedIndex, long progressNanos) {
  /** On its first request, a process counts as caught up if it is at most this many entries behind. */
  private static final int ON_THEIR_WAY = 16;

  static ApplyLag first(long appliedIndex, long leadersIndex, long nowNanos) {
    return new ApplyLag(leadersIndex, nowNanos, appliedIndex + ON_THEIR_WAY >= leadersIndex, appliedIndex, nowNanos);
  }

  /** Returns the lag after another request. A lag of up to {@code closeNanos} counts as caught up. */
  ApplyLag next(long appliedIndex, long leadersIndex, long nowNanos, long closeNanos) {
    boolean soon = nowNanos - sinceNanos <= closeNanos;
    long most = Math.max(appliedIndex, reportedIndex);
    long progress = most > reportedIndex ? nowNanos : progressNanos;
    return appliedIndex >= owedIndex
        ? new ApplyLag(leadersIndex, nowNanos, soon, most, nowNanos)
        : new ApplyLag(owedIndex, sinceNanos, isClose && soon, most, progress);
  }
}
