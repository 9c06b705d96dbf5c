package io.raftoral.workflow.engine.owners;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.OwnerTable;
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
 * For which workflows this process acts. Rule <b>Active</b>: that follows from what was applied here. Where workflows have owners, the
 * table names them; where they have none, whoever leads acts for all.
 *
 * <p>Written by the apply thread, read by any.
 */
public final class Ownership {
  /** In place of an epoch: another process acts. */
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

  /** How many slots this process has got from others. */
  private final AtomicLong received = new AtomicLong();

  /** How many slots this process has, and how many of them are workflow ids': none when it begins. */
  private volatile int ownSlots;

  private volatile int ownIds;

  /** The term in which this node leads, and has applied an entry of; {@link #PASSIVE} if it does not. */
  private volatile long ledTerm = PASSIVE;

  private volatile long leader = Message.NOBODY;
  private volatile long appliedIndex;

  /** What the cluster's members have asked for. */
  public interface Policy {
    /** Whether every member wants each node to act, and knows how. */
    boolean everyNode();

    /** The cluster's format. */
    int format();

    /** Whether a node is a member. */
    boolean isMember(long node);

    /** Whether a member has said what it can do and wants. One that was added may not be up yet. */
    boolean hasAnnounced(long node);

    /** Types that not every node needs to be able to run. */
    List<TypeVersion> limitedTypes();

    /** Whether a node has said that it can run one of them. */
    boolean canRun(long node, TypeVersion type);

    /** Whether this process can, whatever it has said. */
    boolean canRunHere(TypeVersion type);
  }

  /**
   * Of a process that has just begun.
   *
   * @param wanted whether this node is set to act beside others
   * @param owners the table as it is applied here
   * @param applied how far the log is applied here
   * @param giver told what this process is to hand to whom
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

  /** Where workflows have owners nothing rests on the leader's lease, and a dead leader's successor need not wait for its end. */
  private void waiveLease(OwnerTable table) {
    if (table.inForce()) {
      group.waiveLease();
    }
  }

  /** This process. */
  public Holder self() {
    return self;
  }

  /** Who acts for which workflows, as it is applied here. */
  public OwnerTable owners() {
    return owners;
  }

  /**
   * On whose behalf this process acts for the runs of a slot: the slot's epoch, or the leader's term where there are no owners; {@link
   * #PASSIVE} if another one does.
   */
  public long epoch(int slot) {
    OwnerTable now = owners;
    return !now.inForce() ? ledTerm : self.equals(now.holder(slot)) && canRun(now.type(slot)) ? now.epoch(slot) : PASSIVE;
  }

  /** A node that was restarted without a label, or with an older release, may get slots before the leader has heard of that. */
  private boolean canRun(@Nullable TypeVersion type) {
    return type == null || policy.canRunHere(type);
  }

  /** Whether this process acts for any workflow. */
  public boolean acts() {
    return owners.inForce() ? ownSlots > 0 : ledTerm != PASSIVE;
  }

  /** Whether every node is to have its share: there is a table, and no member wants the leader to act for all. */
  public boolean isShared() {
    return owners.inForce() && policy.everyNode();
  }

  /** For which part of the workflows this process acts, from 0 to 1. */
  public double share() {
    return owners.inForce() ? (double) ownIds / OwnerTable.SLOTS : ledTerm != PASSIVE ? 1 : 0;
  }

  /** How many slots of workflow ids this process has got from others since it began. */
  public long received() {
    return received.get();
  }

  /** The fencing token of a side effect that begins now on behalf of {@code epoch}. Never falls for a workflow, and grows with each owner. */
  public long token(long epoch) {
    return Math.max(epoch, owners.version());
  }

  /** Whether commands of workflows go through {@link #relay}. */
  public boolean relays() {
    return wanted || owners.inForce();
  }

  /** The way of their commands into the log. */
  public CommandRelay relay() {
    return relay;
  }

  /** The right to run their side effects. */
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

  /** Answers another process. */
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

  /** The node's role has changed, or who leads. */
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

  /** This node leads in {@code term}, and has applied an entry of it; {@link #PASSIVE} if it does not. */
  public void leads(long term) {
    ledTerm = term;
    intake.leads(term);
    grants.leads(term);
  }

  /** The table has changed. */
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

  /** The members, what they can do, or what they want may have changed. */
  public void look() {
    permit.look();
    grants.look();
  }

  /** These entries were applied, and all who had to know have been told. */
  public void applied(List<Committed> batch) {
    relay.applied(batch);
    appliedUpTo(batch.getLast().index());
  }

  /** The state was replaced by one that contains everything up to {@code index}, an entry of {@code term}. */
  public void restored(long index, long term) {
    relay.restored(index, term);
    appliedUpTo(index);
  }

  private void appliedUpTo(long index) {
    appliedIndex = index;
    grants.appliedUpTo(index);
  }

  /** Nothing is asked or sent any more. */
  public void stop() {
    relay.stop();
    permit.stop();
    applyWatch.stop();
    grants.leads(PASSIVE);
  }
}
