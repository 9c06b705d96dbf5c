package io.raftoral.workflow.engine.owners;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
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
 * Tracks which workflows this process executes, and connects the components of the ownership protocol.
 *
 * <p>Rule <b>Active</b>: ownership follows from the locally applied state. If the owner table is in force, it names
 * the owners. Otherwise the leader executes all workflows.
 *
 * <p>Written by the apply thread, read by any thread.
 */
public final class Ownership {
  /** The epoch value that means that this process is not the owner. */
  public static final long PASSIVE = 0;

  private final Holder self;
  private final Group group;
  private final Courier courier;
  private final CommandRelay relay;
  private final Permit permit;
  private final Intake intake;
  private final Grants grants;
  private final ApplyWatch applyWatch;
  private final boolean wanted;
  private final Policy policy;
  private final PermitTimes times;

  private volatile PeerConnections connections = PeerConnections.UNKNOWN;

  /** The slots with long-running effects, as last reported. */
  private volatile BitSet longRunning = new BitSet();

  /** Whether followers were asked to tolerate a pause of this node. Written by the thread that reports long-running effects. */
  private volatile boolean electionGrace;

  private volatile OwnerTable owners;

  /** How many slots this process has received from other owners. */
  private final AtomicLong received = new AtomicLong();

  /** How many slots this process owns; {@link #ownIds} counts only the workflow ID slots. Both are 0 at startup. */
  private volatile int ownSlots;

  private volatile int ownIds;

  /** The term in which this node is the leader and has applied an entry; {@link #PASSIVE} if there is none. */
  private volatile long ledTerm = PASSIVE;

  private volatile long leader = Message.NOBODY;
  private volatile long appliedIndex;

  /** The capabilities and ownership settings that the members have announced. */
  public interface Policy {
    /** Whether every member supports and has enabled executing workflows on every node. */
    boolean everyNode();

    /** The cluster's format. */
    int format();

    boolean isMember(long node);

    /** Whether a member has announced its capabilities and settings. A newly added member may not be running yet. */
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
   * @param wanted whether this node is configured to execute workflows on every node
   * @param owners the locally applied owner table
   * @param applied the last applied index and term
   * @param giver receives the leader's requests to hand off slots
   */
  public Ownership(
      EngineRuntime runtime,
      PermitTimes times,
      Group group,
      Courier courier,
      Holder self,
      boolean wanted,
      OwnerTable owners,
      SnapshotMetadata applied,
      LongSupplier clockMs,
      Policy policy,
      Permit.Giver giver) {
    this.self = self;
    this.courier = courier;
    this.wanted = wanted;
    this.policy = policy;
    this.times = times;
    this.owners = owners;
    appliedIndex = applied.index();
    relay = new CommandRelay(runtime, times, group, courier, self, applied.term(), () -> this.owners.inForce());
    permit =
        new Permit(
            runtime.steady(), times, () -> this.owners.version(), this::askLeader, giver, () -> this.owners.inForce() || policy.everyNode(),
            () -> connections.disconnectedPeers());
    intake = new Intake(group, holder -> this.owners.holders().contains(holder));
    grants = new Grants(runtime.steady(), times, group, self, owners, clockMs, policy, node -> connections.isGone(node));
    applyWatch = new ApplyWatch(runtime.steady(), times, group);
    this.group = group;
    waiveLease(owners);
  }

  /**
   * With owners, nothing depends on the leader lease, so a failed leader's successor need not wait for it to expire.
   */
  private void waiveLease(OwnerTable table) {
    if (table.inForce()) {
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
   * Returns the epoch under which this process executes a slot's runs, or the leader's term if there are no owners.
   * Returns {@link #PASSIVE} if this process does not execute them.
   */
  public long epoch(int slot) {
    OwnerTable now = owners;
    return !now.inForce() ? ledTerm : self.equals(now.holder(slot)) && canRun(now.type(slot)) ? now.epoch(slot) : PASSIVE;
  }

  /**
   * A node that restarted without a label, or with an older release, may be assigned slots before the leader learns of
   * that.
   */
  private boolean canRun(@Nullable TypeVersion type) {
    return type == null || policy.canRunHere(type);
  }

  /** Whether this process owns any slot or, if there are no owners, is the leader. */
  public boolean acts() {
    return owners.inForce() ? ownSlots > 0 : ledTerm != PASSIVE;
  }

  /**
   * Whether slots are spread over all nodes: the owner table is in force, and no member asks for leader-only
   * execution.
   */
  public boolean isShared() {
    return owners.inForce() && policy.everyNode();
  }

  /** The fraction of all workflows that this process executes, from 0 to 1. */
  public double share() {
    return owners.inForce() ? (double) ownIds / OwnerTable.SLOTS : ledTerm != PASSIVE ? 1 : 0;
  }

  /** How many slots this process has received from other owners since it started. */
  public long received() {
    return received.get();
  }

  /**
   * Returns the fencing token for a side effect that starts now under {@code epoch}. A workflow's token never
   * decreases, and increases with each new owner.
   */
  public long token(long epoch) {
    return Math.max(epoch, owners.version());
  }

  /** Whether workflow commands are proposed through {@link #relay}. */
  public boolean relays() {
    return wanted || owners.inForce();
  }

  /** The relay that forwards workflow commands to the leader. */
  public CommandRelay relay() {
    return relay;
  }

  /** This process's lease for running side effects. */
  public Permit permit() {
    return permit;
  }

  /** From now on, closed connections end grace periods early. Call this before the process receives messages. */
  public void observe(PeerConnections observed) {
    connections = observed;
  }

  /** After how long an effect counts as long-running. */
  public long longRunningMs() {
    return times.longRunningMs();
  }

  /**
   * Reports the slots in which this process has long-running effects. An owner requests a grace period for them with its next renewal.
   * Without owners, the effects end with this node's leadership, so its followers are asked to tolerate a pause instead. Called by one
   * thread at a time.
   */
  public void longRunning(BitSet slots) {
    longRunning = slots;
    boolean needed = !slots.isEmpty() && !owners.inForce();
    if (needed != electionGrace) {
      electionGrace = needed;
      group.requestElectionGrace(needed ? times.toleratedPauseMs() : 0);
    }
  }

  private CompletableFuture<Answer> askLeader(boolean leaving, boolean closing, boolean busy, boolean urgent) {
    List<Long> gone = owners.holders().stream().map(Holder::node).distinct().filter(connections::isGone).toList();
    Request.AskPermit question = new Request.AskPermit(self, leaving, closing, busy, urgent, appliedIndex, longRunning, gone);
    long present = leader;
    if (present == self.node()) {
      return grants.ask(question);
    }
    return present == Message.NOBODY
        ? CompletableFuture.completedFuture(new Answer.Refused(Refusal.NO_LEADER, "no leader is known"))
        : courier.ask(present, question);
  }

  /** Handles a request from another process. */
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return switch (request) {
      case Request.AskPermit question -> {
        if (owners.inForce()) {
          applyWatch.heard(question, appliedIndex);
        }
        yield grants.ask(question);
      }
      case Request.Bundle bundle -> intake.take(bundle);
    };
  }

  // ------------------------------------------------------------------------------------------ the apply thread

  /** Handles a change of this node's role or of the leader. */
  public void role(RoleChange change) {
    leader = change.leader();
    if (change.leads()) {
      grants.elected(change.quietNanos());
    }
    relay.role(change);
    if (change.leader() != Message.NOBODY) {
      permit.meet();
    }
  }

  /** Sets the term in which this node is the leader and has applied an entry; {@link #PASSIVE} if there is none. */
  public void leads(long term) {
    ledTerm = term;
    intake.leads(term);
    grants.leads(term);
  }

  /** Handles a change of the owner table. */
  public void owners(OwnerTable changed) {
    if (owners.inForce()) {
      BitSet more = changed.slots(self);
      more.andNot(owners.slots(self));
      received.addAndGet(more.cardinality());
    } else {
      waiveLease(changed);
    }
    owners = changed;
    BitSet own = changed.slots(self);
    ownSlots = own.cardinality();
    ownIds = own.get(0, OwnerTable.SLOTS).cardinality();
    grants.applied(changed);
    permit.look();
  }

  /**
   * Starts renewing and granting leases if that is now needed. Call this when the members or their announcements may
   * have changed.
   */
  public void look() {
    permit.look();
    grants.look();
  }

  /** Handles applied entries. Called after all other listeners have been notified of the batch. */
  public void applied(List<Committed> batch) {
    relay.applied(batch);
    appliedUpTo(batch.getLast().index());
  }

  /** Handles a restored snapshot that ends at {@code index} and {@code term}. */
  public void restored(long index, long term) {
    relay.restored(index, term);
    appliedUpTo(index);
  }

  private void appliedUpTo(long index) {
    appliedIndex = index;
    grants.appliedUpTo(index);
  }

  /** Stops relaying commands, and renewing and granting leases. */
  public void stop() {
    relay.stop();
    permit.stop();
    applyWatch.stop();
    grants.leads(PASSIVE);
  }
}
