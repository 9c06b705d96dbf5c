package io.raftoral.raft;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Decides when a node campaigns and when it grants a vote (Raft paper, sections 5.2 and 5.4.1;
 * thesis, sections 3.10, 4.2.3, 6.4.1 and 9.6).
 *
 * <p>Simultaneous candidates can split the vote. All followers lose their leader at the same time,
 * so their timeouts are staggered by rank: the voter with the lowest ID waits slightly longer than
 * {@code electionTicks}, and each further voter waits {@link #stepTicks} more. A leader is thus
 * usually replaced in little more than one election timeout. A node that knows no leader, or whose
 * campaign failed, uses a random timeout of up to twice {@code electionTicks}. This separates
 * candidates when ranking does not, as on a slow network.
 *
 * <p>A follower that learns that its leader's process has {@link #leaderGone exited} campaigns
 * after a few ticks, and grants votes immediately. The report may be wrong, so it cancels no
 * promise: if the leader may rely on a lease, the full timeout applies.
 *
 * <p>A leader may {@linkplain #requestGrace request a grace period}. Its followers then campaign
 * later, unless they know that its process has exited. Their votes and the leader's lease are
 * unchanged, so safety does not depend on it.
 */
final class Elections {
  /** The page size for scanning the log for committed but unapplied membership changes. */
  private static final long SCAN_PAGE_BYTES = 1 << 20;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /**
   * The first rank's extra delay, so that all voters are free to vote even if two of their ticks
   * are late.
   */
  private static final int HEAD_START_TICKS = 2;

  /**
   * The delay between ranks, as a percentage of the election timeout. It allows a candidate to
   * complete a pre-vote and a vote and to announce itself.
   */
  private static final int STEP_PERCENT = 8;

  /** The delay between ranks when the leader is known to have exited. */
  private static final int FAST_FAILOVER_STEP_TICKS = 3;

  /** The number of ticks that a delayed host may deliver at once. */
  private static final int LATE_TICKS = 2;

  /** The longest grace period that a follower honours, in election timeouts. */
  private static final int MAX_GRACE_TIMEOUTS = 100;

  private final RaftCore core;
  private final RandomGenerator random;
  // Ticks since the last leader contact, vote or role change, followed by the election timeouts.
  private int elapsed;
  private int randomTimeoutTicks;
  private int fastTimeoutTicks;
  private int fixedTimeoutTicks;
  // The tick until which this node yields to another candidate.
  private long yieldUntilTick = NEVER;
  // The tick of the last message from a leader of any term.
  private long leaderContactTick;
  // The tick of this node's last acknowledgement on which a leader may base a lease.
  private long promisedAtTick;
  // The tick at which this node learned that its leader had exited. Reset on contact with a leader.
  private long leaderExitTick = NEVER;
  private boolean leaseless;
  // The grace period that this node requests when it leads, and the one that its leader requested
  // last.
  private int requestedGraceTicks;
  private int leaderGraceTicks;
  // The tick at which this node was last a leader.
  private long ledAtTick = NEVER;

  /**
   * Creates the state of a node that knows no leader. A restart counts as contact with a leader,
   * because the node is still bound by any lease that it confirmed, and cannot know how long ago
   * that was.
   */
  Elections(RaftCore core, RandomGenerator random, boolean restarted) {
    this.core = core;
    this.random = random;
    this.leaderContactTick = restarted ? core.ticks() : NEVER;
    this.promisedAtTick = leaderContactTick;
    resetElectionTimer();
  }

  /** Resets the election timer and randomizes the timeout. */
  void resetElectionTimer() {
    int electionTicks = core.config().electionTicks();
    elapsed = 0;
    randomTimeoutTicks = electionTicks + random.nextInt(electionTicks);
    if (isFastFailover()) {
      int shortest =
          Math.max(2, electionTicks / 8); // A candidate that has won needs time to announce itself.
      fastTimeoutTicks = shortest + random.nextInt(shortest);
    }
  }

  /**
   * Restarts the timer after a candidate's slow write. Its voters sync only now, and with slow
   * disks one timeout would not cover both syncs.
   */
  void voteRequestsSent() {
    if (elapsed > LATE_TICKS) {
      elapsed = 0;
    }
  }

  /** Sets a fixed election timeout, for tests. */
  void setFixedTimeout(int ticks) {
    fixedTimeoutTicks = ticks;
  }

  private int timeoutTicks() {
    if (fixedTimeoutTicks > 0) {
      return fixedTimeoutTicks;
    }
    if (core.leader() != Message.NOBODY) {
      return rankedTimeoutTicks() + leaderGraceTicks;
    }
    return isFastFailover() ? fastTimeoutTicks : randomTimeoutTicks;
  }

  private int rankedTimeoutTicks() {
    int electionTicks = core.config().electionTicks();
    return electionTicks + HEAD_START_TICKS + rank(core.leader()) * stepTicks(electionTicks);
  }

  /** How many voters campaign before this node when {@code leader} has gone. */
  private int rank(long leader) {
    int earlierVoters = 0;
    for (long voter : core.membership().voters()) {
      earlierVoters += voter < core.id() && voter != leader ? 1 : 0;
    }
    return earlierVoters;
  }

  /** Returns the delay between consecutive ranks. */
  private static int stepTicks(int electionTicks) {
    return (electionTicks * STEP_PERCENT + 99) / 100;
  }

  /** Records that this node is no longer the leader. */
  void deposed() {
    ledAtTick = core.ticks();
  }

  /**
   * Returns a lower bound on the ticks since this node last followed a leader or was one, or 0 if
   * unknown. Two ticks are subtracted because they may have been delivered at once.
   */
  long quietTicks() {
    long last = Math.max(leaderContactTick, ledAtTick);
    return last == NEVER ? 0 : Math.max(0, core.ticks() - last - LATE_TICKS);
  }

  /**
   * Records a message from the current term's leader.
   *
   * @param promised whether the leader may base its lease on the response
   */
  void heardFromLeader(boolean promised) {
    elapsed = 0;
    leaderContactTick = core.ticks();
    leaderExitTick = NEVER;
    if (promised) {
      promisedAtTick = leaderContactTick;
    }
  }

  /** Shortens the election timeout, because the leader's process appears to have exited. */
  void leaderGone(long leader) {
    leaderExitTick = core.ticks();
    elapsed = 0;
    fastTimeoutTicks = 1 + rank(leader) * FAST_FAILOVER_STEP_TICKS;
  }

  /**
   * Returns whether the short timeout after a leader's exit applies. It expires after one election
   * timeout, because the lack of a leader may then have another cause.
   */
  private boolean isFastFailover() {
    return core.ticks() - leaderExitTick < core.config().electionTicks();
  }

  /** From now on this node relies on no lease when it leads. */
  void waiveLease() {
    leaseless = true;
  }

  boolean isLeaseless() {
    return leaseless;
  }

  /**
   * While this node leads, its heartbeats ask followers to wait {@code ticks} longer before they
   * campaign.
   */
  void requestGrace(int ticks) {
    requestedGraceTicks = ticks;
  }

  int requestedGraceTicks() {
    return requestedGraceTicks;
  }

  /** The leader's latest heartbeat requested this grace period. */
  void leaderRequestsGrace(long ticks) {
    leaderGraceTicks = Math.clamp(ticks, 0, MAX_GRACE_TIMEOUTS * core.config().electionTicks());
  }

  /** Advances the election timer, and campaigns if it has expired. */
  void tick() {
    elapsed++;
    boolean timerExpired = elapsed >= timeoutTicks() && core.ticks() >= yieldUntilTick;
    if ((elapsed >= core.config().electionTicks() || isFastFailover())
        && isPromotable()
        && timerExpired) {
      elapsed = 0;
      start();
    }
  }

  /** Starts an election if this node is eligible, beginning with a pre-vote if that is enabled. */
  void start() {
    if (mayCampaign()) {
      // A node without data always runs a pre-vote, to discover peers that have data.
      if (core.config().preVote() || core.dataLossRecovery() != null) {
        startPreVote();
      } else {
        campaign(false);
      }
    }
  }

  /**
   * Campaigns at the leader's request. There is no pre-vote, because the leader is alive and wants
   * to be replaced.
   */
  void campaignForTransfer() {
    if (mayCampaign() && core.dataLossRecovery() == null) {
      campaign(true);
    }
  }

  /**
   * Returns whether this node may lead: it is a voter, has no pending snapshot, and is not
   * recovering from data loss.
   */
  private boolean isPromotable() {
    DataLossRecovery dataLossRecovery = core.dataLossRecovery();
    return core.membership().isVoter(core.id())
        && !core.log().hasPendingSnapshot()
        && (dataLossRecovery == null || dataLossRecovery.isBlank());
  }

  /**
   * Returns whether this node may campaign now. With a committed but unapplied membership change,
   * it would count votes against an outdated quorum (etcd-io/etcd#7625).
   */
  private boolean mayCampaign() {
    return core.role().name() != RoleName.LEADER && isPromotable() && !hasUnappliedConfChange();
  }

  private boolean hasUnappliedConfChange() {
    return hasConfChange(core.log().applied() + 1, core.log().committed() + 1);
  }

  /** Whether one of the entries {@code [from, to)} is a membership change. */
  boolean hasConfChange(long from, long to) {
    long next = from;
    while (next < to) {
      List<Entry> page = core.log().entries(next, to, SCAN_PAGE_BYTES);
      for (Entry entry : page) {
        if (entry instanceof Entry.Membership) {
          return true;
        }
      }
      next += page.size();
    }
    return false;
  }

  private void startPreVote() {
    core.becomePreCandidate();
    long futureTerm = core.term() + 1;
    long lastIndex = core.log().lastIndex();
    long lastTerm = core.log().lastTerm();
    long commit = core.log().committed();
    for (long voter : core.membership().voters()) {
      core.send(
          voter == core.id()
              ? new Message.PreVoteResponse(voter, voter, futureTerm, true, 0, 0)
              : new Message.PreVoteRequest(
                  core.id(),
                  voter,
                  futureTerm,
                  lastIndex,
                  lastTerm,
                  commit,
                  core.termOrZero(commit),
                  core.founding().number()));
    }
  }

  /** Raises the term and asks for votes. */
  void campaign(boolean transfer) {
    if (core.log().lastIndex() == 0) {
      core.founding().begin();
      noteVote(0, true);
    }
    core.becomeCandidate();
    long lastIndex = core.log().lastIndex();
    long lastTerm = core.log().lastTerm();
    long commit = core.log().committed();
    for (long voter : core.membership().voters()) {
      core.send(
          voter == core.id()
              ? new Message.VoteResponse(voter, voter, core.term(), true, 0, 0, quietTicks())
              : new Message.VoteRequest(
                  core.id(),
                  voter,
                  core.term(),
                  lastIndex,
                  lastTerm,
                  commit,
                  core.termOrZero(commit),
                  transfer,
                  core.founding().number()));
    }
  }

  /**
   * Handles a commit index reported by a node other than the leader. It is used only if it commits
   * a membership change, which may make this node electable again by replacing a configuration
   * whose members are gone (etcd-io/etcd#12359). A candidacy under the old configuration ends.
   */
  void learnCommit(long index, long commitTerm) {
    boolean leads = core.role().name() == RoleName.LEADER;
    if (!leads
        && core.log().matches(index, commitTerm)
        && hasConfChange(core.log().committed() + 1, index + 1)) {
      core.commitTo(index);
      if (core.role() instanceof Candidate) {
        core.becomeFollower(core.term(), Message.NOBODY);
      }
    }
  }

  /**
   * Returns whether a leader may rely on this node not to vote for another. This requires
   * check-quorum, without which a leader that has lost its quorum would never step down.
   *
   * <p>For leases, checking the current term's leader is not enough: a follower that has moved to a
   * newer term is still bound by a lease that it confirmed in the older one.
   */
  boolean isBound() {
    if (!core.config().checkQuorum()) {
      return false;
    }
    // The election timer is no measure of contact: it also restarts if this node may not campaign.
    boolean recentContact = core.ticks() - leaderContactTick < core.config().electionTicks();
    boolean leaderIsAlive =
        core.leader() == core.id() || core.leader() != Message.NOBODY && recentContact;
    return leaderIsAlive || isBoundByLease();
  }

  /** Whether a leader may hold a lease that this node has confirmed. */
  boolean isBoundByLease() {
    return core.config().usesLease()
        && core.ticks() - promisedAtTick < core.config().electionTicks();
  }

  /** Handles a vote request for the current term. */
  void answer(Message.VoteRequest request) {
    if (isBoundByLease() && !request.transfer()
        || !recoveryAllowsVoteFor(
            request.lastIndex(), request.lastTerm(), request.commit(), request.founding())) {
      return;
    }
    boolean free =
        core.vote() == request.from()
            || (core.vote() == Message.NOBODY && core.leader() == Message.NOBODY);
    if (free && core.log().isUpToDate(request.lastIndex(), request.lastTerm())) {
      elapsed = 0;
      if (isFastFailover()) {
        resetElectionTimer();
      }
      core.voteFor(request.from());
      if (core.dataLossRecovery() != null) {
        core.founding().learn(request.founding(), true);
      }
      noteVote(request.lastIndex(), false);
      core.send(
          new Message.VoteResponse(
              core.id(), request.from(), core.term(), true, 0, 0, quietTicks()));
      return;
    }
    long commit = core.log().committed();
    core.send(
        new Message.VoteResponse(
            core.id(), request.from(), core.term(), false, commit, core.termOrZero(commit)));
    learnCommit(request.commit(), request.commitTerm());
  }

  /** Handles a pre-vote request, which changes neither the term nor the vote. */
  void answer(Message.PreVoteRequest request) {
    if (request.lastIndex() == 0 && core.log().committed() > 0) {
      refuse(request); // Respond even during a lease, so that empty nodes do not bootstrap again.
      return;
    }
    if (isBoundByLease()
        || !recoveryAllowsVoteFor(
            request.lastIndex(), request.lastTerm(), request.commit(), request.founding())) {
      return;
    }
    boolean free =
        request.term() > core.term()
            || core.vote() == request.from()
            || (core.vote() == Message.NOBODY && core.leader() == Message.NOBODY);
    if (free && core.log().isUpToDate(request.lastIndex(), request.lastTerm())) {
      // Respond with the requested term: this node's own may be lower, and would look stale.
      core.send(new Message.PreVoteResponse(core.id(), request.from(), request.term(), true, 0, 0));
      yieldTo(request.from());
      return;
    }
    refuse(request);
    learnCommit(request.commit(), request.commitTerm());
  }

  /**
   * Yields to a candidate that could win. Of two simultaneous pre-candidates, only the lower ID
   * continues, to avoid a split vote and another timeout.
   */
  private void yieldTo(long candidate) {
    if (core.role().name() == RoleName.PRE_CANDIDATE) {
      if (candidate > core.id()) {
        return;
      }
      core.becomeFollower(core.term(), Message.NOBODY);
      elapsed = timeoutTicks();
    }
    // Do not reset the timer: this node must campaign soon if the candidate fails.
    yieldUntilTick = core.ticks() + stepTicks(core.config().electionTicks());
  }

  private void noteVote(long candidatesLastIndex, boolean forItself) {
    DataLossRecovery dataLossRecovery = core.dataLossRecovery();
    if (dataLossRecovery != null) {
      dataLossRecovery.noteVote(candidatesLastIndex, forItself);
    }
  }

  private boolean recoveryAllowsVoteFor(
      long candidatesLastIndex, long candidatesLastTerm, long candidatesCommit, long bootstrapId) {
    DataLossRecovery dataLossRecovery = core.dataLossRecovery();
    return dataLossRecovery == null
        || dataLossRecovery.allowsVoteFor(
            candidatesLastIndex, candidatesLastTerm, candidatesCommit, bootstrapId);
  }

  /**
   * Rejects a pre-vote request. The response carries this node's term, so that a candidate that has
   * fallen behind catches up.
   */
  void refuse(Message.PreVoteRequest request) {
    long commit = core.log().committed();
    core.send(
        new Message.PreVoteResponse(
            core.id(), request.from(), core.term(), false, commit, core.termOrZero(commit)));
  }
}
