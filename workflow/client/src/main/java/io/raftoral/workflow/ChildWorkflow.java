package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** A handle to a workflow started by another workflow. Use it only on the parent's own threads. */
public interface ChildWorkflow<O extends @Nullable Object> {
  /** Returns the child's workflow ID. */
  String id();

  /**
   * Waits durably for the child to end and returns its result.
   *
   * @throws WorkflowFailedException if the child did not complete, or was not started because its ID belongs to another
   *     run. The {@link WorkflowFailedException#status() status} distinguishes failure from cancellation and
   *     termination
   */
  O result();
}
