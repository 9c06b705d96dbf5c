package io.raftoral.raft;

import io.raftoral.raft.message.Message;

/**
 * The recovery protocol of a node without data, which cannot tell a first start from a lost disk.
 * It may have granted votes and acknowledged entries that it no longer knows about, and other nodes
 * rely on both ({@code raft/README.md} has the safety argument). Only such a node has an instance
 * of this class. {@link Reads} implements the leader's side. There are three phases:
 *
 * <ul>
 *   <li>Blank: the node's log is empty, and it votes for candidates whose log is empty too. Such a
 *       candidate can win only if a majority has no data, which bootstraps the group. Recovery ends
 *       when this node's candidate is elected, and no earlier, because a node with older data might
 *       win instead. Contact with any other leader starts the next phase.
 *   <li>Awaiting readmission: the node does not participate, and asks the leader to discard its
 *       earlier acknowledgements. The response names an entry that was appended after the request
 *       and committed without this node. From then on its earlier promises are harmless, and
 *       nothing that it helped to commit follows that entry.
 *   <li>Catching up: the node replicates and acknowledges the log, but votes only for a candidate
 *       that has that entry, unless it voted for this group's bootstrap. Recovery ends when it has
 *       committed that entry. If the leader still relies on lost entries, the node requests
 *       readmission again.
 * </ul>
 *
 * <p>The sign of the stored vote records that recovery is incomplete; see {@link
 * io.raftoral.raft.message.HardState}. The {@linkplain #storedBootstrapId stored bootstrap ID}
 * tells a restarted node whether it was bootstrapping or catching up.
 */
final class DataLossRecovery {
  private final RaftCore core;

  /** Whether another node is known to have a log, in which case this node must not bootstrap. */
  private boolean peerHasData;

  /**
   * The context of the pending readmission request (0 if none), and its recipient, term and time.
   */
  private long requestContext;

  private long requestRecipient;
  private long requestTerm;
  private long requestTick;

  /**
   * The term of a leader that did not support readmission, or 0. Any later leader was elected after
   * the data loss, so it has no acknowledgements to discard.
   */
  private long termWithoutReadmission;

  /** The index that must be committed before recovery ends; 0 until this node is readmitted. */
  private long catchUpIndex;

  /** The term of the entry at {@link #catchUpIndex}. */
  private long catchUpTerm;

  /** Whether this node has voted in a bootstrap election, and has not followed a leader since. */
  private boolean bootstrapping;

  private final BootstrapVotes bootstrapVotes = new BootstrapVotes();

  /** The last term whose leader this node helped to elect while it had no log, or 0. */
  private long electedTerm;

  DataLossRecovery(RaftCore core, long storedBootstrapId) {
    this.core = core;
    if (core.log().lastIndex() == 0 && BootstrapVotes.isRecord(storedBootstrapId)) {
      bootstrapping = true;
      core.founding().learn(bootstrapVotes.restore(storedBootstrapId), true);
    } else {
      peerHasData = BootstrapLineage.isExact(storedBootstrapId); // A leader has sent that ID.
    }
  }

  /** Records a vote, which may be for this node. The candidate's bootstrap ID is now its own. */
  void noteVote(long candidatesLastIndex, boolean forItself) {
    bootstrapping |= candidatesLastIndex == 0;
    if (bootstrapping) {
      bootstrapVotes.add(core.founding().number(), forItself);
    }
  }

  /** Returns the bootstrap ID to persist or, during a bootstrap, the record of the votes. */
  long storedBootstrapId() {
    long id = core.founding().number();
    if (core.log().lastIndex() > 0) {
      return id;
    }
    return bootstrapping && bootstrapVotes.record() != 0
        ? bootstrapVotes.record()
        : BootstrapVotes.unmarked(id);
  }

  /** Returns whether this node may help to bootstrap the group. */
  boolean isBlank() {
    return core.log().lastIndex() == 0
        && !peerHasData
        && core.founding().policy() != BootstrapPolicy.NEVER;
  }

  /**
   * Returns whether recovery permits a vote for a candidate. Its log must be empty, descend from a
   * bootstrap that this node voted for, or include this node's readmission.
   */
  boolean allowsVoteFor(
      long candidatesLastIndex, long candidatesLastTerm, long candidatesCommit, long bootstrapId) {
    // Once a leader has readmitted this node, its votes for other bootstraps no longer count.
    boolean sameBootstrap = core.founding().isOwn(bootstrapId);
    boolean eligible =
        (bootstrapping || sameBootstrap) && bootstrapVotes.allowsVoteFor(bootstrapId)
            || sameBootstrap && includesReadmission(candidatesLastIndex, candidatesLastTerm);
    if (candidatesLastIndex > 0 && eligible) {
      return true;
    }
    // A rival bootstrap's blank first entry may not be durable, so it must not end this one. Any
    // later entry may be an acknowledged write.
    noteLog(bootstrapping && candidatesLastIndex == 1 ? candidatesCommit : candidatesLastIndex);
    return candidatesLastIndex == 0 && isBlank();
  }

  /**
   * Returns whether a candidate has the readmission entry, and thus every entry that this node
   * helped to commit. The other voters cannot be relied on to reject one that does not, because it
   * may count votes in an outdated membership.
   */
  private boolean includesReadmission(long lastIndex, long lastTerm) {
    return catchUpIndex > 0
        && (lastTerm > catchUpTerm || lastTerm == catchUpTerm && lastIndex >= catchUpIndex);
  }

  /** Records another node's last index or commit index, which may prove that it has data. */
  void noteLog(long index) {
    peerHasData |= index > 0;
  }

  /**
   * Handles a message from the current term's leader.
   *
   * @param assumedCommitIndex the index that the leader considers committed on this node; beyond
   *     the end of the log if it relies on lost entries
   * @return whether this node may respond
   */
  boolean mayAnswer(long leader, long assumedCommitIndex) {
    if (core.log().lastIndex() == 0 && core.vote() == leader) {
      electedTerm = core.term();
      if (bootstrapping) {
        core.endDataLossRecovery();
      }
    }
    peerHasData = true;
    // A leader that was elected after the loss has no acknowledgements to discard.
    if (electedTerm == core.term() || isTakenIn(assumedCommitIndex)) {
      bootstrapping = false;
      return true;
    }
    catchUpIndex = 0;
    ask(leader);
    return false;
  }

  /** Returns whether this node has been readmitted, and the leader relies on no lost entries. */
  private boolean isTakenIn(long assumedCommitIndex) {
    return catchUpIndex > 0 && assumedCommitIndex <= core.log().lastIndex();
  }

  /**
   * Requests readmission once per election timeout and whenever the leader changes, unless the
   * leader is known not to support it.
   */
  private void ask(long leader) {
    long term = core.term();
    if (term <= termWithoutReadmission) {
      return;
    }
    boolean isRetry = requestContext != 0 && requestRecipient == leader && requestTerm == term;
    if (isRetry && core.ticks() - requestTick < core.config().electionTicks()) {
      return;
    }
    if (!isRetry) {
      requestContext = core.nextReadTicket();
      requestRecipient = leader;
      requestTerm = term;
    }
    requestTick = core.ticks();
    core.send(new Message.ReadIndexRequest(core.id(), leader, requestContext, true));
  }

  /** Handles a read index response. Returns whether it belongs to the readmission request. */
  boolean handleReadmissionResponse(Message.ReadIndexResponse m) {
    if (requestContext == 0 || m.context() != requestContext) {
      return false;
    }
    requestContext = 0;
    boolean nothingToForget = termWithoutReadmission > 0 && m.term() > termWithoutReadmission;
    // A joining node must not wait, or it could never join a group whose leader runs an older
    // release.
    boolean neverVoted = !core.membership().isVoter(core.id());
    if (m.forgotten() || nothingToForget || neverVoted) {
      catchUpIndex = Math.max(1, m.index());
      catchUpTerm = m.term();
    } else {
      termWithoutReadmission = m.term();
    }
    return true;
  }

  /** Ends recovery if this node has caught up. Called when the log or commit index advances. */
  void finishRecoveryIfCaughtUp() {
    if (catchUpIndex > 0 && core.log().committed() >= catchUpIndex
        || hasCaughtUpWithElectedLeader()) {
      core.endDataLossRecovery();
      if (core.vote() == Message.NOBODY) {
        core.voteFor(core.leader()); // Prevents a vote for another node in this term.
      }
    }
  }

  /** Returns whether this node has the first entry of a leader that it elected. */
  private boolean hasCaughtUpWithElectedLeader() {
    return electedTerm == core.term() && core.log().lastTerm() == electedTerm;
  }
}
