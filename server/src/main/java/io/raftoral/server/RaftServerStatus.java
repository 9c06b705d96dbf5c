package io.raftoral.server;

import java.util.List;
import java.util.Optional;

/**
 * One server's view of the cluster. It may be stale: a partitioned leader considers itself the leader for up to two election
 * timeouts.
 *
 * @param name this server's name
 * @param running false once the server has been closed, has failed or has been removed
 * @param term the current Raft term
 * @param leader the leader's name; empty if no leader is known
 * @param appliedIndex the index of the last applied log entry, which may contain many commands
 * @param snapshotIndex the index of the last entry in the stored snapshot; 0 if there is no snapshot
 * @param voters the names of the voting members
 * @param learners the names of the non-voting members
 */
public record RaftServerStatus(
    String name,
    boolean running,
    long term,
    Optional<String> leader,
    long appliedIndex,
    long snapshotIndex,
    List<String> voters,
    List<String> learners) {

  /** Copies the lists. */
  public RaftServerStatus {
    voters = List.copyOf(voters);
    learners = List.copyOf(learners);
  }

  /** Returns whether this server considers itself the leader. */
  public boolean isLeader() {
    return leader.filter(name::equals).isPresent();
  }
}
