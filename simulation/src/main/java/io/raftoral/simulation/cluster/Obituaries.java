package io.raftoral.simulation.cluster;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;

/**
 * Who is told that another node's process has ended. A kernel says so when it refuses connections;
 * a firewall may say the same of a process that lives on behind it.
 */
final class Obituaries {
  private static final long MEAN_NANOS = 5_000_000;

  /** How likely a node hears of a death. */
  private static final double HEARS = 0.8;

  /** How likely a link that is cut refuses connections, where others say nothing. */
  private static final double REJECTS = 0.2;

  /** How likely all links of a partition refuse connections, as when a node's proxy has died. */
  private static final double ALL_REJECT = 0.25;

  private final SimCluster cluster;
  private final World world;
  private final SimRandom random;

  /** By observer and node: whether the observer was told of that node's latest death. */
  private final boolean[][] toldOfDeath;

  /** By both ends: whether a link refuses connections while it is cut. Both ends see that. */
  private final boolean[][] rejects;

  Obituaries(SimCluster cluster, World world, int nodes) {
    this.toldOfDeath = new boolean[nodes + 1][nodes + 1];
    this.rejects = new boolean[nodes + 1][nodes + 1];
    this.cluster = cluster;
    this.world = world;
    this.random = world.random("obituaries");
  }

  /** A process has ended, and its machine lives. */
  void died(int node) {
    SimNetwork network = cluster.network();
    for (int other = 1; other <= cluster.nodes(); other++) {
      toldOfDeath[other][node] =
          other != node
              && random.chance(HEARS)
              && !network.isCut(other, node)
              && !network.isCut(node, other);
      if (toldOfDeath[other][node]) {
        tell(other, node);
      }
    }
  }

  /** These links were cut, from a node to another one. */
  void cut(boolean[][] links) {
    boolean all = random.chance(ALL_REJECT);
    for (int one = 1; one < links.length; one++) {
      for (int other = 1; other < one; other++) {
        if (!links[one][other] && !links[other][one]) {
          continue;
        }
        boolean refuses = links[one][other] && links[other][one] && (all || random.chance(REJECTS));
        rejects[one][other] = refuses;
        rejects[other][one] = refuses;
        if (refuses) {
          tell(one, other);
          tell(other, one);
        }
      }
    }
  }

  /** Whether {@code node}'s port refuses the connections of {@code observer} at present. */
  boolean appearsGone(int observer, int node) {
    SimNetwork network = cluster.network();
    return toldOfDeath[observer][node] && cluster.node(node).process == null
        || rejects[observer][node]
            && network.isCut(observer, node)
            && network.isCut(node, observer);
  }

  private void tell(int to, int gone) {
    SimProcess process = cluster.node(to).process;
    if (process != null) {
      world.after(random.exponential(MEAN_NANOS), to, EventKind.DELIVER, () -> process.gone(gone));
    }
  }
}
