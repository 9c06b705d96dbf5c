package io.raftoral.workflow.internal.engine.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.replica.HandoffBarrier;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Hands off slots (partitions of the workflow IDs) to other processes without interrupting or
 * repeating a side effect. Rule <b>Give</b>: a slot is handed off only while none of its runs has
 * an effect or its outcome in flight, and no effect starts in the slot until the result of the
 * handoff command is known.
 *
 * <p>Slots with open runs are chosen in proportion to their number; otherwise constantly busy slots
 * would never move. A slot with a running effect is handed off when the effect has ended; see
 * {@link HandoffBarrier}.
 */
final class SlotHandoff {
  /** How long a pending handoff waits for effects to end. */
  private static final long PENDING_TIMEOUT_NANOS = 10_000_000_000L;

  private static final long RETRY_MS = 10;

  /**
   * The pause after a handoff, per awake run: every node visits all its runs when the owner table
   * changes.
   */
  private static final long PAUSE_PER_RUN_NANOS = 10_000;

  /** The pause between two handoffs for retries, which leaves time for the leader's requests. */
  private static final long RETRY_BATCH_PAUSE_NANOS = 500_000_000;

  private static final long RETRY_CHECK_MS = 20;

  private final RunServices services;
  private final HandoffBarrier barrier;
  private final Collection<RunHost> hosts;
  private final RetryMoves retryMoves;
  private final AtomicBoolean retryCheckScheduled = new AtomicBoolean();

  /** Whether the latest handoff is one for retries, and is not decided yet. */
  @GuardedBy("this")
  private boolean retriesInFlight;

  @GuardedBy("this")
  private long nextRetryBatchNanos;

  /** The slots whose handoff is in flight. */
  @GuardedBy("this")
  private BitSet slotsInFlight = new BitSet();

  /** The version of the owner table on which that handoff is based. */
  @GuardedBy("this")
  private long baseVersion;

  /** The process that receives the pending slots once their effects have ended. */
  @GuardedBy("this")
  private @Nullable Holder target;

  @GuardedBy("this")
  private long pendingSinceNanos;

  /** Whether the target has owned slots. If it has and now owns none, it has died. */
  @GuardedBy("this")
  private boolean targetHadSlots;

  /** The only slots that the target may receive. */
  @GuardedBy("this")
  private BitSet eligibleSlots = new BitSet();

  SlotHandoff(RunServices services, Collection<RunHost> hosts) {
    this.services = services;
    this.hosts = hosts;
    retryMoves = new RetryMoves(services);
    nextRetryBatchNanos = services.runtime().nanoTime();
    barrier = services.handoffBarrier();
    barrier.setReadyCallback(this::handOffReadySlots);
  }

  /** Implements {@code OwnerLease.HandoffHandler}. Any thread. */
  void handOff(Holder to, int maxSlots, BitSet candidates) {
    Ownership ownership = services.ownership();
    OwnerTable owners;
    BitSet slots;
    // A closing process retries shortly. Until then, skip busy slots so that they do not displace
    // idle ones.
    BitSet skippedSlots =
        services.effectAdmission().isDrainingAll()
            ? busySlots(ownership.owners().slots(ownership.self()))
            : new BitSet();
    synchronized (this) {
      if (!slotsInFlight.isEmpty()) {
        return;
      }
      // Read the table only now. With an older one, a slot could be handed off twice; the second
      // command would change
      // nothing, so no event would ever release the slot.
      owners = ownership.owners();
      BitSet ownedSlots = owners.slots(ownership.self());
      if (candidates.isEmpty()) {
        ownedSlots = ownedSlots.get(0, OwnerTable.SLOTS);
      } else {
        ownedSlots.and(candidates);
      }
      ownedSlots.andNot(skippedSlots);
      ownedSlots.andNot(retryMoves.pinnedSlots());
      long nowNanos = services.runtime().nanoTime();
      BitSet chosenSlots = barrier.pendingSlots();
      if (chosenSlots.isEmpty() || nowNanos - pendingSinceNanos > PENDING_TIMEOUT_NANOS) {
        chosenSlots.clear();
        pendingSinceNanos = nowNanos;
      }
      chosenSlots.and(ownedSlots);
      choose(chosenSlots, ownedSlots, maxSlots);
      slots = barrier.blockIdleSlots(chosenSlots);
      slotsInFlight = slots;
      baseVersion = owners.version();
      target = to;
      targetHadSlots = owners.owners().contains(to);
      eligibleSlots = ownedSlots;
      chosenSlots.andNot(slots);
      barrier.setPendingSlots(chosenSlots, pendingSinceNanos + PENDING_TIMEOUT_NANOS);
    }
    propose(slots, to, owners);
  }

  /**
   * Fills {@code chosenSlots} to {@code maxSlots} slots, keeping earlier choices and including
   * slots with open runs in proportion.
   */
  private void choose(BitSet chosenSlots, BitSet ownedSlots, int maxSlots) {
    for (int surplus = chosenSlots.cardinality() - maxSlots; surplus > 0; surplus--) {
      chosenSlots.clear(chosenSlots.length() - 1);
    }
    BitSet slotsWithRuns = new BitSet();
    hosts.forEach(host -> slotsWithRuns.set(host.info().ownerSlot()));
    slotsWithRuns.and(ownedSlots);
    int size = ownedSlots.cardinality();
    fillUpTo(
        chosenSlots,
        slotsWithRuns,
        size == 0 ? 0 : Math.ceilDiv((long) maxSlots * slotsWithRuns.cardinality(), size));
    BitSet slotsWithoutRuns = (BitSet) ownedSlots.clone();
    slotsWithoutRuns.andNot(slotsWithRuns);
    fillUpTo(chosenSlots, slotsWithoutRuns, maxSlots);
    fillUpTo(chosenSlots, slotsWithRuns, maxSlots);
  }

  /** Adds from {@code slots} until {@code chosenSlots} has {@code maxSlots} slots. */
  private static void fillUpTo(BitSet chosenSlots, BitSet slots, long maxSlots) {
    int count = chosenSlots.cardinality();
    for (int slot = slots.nextSetBit(0);
        slot >= 0 && count < maxSlots;
        slot = slots.nextSetBit(slot + 1)) {
      if (!chosenSlots.get(slot)) {
        chosenSlots.set(slot);
        count++;
      }
    }
  }

  /**
   * Hands off the pending slots whose effects have ended. No new effect has started in them since.
   */
  void handOffReadySlots() {
    OwnerTable owners;
    BitSet slots;
    BitSet withdrawnSlots;
    Holder to;
    synchronized (this) {
      to = target;
      if (!slotsInFlight.isEmpty() || to == null) {
        services.runtime().schedule(RETRY_MS, this::handOffReadySlots);
        return;
      }
      owners = services.ownership().owners();
      slots = barrier.takeReadySlots();
      withdrawnSlots = (BitSet) slots.clone();
      if (!targetHadSlots || owners.owners().contains(to)) {
        BitSet transferableSlots = owners.slots(services.ownership().self());
        transferableSlots.and(eligibleSlots);
        // A slot may have left, and come back with a retry, since it became pending.
        transferableSlots.andNot(retryMoves.pinnedSlots());
        withdrawnSlots.andNot(transferableSlots);
      } else {
        // The target has died in the meantime.
        barrier.setPendingSlots(new BitSet(), 0);
      }
      slotsInFlight = slots;
      baseVersion = owners.version();
    }
    release(withdrawnSlots);
    slots.andNot(withdrawnSlots);
    propose(slots, to, owners);
  }

  /** Moves a run's slot if these outcomes call for it; see {@link RetryMoves}. Apply thread. */
  void onOutcomesApplied(Applied.Advanced advanced) {
    if (retryMoves.onApplied(advanced)) {
      scheduleRetryCheck();
    }
  }

  /** Likewise for a new run, which may retry the steps of a failed one. Apply thread. */
  void onRunCreated(RunInfo run) {
    if (retryMoves.onCreated(run)) {
      scheduleRetryCheck();
    }
  }

  private void scheduleRetryCheck() {
    if (retryCheckScheduled.compareAndSet(false, true)) {
      services.runtime().schedule(RETRY_CHECK_MS, this::handOffRetries);
    }
  }

  /** Hands off the idle slots that have a retry to move. Pending handoffs keep their target. */
  private void handOffRetries() {
    retryCheckScheduled.set(false);
    Map<Holder, BitSet> moves = retryMoves.plan();
    if (moves.isEmpty()) {
      return;
    }
    scheduleRetryCheck();
    BitSet wanted = new BitSet();
    moves.values().forEach(wanted::or);
    OwnerTable owners;
    BitSet slots;
    synchronized (this) {
      if (!slotsInFlight.isEmpty() || services.runtime().nanoTime() - nextRetryBatchNanos < 0) {
        return;
      }
      owners = services.ownership().owners();
      wanted.and(owners.slots(services.ownership().self()));
      slots = barrier.blockIdleSlots(wanted);
      if (slots.isEmpty()) {
        return;
      }
      slotsInFlight = (BitSet) slots.clone();
      baseVersion = owners.version();
      retriesInFlight = true;
    }
    BitSet busy = busySlots(slots);
    release(busy);
    slots.andNot(busy);
    moves.values().forEach(share -> share.and(slots));
    assign(moves, owners);
  }

  /** Returns those of {@code slots} that have an effect in flight. */
  private BitSet busySlots(BitSet slots) {
    BitSet busy = new BitSet();
    for (RunHost host : hosts) {
      int slot = host.info().ownerSlot();
      if (slots.get(slot) && host.hasEffectInFlight()) {
        busy.set(slot);
      }
    }
    return busy;
  }

  private void propose(BitSet slots, Holder to, OwnerTable owners) {
    BitSet busy = busySlots(slots);
    // The effects in the busy slots have ended, but the outcomes are not applied yet.
    barrier.addPendingSlots(busy);
    release(busy);
    BitSet slotsToAssign = (BitSet) slots.clone();
    slotsToAssign.andNot(busy);
    assign(Map.of(to, slotsToAssign), owners);
  }

  /** Proposes new owners for slots that are blocked and have nothing in flight. */
  private void assign(Map<Holder, BitSet> moves, OwnerTable owners) {
    BitSet slotsToAssign = new BitSet();
    List<Command.AssignSlots.Assignment> assignments = new ArrayList<>();
    moves.forEach((to, share) -> {
      // An empty assignment would stand for all slots.
      if (!share.isEmpty()) {
        slotsToAssign.or(share);
        assignments.add(new Command.AssignSlots.Assignment(share, to));
      }
    });
    if (slotsToAssign.isEmpty()) {
      return;
    }
    barrier.delayUntil(services.runtime().nanoTime() + hosts.size() * PAUSE_PER_RUN_NANOS);
    long nowMs = services.clock().nowMs();
    services
        .proposer()
        .proposeAsOwner(
            new Command.AssignSlots(nowMs, owners.version(), assignments),
            new ProposalListener() {
              @Override
              public void appended(long term, long index) {
                // The change of the owner table signals that the command was applied.
              }

              @Override
              public void refused(Reason reason, long leader) {
                release(slotsToAssign);
              }
            });
  }

  /**
   * Releases the slots whose handoff is decided, after a possible change of the owner table. A
   * handoff is decided if another process owns the slot, or if this process owns it under a newer
   * epoch. In both cases the command can no longer affect the slot, even if it is still in flight.
   */
  void ownershipChanged() {
    BitSet decided = new BitSet();
    synchronized (this) {
      targetHadSlots |= target != null && services.ownership().owners().owners().contains(target);
      for (int slot = slotsInFlight.nextSetBit(0);
          slot >= 0;
          slot = slotsInFlight.nextSetBit(slot + 1)) {
        Epoch epoch = services.ownership().epoch(slot);
        decided.set(slot, epoch.isNone() || epoch.isAfterVersion(baseVersion));
      }
    }
    release(decided);
  }

  private void release(BitSet slots) {
    if (slots.isEmpty()) {
      return;
    }
    synchronized (this) {
      BitSet remainingSlots = (BitSet) slotsInFlight.clone();
      remainingSlots.andNot(slots);
      slotsInFlight = remainingSlots;
      if (retriesInFlight && remainingSlots.isEmpty()) {
        retriesInFlight = false;
        nextRetryBatchNanos =
            services.runtime().nanoTime()
                + RETRY_BATCH_PAUSE_NANOS
                + hosts.size() * PAUSE_PER_RUN_NANOS;
      }
    }
    barrier.unblockSlots(slots);
    for (RunHost host : hosts) {
      if (slots.get(host.info().ownerSlot())) {
        host.onEffectsReleased();
      }
    }
  }
}
