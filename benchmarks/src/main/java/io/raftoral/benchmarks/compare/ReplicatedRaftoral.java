package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.ServiceCluster;
import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.load.InjectedDelay;

/** Three processes that each call their embedded client, with no options but the variant's. */
record ReplicatedRaftoral(ServiceCluster cluster) implements ReplicatedSystem {
  public static void main(String[] arguments) {
    boolean everyNode = TrialPlan.parse(arguments).variant().equals(Trial.EVERY_NODE);
    ReplicatedTrial.main(
        arguments,
        (directory, network) ->
            new ReplicatedRaftoral(new ServiceCluster(directory, everyNode, network)));
  }

  @Override
  public Ending order(int node, long number) {
    // The cluster has used positive numbers for its own first orders.
    return cluster.call(node, -number);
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
