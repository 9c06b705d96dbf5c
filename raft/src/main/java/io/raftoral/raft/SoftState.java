package io.raftoral.raft;

/**
 * The volatile state of a node, which is not persisted: its leader and its role.
 *
 * @param leader the leader of the current term, or {@link io.raftoral.raft.message.Message#NOBODY}
 *     if it is unknown
 */
public record SoftState(long leader, RoleName role) {}
