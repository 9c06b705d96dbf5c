package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown to workflow code when its run or branch is cancelled. It is thrown once, by the operation
 * in which the code is waiting. The code can then compensate without being interrupted again, and
 * should rethrow the exception afterwards.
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
