package io.raftoral.workflow.engine.replica;

/**
 * The wait of a run whose branches are all idle.
 *
 * @param untilMs when the run must continue, on the group's clock; {@code RunHead.NEVER} if only an
 *     event ends the wait
 * @param sinceNanos since when all its branches have waited
 * @param retriesCleanup whether a compensation or shielded step waits for its next attempt
 */
record IdleWait(long untilMs, long sinceNanos, boolean retriesCleanup) {
  /** Returns the wait that ends at the first timer, or at the deadline. Requires the run's lock. */
  static IdleWait of(Incarnation incarnation, long deadlineMs, RunServices services) {
    long nowNanos = services.runtime().nanoTime();
    long untilMs = deadlineMs;
    long idleNanos = Long.MAX_VALUE;
    for (Branch branch : incarnation.branches()) {
      if (!branch.isFinished()) {
        untilMs = Math.min(untilMs, branch.idleUntilMs());
        idleNanos = Math.min(idleNanos, nowNanos - branch.lastProgressNanos());
      }
    }
    return new IdleWait(
        untilMs,
        nowNanos - idleNanos,
        incarnation.cleanupDelayedUntilMs(services.clock().nowMs()) != 0);
  }
}
