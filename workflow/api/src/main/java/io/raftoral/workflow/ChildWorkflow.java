package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** A handle to a workflow started by another workflow. Use it only on the parent's own threads. */
public interface ChildWorkflow<O extends @Nullable Object> {
  /** Returns the child's workflow ID. */
  String id();

  /**
   * Waits durably for the child to end and returns its result.
   *
   * @throws WorkflowFailedException if the child did not complete, or was not started because its
   *     ID belongs to another run. The {@link WorkflowFailedException#status() status}
   *     distinguishes failure from cancellation and termination
   * @throws WorkflowCancelledException if the caller is cancelled. If the child was cancelled
   *     together with this run, this is thrown once the child has ended
   */
  O result();

  /**
   * Sends a signal to the child; see {@link WorkflowContext#signal(String, String, Object)}. Prefer
   * the type-safe {@link Workflow#find}.
   */
  void signal(String signal, @Nullable Object value);

  /**
   * Requests cancellation of the child, unless it has ended. Call {@link #result} to wait until it
   * has compensated.
   */
  void cancel(String reason);
}
