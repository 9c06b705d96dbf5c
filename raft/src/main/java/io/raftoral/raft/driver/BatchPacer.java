package io.raftoral.raft.driver;

/**
 * Decides whether queued commands are proposed immediately or delayed to form a larger batch. A
 * replication <em>round</em> lasts until its entries are committed and the leader can apply them.
 *
 * <p><b>During a round.</b> An entry costs each node one sync, and a disk performs syncs
 * sequentially. If network latency to a majority is low compared with a sync, a command sent during
 * a round would only queue at a disk and delay later commands. It could not commit before the
 * in-flight round anyway, so it waits here and shares an entry with them. This is Nagle's algorithm
 * (RFC 896) applied to entries. If latency is high, as between data centres, commands are sent
 * immediately and rounds overlap. Latency is estimated from the fastest recent round, because the
 * others include time spent waiting for a CPU. Rounds also overlap when many commands are queued,
 * and at least as many as are in flight: the CPUs then process one entry while the disks sync the
 * other.
 *
 * <p><b>After a round, under load.</b> A round costs each node about the same CPU time with three
 * commands as with thirty. When rounds take twice as long as the fastest one, they are queueing for
 * CPUs or disks, and fewer rounds leave more capacity for useful work. The next round is then
 * delayed by the average queueing time, unless more commands are unlikely to arrive. That is the
 * case if none arrived during the last round, or if every active client already has one queued. The
 * number of active clients is estimated as the last round's commands plus those that arrived during
 * it.
 *
 * <p><b>For clients that submit again immediately,</b> the next round is also delayed without load,
 * as long as that helps; see {@link ClosedLoopBatching}.
 *
 * <p>Each group has its own pacer, which identifies a round by the index of its last entry.
 * Confined to the event loop of {@link RaftDriver}.
 */
final class BatchPacer {
  /** The number of commands that justifies a separate round. */
  static final int ENOUGH_COMMANDS = 64;

  /** The maximum delay between the end of a round and the start of the next. */
  static final long MAX_PAUSE_NANOS = 5_000_000;

  /** The number of rounds per window. The fastest round is taken from the last two windows. */
  static final int WINDOW_ROUNDS = 128;

  /**
   * The total round time that ends a window early: a nearby follower may have failed, leaving only
   * a distant majority.
   */
  static final long WINDOW_NANOS = 1_000_000_000;

  /** Latency counts as low if the fastest round takes less than this many local disk writes. */
  private static final int SHORT_ROUND_WRITES = 2;

  /** The newest sample has a weight of {@code 1 / SMOOTHING} in the moving averages. */
  private static final int SMOOTHING = 8;

  /**
   * How long to wait for clients to submit again, in round durations. Capped at {@link
   * #MAX_PAUSE_NANOS}.
   */
  static final int CLIENT_WAIT_ROUNDS = 2;

  private final DriverHost host;
  private final ClosedLoopBatching closedLoop = new ClosedLoopBatching();

  /** The newest round, 0 if there is none in this term. */
  private long lastProposedRound;

  /** The index up to which all rounds have ended. */
  private long ended;

  /** The round that is being timed, 0 if none is. */
  private long timedRound;

  /** Whether the entries of the timed round are durable on this node. */
  private boolean timedRoundWritten;

  private long begunNanos;
  private long endedNanos;

  /**
   * Moving averages of the time from a proposal until it is durable locally, and until its round
   * ends.
   */
  private long writeNanos;

  private long roundNanos;

  /**
   * The fastest round of the current and previous windows, and the current window's round count and
   * total time.
   */
  private long quickestNanos = Long.MAX_VALUE;

  private long previousQuickestNanos = Long.MAX_VALUE;
  private int rounds;
  private long windowNanos;

  /**
   * The number of commands in the newest round, and the number that arrived while it was in flight.
   */
  private int commandsInRound;

  private int arrivalsDuringRound;

  BatchPacer(DriverHost host) {
    this.host = host;
  }

  /**
   * Returns whether the queued commands should be delayed. A delay ends with {@link #ended} or a
   * wake-up from the host.
   */
  boolean shouldDelay(int waiting) {
    long quickest = Math.min(quickestNanos, previousQuickestNanos);
    if (quickest >= SHORT_ROUND_WRITES * writeNanos) {
      return false;
    }
    if (ended < lastProposedRound) {
      arrivalsDuringRound = waiting;
      return waiting < Math.max(ENOUGH_COMMANDS, commandsInRound);
    }
    if (waiting >= expectedCommands()) {
      return false;
    }
    long nowNanos = host.nanoTime();
    long sinceNanos = nowNanos - endedNanos;
    long queuedNanos = roundNanos - quickest;
    long pauseNanos =
        queuedNanos < quickest || arrivalsDuringRound == 0
            ? 0
            : Math.min(MAX_PAUSE_NANOS, queuedNanos);
    long clientWaitNanos = Math.min(MAX_PAUSE_NANOS, CLIENT_WAIT_ROUNDS * roundNanos);
    if (sinceNanos < clientWaitNanos && closedLoop.waits(waiting, nowNanos)) {
      pauseNanos = clientWaitNanos;
    }
    if (sinceNanos < pauseNanos) {
      host.wakeWithin(pauseNanos - sinceNanos);
    }
    return sinceNanos < pauseNanos;
  }

  /** Returns the batch size worth waiting for: one command from each active client. */
  private int expectedCommands() {
    return Math.min(ENOUGH_COMMANDS, commandsInRound + arrivalsDuringRound);
  }

  /** Records the start of a round with the given number of commands. */
  void proposed(long round, int commands) {
    closedLoop.proposed(
        commands, expectedCommands(), arrivalsDuringRound, roundNanos, host.nanoTime());
    lastProposedRound = round;
    commandsInRound = commands;
    arrivalsDuringRound = 0;
    if (timedRound == 0) {
      timedRound = round;
      timedRoundWritten = false;
      begunNanos = host.nanoTime();
    }
  }

  /** The entries up to {@code index} are durable on this node. */
  void written(long index) {
    if (timedRound > 0 && !timedRoundWritten && index >= timedRound) {
      writeNanos = smoothed(writeNanos, host.nanoTime() - begunNanos);
      timedRoundWritten = true;
    }
  }

  /** The entries up to {@code index} can be applied here. */
  void ended(long index) {
    if (timedRound > 0 && index >= timedRound) {
      endedNanos = host.nanoTime();
      if (!timedRoundWritten) {
        // The followers were faster than the local write, which takes at least as long as the
        // round.
        writeNanos = smoothed(writeNanos, endedNanos - begunNanos);
      }
      recordRoundDuration(endedNanos - begunNanos);
      timedRound = 0;
    }
    ended = index;
  }

  private void recordRoundDuration(long nanos) {
    roundNanos = smoothed(roundNanos, nanos);
    quickestNanos = Math.min(quickestNanos, nanos);
    windowNanos += nanos;
    if (++rounds == WINDOW_ROUNDS || windowNanos >= WINDOW_NANOS) {
      rounds = 0;
      windowNanos = 0;
      previousQuickestNanos = quickestNanos;
      quickestNanos = Long.MAX_VALUE;
    }
  }

  /** Forgets the rounds in flight after a change of term or role, because they may never end. */
  void reset() {
    lastProposedRound = 0;
    timedRound = 0;
    arrivalsDuringRound = 0;
  }

  private static long smoothed(long average, long newest) {
    return average + (newest - average) / SMOOTHING;
  }
}
