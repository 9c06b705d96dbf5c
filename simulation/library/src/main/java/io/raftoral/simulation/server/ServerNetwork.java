package io.raftoral.simulation.server;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.util.ArrayList;
import java.util.List;

/**
 * The network between simulated servers: it delays, reorders, drops and duplicates, and can be
 * partitioned.
 */
final class ServerNetwork {
  private static final long MIN_LATENCY_NANOS = 200_000;
  private static final double MEAN_JITTER_NANOS = 300_000;
  private static final double LOSS = 0.005;
  private static final double DUPLICATION = 0.01;

  private final World world;
  private final SimRandom random;

  /** One side of each active partition. */
  private final List<List<Integer>> partitions = new ArrayList<>();

  /** Whether only partitions drop messages. */
  boolean lossless;

  ServerNetwork(World world) {
    this.world = world;
    random = world.random("network");
  }

  void partition(List<Integer> side, long nanos) {
    partitions.add(side);
    world.after(nanos, World.NOBODY, EventKind.FAULT, () -> partitions.remove(side));
  }

  void send(int from, int to, Runnable delivery) {
    if (partitions.stream().anyMatch(side -> side.contains(from) != side.contains(to))
        || !lossless && random.chance(LOSS)) {
      return;
    }
    for (int copies = random.chance(DUPLICATION) ? 2 : 1; copies > 0; copies--) {
      world.after(
          MIN_LATENCY_NANOS + random.exponential(MEAN_JITTER_NANOS),
          to,
          EventKind.DELIVER,
          delivery);
    }
  }
}
