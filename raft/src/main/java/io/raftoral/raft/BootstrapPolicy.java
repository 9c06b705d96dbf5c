package io.raftoral.raft;

/**
 * When initial members without data may create a new cluster. An empty node cannot tell a first
 * start from a lost disk, so a stricter policy trades convenience for safety. The policy has no
 * effect on a node that has data.
 */
public enum BootstrapPolicy {
  /**
   * A majority of the initial members must be running and empty. This can create a second cluster
   * while all members with data are unreachable.
   */
  MAJORITY,

  /**
   * Every initial member must be running and empty, so one surviving disk among them prevents a
   * second cluster.
   */
  ALL,

  /**
   * The node never creates a cluster, and waits for the leader of an existing one. Set it on every
   * member: a node with this policy that has joined the first leader, but has received no entry,
   * may still vote for an empty member with another policy.
   */
  NEVER
}
