package io.raftoral.workflow.internal.engine.owners;

/**
 * The durations and timeouts of the owner lease protocol, all derived from the election timeout.
 *
 * @param electionMs the election timeout
 */
public record LeaseTimes(long electionMs) {
  /** Clock rates may differ by one part in this many. */
  private static final int DRIFT_DIVISOR = 10;

  private static final int LEASE_PERCENT = 85;

  /** How long it may take to interrupt side effects. */
  private static final long INTERRUPT_MS = 50;

  /** The longest pause that long-running effects survive, in election timeouts. */
  private static final int TOLERATED_PAUSE_TIMEOUTS = 2;

  /**
   * For how long a process must appear gone before the leader ends its grace period. If it is
   * alive, it notices its lost connections and interrupts its effects in this time.
   */
  static final long GONE_MS = 250;

  private static final long MS_PER_SECOND = 1_000;

  /** The interval between lease renewals. */
  long renewIntervalMs() {
    return Math.max(1, electionMs / 5);
  }

  /**
   * How long the leader batches renewal requests, so that one heartbeat round confirms them all.
   */
  long batchWindowMs() {
    return Math.max(1, electionMs / 10);
  }

  /** How long a new leader waits for live owners to contact it, which they do immediately. */
  long newLeaderWaitMs() {
    return Math.max(1, electionMs / 10);
  }

  /** The interval between renewals during shutdown, and between retries with a new leader. */
  long fastRenewIntervalMs() {
    return Math.max(1, electionMs / 50);
  }

  /** The interval at which the leader checks for unresponsive owners. */
  long checkIntervalMs() {
    return Math.max(1, electionMs / 20);
  }

  /**
   * How long a lease lasts, from when the request was sent. It covers the failover from a leader
   * whose process has exited, but not the election timeout needed to replace an unresponsive one. A
   * longer lease would delay the workflows of a dead owner by as much.
   */
  long leaseMs() {
    return electionMs * LEASE_PERCENT / 100;
  }

  /** How long an owner must be unresponsive before its slots are reassigned. */
  long ownerTimeoutMs() {
    return leaseMs() + leaseMs() / DRIFT_DIVISOR + INTERRUPT_MS;
  }

  /** The age of a lease at which its renewal is overdue, and the owner requests an extension. */
  long overdueMs() {
    return renewIntervalMs() + batchWindowMs() + checkIntervalMs();
  }

  /** For how long after using a queue permit a leader requests a grace period for all its slots. */
  long permitUseMs() {
    return 10 * electionMs;
  }

  /** An effect is long-running after this time. */
  long longRunningMs() {
    return renewIntervalMs();
  }

  /** The longest pause that long-running effects survive. */
  long toleratedPauseMs() {
    return TOLERATED_PAUSE_TIMEOUTS * electionMs;
  }

  /**
   * For how long after a renewal request long-running effects may continue: the pause, and time for
   * a renewal before and after it.
   */
  public long graceMs() {
    return toleratedPauseMs() + electionMs;
  }

  /**
   * How long an owner must be unresponsive before its slots with long-running effects are
   * reassigned.
   */
  long graceTimeoutMs() {
    return graceMs() + graceMs() / DRIFT_DIVISOR + INTERRUPT_MS;
  }

  /** The maximum apply lag at which a process is assigned its first slots. */
  long caughtUpLagMs() {
    return electionMs;
  }

  /**
   * The apply lag at which an owner loses its slots. At least 5 s, because a store can stall for
   * seconds regardless of the election timeout.
   */
  long maxApplyLagMs() {
    return 5 * Math.max(electionMs, MS_PER_SECOND);
  }

  /** A leader that receives no renewal request for this long may have been paused. */
  long pauseDetectionMs() {
    return Math.max(electionMs, MS_PER_SECOND);
  }

  /**
   * How long to wait for a leadership transfer before trying another node. Raft aborts a transfer
   * after one election timeout.
   */
  public long transferTimeoutMs() {
    return 2 * electionMs;
  }

  /** A process that has renewed within this time counts as live, and may be assigned slots. */
  long livenessWindowMs() {
    return electionMs / 2;
  }
}
