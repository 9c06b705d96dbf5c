package io.raftoral.raft.driver;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Aligns the replication rounds (see {@link BatchPacer}) of all groups that a node leads. Their
 * entries then share one write on each node, and one frame to each follower. If they were paced
 * separately, sixteen groups would occupy the disks and network with sixteen small concurrent
 * rounds.
 *
 * <p>A round ends when it has ended for every group with a {@link Share} in it. A group waits at
 * most {@link #MAX_WAIT_FOR_OTHERS_NANOS} for other groups, whose followers may be distant or down.
 * Confined to the event loop of {@link RaftDriver}.
 */
final class RoundCoordinator {
  static final long MAX_WAIT_FOR_OTHERS_NANOS = 5_000_000;

  private final DriverHost host;
  private final BatchPacer pacer;

  /** The rounds in flight, oldest first. */
  private final Deque<Round> open = new ArrayDeque<>();

  /** Collects the proposals of all groups during the current pump. */
  private Round next = new Round(1);

  /** How many commands wait in all groups. */
  private int waiting;

  /** Whether {@code pacer} decided to delay commands in this pump. */
  private boolean delayCommands;

  private static final class Round {
    final long number;
    long begunNanos;
    int commands;

    /** The number of parts that are not yet durable. A group may have several parts in a round. */
    int unwrittenParts;

    int unfinishedParts;

    Round(long number) {
      this.number = number;
    }
  }

  /** One group's entries in a round, ending at {@code index}. */
  private record Part(Round round, long index) {}

  RoundCoordinator(DriverHost host) {
    this.host = host;
    pacer = new BatchPacer(host);
  }

  /** Decides whether to delay commands in this pump. Called before the groups propose. */
  void decide() {
    delayCommands = waiting > 0 && pacer.shouldDelay(waiting);
  }

  /** Starts a round if anything was proposed. Called after the groups propose. */
  void begin() {
    // A group may have changed its role since it has proposed.
    if (next.unfinishedParts > 0) {
      pacer.proposed(next.number, next.commands);
      next.begunNanos = host.nanoTime();
      open.addLast(next);
      next = new Round(next.number + 1);
    }
  }

  /** Ends a round. It is reported to {@code pacer} once all earlier rounds have ended too. */
  private void ended(Round round) {
    open.remove(round);
    pacer.ended(open.isEmpty() ? next.number - 1 : open.getFirst().number - 1);
  }

  /** Tracks one group's part in the rounds. */
  final class Share {
    private final Deque<Part> unwrittenParts = new ArrayDeque<>();
    private final Deque<Part> unfinishedParts = new ArrayDeque<>();

    /**
     * The number of this group's queued commands, and whether and since when other groups have
     * delayed them.
     */
    private int queuedCommands;

    private boolean delayedByOthers;
    private long delayStartNanos;

    /** Adjusts the number of queued commands by {@code delta}, which may be negative. */
    void addQueuedCommands(int delta) {
      if (queuedCommands == 0 && delta > 0) {
        delayedByOthers = false;
      }
      queuedCommands += delta;
      waiting += delta;
    }

    /**
     * Returns whether this group's commands should be delayed. A delay lasts until a round ends or
     * the host wakes the loop.
     */
    boolean shouldDelay() {
      if (!delayCommands || open.isEmpty() || !unfinishedParts.isEmpty()) {
        return delayCommands;
      }
      if (!delayedByOthers) {
        // Do not restart the timeout with each round: a group with full entries starts rounds
        // continuously.
        delayedByOthers = true;
        delayStartNanos = open.getLast().begunNanos;
      }
      long remainingNanos = delayStartNanos + MAX_WAIT_FOR_OTHERS_NANOS - host.nanoTime();
      if (remainingNanos > 0) {
        host.wakeWithin(remainingNanos);
      }
      return remainingNanos > 0;
    }

    /** Adds proposed commands, whose last entry is at {@code index}, to the next round. */
    void proposed(long index, int commands) {
      Part part = new Part(next, index);
      next.commands += commands;
      next.unwrittenParts++;
      next.unfinishedParts++;
      unwrittenParts.addLast(part);
      unfinishedParts.addLast(part);
    }

    /** Entries up to {@code index} are durable on this node. */
    void written(long index) {
      while (!unwrittenParts.isEmpty() && unwrittenParts.getFirst().index <= index) {
        Round round = unwrittenParts.removeFirst().round;
        if (--round.unwrittenParts == 0) {
          pacer.written(round.number);
        }
      }
    }

    /** Entries up to {@code index} can be applied here. */
    void ended(long index) {
      while (!unfinishedParts.isEmpty() && unfinishedParts.getFirst().index <= index) {
        Round round = unfinishedParts.removeFirst().round;
        if (--round.unfinishedParts == 0) {
          RoundCoordinator.this.ended(round);
        }
      }
    }

    /**
     * Ends this group's parts after a change of term or role. They may never commit, so their
     * duration is not measured.
     */
    void reset() {
      if (!unfinishedParts.isEmpty()) {
        pacer.forgetTime();
      }
      written(Long.MAX_VALUE);
      ended(Long.MAX_VALUE);
    }
  }
}
