package io.raftoral.workflow.engine.owners;

/**
 * How far a process is behind the leader in applying the log, as its questions for a permit show. Counted in time, since entries may be
 * small or huge: the leader notes what it has applied itself, and sees how long the process takes to get there.
 *
 * @param owedIndex what the leader had applied at {@code sinceNanos}
 * @param isClose whether the process has taken little time for that lately
 * @param reportedIndex the most that the process has applied
 * @param progressNanos when that last grew
 */
record ApplyLag(long owedIndex, long sinceNanos, boolean isClose, long reportedIndex, long progressNanos) {
  /** So many entries may be on their way to a process that is asked for the first time. */
  private static final int ON_THEIR_WAY = 16;

  static ApplyLag first(long appliedIndex, long leadersIndex, long nowNanos) {
    return new ApplyLag(leadersIndex, nowNanos, appliedIndex + ON_THEIR_WAY >= leadersIndex, appliedIndex, nowNanos);
  }

  /** After a further question; {@code closeNanos} is little time. */
  ApplyLag next(long appliedIndex, long leadersIndex, long nowNanos, long closeNanos) {
    boolean soon = nowNanos - sinceNanos <= closeNanos;
    long most = Math.max(appliedIndex, reportedIndex);
    long progress = most > reportedIndex ? nowNanos : progressNanos;
    return appliedIndex >= owedIndex
        ? new ApplyLag(leadersIndex, nowNanos, soon, most, nowNanos)
        : new ApplyLag(owedIndex, sinceNanos, isClose && soon, most, progress);
  }
}
