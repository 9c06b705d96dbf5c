package io.raftoral.raft;

import io.raftoral.raft.membership.Membership;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.TraceEvent;
import java.util.List;

/**
 * Validates incoming messages before they are processed. A message must be one that a correct node
 * could have sent, so that network input cannot corrupt this node. Its term is checked next (Raft
 * paper, section 5.1 and figure 2, "all servers"): the node adopts a newer term, and ignores a
 * message with an older one. The exceptions protect a live leader from disruption.
 */
final class MessageGate {
  /**
   * The highest valid term or index. Larger values would take over a thousand years to reach, and
   * their sums could overflow.
   */
  private static final long MAX_TERM_OR_INDEX = Long.MAX_VALUE / 4;

  private final RaftCore core;

  MessageGate(RaftCore core) {
    this.core = core;
  }

  /** Validates and handles a message from a peer. */
  void receive(Message message) {
    if (!isWellFormed(message, core.id())) {
      core.rejectMessage();
      return;
    }
    if (isResponse(message)
        && !core.membership().contains(message.from())
        && core.dataLossRecovery() == null) {
      // Ignore responses from non-members, which may have been removed since responding. A node
      // that lost its data is exempt: it contacts any leader, and does not know who has joined.
      return;
    }
    if (core.founding().isForeign(message)) {
      return;
    }
    if (message.term() >= core.term()) {
      core.founding().checkUnconfirmedLog(message);
    }
    core.trace(TraceEvent.Kind.RECEIVE, message);
    pass(message);
  }

  /** Handles a well-formed message, or one that this node sent to itself. */
  void pass(Message message) {
    if (message.term() != 0) {
      if (message.term() < core.term()) {
        respondToStaleMessage(message);
        return;
      }
      if (message.term() > core.term() && !admit(message)) {
        return;
      }
    }
    switch (message) {
      case Message.VoteRequest request -> core.elections().answer(request);
      case Message.PreVoteRequest request -> core.elections().answer(request);
      default -> core.role().step(message);
    }
  }

  /** Adopts a message's newer term where appropriate. Returns whether to process the message. */
  private boolean admit(Message message) {
    switch (message) {
      case Message.VoteRequest request -> {
        // A removed node that gets no heartbeats must not depose a live leader (thesis, section
        // 4.2.3).
        if (!request.transfer() && core.elections().isBound()) {
          return false;
        }
        core.becomeFollower(request.term(), Message.NOBODY);
      }
      case Message.PreVoteRequest ignored -> {
        return !core.elections().isBound();
      }
      case Message.PreVoteResponse response -> {
        if (!response.granted()) {
          DataLossRecovery dataLossRecovery = core.dataLossRecovery();
          if (dataLossRecovery != null) {
            dataLossRecovery.noteLog(response.commit());
          }
          core.becomeFollower(response.term(), Message.NOBODY);
        }
      }
      case Message.AppendRequest ignored -> core.becomeFollower(message.term(), message.from());
      case Message.Heartbeat ignored -> core.becomeFollower(message.term(), message.from());
      case Message.InstallSnapshot ignored -> core.becomeFollower(message.term(), message.from());
      default -> core.becomeFollower(message.term(), Message.NOBODY);
    }
    return true;
  }

  /**
   * Tells the sender of a stale message about the current term, where necessary. A previously
   * partitioned leader may reach only nodes that do not campaign against it, and a pre-candidate
   * must not wait forever for responses. This applies whatever this node's settings: peers with
   * check-quorum ignore this node's campaigns, so without this response this node could be excluded
   * permanently.
   */
  private void respondToStaleMessage(Message message) {
    switch (message) {
      case Message.AppendRequest ignored ->
          core.send(new Message.AppendAccepted(core.id(), message.from(), core.term(), 0));
      case Message.Heartbeat ignored ->
          core.send(new Message.AppendAccepted(core.id(), message.from(), core.term(), 0));
      case Message.PreVoteRequest request -> core.elections().refuse(request);
      default -> {}
    }
  }

  static boolean isWellFormed(Message message, long self) {
    if (message.to() != self || message.from() <= 0 || message.from() == self) {
      return false;
    }
    if (message.term() > MAX_TERM_OR_INDEX) {
      return false;
    }
    return switch (message) {
      case Message.ForwardedProposal m -> !m.data().isEmpty();
      // The driver handles these.
      case Message.SnapshotRequest ignored -> false;
      case Message.SnapshotPart ignored -> false;
      case Message.ForwardedConfChange m ->
          m.change().changes().stream().allMatch(change -> change.nodeId() >= 0);
      case Message.ReadIndexRequest ignored -> true;
      case Message.ForwardedTransfer m -> m.transferee() > 0;
      case Message.AppendRequest m ->
          m.term() > 0
              && isInRange(m.commit())
              && isPosition(m.prevIndex(), m.prevTerm(), m.term())
              && hasConsecutiveEntries(m);
      case Message.AppendAccepted m -> m.term() > 0 && isInRange(m.matchIndex());
      case Message.AppendRejected m ->
          m.term() > 0
              && m.rejectedIndex() > 0
              && isInRange(m.rejectedIndex())
              && isInRange(m.hintIndex())
              && m.hintIndex() <= m.rejectedIndex()
              && isInRange(m.hintTerm());
      case Message.Heartbeat m -> m.term() > 0 && isInRange(m.commit()) && isInRange(m.round());
      case Message.HeartbeatResponse m -> m.term() > 0 && isInRange(m.round());
      case Message.VoteRequest m ->
          m.term() > 0
              && isPosition(m.lastIndex(), m.lastTerm(), m.term())
              && isInRange(m.commit())
              && isInRange(m.commitTerm());
      case Message.PreVoteRequest m ->
          m.term() > 0
              && isPosition(m.lastIndex(), m.lastTerm(), m.term())
              && isInRange(m.commit())
              && isInRange(m.commitTerm());
      case Message.VoteResponse m ->
          m.term() > 0 && isInRange(m.commit()) && isInRange(m.commitTerm());
      case Message.PreVoteResponse m ->
          m.term() > 0 && isInRange(m.commit()) && isInRange(m.commitTerm());
      case Message.InstallSnapshot m ->
          m.term() > 0
              && m.snapshot().metadata().index() > 0
              && isInRange(m.snapshot().metadata().index())
              && m.snapshot().metadata().term() > 0
              && m.snapshot().metadata().term() <= m.term()
              && !m.snapshot().metadata().confState().voters().isEmpty()
              && Membership.isValid(m.snapshot().metadata().confState());
      case Message.TimeoutNow m -> m.term() > 0;
      case Message.ReadIndexResponse m -> m.term() > 0 && isInRange(m.index());
    };
  }

  private static boolean isInRange(long number) {
    return number >= 0 && number <= MAX_TERM_OR_INDEX;
  }

  private static boolean isPosition(long index, long term, long messageTerm) {
    return index == 0
        ? term == 0
        : index > 0 && isInRange(index) && term > 0 && term <= messageTerm;
  }

  private static boolean hasConsecutiveEntries(Message.AppendRequest m) {
    List<Entry> entries = m.entries();
    long term = Math.max(1, m.prevTerm());
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (entry.index() != m.prevIndex() + 1 + i || entry.term() < term) {
        return false;
      }
      term = entry.term();
    }
    return term <= m.term();
  }

  /** Returns whether {@code message} is a response rather than a request. */
  private static boolean isResponse(Message message) {
    return switch (message) {
      case Message.AppendAccepted ignored -> true;
      case Message.AppendRejected ignored -> true;
      case Message.HeartbeatResponse ignored -> true;
      case Message.VoteResponse ignored -> true;
      case Message.PreVoteResponse ignored -> true;
      case Message.ReadIndexResponse ignored -> true;
      case Message.AppendRequest ignored -> false;
      case Message.Heartbeat ignored -> false;
      case Message.VoteRequest ignored -> false;
      case Message.PreVoteRequest ignored -> false;
      case Message.InstallSnapshot ignored -> false;
      case Message.SnapshotRequest ignored -> false;
      case Message.SnapshotPart ignored -> false;
      case Message.TimeoutNow ignored -> false;
      case Message.ForwardedProposal ignored -> false;
      case Message.ForwardedConfChange ignored -> false;
      case Message.ReadIndexRequest ignored -> false;
      case Message.ForwardedTransfer ignored -> false;
    };
  }
}
