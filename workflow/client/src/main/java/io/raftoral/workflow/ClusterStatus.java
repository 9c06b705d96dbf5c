package io.raftoral.workflow;

import java.util.List;

/**
 * All nodes of a cluster.
 *
 * @param nodes sorted by name
 * @param clusterId the random ID that distinguishes clusters with the same name, as in {@link EffectContext#operationKey}; empty if the
 *     responding node does not know it yet or runs release 0.3.0 or older
 */
public record ClusterStatus(String cluster, List<NodeStatus> nodes, String clusterId) {
  /** The status of a cluster whose ID is unknown. */
  public ClusterStatus(String cluster, List<NodeStatus> nodes) {
    this(cluster, nodes, "");
  }
}
