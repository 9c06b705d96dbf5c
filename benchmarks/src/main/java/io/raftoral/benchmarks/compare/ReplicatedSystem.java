package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.load.InjectedDelay;
import io.raftoral.benchmarks.load.PrivateNetwork;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A system that runs the order workflow on the three hosts of a {@code PrivateNetwork}. */
public interface ReplicatedSystem extends Closeable {
  List<Integer> NODES = List.of(1, 2, 3);

  /** Starts a system. */
  @FunctionalInterface
  interface Factory {
    ReplicatedSystem start(Path directory, PrivateNetwork network) throws Exception;
  }

  /**
   * Starts an order unless its number exists, and checks its result. The caller retries after an
   * exception or {@code UNANSWERED}.
   *
   * @param node where to send the request, if the system lets its caller choose
   */
  Ending order(int node, long number);

  /** Returns the leader, the primary, or the node that leads the most partitions. */
  int leader();

  /** Returns a node that leads as little as possible. */
  default int follower() {
    return 1 + leader() % NODES.size();
  }

  /** Returns whether the system reports that all three nodes take part in replication. */
  boolean healthy();

  /** Returns the system's own description of its replication. */
  String status();

  InjectedDelay disk(int node);

  /** Kills the leader, and performs the failover if the system does not. */
  void kill(int leader) throws IOException, InterruptedException;
}
