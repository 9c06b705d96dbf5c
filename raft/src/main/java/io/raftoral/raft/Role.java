package io.raftoral.raft;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.List;

/**
 * A node's role in its current term, with the state specific to that role. An instance lasts until
 * the role or term changes; longer-lived state is in {@link RaftCore}.
 */
sealed interface Role permits Follower, Candidate, Leader {

  RoleName name();

  /**
   * The leader of the present term as far as this role knows, {@link Message#NOBODY} if it does
   * not.
   */
  long leader();

  /** One tick passed. */
  void tick();

  /**
   * Handles a message of the current term, or one without a term. Vote requests do not reach the
   * role.
   */
  void step(Message message);

  // A leader executes the requests below, and a follower forwards them. A candidate knows no leader
  // to forward them to.

  /** See {@link RawNode#propose(List)}. */
  ProposalResult propose(List<byte[]> data);

  /** See {@link RawNode#proposeConfChange(ConfChange)}. */
  ProposalResult proposeConfChange(ConfChange change);

  /** See {@link RawNode#readIndex(long)}. */
  boolean readIndex(long context);

  /** See {@link RawNode#transferLeader(long)}. */
  void transferLeader(long node);
}
