package io.raftoral.raft.driver;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The rounds of all groups that a node leads. They begin together, so their entries share one write here and on each follower, and one
 * frame to each. With a pace for each group, sixteen would keep disks and network busy with sixteen small rounds at a time.
 *
 * <p>A round is over when it is for all groups that have a {@link Share} in it. A group waits for the others' round for {@link
 * #MAX_WAIT_FOR_OTHERS_NANOS} at most: their followers may be far away, or gone. Confined to the loop.
 */
final class Rounds {
  static final long MAX_WAIT_FOR_OTHERS_NANOS = 5_000_000;

  private final DriverHost host;
  private final RoundPace pace;

  /** Those that are not over, the oldest first. */
  private final Deque<Round> open = new ArrayDeque<>();

  /** Gathers what is proposed until the pump has been to all groups. */
  private Round next = new Round(1);

  /** How many commands wait in all groups. */
  private int waiting;

  /** What the pace has said in this pump. */
  private boolean holds;

  private static final class Round {
    final long number;
    long begunNanos;
    int commands;

    /** Of its entries, one or several of each group. */
    int unwritten;

    int unended;

    Round(long number) {
      this.number = number;
    }
  }

  /** What a group has proposed in a round, up to an index. */
  private record Part(Round round, long index) {}

  Rounds(DriverHost host) {
    this.host = host;
    pace = new RoundPace(host);
  }

  /** Before groups propose what waits. */
  void decide() {
    holds = waiting > 0 && pace.holds(waiting);
  }

  /** After they have. */
  void begin() {
    // A group may have changed its role since it has proposed.
    if (next.unended > 0) {
      pace.proposed(next.number, next.commands);
      next.begunNanos = host.nanoTime();
      open.addLast(next);
      next = new Round(next.number + 1);
    }
  }

  /** The pace hears of it when those before it are over too. */
  private void ended(Round round) {
    open.remove(round);
    pace.ended(open.isEmpty() ? next.number - 1 : open.getFirst().number - 1);
  }

  /** One group's. */
  final class Share {
    private final Deque<Part> unwritten = new ArrayDeque<>();
    private final Deque<Part> unended = new ArrayDeque<>();

    /** How many of its commands wait; whether they have for other groups, and since when. */
    private int own;

    private boolean isHeld;
    private long heldNanos;

    /** So many more of its commands wait; fewer if that is negative. */
    void waits(int more) {
      if (own == 0 && more > 0) {
        isHeld = false;
      }
      own += more;
      waiting += more;
    }

    /** Whether its commands had better wait. If so, the end of a round or the host brings the end of that. */
    boolean holds() {
      if (!holds || open.isEmpty() || !unended.isEmpty()) {
        return holds;
      }
      if (!isHeld) {
        // Not from each round anew: a group with full entries begins one after the other.
        isHeld = true;
        heldNanos = open.getLast().begunNanos;
      }
      long leftNanos = heldNanos + MAX_WAIT_FOR_OTHERS_NANOS - host.nanoTime();
      if (leftNanos > 0) {
        host.wakeWithin(leftNanos);
      }
      return leftNanos > 0;
    }

    /** So many commands were proposed; {@code index} is that of their last entry. */
    void proposed(long index, int commands) {
      Part part = new Part(next, index);
      next.commands += commands;
      next.unwritten++;
      next.unended++;
      unwritten.addLast(part);
      unended.addLast(part);
    }

    /** Entries up to {@code index} are durable on this node. */
    void written(long index) {
      while (!unwritten.isEmpty() && unwritten.getFirst().index <= index) {
        Round round = unwritten.removeFirst().round;
        if (--round.unwritten == 0) {
          pace.written(round.number);
        }
      }
    }

    /** Entries up to {@code index} can be applied here. */
    void ended(long index) {
      while (!unended.isEmpty() && unended.getFirst().index <= index) {
        Round round = unended.removeFirst().round;
        if (--round.unended == 0) {
          Rounds.this.ended(round);
        }
      }
    }

    /** Another term, or another role: what was proposed may never be committed, and says nothing of how long rounds take. */
    void reset() {
      if (!unended.isEmpty()) {
        pace.forgetTime();
      }
      written(Long.MAX_VALUE);
      ended(Long.MAX_VALUE);
    }
  }
}
