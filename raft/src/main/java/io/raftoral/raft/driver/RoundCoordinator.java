package io.raftoral.raft.driver;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Aligns the replication rounds of all groups that a node leads. Their entries then share one write
 * on each node, and one frame to each follower. If they were paced separately, sixteen groups would
 * occupy the disks and network with sixteen small concurrent rounds.
 *
 * <p>A round ends when it has ended for every group with a {@link Share} in it. A group waits at
 * most {@link #MAX_WAIT_FOR_OTHERS_NANOS} for other groups, whose followers may be distant or down.
 * Confined to the loop.
 */
final class RoundCoordinator {
  static final long MAX_WAIT_FOR_OTHERS_NANOS = 5_000_000;

  private final DriverHost host;
  private final BatchPacer pace;

  /** The rounds in flight, oldest first. */
  private final Deque<Round> open = new ArrayDeque<>();

  /** Collects the proposals of all groups during the current pump. */
  private Round next = new Round(1);

  /** How many commands wait in all groups. */
  private int waiting;

  /** Whether {@code pace} decided to delay commands in this pump. */
  private boolean holds;

  private static final class Round {
    final long number;
    long begunNanos;
    int commands;

    /** The number of parts that are not yet durable. A group may have several parts in a round. */
    int unwritten;

    int unended;

    Round(long number) {
      this.number = number;
    }
  }

  /** One group's entries in a round, ending at {@code index}. */
  private record Part(Round round, long index) {}

  RoundCoordinator(DriverHost host) {
    this.host = host;
    pace = new BatchPacer(host);
  }

  /** Decides whether to delay commands in this pump. Called before the groups propose. */
  void decide() {
    holds = waiting > 0 && pace.holds(waiting);
  }

  /** Starts a round if anything was proposed. Called after the groups propose. */
  void begin() {
    // A group may have changed its role since it has proposed.
    if (next.unended > 0) {
      pace.proposed(next.number, next.commands);
      next.begunNanos = host.nanoTime();
      open.addLast(next);
      next = new Round(next.number + 1);
    }
  }

  /** Ends a round. It is reported to {@code pace} once all earlier rounds have ended too. */
  private void ended(Round round) {
    open.remove(round);
    pace.ended(open.isEmpty() ? next.number - 1 : open.getFirst().number - 1);
  }

  /** Tracks one group's part in the rounds. */
  final class Share {
    private final Deque<Part> unwritten = new ArrayDeque<>();
    private final Deque<Part> unended = new ArrayDeque<>();

    /**
     * The number of this group's queued commands, and whether and since when other groups have
     * delayed them.
     */
    private int own;

    private boolean isHeld;
    private long heldNanos;

    /** Adjusts the number of queued commands by {@code more}, which may be negative. */
    void waits(int more) {
      if (own == 0 && more > 0) {
        isHeld = false;
      }
      own += more;
      waiting += more;
    }

    /**
     * Returns whether this group's commands should be delayed. A delay lasts until a round ends or
     * the host wakes the loop.
     */
    boolean holds() {
      if (!holds || open.isEmpty() || !unended.isEmpty()) {
        return holds;
      }
      if (!isHeld) {
        // Do not restart the timeout with each round: a group with full entries starts rounds
        // continuously.
        isHeld = true;
        heldNanos = open.getLast().begunNanos;
      }
      long leftNanos = heldNanos + MAX_WAIT_FOR_OTHERS_NANOS - host.nanoTime();
      if (leftNanos > 0) {
        host.wakeWithin(leftNanos);
      }
      return leftNanos > 0;
    }

    /** Adds proposed commands, whose last entry is at {@code index}, to the next round. */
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
          RoundCoordinator.this.ended(round);
        }
      }
    }

    /**
     * Ends this group's parts after a change of term or role. They may never commit, so their
     * duration is not measured.
     */
    void reset() {
      if (!unended.isEmpty()) {
        pace.forgetTime();
      }
      written(Long.MAX_VALUE);
      ended(Long.MAX_VALUE);
    }
  }
}
