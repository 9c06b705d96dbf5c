package io.raftoral.workflow.internal.engine.task;

import io.raftoral.workflow.internal.engine.state.model.Epoch;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the {@link TaskBoard} access to this node's ownership of runs. A slot is a partition of the
 * workflow IDs, and an {@link Epoch} identifies one assignment of a slot to an owner. No method
 * blocks or takes a run's lock.
 */
public interface TaskOwner {
  /** Returns the epoch under which this process owns a slot, or {@link Epoch#NONE}. */
  Epoch epoch(int slot);

  /**
   * Returns whether an owner lease or grace period guarantees that no other process owns the slot
   * now.
   */
  boolean holdsLease(int slot, Epoch epoch);

  /** Returns whether the applied state has a member of this name. */
  boolean isMember(String node);

  /**
   * Returns a future that completes once this node has applied everything that is committed now.
   */
  CompletableFuture<?> readBarrier();

  /** Proposes {@code EndExecution}. The proposal may be lost. */
  void proposeEnd(String execution, Epoch epoch, boolean hasResult);
}
