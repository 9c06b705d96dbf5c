package io.raftoral.workflow.internal.engine.replica;

/**
 * The wait of a run whose branches are all idle.
 *
 * @param untilMs when the run must continue, on the group's clock; {@code RunHead.NEVER} if only an
 *     event ends the wait
 * @param sinceNanos since when all its branches have waited
 * @param retriesCleanup whether a compensation or shielded step waits for its next attempt
 */
record IdleWait(long untilMs, long sinceNanos, boolean retriesCleanup) {}
