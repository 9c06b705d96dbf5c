package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Holder;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hands slots of workflow ids to other processes. Rule <b>Give</b>: no side effect of their runs is under way then, its outcome
 * included, and none begins before it is known what became of the command. So moving a workflow interrupts and repeats nothing.
 *
 * <p>Slots with open runs go in proportion to the others, or those that always have something to do would never move. Where an effect
 * runs the slot follows when it has ended: see {@code EffectGuard.setPendingHandoff}.
 */
final class SlotHandoff {
  /** How long slots may wait for their effects to end. */
  private static final long PENDING_TIMEOUT_NANOS = 10_000_000_000L;

  private static final long RETRY_MS = 10;

  /** How long a gift is followed by none, for each open run: every node looks at all of them when the table has changed. */
  private static final long PAUSE_PER_RUN_NANOS = 10_000;

  private final RunServices services;
  private final Collection<RunHost> hosts;

  /** What is being given. Guarded by this. */
  private BitSet slotsInFlight = new BitSet();

  /** The version of the table that it is given from. Guarded by this. */
  private long baseVersion;

  /** Who gets the slots whose effects have yet to end, and since when they wait. Guarded by this. */
  private @Nullable Holder target;

  private long pendingSinceNanos;

  /** Whether the heir has had slots: one that has none then has died. */
  private boolean targetHadSlots;

  /** Which slots it may get: others are not for it. */
  private BitSet eligibleSlots = new BitSet();

  SlotHandoff(RunServices services, Collection<RunHost> hosts) {
    this.services = services;
    this.hosts = hosts;
    services.effectGuard().onHandoffReady(this::handOffReadySlots);
  }

  /** Does what {@link io.raftoral.workflow.engine.owners.OwnerLease.HandoffHandler} says. Any thread. */
  void handOff(Holder to, int maxSlots, BitSet candidates) {
    Ownership ownership = services.ownership();
    OwnerTable owners;
    BitSet slots;
    // A process that closes asks again in a moment. Until then busy slots must not take the turns of those that are free.
    BitSet waiting = services.effectGuard().isDrainingAll() ? busySlots(ownership.owners().slots(ownership.self())) : new BitSet();
    synchronized (this) {
      if (!slotsInFlight.isEmpty()) {
        return;
      }
      // Not before: what was given meanwhile would be given again, which changes nothing, so that nobody would hear of it.
      owners = ownership.owners();
      BitSet own = owners.slots(ownership.self());
      if (candidates.isEmpty()) {
        own = own.get(0, OwnerTable.SLOTS);
      } else {
        own.and(candidates);
      }
      own.andNot(waiting);
      long nowNanos = services.runtime().nanoTime();
      BitSet chosen = services.effectGuard().pendingHandoffSlots();
      if (chosen.isEmpty() || nowNanos - pendingSinceNanos > PENDING_TIMEOUT_NANOS) {
        chosen.clear();
        pendingSinceNanos = nowNanos;
      }
      chosen.and(own);
      choose(chosen, own, maxSlots);
      slots = services.effectGuard().blockIdleSlots(chosen);
      slotsInFlight = slots;
      baseVersion = owners.version();
      target = to;
      targetHadSlots = owners.owners().contains(to);
      eligibleSlots = own;
      chosen.andNot(slots);
      services.effectGuard().setPendingHandoff(chosen, pendingSinceNanos + PENDING_TIMEOUT_NANOS);
    }
    propose(slots, to, owners);
  }

  /** Chooses so many slots, those first that are chosen already, and of those with open runs their part. */
  private void choose(BitSet chosen, BitSet own, int maxSlots) {
    for (int surplus = chosen.cardinality() - maxSlots; surplus > 0; surplus--) {
      chosen.clear(chosen.length() - 1);
    }
    BitSet open = new BitSet();
    hosts.forEach(host -> open.set(host.info().ownerSlot()));
    open.and(own);
    int size = own.cardinality();
    fillUpTo(chosen, open, size == 0 ? 0 : Math.ceilDiv((long) maxSlots * open.cardinality(), size));
    BitSet rest = (BitSet) own.clone();
    rest.andNot(open);
    fillUpTo(chosen, rest, maxSlots);
    fillUpTo(chosen, open, maxSlots);
  }

  /** Adds slots until there are so many. */
  private static void fillUpTo(BitSet chosen, BitSet slots, long maxSlots) {
    int count = chosen.cardinality();
    for (int slot = slots.nextSetBit(0); slot >= 0 && count < maxSlots; slot = slots.nextSetBit(slot + 1)) {
      if (!chosen.get(slot)) {
        chosen.set(slot);
        count++;
      }
    }
  }

  /** Effects have ended in slots that were to go, and none has begun since. */
  void handOffReadySlots() {
    OwnerTable owners;
    BitSet slots;
    BitSet lost;
    Holder to;
    synchronized (this) {
      to = target;
      if (!slotsInFlight.isEmpty() || to == null) {
        services.runtime().schedule(RETRY_MS, this::handOffReadySlots);
        return;
      }
      owners = services.ownership().owners();
      slots = services.effectGuard().takeReadyHandoffSlots();
      lost = (BitSet) slots.clone();
      if (!targetHadSlots || owners.owners().contains(to)) {
        BitSet free = owners.slots(services.ownership().self());
        free.and(eligibleSlots);
        lost.andNot(free);
      } else {
        services.effectGuard().setPendingHandoff(new BitSet(), 0); // It has died meanwhile.
      }
      slotsInFlight = slots;
      baseVersion = owners.version();
    }
    release(lost);
    slots.andNot(lost);
    propose(slots, to, owners);
  }

  /** In which of these slots an effect is under way. */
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
    services.effectGuard().addPendingHandoff(busy); // Their effects have ended, and the outcomes are not applied.
    release(busy);
    BitSet given = (BitSet) slots.clone();
    given.andNot(busy);
    if (given.isEmpty()) {
      return;
    }
    services.effectGuard().delayHandoffUntil(services.runtime().nanoTime() + hosts.size() * PAUSE_PER_RUN_NANOS);
    long nowMs = services.clock().nowMs();
    services
        .proposer()
        .proposeAsOwner(
            new Command.AssignSlots(nowMs, owners.version(), List.of(new Command.AssignSlots.Assignment(given, to))),
            new ProposalListener() {
              @Override
              public void appended(long term, long index) {
                // The table says when it is applied.
              }

              @Override
              public void refused(Reason reason, long leader) {
                release(given);
              }
            });
  }

  /**
   * The table of owners may have changed. Decided is what became of slots that another process has, and of those that came back to this
   * one after it gave them: the command, wherever it is, does not count for these any more.
   */
  void ownershipChanged() {
    BitSet decided = new BitSet();
    synchronized (this) {
      targetHadSlots |= target != null && services.ownership().owners().owners().contains(target);
      for (int slot = slotsInFlight.nextSetBit(0); slot >= 0; slot = slotsInFlight.nextSetBit(slot + 1)) {
        long epoch = services.ownership().epoch(slot);
        decided.set(slot, epoch == Ownership.PASSIVE || epoch > baseVersion);
      }
    }
    release(decided);
  }

  private void release(BitSet slots) {
    if (slots.isEmpty()) {
      return;
    }
    synchronized (this) {
      BitSet left = (BitSet) slotsInFlight.clone();
      left.andNot(slots);
      slotsInFlight = left;
    }
    services.effectGuard().unblockSlots(slots);
    for (RunHost host : hosts) {
      if (slots.get(host.info().ownerSlot())) {
        host.onEffectsReleased();
      }
    }
  }
}
