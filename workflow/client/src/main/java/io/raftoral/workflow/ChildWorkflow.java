package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** A workflow that another workflow has started. Use it on the parent's own threads only. */
public interface ChildWorkflow<O extends @Nullable Object> {
  /** The id under which it was started. */
  String id();

  /**
   * Waits durably for the child's end, and returns its result.
   *
   * @throws WorkflowFailedException if it did not complete, or was not started because its id belongs to another run. Its
   *     {@link WorkflowFailedException#status() status} tells a failed child from a cancelled or terminated one
   */
  O result();
}
