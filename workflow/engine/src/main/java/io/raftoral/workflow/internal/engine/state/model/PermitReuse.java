package io.raftoral.workflow.internal.engine.state.model;

/**
 * Whether a process may reuse a queue permit for its next side effect without requesting a new one.
 */
public enum PermitReuse {
  /** Nothing is waiting: the permit may be reused for as long as that holds. */
  UNLIMITED,
  /**
   * Side effects are waiting, and only one per-key queue is ready: the permit may be reused for a
   * small batch, so that processes take turns with several effects each.
   */
  ONE_BATCH,
  /**
   * Side effects are waiting, and several per-key queues are ready: the permit may be reused for a
   * short time, during which the holder's effects overtake the others.
   */
  BRIEF,
  /** Runs are waiting, or the queue must decide on every dispatch: the permit may not be reused. */
  NONE
}
