package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.BitSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Execution under one owner table: this process executes the slots that the table assigns to it,
 * and side effects run under its {@link OwnerLease}. Each applied table gets a new instance.
 */
final class OwnerExecution implements ExecutionStrategy {
  private final OwnerTable table;
  private final Holder self;
  private final OwnerLease lease;
  private final Ownership.Policy policy;
  private final boolean ownsAnySlot;

  /** The number of owned slots for workflow IDs, which excludes the dedicated slots of types. */
  private final int ownedIdSlotCount;

  OwnerExecution(
      OwnerTable table, Holder self, BitSet ownedSlots, OwnerLease lease, Ownership.Policy policy) {
    this.table = table;
    this.self = self;
    this.lease = lease;
    this.policy = policy;
    ownsAnySlot = !ownedSlots.isEmpty();
    ownedIdSlotCount = ownedSlots.get(0, OwnerTable.SLOTS).cardinality();
  }

  @Override
  public OwnerTable table() {
    return table;
  }

  @Override
  public Epoch epoch(int slot) {
    return self.equals(table.owner(slot)) && canRun(table.type(slot))
        ? table.epoch(slot)
        : Epoch.NONE;
  }

  /**
   * Whether this process can run the type to which a slot is dedicated, if any. A node that
   * restarted without a label, or with an older release, may be assigned slots before the leader
   * learns of that.
   */
  private boolean canRun(@Nullable TypeVersion type) {
    return type == null || policy.canRunHere(type);
  }

  @Override
  public boolean ownsAnyWorkflows() {
    return ownsAnySlot;
  }

  @Override
  public double share() {
    return (double) ownedIdSlotCount / OwnerTable.SLOTS;
  }

  @Override
  public boolean isShared() {
    return policy.isEveryNodeEnabled();
  }

  @Override
  public boolean followsLeadership() {
    return false;
  }

  @Override
  public long leaseExpiryNanos(Epoch epoch) {
    return lease.expiryNanos();
  }

  @Override
  public boolean leaseCovers(int slot, Epoch epoch) {
    // The owner lease belongs to the process, so it stays valid when a slot moves elsewhere.
    return epoch(slot).equals(epoch);
  }

  @Override
  public void renewLease(Epoch epoch, Consumer<Boolean> callback) {
    lease.renewNow(callback);
  }

  @Override
  public void requestRebalance() {
    if (ownsAnySlot) {
      // The response to a renewal names the slots to hand off.
      lease.renewNow(renewed -> {});
    }
  }

  @Override
  public boolean tryDrain(boolean busy) {
    lease.beginShutdown(busy);
    return !busy && lease.canExit(ownsAnySlot);
  }
}
