package io.raftoral.simulation.cluster;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;

/**
 * Simulates refused connections, from which a node concludes that a peer's process has exited. The
 * conclusion can be wrong: a firewall may refuse connections to a live process.
 */
final class PeerExitDetection {
  private static final long MEAN_DETECTION_NANOS = 5_000_000;

  /** The probability that a node detects a peer's exit. */
  private static final double DETECTION_CHANCE = 0.8;

  /** The probability that a cut link refuses connections instead of dropping packets. */
  private static final double REJECT_CHANCE = 0.2;

  /** How likely all links of a partition refuse connections, as when a node's proxy has died. */
  private static final double ALL_REJECT_CHANCE = 0.25;

  private final SimCluster cluster;
  private final World world;
  private final SimRandom random;

  /** By observer and node: whether the observer was notified of that node's latest exit. */
  private final boolean[][] notifiedOfExit;

  /** By pair of nodes, in either order: whether their link refuses connections while it is cut. */
  private final boolean[][] rejects;

  PeerExitDetection(SimCluster cluster, World world, int nodes) {
    this.notifiedOfExit = new boolean[nodes + 1][nodes + 1];
    this.rejects = new boolean[nodes + 1][nodes + 1];
    this.cluster = cluster;
    this.world = world;
    this.random = world.random("obituaries");
  }

  /** Reports that a process has exited while its machine stays up. */
  void died(int node) {
    SimNetwork network = cluster.network();
    for (int other = 1; other <= cluster.nodes(); other++) {
      notifiedOfExit[other][node] =
          other != node
              && random.chance(DETECTION_CHANCE)
              && !network.isCut(other, node)
              && !network.isCut(node, other);
      if (notifiedOfExit[other][node]) {
        notifyObserver(other, node);
      }
    }
  }

  /** Decides which of the newly cut links, indexed by sender and receiver, refuse connections. */
  void cut(boolean[][] links) {
    boolean allLinksRefuse = random.chance(ALL_REJECT_CHANCE);
    for (int one = 1; one < links.length; one++) {
      for (int other = 1; other < one; other++) {
        if (!links[one][other] && !links[other][one]) {
          continue;
        }
        boolean refuses =
            links[one][other]
                && links[other][one]
                && (allLinksRefuse || random.chance(REJECT_CHANCE));
        rejects[one][other] = refuses;
        rejects[other][one] = refuses;
        if (refuses) {
          notifyObserver(one, other);
          notifyObserver(other, one);
        }
      }
    }
  }

  /** Whether {@code node}'s port refuses the connections of {@code observer} at present. */
  boolean appearsGone(int observer, int node) {
    SimNetwork network = cluster.network();
    return notifiedOfExit[observer][node] && cluster.node(node).process == null
        || rejects[observer][node]
            && network.isCut(observer, node)
            && network.isCut(node, observer);
  }

  private void notifyObserver(int to, int exitedNode) {
    SimProcess process = cluster.node(to).process;
    if (process != null) {
      world.after(
          random.exponential(MEAN_DETECTION_NANOS),
          to,
          EventKind.DELIVER,
          () -> process.gone(exitedNode));
    }
  }
}
