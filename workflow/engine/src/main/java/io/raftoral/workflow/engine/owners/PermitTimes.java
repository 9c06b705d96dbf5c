package io.raftoral.workflow.engine.owners;

/**
 * For how long permits last, and how long a process has to be silent before others get its workflows. Everything follows from the
 * election timeout.
 *
 * @param electionMs the election timeout
 */
public record PermitTimes(long electionMs) {
  /** Clocks may run so much apart, as one part of so many. */
  private static final int DRIFT = 10;

  private static final int PERMIT_PERCENT = 85;

  /** How long it may take to interrupt side effects. */
  private static final long INTERRUPT_MS = 50;

  /** The longest pause that long-running effects survive, in election timeouts. */
  private static final int TOLERATED_PAUSE_TIMEOUTS = 2;

  /**
   * For how long a process must appear gone before the leader ends its grace period. If it is alive, it notices its lost connections and
   * interrupts its effects in this time.
   */
  static final long GONE_MS = 250;

  private static final long MS_PER_SECOND = 1_000;

  /** How often a process asks for its permit. */
  long askMs() {
    return Math.max(1, electionMs / 5);
  }

  /** How long the answer to a question waits for others, so that one round of heartbeats confirms all. */
  long gatherMs() {
    return Math.max(1, electionMs / 10);
  }

  /** How long a new leader waits for those who live. They ask it at once. */
  long meetMs() {
    return Math.max(1, electionMs / 10);
  }

  /** How often one asks that is about to end. */
  long hurryMs() {
    return Math.max(1, electionMs / 50);
  }

  /** How often the leader looks for silent processes. */
  long lookMs() {
    return Math.max(1, electionMs / 20);
  }

  /**
   * For how long a process may act after it has asked. That outlasts the replacement of a leader whose process is gone, but not the
   * silence after which any other is replaced: a dead owner's workflows wait for as long.
   */
  long permitMs() {
    return electionMs * PERMIT_PERCENT / 100;
  }

  /** After which silence its workflows are handed to others. */
  long silenceMs() {
    return permitMs() + permitMs() / DRIFT + INTERRUPT_MS;
  }

  /** An effect is long-running after this time. */
  long longRunningMs() {
    return askMs();
  }

  /** The longest pause that long-running effects survive. */
  long toleratedPauseMs() {
    return TOLERATED_PAUSE_TIMEOUTS * electionMs;
  }

  /** For how long after a renewal request long-running effects may continue: the pause, and time for a renewal before and after it. */
  public long graceMs() {
    return toleratedPauseMs() + electionMs;
  }

  /** After which silence the slots with such effects are reassigned. */
  long graceSilenceMs() {
    return graceMs() + graceMs() / DRIFT + INTERRUPT_MS;
  }

  /** A process gets its first workflows when it applies within this time what the leader has applied. */
  long closeMs() {
    return electionMs;
  }

  /** One that takes this long for it loses them. A store stands still for seconds now and then, however short the election timeout is. */
  long stuckMs() {
    return 5 * Math.max(electionMs, MS_PER_SECOND);
  }

  /** A leader that hears no question for so long may have been paused. */
  long gapMs() {
    return Math.max(electionMs, MS_PER_SECOND);
  }

  /** How long a transfer of leadership may take before another node is asked. Raft gives it up after one election timeout. */
  long transferMs() {
    return 2 * electionMs;
  }

  /** Who has asked within this time counts as present, and may get workflows. */
  long presentMs() {
    return electionMs / 2;
  }
}
