package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.World;
import java.util.Arrays;

/**
 * Nodes that take less than they are sent. The transports that send to them say so, as the real one
 * does when a connection stays above its high-water mark, and from then on no append may leave
 * until it says that the way is free.
 */
final class Congestion {
  /** Far more than a driver that runs needs to take up what it was told. */
  private static final long GRACE_NANOS = 10_000_000;

  private static final long FREE = -1;

  private final SimCluster cluster;
  private final World world;
  private final int[] faults;
  private final long[][] heardNanos;

  Congestion(SimCluster cluster, World world, int nodes) {
    this.cluster = cluster;
    this.world = world;
    this.faults = new int[nodes + 1];
    this.heardNanos = new long[nodes + 1][nodes + 1];
    for (long[] row : heardNanos) {
      Arrays.fill(row, FREE);
    }
  }

  /** The ways to a node are congested. Faults that overlap add up. */
  void begin(int to) {
    if (faults[to]++ == 0) {
      tellAll(to);
    }
  }

  /** One reason less for it. */
  void end(int to) {
    if (--faults[to] == 0) {
      tellAll(to);
    }
  }

  void heal() {
    for (int to = 1; to < faults.length; to++) {
      if (faults[to] > 0) {
        faults[to] = 0;
        tellAll(to);
      }
    }
  }

  /** A process begins with ways that are free, and fills them soon. */
  void started(SimProcess process) {
    Arrays.fill(heardNanos[process.nodeId()], FREE);
    for (int to = 1; to < faults.length; to++) {
      if (faults[to] > 0) {
        tell(process, to);
      }
    }
  }

  private void tellAll(int to) {
    for (int from = 1; from < faults.length; from++) {
      SimProcess process = cluster.node(from).process;
      if (process != null) {
        tell(process, to);
      }
    }
  }

  /**
   * What a process hears is how things are when it hears it: one that stood still takes up all that
   * waits for it in any order, and the last change must not come first.
   */
  private void tell(SimProcess process, int to) {
    int from = process.nodeId();
    if (from != to) {
      process.congested(
          to,
          () -> {
            boolean congested = faults[to] > 0;
            heardNanos[from][to] = congested ? world.nowNanos() : FREE;
            return congested;
          });
    }
  }

  /** I12: what waits for a peer that takes nothing is bounded. */
  void sending(int from, Message message) {
    long heard = heardNanos[from][(int) message.to()];
    if (heard != FREE
        && message instanceof Message.AppendRequest
        && world.nowNanos() > Math.max(heard, cluster.node(from).pausedUntilNanos) + GRACE_NANOS) {
      cluster.violated(
          Invariant.I12_BOUNDS,
          from,
          "no append to node " + message.to() + ", the way there is congested",
          "" + message);
    }
  }
}
