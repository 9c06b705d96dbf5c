package io.raftoral.raft;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * When a node asks for votes, and who gets its own (Raft paper, sections 5.2 and 5.4.1; thesis, sections 3.10, 4.2.3, 6.4.1
 * and 9.6).
 *
 * <p>Candidates must not meet, or nobody gets a majority. Followers of one leader hear it fall silent at the same time, so
 * they wait by rank: the voter with the smallest id a little longer than {@code electionTicks}, each other one {@link
 * #stepTicks} longer than the one before it. So a leader is mostly replaced after little more than an election timeout. A
 * node that knows of no leader, or whose campaign came to nothing, waits a random time, up to twice {@code electionTicks}: if
 * the ranks do not keep candidates apart, as on a slow network, chance does.
 *
 * <p>A follower that knows its leader's process to be {@link #leaderGone gone} waits for a few ticks only, and votes at once. That
 * may be wrong, so it changes nothing of what the node has promised: where a leader may rely on a lease, the silence decides.
 *
 * <p>A leader may {@linkplain #requestGrace request a grace period}. Its followers then campaign later, unless they know that its
 * process is gone. Their votes and the leader's lease are unchanged, so safety does not depend on it.
 */
final class Elections {
  /** How much of the log is looked through at a time for membership changes that are committed but not applied. */
  private static final long SCAN_PAGE_BYTES = 1 << 20;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /** By then all voters that heard the leader at the same time are free: two of their ticks may come late. */
  private static final int HEAD_START_TICKS = 2;

  /** How many percent of an election timeout lie between two ranks: time for a candidate to ask twice and be heard. */
  private static final int STEP_PERCENT = 8;

  /** How many ticks lie between two ranks of those who know that the leader is gone. */
  private static final int HURRIED_STEP_TICKS = 3;

  /** How many ticks a host may have missed and make up for. */
  private static final int LATE_TICKS = 2;

  /** The longest grace period that a follower honours, in election timeouts. */
  private static final int MAX_GRACE_TIMEOUTS = 100;

  private final RaftCore core;
  private final RandomGenerator random;
  // Ticks since this node heard of its leader, gave its vote or took up its role, and how many it waits before it campaigns.
  private int elapsed;
  private int randomPatience;
  private int hurriedPatience;
  private int fixedPatience;
  // The tick until which somebody else has a chance to win.
  private long standsBackUntilTick = NEVER;
  // The tick at which a leader was last heard of, whatever its term.
  private long heardAtTick;
  // The tick at which this node last confirmed what a leader may rest its lease on.
  private long promisedAtTick;
  // The tick at which this node learned that its leader is gone; nothing was heard of one since.
  private long goneAtTick = NEVER;
  private boolean leaseless;
  // The grace period that this node requests when it leads, and the one that its leader requested last.
  private int requestedGraceTicks;
  private int leaderGraceTicks;
  // The tick at which this node was last a leader.
  private long ledAtTick = NEVER;

  /**
   * Without a memory of a leader; but what a restarted node has confirmed before it went down still binds it, and it
   * cannot know how long ago that was: its start counts as having heard from a leader.
   */
  Elections(RaftCore core, RandomGenerator random, boolean restarted) {
    this.core = core;
    this.random = random;
    this.heardAtTick = restarted ? core.ticks() : NEVER;
    this.promisedAtTick = heardAtTick;
    waitAnew();
  }

  // ---- When this node campaigns.

  /** Waits for a leader from now on. */
  void waitAnew() {
    int electionTicks = core.config().electionTicks();
    elapsed = 0;
    randomPatience = electionTicks + random.nextInt(electionTicks);
    if (isHurried()) {
      int shortest = Math.max(2, electionTicks / 8); // Whoever has got votes needs time to make itself heard.
      hurriedPatience = shortest + random.nextInt(shortest);
    }
  }

  /** From now on this node always waits so long; for tests. */
  void fixPatience(int ticks) {
    fixedPatience = ticks;
  }

  private int patience() {
    if (fixedPatience > 0) {
      return fixedPatience;
    }
    if (core.leader() != Message.NOBODY) {
      return rankedPatience() + leaderGraceTicks;
    }
    return isHurried() ? hurriedPatience : randomPatience;
  }

  private int rankedPatience() {
    int electionTicks = core.config().electionTicks();
    return electionTicks + HEAD_START_TICKS + rank(core.leader()) * stepTicks(electionTicks);
  }

  /** How many voters campaign before this node when {@code leader} has gone. */
  private int rank(long leader) {
    int before = 0;
    for (long voter : core.membership().voters()) {
      before += voter < core.id() && voter != leader ? 1 : 0;
    }
    return before;
  }

  /** How many ticks lie between two ranks. */
  private static int stepTicks(int electionTicks) {
    return (electionTicks * STEP_PERCENT + 99) / 100;
  }

  /** This node leads no more. */
  void deposed() {
    ledAtTick = core.ticks();
  }

  /**
   * For how many ticks at least this node has neither followed a leader nor been one; 0 if it does not know. After any moment two
   * ticks may come at once, so these do not count.
   */
  long quietTicks() {
    long last = Math.max(heardAtTick, ledAtTick);
    return last == NEVER ? 0 : Math.max(0, core.ticks() - last - LATE_TICKS);
  }

  /**
   * The leader of the present term was heard of.
   *
   * @param promised whether it may rest its lease on the answer
   */
  void heardFromLeader(boolean promised) {
    elapsed = 0;
    heardAtTick = core.ticks();
    goneAtTick = NEVER;
    if (promised) {
      promisedAtTick = heardAtTick;
    }
  }

  /** The process of this node's leader has ended, as far as one can know from outside. */
  void leaderGone(long leader) {
    goneAtTick = core.ticks();
    elapsed = 0;
    hurriedPatience = 1 + rank(leader) * HURRIED_STEP_TICKS;
  }

  /** Whether this node need not wait for a leader that is gone. If nobody is elected for long, there may be another reason. */
  private boolean isHurried() {
    return core.ticks() - goneAtTick < core.config().electionTicks();
  }

  /** From now on this node relies on no lease when it leads. */
  void waiveLease() {
    leaseless = true;
  }

  boolean isLeaseless() {
    return leaseless;
  }

  /** While this node leads, its heartbeats ask followers to wait {@code ticks} longer before they campaign. */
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

  /** A tick passed without a sign of a leader. */
  void tick() {
    elapsed++;
    boolean isTime = elapsed >= patience() && core.ticks() >= standsBackUntilTick;
    if ((elapsed >= core.config().electionTicks() || isHurried()) && isPromotable() && isTime) {
      elapsed = 0;
      start();
    }
  }

  /** Campaigns if this node may; with pre-vote it first asks around. */
  void start() {
    if (mayCampaign()) {
      // Without data one asks first in any case: perhaps somebody has them.
      if (core.config().preVote() || core.amnesia() != null) {
        askAround();
      } else {
        campaign(false);
      }
    }
  }

  /** The leader asked this node to take over: no pre-vote, since the leader is alive and wants to go. */
  void campaignForTransfer() {
    if (mayCampaign() && core.amnesia() == null) {
      campaign(true);
    }
  }

  /** Only a voter can lead that has its whole state and remembers its promises. */
  private boolean isPromotable() {
    Amnesia amnesia = core.amnesia();
    return core.membership().isVoter(core.id())
        && !core.log().hasPendingSnapshot()
        && (amnesia == null || amnesia.isBlank());
  }

  /**
   * A committed membership change that is not applied yet would have this node count with a quorum that is not in force
   * any more (etcd-io/etcd#7625).
   */
  private boolean mayCampaign() {
    return core.role().name() != RoleName.LEADER && isPromotable() && !hasUnappliedConfChange();
  }

  private boolean hasUnappliedConfChange() {
    return hasConfChange(core.log().applied() + 1, core.log().committed() + 1);
  }

  /** Whether one of the entries {@code [from, to)} is a membership change. */
  private boolean hasConfChange(long from, long to) {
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

  private void askAround() {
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
                  core.id(), voter, futureTerm, lastIndex, lastTerm, commit, core.termOrZero(commit),
                  core.founding().number()));
    }
  }

  /** Raises the term and asks for votes. */
  void campaign(boolean transfer) {
    if (core.amnesia() != null) {
      core.founding().begin();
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
                  core.id(), voter, core.term(), lastIndex, lastTerm, commit, core.termOrZero(commit), transfer,
                  core.founding().number()));
    }
  }

  /**
   * Another node, which is not this one's leader, knows that an entry is committed. That counts here only if it
   * commits a membership change: it may be what makes this node electable again, since it can leave behind a
   * configuration whose members are gone (etcd-io/etcd#12359). A candidacy that counted on the old configuration ends.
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

  // ---- Who gets its vote.

  /**
   * Whether a leader may rely on this node not to vote for another. Only with check-quorum: without it a leader that
   * has lost its quorum would never make way.
   *
   * <p>A lease needs more than that the leader of the present term is alive: a follower that has moved on to a newer
   * term is still bound by what it confirmed to the leader of the older one.
   */
  boolean isBound() {
    if (!core.config().checkQuorum()) {
      return false;
    }
    boolean leaderIsAlive = core.leader() != Message.NOBODY && elapsed < core.config().electionTicks();
    return leaderIsAlive || isBoundByLease();
  }

  /** Whether a leader may hold a lease that this node has confirmed. */
  boolean isBoundByLease() {
    return core.config().usesLease() && core.ticks() - promisedAtTick < core.config().electionTicks();
  }

  /** Answers a candidate of the present term. */
  void answer(Message.VoteRequest request) {
    if (isBoundByLease() && !request.transfer() || !remembersEnoughFor(request.lastIndex(), request.founding())) {
      return;
    }
    boolean free =
        core.vote() == request.from() || (core.vote() == Message.NOBODY && core.leader() == Message.NOBODY);
    if (free && core.log().isUpToDate(request.lastIndex(), request.lastTerm())) {
      elapsed = 0;
      if (isHurried()) {
        waitAnew();
      }
      core.voteFor(request.from());
      if (core.amnesia() != null) {
        core.founding().learn(request.founding(), true);
      }
      core.send(new Message.VoteResponse(core.id(), request.from(), core.term(), true, 0, 0, quietTicks()));
      return;
    }
    long commit = core.log().committed();
    core.send(
        new Message.VoteResponse(core.id(), request.from(), core.term(), false, commit, core.termOrZero(commit)));
    learnCommit(request.commit(), request.commitTerm());
  }

  /** Answers a node that asks whether it could win. That decides nothing here, not even who has the vote. */
  void answer(Message.PreVoteRequest request) {
    if (request.lastIndex() == 0 && core.log().committed() > 0) {
      refuse(request); // Even if bound by a lease: this must be heard before nodes without data found another group.
      return;
    }
    if (isBoundByLease() || !remembersEnoughFor(request.lastIndex(), request.founding())) {
      return;
    }
    boolean free =
        request.term() > core.term()
            || core.vote() == request.from()
            || (core.vote() == Message.NOBODY && core.leader() == Message.NOBODY);
    if (free && core.log().isUpToDate(request.lastIndex(), request.lastTerm())) {
      // The answer carries the term it was asked for: this node's own term may be lower, and would be taken for stale.
      core.send(new Message.PreVoteResponse(core.id(), request.from(), request.term(), true, 0, 0));
      giveWay(request.from());
      return;
    }
    refuse(request);
    learnCommit(request.commit(), request.commitTerm());
  }

  /**
   * Lets a node campaign that could win. Of two that ask at the same time the one with the smaller id goes on: if both did, neither
   * might get a majority, and everybody would wait once more.
   */
  private void giveWay(long candidate) {
    if (core.role().name() == RoleName.PRE_CANDIDATE) {
      if (candidate > core.id()) {
        return;
      }
      core.becomeFollower(core.term(), Message.NOBODY);
      elapsed = patience();
    }
    // What has elapsed stays as it is: with less of it this node might be bound to the old leader again, and refuse its vote.
    standsBackUntilTick = core.ticks() + stepTicks(core.config().electionTicks());
  }

  private boolean remembersEnoughFor(long candidatesLastIndex, long founding) {
    Amnesia amnesia = core.amnesia();
    return amnesia == null || amnesia.allowsVoteFor(candidatesLastIndex, founding);
  }

  /** Refuses; the answer carries this node's term, so that a candidate that has fallen behind catches up. */
  void refuse(Message.PreVoteRequest request) {
    long commit = core.log().committed();
    core.send(
        new Message.PreVoteResponse(core.id(), request.from(), core.term(), false, commit, core.termOrZero(commit)));
  }
}
