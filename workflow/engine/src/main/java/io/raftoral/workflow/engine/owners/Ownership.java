package io.raftoral.workflow.engine.owners;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which workflows this process executes, and connects the components of the ownership
 * protocol.
 *
 * <p>Rule <b>Active</b>: ownership follows from the locally applied state. If the owner table is in
 * force, it names the owners. Otherwise the leader executes all workflows.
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
  private final RelayReceiver relayReceiver;
  private final LeaseGrantor grantor;
  private final ApplyWatch applyWatch;
  private final boolean everyNodeConfigured;
  private final Policy policy;
  private final LeaseTimes times;

  private volatile PeerConnections connections = PeerConnections.UNKNOWN;

  /** The slots with long-running effects, as last reported. */
  private volatile BitSet longRunning = new BitSet();

  /**
   * Whether followers were asked to tolerate a pause of this node. Written by the thread that
   * reports long-running effects.
   */
  private volatile boolean electionGrace;

  private volatile OwnerTable owners;

  /** How many slots this process has received from other owners. */
  private final AtomicLong receivedSlots = new AtomicLong();

  /**
   * How many slots this process owns; {@link #ownedIdSlotCount} counts only the workflow ID slots.
   * Both are 0 at startup.
   */
  private volatile int ownedSlotCount;

  private volatile int ownedIdSlotCount;

  /**
   * The term in which this node is the leader and has applied an entry; {@link #NO_TERM} if there
   * is none.
   */
  private volatile long leaderTerm = NO_TERM;

  private volatile long leader = Message.NOBODY;
  private volatile long appliedIndex;

  /** Whether the replay check keeps work away from this process. */
  private volatile boolean gated;

  /**
   * The term in which this node became leader while gated, until it is ungated. Confined to the
   * apply thread.
   */
  private long heldTerm = NO_TERM;

  /** The capabilities and ownership settings that the members have announced. */
  public interface Policy {
    /** Whether every member supports and has enabled executing workflows on every node. */
    boolean isEveryNodeEnabled();

    /** The cluster's format. */
    int format();

    boolean isMember(long node);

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
    this.owners = owners;
    appliedIndex = applied.index();
    relay =
        new CommandRelay(
            runtime, times, group, channel, self, applied.term(), () -> this.owners.isInEffect());
    lease =
        new OwnerLease(
            runtime.isolatedTimers(),
            times,
            () -> this.owners.version(),
            this::requestRenewal,
            handoffHandler,
            () -> this.owners.isInEffect() || policy.isEveryNodeEnabled(),
            () -> connections.disconnectedPeers());
    relayReceiver = new RelayReceiver(group, holder -> this.owners.owners().contains(holder));
    grantor =
        new LeaseGrantor(
            runtime.isolatedTimers(),
            times,
            group,
            self,
            owners,
            clockMs,
            policy,
            node -> connections.isGone(node));
    applyWatch = new ApplyWatch(runtime.isolatedTimers(), times, group);
    this.group = group;
    waiveLeaderLease(owners);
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
    return owners;
  }

  /**
   * Returns the epoch under which this process executes a slot's runs, or {@link Epoch#NONE} if it
   * does not execute them.
   */
  public Epoch epoch(int slot) {
    OwnerTable now = owners;
    return !now.isInEffect()
        ? Epoch.ofTerm(leaderTerm)
        : self.equals(now.owner(slot)) && canRun(now.type(slot)) ? now.epoch(slot) : Epoch.NONE;
  }

  /** Whether this process executes a slot's runs. */
  public boolean owns(int slot) {
    return !epoch(slot).isNone();
  }

  /**
   * A node that restarted without a label, or with an older release, may be assigned slots before
   * the leader learns of that.
   */
  private boolean canRun(@Nullable TypeVersion type) {
    return type == null || policy.canRunHere(type);
  }

  /** Whether this process owns any slot or, if there are no owners, is the leader. */
  public boolean ownsAnyWorkflows() {
    return owners.isInEffect() ? ownedSlotCount > 0 : leaderTerm != NO_TERM;
  }

  /**
   * Whether slots are spread over all nodes: the owner table is in force, and no member asks for
   * leader-only execution.
   */
  public boolean isShared() {
    return owners.isInEffect() && policy.isEveryNodeEnabled();
  }

  /** The fraction of all workflows that this process executes, from 0 to 1. */
  public double share() {
    return owners.isInEffect()
        ? (double) ownedIdSlotCount / OwnerTable.SLOTS
        : leaderTerm != NO_TERM ? 1 : 0;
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
    return Math.max(epoch.value(), owners.version());
  }

  /** Whether workflow commands are proposed through {@link #relay}. */
  public boolean usesRelay() {
    return everyNodeConfigured || owners.isInEffect();
  }

  /** The relay that forwards workflow commands to the leader. */
  public CommandRelay relay() {
    return relay;
  }

  /** This process's lease for running side effects. */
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
    boolean needed = !slots.isEmpty() && !owners.isInEffect();
    if (needed != electionGrace) {
      electionGrace = needed;
      group.requestElectionGrace(needed ? times.toleratedPauseMs() : 0);
    }
  }

  private CompletableFuture<Answer> requestRenewal(
      boolean leaving, boolean closing, boolean busy, boolean urgent) {
    List<Long> gone =
        owners.owners().stream().map(Holder::node).distinct().filter(connections::isGone).toList();
    Request.AskPermit request =
        new Request.AskPermit(
            self, leaving, closing, busy, urgent, appliedIndex, longRunning, gone);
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
      case Request.AskPermit question -> {
        if (owners.isInEffect()) {
          applyWatch.onRenewalRequest(question, appliedIndex);
        }
        yield grantor.handleRenewal(question);
      }
      case Request.ReplayRuns _ ->
          throw new IllegalArgumentException("the replay check serves this request");
      case Request.Bundle bundle -> relayReceiver.receive(bundle);
    };
  }

  // ------------------------------------------------------------------------------------------ the
  // apply thread

  /** Handles a change of this node's role or of the leader. */
  public void onRoleChange(RoleChange change) {
    leader = change.leader();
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
    heldTerm = gated ? term : NO_TERM;
    leaderTerm = heldTerm == NO_TERM ? term : NO_TERM;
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
    if (heldTerm == NO_TERM || gated) {
      return false;
    }
    leaderTerm = heldTerm;
    heldTerm = NO_TERM;
    return true;
  }

  /** Handles a change of the owner table. */
  public void onTableChanged(OwnerTable changed) {
    if (owners.isInEffect()) {
      BitSet more = changed.slots(self);
      more.andNot(owners.slots(self));
      receivedSlots.addAndGet(more.cardinality());
    } else {
      waiveLeaderLease(changed);
    }
    owners = changed;
    BitSet own = changed.slots(self);
    ownedSlotCount = own.cardinality();
    ownedIdSlotCount = own.get(0, OwnerTable.SLOTS).cardinality();
    grantor.onTableChanged(changed);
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
    grantor.setLeaderTerm(NO_TERM);
  }
}
