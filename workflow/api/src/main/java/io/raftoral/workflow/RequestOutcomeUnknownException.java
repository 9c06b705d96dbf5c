package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a request receives no response in time, so it may or may not have been executed. It
 * is safe to retry with the same IDs, at any time and from any client. A start is deduplicated by
 * its workflow ID, and a signal or update by its request ID. If the caller supplied no request ID,
 * the message contains the generated one.
 */
public sealed class RequestOutcomeUnknownException extends RaftoralException
    permits StillRunningException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public RequestOutcomeUnknownException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public RequestOutcomeUnknownException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
