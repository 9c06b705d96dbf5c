package io.raftoral.workflow;

import java.util.List;

/**
 * The status of all nodes of a cluster.
 *
 * @param nodes the status of each node, sorted by name
 * @param clusterId the random ID that distinguishes clusters with the same name, as in {@link
 *     EffectContext#operationKey}; empty if the responding node does not know it yet
 */
public record ClusterStatus(String cluster, List<NodeStatus> nodes, String clusterId) {}
