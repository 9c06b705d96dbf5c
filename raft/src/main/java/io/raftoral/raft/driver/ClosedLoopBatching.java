package io.raftoral.raft.driver;

/**
 * Decides whether the next replication round waits for the previous round's clients to submit
 * again. For example, sixteen sequential workflows receive a round's results in quick succession.
 * If the first to submit started the next round, they would split into three or four cohorts that
 * wait for each other's rounds. Batched together, they need one round per step.
 *
 * <p>The leader cannot know which clients will submit again, and waiting in vain only adds latency.
 * It therefore probes periodically, and keeps waiting while that succeeds: all expected commands
 * arrive in quick succession, and few others arrive during the following round. Confined to the
 * loop.
 */
final class ClosedLoopBatching {
  /** The probe interval, counted in rounds that could have waited. */
  static final int TRY_EVERY = 100;

  /** The maximum credit. Each successful wait earns one. */
  static final int MAX_CREDIT = 8;

  /**
   * The credit lost by a failed wait, which costs as much time as this many successful waits save.
   */
  static final int LOSS = 2;

  /** A wait succeeds only with at most one late command per this many commands in the round. */
  private static final int FEW = 4;

  /** The maximum average delay per command in a successful wait, relative to the round duration. */
  private static final int MAX_WAITED_PERCENT = 75;

  private enum Next {
    UNDECIDED,
    WAITS,
    BEGINS
  }

  private Next next = Next.UNDECIDED;
  private int credit;
  private int untilTry = TRY_EVERY;

  /**
   * The number of commands that the in-flight round gathered by waiting, or 0 if it did not wait or
   * the wait failed.
   */
  private int gathered;

  /**
   * The number of commands waiting since {@code seenNanos}. {@code waitedNanos} is the sum of all
   * delays before that.
   */
  private int waiting;

  private long seenNanos;
  private long waitedNanos;

  /**
   * Returns whether the queued commands should wait for clients that have not submitted yet. The
   * decision holds until the round starts.
   */
  boolean waits(int commands, long nowNanos) {
    see(commands, nowNanos);
    if (next == Next.UNDECIDED) {
      if (credit == 0 && --untilTry == 0) {
        untilTry = TRY_EVERY;
        // Allow one failure: the cohorts may need two rounds to merge.
        credit = LOSS + 1;
      }
      next = credit > 0 ? Next.WAITS : Next.BEGINS;
    }
    return next == Next.WAITS;
  }

  /**
   * Records the start of a round.
   *
   * @param expected the number of commands if all clients had submitted again
   * @param meanwhile the number of commands that arrived during the previous round
   * @param roundNanos the average round duration
   */
  void proposed(int commands, int expected, int meanwhile, long roundNanos, long nowNanos) {
    see(0, nowNanos);
    if (gathered > 0) {
      count(FEW * meanwhile <= gathered);
    }
    gathered = 0;
    if (next == Next.WAITS) {
      if (commands >= expected && 100 * waitedNanos <= MAX_WAITED_PERCENT * roundNanos * commands) {
        gathered = commands;
      } else {
        count(false);
      }
    }
    next = Next.UNDECIDED;
    waitedNanos = 0;
  }

  private void see(int commands, long nowNanos) {
    waitedNanos += waiting * (nowNanos - seenNanos);
    waiting = commands;
    seenNanos = nowNanos;
  }

  private void count(boolean paid) {
    credit = Math.clamp(credit + (paid ? 1 : -LOSS), 0, MAX_CREDIT);
  }
}
