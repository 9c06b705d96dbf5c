package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Tracks which workflows this process executes, and connects the components of the ownership
 * protocol.
 *
 * <p>Rule <b>Active</b>: ownership follows from the locally applied state. If the owner table is in
 * effect, it names the owners. Otherwise the leader executes all workflows. This class selects the
 * matching {@link ExecutionStrategy}.
 *
 * <p>Written by the apply thread, read by any thread.
 */
public final class Ownership {
  /** The leader term of a node that is not the leader. */
  public static final long NO_TERM = 0;

  private final Holder self;
  private final Group group;
  private final PeerChannel channel;
  private final CommandRelay relay;
  private final OwnerLease lease;
  private final LeaderExecution leaderExecution;
  private final RelayReceiver relayReceiver;
  private final LeaseGrantor grantor;
  private final LeaseWitnesses witnesses;
  private final EngineRuntime timers;
  private final ApplyWatch applyWatch;
  private final EffectStats effectStats;
  private final SlowNodes slowNodes;
  private final boolean everyNodeConfigured;
  private final Policy policy;
  private final LeaseTimes times;

  private volatile PeerConnections connections = PeerConnections.UNKNOWN;

  /** The slots with long-running effects, as last reported. */
  private volatile BitSet longRunning = new BitSet();

  /** Until when this process counts as using queue permits. */
  private volatile long permitUseEndNanos;

  /**
   * Whether followers were asked to tolerate a pause of this node. Written by the thread that
   * reports long-running effects.
   */
  private volatile boolean electionGrace;

  /** The current strategy. It includes the owner table, so that readers see both change at once. */
  private volatile ExecutionStrategy execution;

  /** How many slots this process has received from other owners. */
  private final AtomicLong receivedSlots = new AtomicLong();

  private volatile long leader = Message.NOBODY;
  private volatile long appliedIndex;

  /** Whether the replay check keeps work away from this process. */
  private volatile boolean gated;

  /** The capabilities and ownership settings that the members have announced. */
  public interface Policy {
    /** Whether every member supports and has enabled executing workflows on every node. */
    boolean isEveryNodeEnabled();

    /** Whether every member supports and has enabled {@code NodeBuilder.avoidSlowNodes}. */
    boolean avoidsSlowNodes();

    /** Whether the cluster's format is too old for anything to execute. */
    boolean awaitsUpgrade();

    boolean isMember(long node);

    /** Returns a node's name for messages. */
    String displayName(long node);

    /** Whether this node is a standby. It requests no lease, so no release gives it slots. */
    boolean isStandby();

    /**
     * Whether a member has announced its capabilities and settings. A newly added member may not be
     * running yet.
     */
    boolean hasAnnounced(long node);

    /** The types that only some nodes need to be able to run. */
    List<TypeVersion> limitedTypes();

    /** Whether a node has announced that it can run one of the {@link #limitedTypes}. */
    boolean canRun(long node, TypeVersion type);

    /** Whether this process can run the type, regardless of what it has announced. */
    boolean canRunHere(TypeVersion type);
  }

  /**
   * Creates the ownership state of a process that has just started.
   *
   * @param everyNodeConfigured whether this node is configured to execute workflows on every node
   * @param owners the locally applied owner table
   * @param applied the last applied index and term
   * @param handoffHandler receives the leader's requests to hand off slots
   */
  public Ownership(
      EngineRuntime runtime,
      LeaseTimes times,
      Group group,
      PeerChannel channel,
      Holder self,
      boolean everyNodeConfigured,
      OwnerTable owners,
      SnapshotMetadata applied,
      LongSupplier clockMs,
      Policy policy,
      OwnerLease.HandoffHandler handoffHandler) {
    this.self = self;
    this.channel = channel;
    this.everyNodeConfigured = everyNodeConfigured;
    this.policy = policy;
    this.times = times;
    appliedIndex = applied.index();
    relay =
        new CommandRelay(
            runtime,
            times,
            group,
            channel,
            self,
            applied.term(),
            () -> !execution().followsLeadership());
    timers = runtime.isolatedTimers();
    permitUseEndNanos = timers.nanoTime();
    witnesses =
        new LeaseWitnesses(
            timers, times, group, channel, self, policy::isMember, () -> leader == self.node());
    lease =
        new OwnerLease(
            runtime.isolatedTimers(),
            times,
            () -> owners().version(),
            this::requestRenewal,
            handoffHandler,
            () ->
                !policy.isStandby()
                    && !policy.awaitsUpgrade()
                    && (owners().isInEffect() || policy.isEveryNodeEnabled()),
            () -> connections.disconnectedPeers(),
            witnesses);
    relayReceiver = new RelayReceiver(group, holder -> owners().owners().contains(holder));
    slowNodes =
        new SlowNodes(timers, group, self, policy, new HealthProbes(timers, group, channel, this));
    grantor =
        new LeaseGrantor(
            runtime.isolatedTimers(),
            times,
            group,
            self,
            owners,
            clockMs,
            policy,
            node -> connections.isGone(node),
            witnesses,
            slowNodes);
    applyWatch = new ApplyWatch(runtime.isolatedTimers(), times, group, policy::displayName);
    effectStats = new EffectStats(self.node(), runtime::nanoTime);
    this.group = group;
    leaderExecution = new LeaderExecution(group);
    // A process that has just started owns no slots.
    execution = strategyFor(owners, new BitSet());
    waiveLeaderLease(owners);
  }

  private ExecutionStrategy strategyFor(OwnerTable table, BitSet ownedSlots) {
    return table.isInEffect()
        ? new OwnerExecution(table, self, ownedSlots, lease, policy)
        : leaderExecution;
  }

  /**
   * With owners, nothing depends on the leader lease, so a failed leader's successor need not wait
   * for it to expire.
   */
  private void waiveLeaderLease(OwnerTable table) {
    if (table.isInEffect()) {
      group.waiveLease();
    }
  }

  /** This process. */
  public Holder self() {
    return self;
  }

  /** The locally applied owner table. */
  public OwnerTable owners() {
    return execution.table();
  }

  /** The strategy that matches the locally applied state. */
  public ExecutionStrategy execution() {
    return execution;
  }

  /**
   * Returns the epoch under which this process executes a slot's runs, or {@link Epoch#NONE} if it
   * does not execute them.
   */
  public Epoch epoch(int slot) {
    return execution.epoch(slot);
  }

  /** Whether this process executes a slot's runs. */
  public boolean owns(int slot) {
    return !epoch(slot).isNone();
  }

  /** Whether this process owns any slot or, if there are no owners, is the leader. */
  public boolean ownsAnyWorkflows() {
    return execution.ownsAnyWorkflows();
  }

  /**
   * Whether slots are spread over all nodes: the owner table is in effect, and no member asks for
   * leader-only execution.
   */
  public boolean isShared() {
    return execution.isShared();
  }

  /** The fraction of all workflows that this process executes, from 0 to 1. */
  public double share() {
    return execution.share();
  }

  /** How many slots this process has received from other owners since it started. */
  public long receivedSlots() {
    return receivedSlots.get();
  }

  /**
   * Returns the fencing token for a side effect that starts now under {@code epoch}. A workflow's
   * token never decreases, and increases with each new owner.
   */
  public long fencingToken(Epoch epoch) {
    return Math.max(epoch.value(), owners().version());
  }

  /** Whether workflow commands are proposed through {@link #relay}. */
  public boolean usesRelay() {
    return everyNodeConfigured || !execution.followsLeadership();
  }

  /** The relay that forwards workflow commands to the leader. */
  public CommandRelay relay() {
    return relay;
  }

  /** The recent outcomes of side effects, on this node and its peers. */
  public EffectStats effectStats() {
    return effectStats;
  }

  /** Whether slots may be handed to a process without a request from the leader. */
  public boolean isEligibleOwner(Holder holder) {
    return slowNodes.isEligibleOwner(holder) && !connections.isGone(holder.node());
  }

  /** The members that are slow, failing or drained. */
  public SlowNodes slowNodes() {
    return slowNodes;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  /** This process's owner lease. */
  public OwnerLease lease() {
    return lease;
  }

  /**
   * From now on, closed connections end grace periods early. Call this before the process receives
   * messages.
   */
  public void observeConnections(PeerConnections observed) {
    connections = observed;
  }

  /** After how long an effect counts as long-running. */
  public long longRunningMs() {
    return times.longRunningMs();
  }

  /**
   * Reports the slots in which this process has long-running effects. An owner requests a grace
   * period for them with its next renewal. Without owners, the effects end with this node's
   * leadership, so its followers are asked to tolerate a pause instead. Called by one thread at a
   * time.
   */
  public void reportLongRunning(BitSet slots) {
    longRunning = slots;
    boolean needed = !slots.isEmpty() && execution.followsLeadership();
    if (needed != electionGrace) {
      electionGrace = needed;
      group.requestElectionGrace(needed ? times.toleratedPauseMs() : 0);
    }
  }

  /**
   * Reports that an effect requests a queue permit or starts with one. An interrupted effect keeps
   * its permit for a long time, so a short pause of the leader could stall the queue on all nodes.
   * The leader therefore requests a grace period for all its slots, without waiting for effects to
   * become long-running. Any thread; does not block.
   */
  public void reportPermitUse() {
    boolean alreadyNeededGrace = needsGraceInAllSlots();
    permitUseEndNanos = timers.nanoTime() + TimeUnit.MILLISECONDS.toNanos(times.permitUseMs());
    if (!alreadyNeededGrace) {
      requestGraceIfNeeded();
    }
  }

  private boolean needsGraceInAllSlots() {
    return leader == self.node()
        && permitUseEndNanos - timers.nanoTime() > 0
        && owners().owners().size() > 1;
  }

  private void requestGraceIfNeeded() {
    if (needsGraceInAllSlots()) {
      timers.schedule(0, () -> lease.renewNow(_ -> {}));
    }
  }

  private CompletableFuture<Answer> requestRenewal(
      boolean leaving, boolean closing, boolean busy, boolean urgent) {
    List<Long> gone =
        owners().owners().stream()
            .map(Holder::node)
            .distinct()
            .filter(connections::isGone)
            .toList();
    BitSet graceSlots = needsGraceInAllSlots() ? owners().slots(self) : longRunning;
    Request.AskPermit request =
        new Request.AskPermit(self, leaving, closing, busy, urgent, appliedIndex, graceSlots, gone);
    long currentLeader = leader;
    if (currentLeader == self.node()) {
      return grantor.handleRenewal(request);
    }
    return currentLeader == Message.NOBODY
        ? CompletableFuture.completedFuture(
            new Answer.Refused(Refusal.NO_LEADER, "no leader is known"))
        : channel.send(currentLeader, request);
  }

  /** Handles a request from another process. */
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return switch (request) {
      case Request.AskPermit renewal -> {
        if (!execution.followsLeadership()) {
          applyWatch.onRenewalRequest(renewal, appliedIndex);
        }
        yield grantor.handleRenewal(renewal);
      }
      case Request.ToWitness toWitness -> witnesses.serve(toWitness);
      case Request.Probe probe ->
          CompletableFuture.completedFuture(slowNodes.respondToProbe(probe.holder().node()));
      case Request.ReplayRuns _ ->
          throw new IllegalArgumentException("the replay check serves this request");
      case Request.Bundle bundle -> relayReceiver.receive(bundle);
    };
  }

  // The following methods run on the apply thread.

  /** Handles a change of this node's role or of the leader. */
  public void onRoleChange(RoleChange change) {
    leader = change.leader();
    if (!execution.followsLeadership()) {
      witnesses.observeVoters();
    }
    if (change.leads()) {
      grantor.onElected(change.quietNanos());
    }
    relay.onRoleChange(change);
    if (change.leader() != Message.NOBODY) {
      lease.renewWithNewLeader();
    }
  }

  /**
   * Sets the term in which this node is the leader and has applied an entry; {@link #NO_TERM} if
   * there is none.
   */
  public void setLeaderTerm(long term) {
    leaderExecution.setLeaderTerm(term, gated);
    relayReceiver.setLeaderTerm(term);
    grantor.setLeaderTerm(term);
  }

  /**
   * Starts or stops keeping work away from this process. Its slots move to other processes that can
   * take them. Without owners, it executes nothing in a term that begins while it is gated. A term
   * in which it has executed workflows must end by a transfer instead, because an epoch cannot be
   * resumed. Any thread.
   */
  public void setGated(boolean closed) {
    gated = closed;
    lease.setDrainReason("replay check", closed);
  }

  /**
   * Lets a leader that is no longer gated execute workflows. Returns whether that changed its
   * ownership.
   */
  public boolean releaseHoldIfUngated() {
    return !gated && leaderExecution.releaseHold();
  }

  /** Handles a change of the owner table. */
  public void onTableChanged(OwnerTable changed) {
    BitSet currentSlots = changed.slots(self);
    if (execution.followsLeadership()) {
      waiveLeaderLease(changed);
    } else {
      BitSet received = (BitSet) currentSlots.clone();
      received.andNot(owners().slots(self));
      receivedSlots.addAndGet(received.cardinality());
    }
    boolean marksChanged = !changed.marked().equals(owners().marked());
    execution = strategyFor(changed, currentSlots);
    grantor.onTableChanged(changed);
    if (marksChanged) {
      requestGraceIfNeeded();
    }
    lease.startRenewingIfNeeded();
  }

  /**
   * Starts renewing and granting leases if that is now needed. Call this when the members or their
   * announcements may have changed.
   */
  public void onMembersChanged() {
    lease.startRenewingIfNeeded();
    grantor.startChecksIfNeeded();
  }

  /** Handles applied entries. Called after all other listeners have been notified of the batch. */
  public void onApplied(List<Committed> batch) {
    relay.onApplied(batch);
    appliedUpTo(batch.getLast().index());
  }

  /** Handles a restored snapshot that ends at {@code index} and {@code term}. */
  public void onRestored(long index, long term) {
    relay.onRestored(index, term);
    appliedUpTo(index);
  }

  private void appliedUpTo(long index) {
    appliedIndex = index;
    grantor.appliedUpTo(index);
  }

  /** Stops relaying commands, and renewing and granting leases. */
  public void stop() {
    relay.stop();
    lease.stop();
    applyWatch.stop();
    slowNodes.stop();
    grantor.setLeaderTerm(NO_TERM);
  }
}
