package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.proto.Roster;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Adds and removes cluster members to match the pods that a Helm release declares, before
 * Kubernetes starts or stops any of them. New members are learners until they have caught up, so a
 * pod that never starts does not affect the quorum. Members that are not named like pods are never
 * removed. The job is idempotent.
 */
record MemberJob(ManagedCluster cluster, Consumer<String> progress) {
  /**
   * Returns once every change has been committed.
   *
   * @param deployed the pods before this upgrade; empty if there are none
   * @throws RefusedException if the upgrade must not continue
   */
  void run(Set<String> deployed) {
    Set<String> pods = cluster.pods().keySet();
    Roster roster;
    try {
      roster = cluster.confirmedMembers(pods).roster();
    } catch (RefusedException e) {
      if (deployed.isEmpty() || deployed.equals(pods)) {
        // This upgrade may be what repairs the cluster.
        progress.accept(
            "No quorum responds, but the number of nodes does not change: " + e.getMessage());
        return;
      }
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "changing nodes.count needs a quorum. Repair the cluster with nodes.count="
              + deployed.size()
              + " first; if it has never started, install it again with new volumes, and keep the old ones until you know that they hold no data. Cause: "
              + e.getMessage());
    }
    List<String> surplus =
        roster.members().stream()
            .map(Roster.Node::name)
            .filter(name ->
                name.matches(Pattern.quote(cluster.name()) + "-\\d+") && !pods.contains(name))
            .sorted()
            .toList();
    try (RaftoralClient client = cluster.connect()) {
      if (surplus.stream().anyMatch(deployed::contains)) {
        requireRemainingVoters(client);
      }
      for (String name : surplus.reversed()) {
        client.removeNode(name);
        progress.accept("Removed " + name);
      }
      for (var pod : cluster.pods().entrySet()) {
        // An interrupted addition may have changed the roster, but not the Raft configuration.
        if (roster.member(pod.getKey()).isEmpty()
            || !deployed.isEmpty() && !deployed.contains(pod.getKey())) {
          client.addNode(pod.getKey(), pod.getValue());
          progress.accept("Added " + pod.getKey());
        }
      }
    }
    progress.accept("The members are " + pods);
  }

  /**
   * Requires all nodes that remain after a scale-down to be running voters. A bare majority is not
   * enough, because the same upgrade may restart one of its nodes.
   */
  private void requireRemainingVoters(RaftoralClient client) {
    Set<String> missing = new TreeSet<>(cluster.pods().keySet());
    for (NodeStatus node : client.clusterStatus(false).nodes()) {
      if (node.role().equals("leader") || node.role().equals("follower")) {
        missing.remove(node.node());
      }
    }
    if (!missing.isEmpty()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "cannot shrink the cluster, because "
              + missing
              + " of the remaining nodes are down or do not vote yet. Repair them first");
    }
  }
}
