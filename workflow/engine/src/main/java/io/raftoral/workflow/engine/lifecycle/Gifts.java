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
 * runs the slot follows when it has ended: see {@code EffectGuard.part}.
 */
final class Gifts {
  /** How long slots may wait for their effects to end. */
  private static final long PATIENCE_NANOS = 10_000_000_000L;

  private static final long AGAIN_MS = 10;

  /** How long a gift is followed by none, for each open run: every node looks at all of them when the table has changed. */
  private static final long PAUSE_NANOS = 10_000;

  private final RunServices services;
  private final Collection<RunHost> hosts;

  /** What is being given. Guarded by this. */
  private BitSet underWay = new BitSet();

  /** The version of the table that it is given from. Guarded by this. */
  private long from;

  /** Who gets the slots whose effects have yet to end, and since when they wait. Guarded by this. */
  private @Nullable Holder heir;

  private long partingSinceNanos;

  /** Whether the heir has had slots: one that has none then has died. */
  private boolean heirSeen;

  /** Which slots it may get: others are not for it. */
  private BitSet heirs = new BitSet();

  Gifts(RunServices services, Collection<RunHost> hosts) {
    this.services = services;
    this.hosts = hosts;
    services.lease().onParted(this::parted);
  }

  /** Does what {@link io.raftoral.workflow.engine.owners.Permit.Giver} says. Any thread. */
  void give(Holder to, int most, BitSet of) {
    Ownership ownership = services.ownership();
    OwnerTable owners;
    BitSet slots;
    // A process that closes asks again in a moment. Until then busy slots must not take the turns of those that are free.
    BitSet waiting = services.lease().drainsAll() ? busy(ownership.owners().slots(ownership.self())) : new BitSet();
    synchronized (this) {
      if (!underWay.isEmpty()) {
        return;
      }
      // Not before: what was given meanwhile would be given again, which changes nothing, so that nobody would hear of it.
      owners = ownership.owners();
      BitSet own = owners.slots(ownership.self());
      if (of.isEmpty()) {
        own = own.get(0, OwnerTable.SLOTS);
      } else {
        own.and(of);
      }
      own.andNot(waiting);
      long nowNanos = services.runtime().nanoTime();
      BitSet chosen = services.lease().parting();
      if (chosen.isEmpty() || nowNanos - partingSinceNanos > PATIENCE_NANOS) {
        chosen.clear();
        partingSinceNanos = nowNanos;
      }
      chosen.and(own);
      choose(chosen, own, most);
      slots = services.lease().hold(chosen);
      underWay = slots;
      from = owners.version();
      heir = to;
      heirSeen = owners.holders().contains(to);
      heirs = own;
      chosen.andNot(slots);
      services.lease().part(chosen, partingSinceNanos + PATIENCE_NANOS);
    }
    propose(slots, to, owners);
  }

  /** Chooses so many slots, those first that are chosen already, and of those with open runs their part. */
  private void choose(BitSet chosen, BitSet own, int most) {
    for (int surplus = chosen.cardinality() - most; surplus > 0; surplus--) {
      chosen.clear(chosen.length() - 1);
    }
    BitSet open = new BitSet();
    hosts.forEach(host -> open.set(host.info().ownerSlot()));
    open.and(own);
    int size = own.cardinality();
    add(chosen, open, size == 0 ? 0 : Math.ceilDiv((long) most * open.cardinality(), size));
    BitSet rest = (BitSet) own.clone();
    rest.andNot(open);
    add(chosen, rest, most);
    add(chosen, open, most);
  }

  /** Adds slots until there are so many. */
  private static void add(BitSet chosen, BitSet slots, long most) {
    int count = chosen.cardinality();
    for (int slot = slots.nextSetBit(0); slot >= 0 && count < most; slot = slots.nextSetBit(slot + 1)) {
      if (!chosen.get(slot)) {
        chosen.set(slot);
        count++;
      }
    }
  }

  /** Effects have ended in slots that were to go, and none has begun since. */
  void parted() {
    OwnerTable owners;
    BitSet slots;
    BitSet lost;
    Holder to;
    synchronized (this) {
      to = heir;
      if (!underWay.isEmpty() || to == null) {
        services.runtime().schedule(AGAIN_MS, this::parted);
        return;
      }
      owners = services.ownership().owners();
      slots = services.lease().parted();
      lost = (BitSet) slots.clone();
      if (!heirSeen || owners.holders().contains(to)) {
        BitSet free = owners.slots(services.ownership().self());
        free.and(heirs);
        lost.andNot(free);
      } else {
        services.lease().part(new BitSet(), 0); // It has died meanwhile.
      }
      underWay = slots;
      from = owners.version();
    }
    release(lost);
    slots.andNot(lost);
    propose(slots, to, owners);
  }

  /** In which of these slots an effect is under way. */
  private BitSet busy(BitSet slots) {
    BitSet busy = new BitSet();
    for (RunHost host : hosts) {
      int slot = host.info().ownerSlot();
      if (slots.get(slot) && host.hasEffectUnderWay()) {
        busy.set(slot);
      }
    }
    return busy;
  }

  private void propose(BitSet slots, Holder to, OwnerTable owners) {
    BitSet busy = busy(slots);
    services.lease().partAlso(busy); // Their effects have ended, and the outcomes are not applied.
    release(busy);
    BitSet given = (BitSet) slots.clone();
    given.andNot(busy);
    if (given.isEmpty()) {
      return;
    }
    services.lease().partFrom(services.runtime().nanoTime() + hosts.size() * PAUSE_NANOS);
    long nowMs = services.clock().nowMs();
    services
        .proposer()
        .proposeAsOwner(
            new Command.AssignSlots(nowMs, owners.version(), List.of(new Command.AssignSlots.Part(given, to))),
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
      heirSeen |= heir != null && services.ownership().owners().holders().contains(heir);
      for (int slot = underWay.nextSetBit(0); slot >= 0; slot = underWay.nextSetBit(slot + 1)) {
        long epoch = services.ownership().epoch(slot);
        decided.set(slot, epoch == Ownership.PASSIVE || epoch > from);
      }
    }
    release(decided);
  }

  private void release(BitSet slots) {
    if (slots.isEmpty()) {
      return;
    }
    synchronized (this) {
      BitSet left = (BitSet) underWay.clone();
      left.andNot(slots);
      underWay = left;
    }
    services.lease().release(slots);
    for (RunHost host : hosts) {
      if (slots.get(host.info().ownerSlot())) {
        host.released();
      }
    }
  }
}
