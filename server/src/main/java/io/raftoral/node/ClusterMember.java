package io.raftoral.node;

import io.raftoral.raft.Status;
import io.raftoral.transport.NetworkAddress;

/**
 * A member of the cluster.
 *
 * @param id its Raft node ID
 * @param address where clients and other nodes reach it
 */
public record ClusterMember(long id, String name, NetworkAddress address) {
  /**
   * Returns the role to show to operators. A node whose vote cannot be relied on yet is a learner.
   */
  public static String displayedRole(Status raft) {
    boolean votes =
        !raft.amnesic()
            && (raft.confState().voters().contains(raft.node())
                || raft.confState().votersOutgoing().contains(raft.node()));
    return switch (raft.role()) {
      case LEADER -> "leader";
      case FOLLOWER -> votes ? "follower" : "learner";
      case PRE_CANDIDATE, CANDIDATE -> votes ? "candidate" : "learner";
    };
  }
}
