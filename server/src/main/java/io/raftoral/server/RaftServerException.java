package io.raftoral.server;

import org.jspecify.annotations.Nullable;

/** A {@link RaftServer} could not start, has failed, or could not complete a request. */
public sealed class RaftServerException extends RuntimeException permits NotAppliedException, UnknownOutcomeException {
  private static final long serialVersionUID = 1L;

  RaftServerException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
