package io.raftoral.raft.driver;

/**
 * Whether commands that have arrived wait for others, or go into an entry of their own at once. A <em>round</em> lasts until its entries
 * are committed and durable on the leader, so that they can be applied there.
 *
 * <p><b>Until the round is over.</b> An entry costs each node a sync, and a disk takes one sync after the other. Where the network to a
 * majority is fast compared with a sync, a command that is sent during a round would only queue in front of a disk and delay the
 * commands after it: it waits here, and shares an entry with them. It could not be committed before the round under way in any case.
 * (The idea is Nagle's, RFC 896, with entries for packets.) Where the network is slow, such as between data centres, commands leave at
 * once and rounds overlap. The quickest round of late tells the distance: the others have also waited for busy processors. They
 * also overlap when many commands wait, and no fewer than are under way: then processors work on one entry while disks sync the other.
 *
 * <p><b>A little longer, under load.</b> A round costs every node about as much processor time with three commands as with thirty. When
 * rounds take twice as long as the quickest one, they are waiting for processors or disks, and fewer of them leave more for the work. So
 * the next one begins later, by as much as rounds have waited. It does not wait for commands that are unlikely to come: not if none came
 * during the last round, and not once there are as many as were in it and came meanwhile, which is all clients that wait for answers.
 *
 * <p><b>For clients that come back at once</b> the next round also waits without load, as long as that pays: see {@link Lockstep}.
 *
 * <p>Measured on the leader, by its own clock, for all of its groups together: {@link Rounds} numbers the rounds. Confined to the loop.
 */
final class RoundPace {
  /** So many commands are worth a round of their own. */
  static final int ENOUGH_COMMANDS = 64;

  /** How long after a round the next one begins at the latest. */
  static final long MAX_PAUSE_NANOS = 5_000_000;

  /** The quickest round is looked for among so many, and as many before them. */
  static final int WINDOW_ROUNDS = 128;

  /** Or among fewer that have taken so long together: the near follower may have died, and the majority be far away. */
  static final long WINDOW_NANOS = 1_000_000_000;

  /** Rounds are short if they can take less than so many times what the leader's own disk takes. */
  private static final int SHORT_ROUND_WRITES = 2;

  /** The weight of the newest measurement in the average is one of so many parts. */
  private static final int SMOOTHING = 8;

  /** Clients that come back are waited for as long as so many rounds take, within {@link #MAX_PAUSE_NANOS}. */
  static final int PATIENCE_ROUNDS = 2;

  private final DriverHost host;
  private final Lockstep lockstep = new Lockstep();

  /** The number of the newest round. */
  private long proposed;

  /** Up to which round entries are durable here. */
  private long written;

  /** Up to which one rounds are over. */
  private long ended;

  /** The round that is being timed, 0 if none is. */
  private long timed;

  private long begunNanos;
  private long endedNanos;

  /** How long entries of late took until they were durable here, and until their round was over. */
  private long writeNanos;

  private long roundNanos;

  /** The quickest round of this window and of the one before, and how many this one has had in what time. */
  private long quickestNanos = Long.MAX_VALUE;

  private long quickestBeforeNanos = Long.MAX_VALUE;
  private int rounds;
  private long windowNanos;

  /** How many commands the newest round has, and how many have come while it was under way. */
  private int inRound;

  private int meanwhile;

  RoundPace(DriverHost host) {
    this.host = host;
  }

  /** Whether so many commands had better wait. If so, {@link #ended} or the host brings the end of it. */
  boolean holds(int waiting) {
    long quickest = Math.min(quickestNanos, quickestBeforeNanos);
    if (quickest >= SHORT_ROUND_WRITES * writeNanos) {
      return false;
    }
    if (ended < proposed) {
      meanwhile = waiting;
      return waiting < Math.max(ENOUGH_COMMANDS, inRound);
    }
    if (waiting >= expected()) {
      return false;
    }
    long nowNanos = host.nanoTime();
    long sinceNanos = nowNanos - endedNanos;
    long queuedNanos = roundNanos - quickest;
    long pauseNanos = queuedNanos < quickest || meanwhile == 0 ? 0 : Math.min(MAX_PAUSE_NANOS, queuedNanos);
    long patienceNanos = Math.min(MAX_PAUSE_NANOS, PATIENCE_ROUNDS * roundNanos);
    if (sinceNanos < patienceNanos && lockstep.waits(waiting, nowNanos)) {
      pauseNanos = patienceNanos;
    }
    if (sinceNanos < pauseNanos) {
      host.wakeWithin(pauseNanos - sinceNanos);
    }
    return sinceNanos < pauseNanos;
  }

  /** How many commands are worth waiting for: all clients that wait for answers have one then. */
  private int expected() {
    return Math.min(ENOUGH_COMMANDS, inRound + meanwhile);
  }

  /** So many commands were proposed in a round. */
  void proposed(long round, int commands) {
    lockstep.proposed(commands, expected(), meanwhile, roundNanos, host.nanoTime());
    proposed = round;
    inRound = commands;
    meanwhile = 0;
    if (timed == 0) {
      timed = round;
      begunNanos = host.nanoTime();
    }
  }

  /** The entries of all rounds up to this one are durable on this node. */
  void written(long round) {
    if (timed > 0 && written < timed && round >= timed) {
      writeNanos = smoothed(writeNanos, host.nanoTime() - begunNanos);
    }
    written = Math.max(written, round);
  }

  /** The entries of all rounds up to this one can be applied here. */
  void ended(long round) {
    if (timed > 0 && round >= timed) {
      endedNanos = host.nanoTime();
      took(endedNanos - begunNanos);
      timed = 0;
    }
    ended = round;
  }

  private void took(long nanos) {
    roundNanos = smoothed(roundNanos, nanos);
    quickestNanos = Math.min(quickestNanos, nanos);
    windowNanos += nanos;
    if (++rounds == WINDOW_ROUNDS || windowNanos >= WINDOW_NANOS) {
      rounds = 0;
      windowNanos = 0;
      quickestBeforeNanos = quickestNanos;
      quickestNanos = Long.MAX_VALUE;
    }
  }

  /** The round that is being timed may never end as it should. */
  void forgetTime() {
    timed = 0;
    meanwhile = 0;
  }

  private static long smoothed(long average, long newest) {
    return average + (newest - average) / SMOOTHING;
  }
}
