package io.raftoral.workflow.engine.replica;

/**
 * What an owner knows when it checks a run's timeout, and the pure rules that {@link RunDeadline}
 * applies to it. The phase is derived at each check; only a recorded timeout is irreversible. All
 * times are on the group's clock.
 *
 * @param compensationStartMs when the time to compensate starts, unless the replica is delayed
 * @param formatCompensates whether the run's format allows compensation after the deadline
 * @param mayNeedCompensation whether the run has come far enough to have something to compensate
 * @param timeoutRecorded whether the timeout has been applied as a cancellation
 * @param blocked whether the replica cannot replay the run
 * @param reportedAsBlocked like {@code blocked}, but includes a wait for a key or a stored payload
 * @param queued whether the run waits for memory
 */
record DeadlineFacts(
    long nowMs,
    long deadlineMs,
    long compensationStartMs,
    boolean formatCompensates,
    boolean mayNeedCompensation,
    boolean timeoutRecorded,
    boolean blocked,
    boolean reportedAsBlocked,
    boolean queued) {
  /** How long a run may compensate after its timeout: one hour. */
  static final long COMPENSATION_TIMEOUT_MS = 3_600_000;

  /**
   * How often a blocked replica is checked. A check that is later than this was delayed by an
   * outage.
   */
  static final long BLOCKED_CHECK_MS = 60_000;

  /** The phases, in their order of precedence. */
  enum Phase {
    NOT_DUE,
    /** The replica cannot tell whether a saga is open, so the run stays open. */
    BLOCKED,
    /** The run ends without further compensation. */
    EXPIRED,
    COMPENSATING,
    QUEUED,
    /** After its replay, the run is cancelled if a saga is open, and otherwise ended. */
    DUE
  }

  /** Returns when the replica was last unable to compensate, given the previous answer or 0. */
  long delayedUntilMs(long previousMs) {
    long lateMs = nowMs - compensationStartMs - (timeoutRecorded ? COMPENSATION_TIMEOUT_MS : 0);
    boolean delayed = reportedAsBlocked || previousMs == 0 && lateMs > BLOCKED_CHECK_MS;
    return nowMs >= deadlineMs && mayNeedCompensation && delayed ? nowMs : previousMs;
  }

  long compensationEndMs(long delayedUntilMs) {
    return Math.max(compensationStartMs, delayedUntilMs) + COMPENSATION_TIMEOUT_MS;
  }

  Phase phase(long delayedUntilMs) {
    if (nowMs < deadlineMs) {
      return Phase.NOT_DUE;
    }
    if (formatCompensates && blocked && mayNeedCompensation) {
      return Phase.BLOCKED;
    }
    if (!formatCompensates || nowMs >= compensationEndMs(delayedUntilMs)) {
      return Phase.EXPIRED;
    }
    return timeoutRecorded ? Phase.COMPENSATING : queued ? Phase.QUEUED : Phase.DUE;
  }
}
