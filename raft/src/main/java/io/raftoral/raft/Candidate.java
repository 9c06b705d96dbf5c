package io.raftoral.raft;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects votes (Raft paper, figure 2, "candidates"), or pre-votes as a pre-candidate (thesis,
 * section 9.6). Neither kind ever counts as the other.
 */
final class Candidate implements Role {
  private final RaftCore core;
  private final boolean preVote;
  private final Map<Long, Boolean> ballots = new TreeMap<>();

  /** The shortest time since any node that granted its vote last followed a leader or was one. */
  private long quietTicks = Long.MAX_VALUE;

  Candidate(RaftCore core, boolean preVote) {
    this.core = core;
    this.preVote = preVote;
  }

  @Override
  public RoleName name() {
    return preVote ? RoleName.PRE_CANDIDATE : RoleName.CANDIDATE;
  }

  @Override
  public long leader() {
    return Message.NOBODY;
  }

  @Override
  public void tick() {
    core.elections().tick();
  }

  @Override
  public void step(Message message) {
    switch (message) {
      case Message.AppendRequest ignored -> follow(message);
      case Message.Heartbeat ignored -> follow(message);
      case Message.InstallSnapshot ignored -> follow(message);
      case Message.VoteResponse m when !preVote -> {
        if (m.from() == core.id()) {
          core.elections().voteRequestsSent();
        }
        quietTicks = m.granted() ? Math.min(quietTicks, m.quietTicks()) : quietTicks;
        count(m.from(), m.granted(), m.commit(), m.commitTerm());
      }
      case Message.PreVoteResponse m when preVote ->
          count(m.from(), m.granted(), m.commit(), m.commitTerm());
      // Ignore responses meant for another role or election phase, and requests to forward: there
      // is no leader.
      case Message.VoteResponse ignored -> {}
      case Message.PreVoteResponse ignored -> {}
      case Message.VoteRequest ignored -> {}
      case Message.PreVoteRequest ignored -> {}
      case Message.AppendAccepted ignored -> {}
      case Message.AppendRejected ignored -> {}
      case Message.HeartbeatResponse ignored -> {}
      case Message.TimeoutNow ignored -> {}
      case Message.ForwardedProposal ignored -> {}
      case Message.ForwardedConfChange ignored -> {}
      case Message.ForwardedTransfer ignored -> {}
      case Message.ReadIndexRequest ignored -> {}
      case Message.ReadIndexResponse ignored -> {}
      case Message.SnapshotRequest ignored -> {}
      case Message.SnapshotPart ignored -> {}
    }
  }

  /** Another node has won this term. */
  private void follow(Message message) {
    core.becomeFollower(core.term(), message.from());
    core.role().step(message);
  }

  @Override
  public ProposalResult propose(List<byte[]> data) {
    return new ProposalResult.Refused(ProposalResult.Reason.NO_LEADER, Message.NOBODY);
  }

  @Override
  public ProposalResult proposeConfChange(ConfChange change) {
    return new ProposalResult.Refused(ProposalResult.Reason.NO_LEADER, Message.NOBODY);
  }

  @Override
  public boolean readIndex(long context) {
    return false;
  }

  @Override
  public void transferLeader(long node) {}

  private void count(long voter, boolean granted, long commit, long commitTerm) {
    if (!core.membership().isVoter(voter)) {
      return; // Only voters were asked, and recording other senders would be unbounded.
    }
    ballots.putIfAbsent(voter, granted);
    if (!granted) {
      DataLossRecovery dataLossRecovery = core.dataLossRecovery();
      if (dataLossRecovery != null && commit > 0) {
        // The voter has data, so this node must not bootstrap the group.
        dataLossRecovery.noteLog(commit);
        core.becomeFollower(core.term(), Message.NOBODY);
      }
      core.elections().learnCommit(commit, commitTerm);
      if (core.role() != this) {
        return; // The response ended this candidacy.
      }
    }
    // This node's own ballot arrives once its writes are durable. A node whose disk hangs
    // therefore never gets past the pre-vote, and no node leads a term that it has not stored.
    if (ballots.containsKey(core.id())
        && core.membership().agree(id -> ballots.getOrDefault(id, false))) {
      if (preVote && satisfiesBootstrapPolicy()) {
        core.elections().campaign(false);
      } else if (!preVote && satisfiesBootstrapPolicy()) {
        // Unanimous pre-votes are not enough: another bootstrap may have succeeded since.
        core.becomeLeader(quietTicks);
      }
    } else if (!core.membership().agree(id -> ballots.getOrDefault(id, true))) {
      // The election is lost, however the remaining voters respond.
      core.becomeFollower(core.term(), Message.NOBODY);
    }
  }

  /**
   * A candidate without data bootstraps the group if it wins, which may need more than a majority.
   * That includes one that has joined the first leader, but has received no entry from it. A group
   * has a bootstrap ID only if some of its nodes can lose their data.
   */
  private boolean satisfiesBootstrapPolicy() {
    boolean mayLoseData = core.dataLossRecovery() != null || core.founding().number() != 0;
    if (core.log().lastIndex() > 0 || !mayLoseData) {
      return true;
    }
    return switch (core.founding().policy()) {
      case MAJORITY -> true;
      case ALL -> isUnanimous();
      case NEVER -> false;
    };
  }

  private boolean isUnanimous() {
    for (long voter : core.membership().voters()) {
      if (!ballots.getOrDefault(voter, false)) {
        return false;
      }
    }
    return true;
  }
}
