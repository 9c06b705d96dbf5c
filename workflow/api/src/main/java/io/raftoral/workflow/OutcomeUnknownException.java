package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown to workflow code, on every replica, when an at-most-once side effect started but its
 * outcome was lost. A side effect throws it if a part of its work may have taken effect, and is
 * then not retried.
 */
public final class OutcomeUnknownException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public OutcomeUnknownException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public OutcomeUnknownException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
