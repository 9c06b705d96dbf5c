package io.raftoral.raft;

/** A node's Raft role in its current term. */
public enum RoleName {
  FOLLOWER,
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
