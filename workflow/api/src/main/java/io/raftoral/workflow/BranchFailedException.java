package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a parallel branch fails with a checked exception, which is available as the cause.
 */
public final class BranchFailedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public BranchFailedException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public BranchFailedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
