package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.util.function.Consumer;

/**
 * Execution without an owner table: the leader executes all workflows. Its Raft term is their
 * epoch, and side effects run under the leader lease.
 *
 * <p>A node is <i>gated</i> while the replay check, which tests its code against the open runs,
 * keeps work away from it. If it becomes the leader while gated, it executes nothing until the gate
 * is lifted.
 */
final class LeaderExecution implements ExecutionStrategy {
  private final Group group;

  /** The epoch in which this node executes the workflows. Written by the apply thread. */
  private volatile Epoch activeEpoch = Epoch.NONE;

  /**
   * The epoch in which this node became leader while the replay check gated it, until it is
   * ungated. Confined to the apply thread.
   */
  private Epoch heldEpoch = Epoch.NONE;

  LeaderExecution(Group group) {
    this.group = group;
  }

  /**
   * Sets the term in which this node is the leader and has applied an entry, or {@link
   * Ownership#NO_TERM}.
   *
   * @param gated whether to execute nothing in that term until {@link #releaseHold} is called
   */
  void setLeaderTerm(long term, boolean gated) {
    Epoch epoch = Epoch.ofTerm(term);
    heldEpoch = gated ? epoch : Epoch.NONE;
    activeEpoch = gated ? Epoch.NONE : epoch;
  }

  /** Starts executing in a term that began while gated. Returns false if there is no such term. */
  boolean releaseHold() {
    if (heldEpoch.isNone()) {
      return false;
    }
    activeEpoch = heldEpoch;
    heldEpoch = Epoch.NONE;
    return true;
  }

  @Override
  public OwnerTable table() {
    return OwnerTable.NONE;
  }

  @Override
  public Epoch epoch(int slot) {
    return activeEpoch;
  }

  @Override
  public boolean ownsAnyWorkflows() {
    return !activeEpoch.isNone();
  }

  @Override
  public double share() {
    return ownsAnyWorkflows() ? 1 : 0;
  }

  @Override
  public boolean isShared() {
    return false;
  }

  @Override
  public boolean followsLeadership() {
    return true;
  }

  @Override
  public long leaseExpiryNanos(Epoch epoch) {
    return group.leaseUntilNanos(epoch.asTerm());
  }

  @Override
  public boolean leaseCovers(int slot, Epoch epoch) {
    // The leader lease belongs to one term, and covers every slot.
    return true;
  }

  @Override
  public void renewLease(Epoch epoch, Consumer<Boolean> callback) {
    group.confirmLeadership(
        epoch.asTerm(),
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            callback.accept(true);
          }

          @Override
          public void failed() {
            callback.accept(false);
          }
        });
  }

  @Override
  public void requestRebalance() {
    // The leader has no slots to hand off.
  }

  @Override
  public boolean tryDrain(boolean busy) {
    return !busy;
  }
}
