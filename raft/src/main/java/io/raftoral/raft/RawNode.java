package io.raftoral.raft;

import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.log.RaftLog;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.trace.Tracer;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * One node of one Raft group: a state machine without clock, thread, disk or network. Inputs are
 * method calls, outputs are {@link Ready}s; the same inputs give the same outputs. The package's
 * description shows how to drive it.
 *
 * <p>Not thread-safe: its owner calls it from one thread at a time. No method blocks.
 *
 * <p>Any method throws {@link RaftInvariantViolation} if a rule of Raft turns out to be broken,
 * after which the node must not be used any more.
 */
public final class RawNode {

  /**
   * By how much the clocks of two nodes may differ in speed without a lease becoming unsafe, in
   * percent of {@code electionTicks}.
   */
  public static final int MAX_CLOCK_DRIFT_PERCENT = 10;

  /** What {@link #leaseStartTick()} answers when there is no lease. */
  public static final long NO_LEASE = -1;

  private final RaftCore core;
  private final boolean asyncStorage;
  private HardState lastHardState;
  private SoftState lastSoftState;
  private long number;
  private long acknowledged;

  /**
   * A node that continues from what {@code storage} holds, as a follower.
   *
   * @param random gives election timeouts; every node needs a stream of its own, or they campaign
   *     in step for ever
   * @throws RaftInvariantViolation if {@code storage} contradicts itself or {@link
   *     RaftConfig#appliedIndex()}
   */
  public RawNode(RaftConfig config, LogStorage storage, RandomGenerator random) {
    this(config, storage, random, Tracer.NONE);
  }

  /** Like the other constructor, and tells {@code tracer} of every transition. */
  public RawNode(RaftConfig config, LogStorage storage, RandomGenerator random, Tracer tracer) {
    this.core = new RaftCore(config, storage, random, tracer);
    this.asyncStorage = config.asyncStorage();
    // The commit index may be ahead of the stored one, since what was applied was committed; that
    // alone is no reason to write.
    this.lastHardState = core.hardState();
    this.lastSoftState = core.softState();
  }

  /**
   * Time passes by one tick.
   *
   * <p>Leases rest on this: a node may tick late, but in any span of time there must be no more
   * than {@code span / tick length + 2} ticks (give or take {@link #MAX_CLOCK_DRIFT_PERCENT}).
   * After a pause, the driver must not make up for the ticks that were missed: the node would vote
   * for another candidate right after it has taken a heartbeat.
   */
  public void tick() {
    core.tick();
  }

  /** How often {@link #tick()} was called. */
  public long ticks() {
    return core.ticks();
  }

  /**
   * A message arrived, from an authenticated member of the cluster. One that no correct node could
   * have sent is thrown away and counted in {@link Status#rejectedMessages()}.
   */
  public void step(Message message) {
    core.gate().receive(message);
  }

  /**
   * Starts an election now, if this node is a voter and not the leader, and has applied all
   * membership changes that it knows to be committed. With {@link RaftConfig#leaderLease()} not
   * while a leader may have a lease.
   */
  public void campaign() {
    core.campaign();
  }

  /**
   * Proposes entries, one for each element, in one append.
   *
   * @param data not empty; the arrays belong to the core from now on
   */
  public ProposalResult propose(List<byte[]> data) {
    if (data.isEmpty()) {
      throw new IllegalArgumentException("a proposal needs at least one entry");
    }
    return core.role().propose(data);
  }

  /** Proposes a change of the configuration. Only one can be under way. */
  public ProposalResult proposeConfChange(ConfChange change) {
    return core.role().proposeConfChange(change);
  }

  /**
   * A committed change is being applied; returns the configuration that is from now on in force. To
   * be called for every {@link Entry.Membership} among {@link Ready#committedEntries()}, in order,
   * before {@link #applied(long)} says that the entry is applied; best at once, before the next
   * message is stepped. A change that a snapshot has overtaken in the meantime changes nothing: the
   * snapshot's configuration contains it (etcd-io/etcd#11510).
   */
  public ConfState applyConfChange(Entry.Membership entry) {
    return core.applyConfChange(entry);
  }

  /**
   * Applies a committed change. For callers that have no entry but the change, and know that no
   * snapshot has overtaken it.
   */
  public ConfState applyConfChange(ConfChange change) {
    return core.applyConfChange(change);
  }

  /**
   * Asks for a linearizable read; answered by a {@link ReadState} with this context, or never:
   * messages get lost, and leaders change.
   *
   * @param context has a meaning for the caller alone; need not be unique for the answers to be
   *     right
   * @return false if it cannot be asked for now: there is no leader, or too many reads wait
   */
  public boolean readIndex(long context) {
    return core.role().readIndex(context);
  }

  /**
   * For how many ticks at least no other node had led when this one was elected: those who gave it
   * their vote had neither followed a leader for so long nor been one. 0 if they did not know. Of a
   * node that leads.
   */
  public long quietTicks() {
    return core.quietTicks();
  }

  /** The present term, as {@link #status()} has it. */
  public long term() {
    return core.term();
  }

  /**
   * Asks whether this node still leads: answered as {@link #readIndex} is, but only by a quorum
   * that has answered a round of heartbeats which begins now, in any {@link RaftConfig.ReadMode}.
   * So when it was asked, nobody had been elected after this leader.
   *
   * @return false if it does not lead, or if too many reads wait
   */
  public boolean confirmLeadership(long context) {
    return core.role() instanceof Leader leader && leader.reads().confirm(context);
  }

  /**
   * Hands leadership to {@code node}, a voter. The leader refuses proposals until the transfer
   * succeeds or an election timeout has passed. A follower passes the wish on. A leader that is the
   * only voter begins a new term if it is to hand over to itself: that gives it a lease again after
   * a transfer that has failed.
   */
  public void transferLeader(long node) {
    core.role().transferLeader(node);
  }

  /**
   * A follower forgets who leads, so that it will vote for another candidate at once: for use when
   * the leader is known to be dead. Ignored where a lease may be relied upon.
   */
  public void forgetLeader() {
    if (core.role() instanceof Follower follower) {
      follower.forgetLeader();
    }
  }

  /**
   * The process of {@code node} has ended, as far as that can be known from outside: its
   * connections have, and new ones are refused. If it was the leader, this node campaigns, and
   * votes for others, within a few ticks instead of an election timeout; a majority has to know it
   * for that. Where a leader may rely on a lease, see {@link #waiveLease()}, that has to run out
   * first: it may live on, cut off.
   */
  public void reportGone(long node) {
    if (core.role() instanceof Follower follower) {
      follower.gone(node);
    }
  }

  /**
   * From now on this node relies on no lease when it leads, whatever {@link RaftConfig} says, and
   * has none; it tells its followers so. Then its successor may be elected while it still takes
   * itself for the leader.
   */
  public void waiveLease() {
    core.elections().waiveLease();
  }

  /**
   * While this node leads, asks its followers to wait {@code ticks} longer than usual before they
   * campaign, so that a short pause does not depose it. Followers that are {@linkplain #reportGone
   * told that it is gone} do not wait. The lease is not extended.
   *
   * @param ticks 0 withdraws the request
   */
  public void requestElectionGrace(int ticks) {
    if (ticks < 0) {
      throw new IllegalArgumentException(
          "the grace period must not be negative, but is " + ticks + " ticks");
    }
    core.elections().requestGrace(ticks);
  }

  /** Messages to {@code node} get lost: the leader stops streaming to it until it answers. */
  public void reportUnreachable(long node) {
    if (core.role() instanceof Leader leader) {
      leader.replication().unreachable(node);
    }
  }

  /**
   * The connection to {@code node} takes no more appends for now, or takes them again. Meanwhile
   * the node gets heartbeats, votes and answers; a leader goes on with the appends where it
   * stopped. Stays in force when another node becomes leader.
   */
  public void reportCongestion(long node, boolean congested) {
    if (core.setCongested(node, congested) && !congested && core.role() instanceof Leader leader) {
      leader.replication().decongested(node);
    }
  }

  /**
   * The sending of a snapshot to {@code node} has ended. To be called for every {@link
   * Message.InstallSnapshot}.
   */
  public void reportSnapshot(long node, boolean delivered) {
    if (core.role() instanceof Leader leader) {
      leader.replication().snapshotReported(node, delivered);
    }
  }

  /** Whether {@link #ready()} has anything to say. */
  public boolean hasReady() {
    return !core.outbox().isEmpty()
        || core.log().hasNewEntries()
        || core.log().newSnapshot() != null
        || core.log().hasCommittedEntries()
        || !core.isHardState(lastHardState)
        || !core.isSoftState(lastSoftState);
  }

  /**
   * Takes what is to be done. May be called again before the last one is acknowledged, if {@link
   * RaftConfig#asyncStorage()} is on; nothing is handed out twice.
   *
   * @throws IllegalStateException if the last Ready has to be worked off first
   */
  public Ready ready() {
    if (!asyncStorage && acknowledged < number) {
      throw new IllegalStateException(
          "Ready "
              + number
              + " is not advanced yet, and asyncStorage is off: process it and call advance before taking the next one");
    }
    number++;
    SoftState softState = core.isSoftState(lastSoftState) ? null : core.softState();
    HardState hardState = core.isHardState(lastHardState) ? null : core.hardState();
    Snapshot snapshot = core.log().newSnapshot();
    List<Entry> entries = core.log().newEntries();
    boolean mustSync =
        snapshot != null || !entries.isEmpty() || (hardState != null && !sameButCommit(hardState));
    core.log().handOut(number);
    if (softState != null) {
      lastSoftState = softState;
    }
    if (hardState != null) {
      lastHardState = hardState;
    }
    return new Ready(
        number,
        softState,
        hardState,
        entries,
        snapshot,
        mustSync,
        core.log().takeCommittedEntries(),
        core.outbox().takePrompt(),
        core.outbox().takeForAfter(number, lastHardState.term()),
        core.outbox().takeReads());
  }

  private boolean sameButCommit(HardState hardState) {
    return hardState.withCommit(lastHardState.commit()).equals(lastHardState);
  }

  /**
   * Everything in {@code ready} was written and applied: for those who do one thing after the
   * other.
   */
  public void advance(Ready ready) {
    persisted(ready.number());
    if (!ready.committedEntries().isEmpty()) {
      applied(ready.committedEntries().getLast().index());
    }
  }

  /**
   * All Readys up to this number are durable, a snapshot among them included, which then also
   * counts as applied. Every Ready has to be acknowledged, one that has nothing to write as soon as
   * all before it are durable; a larger number acknowledges the smaller ones. Numbers that were
   * acknowledged before are ignored.
   */
  public void persisted(long readyNumber) {
    if (readyNumber > number) {
      throw new IllegalArgumentException(
          "Ready " + readyNumber + " was never handed out; the last one is " + number);
    }
    if (readyNumber > acknowledged) {
      acknowledged = readyNumber;
      core.persisted(readyNumber);
    }
  }

  /** The state machine has applied everything up to {@code index}. */
  public void applied(long index) {
    core.applied(index);
  }

  /** What this node knows and is, at this moment. */
  public Status status() {
    RaftLog log = core.log();
    Leader leader = core.role() instanceof Leader l ? l : null;
    return new Status(
        core.id(),
        core.role().name(),
        core.term(),
        core.hardState().vote(),
        core.leader(),
        leader == null ? Message.NOBODY : leader.transferee(),
        log.committed(),
        log.applied(),
        log.firstIndex(),
        log.lastIndex(),
        log.lastTerm(),
        leader == null ? 0 : leader.uncommittedBytes(),
        core.membership().confState(),
        core.rejectedMessages(),
        leader == null ? List.of() : leader.replication().peers());
  }

  /**
   * For how many more ticks, counted from when the last {@link #tick()} was due, no other node can
   * become leader; 0 if this node has no lease. Requires {@link RaftConfig#leaderLease()} on all
   * nodes.
   *
   * <p>The lease runs from when the last round of heartbeats that a quorum has answered was
   * <em>sent</em>, and is shorter than {@code electionTicks} by a margin for the grain of ticks and
   * for {@link #MAX_CLOCK_DRIFT_PERCENT}. There is none while leadership is being transferred, nor
   * later in a term in which the transferee was told to campaign.
   *
   * <p>This is right as long as this node's ticks come on time. A process that may be paused should
   * compute the end of the lease from {@link #leaseStartTick()} and a real clock instead.
   */
  public long leaseTicks() {
    return core.role() instanceof Leader leader ? leader.reads().leaseTicks() : 0;
  }

  /**
   * The value of {@link #ticks()} when the round of heartbeats was sent on which the lease rests,
   * or {@link #NO_LEASE}. The lease ends {@link #leaseDurationTicks()} tick lengths after the
   * moment at which that tick was delivered; a driver that remembers these moments by a real clock
   * is safe even if later ticks come late or not at all.
   */
  public long leaseStartTick() {
    return core.role() instanceof Leader leader ? leader.reads().leaseStartTick() : NO_LEASE;
  }

  /**
   * How long a lease is from its start, in ticks; 0 if {@code electionTicks} is too small for any.
   */
  public int leaseDurationTicks() {
    return Reads.leaseDurationTicks(core.config().electionTicks());
  }

  /**
   * From now on this node's election timeout is not random: a hook for tests that need to know who
   * campaigns.
   */
  public void fixElectionTimeout(int ticks) {
    core.elections().fixPatience(ticks);
  }
}
