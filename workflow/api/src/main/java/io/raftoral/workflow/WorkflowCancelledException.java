package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown to workflow code when its run or branch is cancelled, by the current wait or the next
 * step. Every later step or wait throws it again, except in compensations and {@linkplain
 * Workflow#shielded(Shielded.Block) shielded} code.
 */
public final class WorkflowCancelledException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public WorkflowCancelledException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public WorkflowCancelledException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
