package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.World;
import java.util.Arrays;

/**
 * Simulates backpressure from slow receivers. Senders are notified, as by the real transport when a
 * connection stays above its high-water mark, and must send no appends until the congestion ends.
 */
final class Congestion {
  /** Ample time for a running driver to process a notification. */
  private static final long GRACE_NANOS = 10_000_000;

  private static final long NOT_CONGESTED = -1;

  private final SimCluster cluster;
  private final World world;
  private final int[] faultCounts;
  private final long[][] notifiedNanos;

  Congestion(SimCluster cluster, World world, int nodes) {
    this.cluster = cluster;
    this.world = world;
    this.faultCounts = new int[nodes + 1];
    this.notifiedNanos = new long[nodes + 1][nodes + 1];
    for (long[] row : notifiedNanos) {
      Arrays.fill(row, NOT_CONGESTED);
    }
  }

  /** Congests all links to a node. Overlapping faults are counted. */
  void begin(int to) {
    if (faultCounts[to]++ == 0) {
      notifySenders(to);
    }
  }

  /** Ends one congestion fault. */
  void end(int to) {
    if (--faultCounts[to] == 0) {
      notifySenders(to);
    }
  }

  void heal() {
    for (int to = 1; to < faultCounts.length; to++) {
      if (faultCounts[to] > 0) {
        faultCounts[to] = 0;
        notifySenders(to);
      }
    }
  }

  /** Notifies a new process of the links that are congested. */
  void started(SimProcess process) {
    Arrays.fill(notifiedNanos[process.nodeId()], NOT_CONGESTED);
    for (int to = 1; to < faultCounts.length; to++) {
      if (faultCounts[to] > 0) {
        notifySender(process, to);
      }
    }
  }

  private void notifySenders(int to) {
    for (int from = 1; from < faultCounts.length; from++) {
      SimProcess process = cluster.node(from).process;
      if (process != null) {
        notifySender(process, to);
      }
    }
  }

  /**
   * Notifies a process of a link's state as of delivery. A paused process handles pending events in
   * any order, so an older state could otherwise overwrite a newer one.
   */
  private void notifySender(SimProcess process, int to) {
    int from = process.nodeId();
    if (from != to) {
      process.congested(
          to,
          () -> {
            boolean congested = faultCounts[to] > 0;
            notifiedNanos[from][to] = congested ? world.nowNanos() : NOT_CONGESTED;
            return congested;
          });
    }
  }

  /** Checks {@link Invariant#I12_BOUNDS}: no appends accumulate for a congested peer. */
  void sending(int from, Message message) {
    long notified = notifiedNanos[from][(int) message.to()];
    if (notified != NOT_CONGESTED
        && message instanceof Message.AppendRequest
        && world.nowNanos()
            > Math.max(notified, cluster.node(from).pausedUntilNanos) + GRACE_NANOS) {
      cluster.violated(
          Invariant.I12_BOUNDS,
          from,
          "no append to node " + message.to() + ", whose link is congested",
          "" + message);
    }
  }
}
