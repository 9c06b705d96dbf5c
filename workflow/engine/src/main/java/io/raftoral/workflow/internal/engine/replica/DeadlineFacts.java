package io.raftoral.workflow.internal.engine.replica;

/**
 * What an owner knows when it checks a run's timeout, and the pure rules that {@link RunDeadline}
 * applies to it. The phase is derived at each check; only a recorded timeout is irreversible. All
 * times are on the group's clock.
 *
 * @param compensationStartMs when the time to compensate starts, unless the replica is delayed
 * @param formatCompensates whether the run's format allows compensation after the deadline
 * @param limitsCleanup whether this is a stored run, whose cleanup is cut off after an hour
 * @param mayNeedCompensation whether the run has come far enough to have something to compensate
 * @param timeoutRecorded whether the timeout has been applied as a cancellation
 * @param blocked whether the replica cannot replay the run
 * @param delayedUntilMs until when the run has been unable to compensate; 0 if it never has
 * @param queued whether the run waits for memory
 */
record DeadlineFacts(
    long nowMs,
    long deadlineMs,
    long compensationStartMs,
    boolean formatCompensates,
    boolean limitsCleanup,
    boolean mayNeedCompensation,
    boolean timeoutRecorded,
    boolean blocked,
    long delayedUntilMs,
    boolean queued) {
  /** When cleanup after a timeout is reported, or cut off in a stored run: after one hour. */
  static final long COMPENSATION_TIMEOUT_MS = 3_600_000;

  /** The phases, in their order of precedence. */
  enum Phase {
    NOT_DUE,
    /** The replica cannot tell whether a saga is open, so the run stays open. */
    BLOCKED,
    /** The run ends without further compensation. */
    EXPIRED,
    COMPENSATING,
    QUEUED,
    /** After its replay, the run is cancelled. A stored run is ended unless a saga is open. */
    DUE
  }

  long compensationEndMs() {
    // A run that is blocked before its first entry has nothing to clean up.
    return limitsCleanup || blocked
        ? Math.max(compensationStartMs, delayedUntilMs) + COMPENSATION_TIMEOUT_MS
        : Long.MAX_VALUE;
  }

  Phase phase() {
    if (nowMs < deadlineMs) {
      return Phase.NOT_DUE;
    }
    if (formatCompensates && blocked && mayNeedCompensation) {
      return Phase.BLOCKED;
    }
    if (!formatCompensates || nowMs >= compensationEndMs()) {
      return Phase.EXPIRED;
    }
    return timeoutRecorded ? Phase.COMPENSATING : queued ? Phase.QUEUED : Phase.DUE;
  }
}
