package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.ServiceCluster;
import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.load.InjectedDelay;

/** Three processes in the README's configuration, each calling its embedded client. */
record ReplicatedRaftoral(ServiceCluster cluster) implements ReplicatedSystem {
  public static void main(String[] arguments) {
    ReplicatedTrial.main(
        arguments,
        (directory, network) ->
            new ReplicatedRaftoral(
                new ServiceCluster(directory, ServiceCluster.Kind.AVOIDING, network)));
  }

  @Override
  public Ending order(int node, long number) {
    // The cluster has used positive numbers for its own first orders.
    return cluster.call(node, -number).join().ending();
  }

  @Override
  public int leader() {
    return cluster.leader();
  }

  @Override
  public boolean healthy() {
    return NODES.stream().allMatch(node -> cluster.status(node).join().orElseThrow().healthy());
  }

  @Override
  public String status() {
    return cluster.status(leader()).join().orElseThrow().toString();
  }

  @Override
  public InjectedDelay disk(int node) {
    return cluster.disk(node);
  }

  @Override
  public void kill(int leader) {
    cluster.kill(leader);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
