package io.raftoral.raft.driver;

/**
 * Whether the next round waits for the clients of the last one. Sixteen workflows that each take one step after the other hear of a round's
 * end within a moment, and one after the other. If the first to come back began the next round, they would fall into three or four parties
 * that wait for each other's rounds. Together they need one round a step.
 *
 * <p>Nobody tells the leader which clients come back, and to wait for others only delays them. So it tries now and then, and goes on as
 * long as that pays: all have come, soon after one another, and hardly anybody else during the round that followed. Confined to the loop.
 */
final class Lockstep {
  /** After so many rounds that could have waited it is tried again. */
  static final int TRY_EVERY = 100;

  /** Waits that have paid count up to so many. */
  static final int MAX_CREDIT = 8;

  /** A wait in vain costs as much time as so many save. */
  static final int LOSS = 2;

  /** Hardly anybody: one for so many in the round. */
  private static final int FEW = 4;

  /** Which part of a round's time its commands may have waited on average. */
  private static final int MAX_WAITED_PERCENT = 75;

  private enum Next {
    UNDECIDED,
    WAITS,
    BEGINS
  }

  private Next next = Next.UNDECIDED;
  private int credit;
  private int untilTry = TRY_EVERY;

  /** How many the round under way has waited for, who have all come; 0 if it has not waited, or in vain. */
  private int gathered;

  /** How many commands have waited since when, and for how long all of them together before that. */
  private int waiting;

  private long seenNanos;
  private long waitedNanos;

  /** Some have yet to come back. Whether so many commands wait for them; the same until their round has begun. */
  boolean waits(int commands, long nowNanos) {
    see(commands, nowNanos);
    if (next == Next.UNDECIDED) {
      if (credit == 0 && --untilTry == 0) {
        untilTry = TRY_EVERY;
        // Enough for one failure: it may take two rounds until all parties are one.
        credit = LOSS + 1;
      }
      next = credit > 0 ? Next.WAITS : Next.BEGINS;
    }
    return next == Next.WAITS;
  }

  /**
   * The next round begins.
   *
   * @param expected how many commands it would have if all had come back
   * @param meanwhile how many have come during the last one
   * @param roundNanos how long rounds take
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
