package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.util.function.Consumer;

/**
 * Decides which workflows this process executes, and under which lease their side effects run.
 * Without an owner table, the leader executes all workflows under its leader lease ({@link
 * LeaderExecution}). With one, each process executes its slots under an owner lease ({@link
 * OwnerExecution}).
 *
 * <p>The strategy changes with the applied state, so get it from {@link Ownership#execution} for
 * each decision instead of keeping it. Thread-safe.
 */
public sealed interface ExecutionStrategy permits LeaderExecution, OwnerExecution {
  /** Returns the locally applied owner table; {@link OwnerTable#NONE} if there is none. */
  OwnerTable table();

  /**
   * Returns the epoch under which this process executes a slot's runs, or {@link Epoch#NONE} if it
   * does not execute them.
   */
  Epoch epoch(int slot);

  /** Whether this process executes the workflows of at least one slot. */
  boolean ownsAnyWorkflows();

  /** Returns the fraction of all workflows that this process executes, from 0 to 1. */
  double share();

  /** Whether slots are spread over all nodes, because no member asks for leader-only execution. */
  boolean isShared();

  /**
   * Whether workflows follow Raft leadership. If so, their side effects must stop before a
   * leadership transfer. Otherwise a transfer does not affect them, and workflows move only when
   * their slots are reassigned.
   */
  boolean followsLeadership();

  /**
   * Returns the time, on the monotonic clock, until which no other node can run the side effects of
   * {@code epoch}; {@code Long.MIN_VALUE} if there is no lease. Never blocks.
   */
  long leaseExpiryNanos(Epoch epoch);

  /** Whether a valid lease for {@code epoch} permits side effects in this slot. */
  boolean leaseCovers(int slot, Epoch epoch);

  /**
   * Tries to renew the lease now. The callback receives true if no other node could run the side
   * effects when the request was sent. If that cannot be established, it receives false, or is
   * called late or never. The callback must be fast, must not block, and may be called before this
   * method returns.
   */
  void renewLease(Epoch epoch, Consumer<Boolean> callback);

  /** Asks the leader whether this process should hand off slots, if it has any. */
  void requestRebalance();

  /**
   * Starts or continues releasing this process's workflows for shutdown.
   *
   * @param busy whether side effects that delay the shutdown are in flight
   * @return whether the process can stop
   */
  boolean tryDrain(boolean busy);
}
