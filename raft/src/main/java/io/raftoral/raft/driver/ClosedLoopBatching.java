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
 * event loop of {@link RaftDriver}.
 */
final class ClosedLoopBatching {
  /** The probe interval, counted in rounds that could have waited. */
  static final int PROBE_INTERVAL_ROUNDS = 100;

  /**
   * The maximum credit. Rounds wait while the credit is positive, and each successful wait adds one
   * to it.
   */
  static final int MAX_CREDIT = 8;

  /**
   * The credit lost by a failed wait, which costs as much time as this many successful waits save.
   */
  static final int FAILURE_PENALTY = 2;

  /** A wait succeeds only with at most one late command per this many commands in the round. */
  private static final int COMMANDS_PER_LATE_ARRIVAL = 4;

  /** The maximum average delay per command in a successful wait, relative to the round duration. */
  private static final int MAX_WAITED_PERCENT = 75;

  private enum Decision {
    UNDECIDED,
    WAITS,
    BEGINS
  }

  private Decision decision = Decision.UNDECIDED;
  private int credit;
  private int roundsUntilProbe = PROBE_INTERVAL_ROUNDS;

  /**
   * The number of commands that the in-flight round gathered by waiting, or 0 if it did not wait or
   * the wait failed.
   */
  private int gatheredCommands;

  /**
   * The number of commands waiting since {@code lastUpdateNanos}. {@code waitedNanos} is the sum of
   * all delays before that.
   */
  private int waiting;

  private long lastUpdateNanos;
  private long waitedNanos;

  /**
   * Returns whether the queued commands should wait for clients that have not submitted yet. The
   * decision holds until the round starts.
   */
  boolean waits(int commands, long nowNanos) {
    accumulateWaitTime(commands, nowNanos);
    if (decision == Decision.UNDECIDED) {
      if (credit == 0 && --roundsUntilProbe == 0) {
        roundsUntilProbe = PROBE_INTERVAL_ROUNDS;
        // Allow one failure: the cohorts may need two rounds to merge.
        credit = FAILURE_PENALTY + 1;
      }
      decision = credit > 0 ? Decision.WAITS : Decision.BEGINS;
    }
    return decision == Decision.WAITS;
  }

  /**
   * Records the start of a round.
   *
   * @param expected the number of commands if all clients had submitted again
   * @param arrivalsDuringRound the number of commands that arrived during the previous round
   * @param roundNanos the average round duration
   */
  void proposed(
      int commands, int expected, int arrivalsDuringRound, long roundNanos, long nowNanos) {
    accumulateWaitTime(0, nowNanos);
    if (gatheredCommands > 0) {
      count(COMMANDS_PER_LATE_ARRIVAL * arrivalsDuringRound <= gatheredCommands);
    }
    gatheredCommands = 0;
    if (decision == Decision.WAITS) {
      if (commands >= expected && 100 * waitedNanos <= MAX_WAITED_PERCENT * roundNanos * commands) {
        gatheredCommands = commands;
      } else {
        count(false);
      }
    }
    decision = Decision.UNDECIDED;
    waitedNanos = 0;
  }

  private void accumulateWaitTime(int commands, long nowNanos) {
    waitedNanos += waiting * (nowNanos - lastUpdateNanos);
    waiting = commands;
    lastUpdateNanos = nowNanos;
  }

  private void count(boolean waitSucceeded) {
    credit = Math.clamp(credit + (waitSucceeded ? 1 : -FAILURE_PENALTY), 0, MAX_CREDIT);
  }
}
