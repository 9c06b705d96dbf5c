package io.raftoral.node;

import io.raftoral.transport.NetworkAddress;

/**
 * A member of the cluster.
 *
 * @param id its Raft node ID
 * @param address where clients and other nodes reach it
 */
public record ClusterMember(long id, String name, NetworkAddress address) {}
