package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** Thrown when a call would exceed the limit named in the message. The call has no effect. */
public final class LimitExceededException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public LimitExceededException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public LimitExceededException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
