package io.raftoral.server;

/**
 * A request has no result, but may have been applied or may still be applied. Retrying is safe for a command that has a
 * {@linkplain RaftServer#submit(String, byte[]) request ID}, for membership changes and for leadership transfers.
 */
public final class UnknownOutcomeException extends RaftServerException {
  private static final long serialVersionUID = 1L;

  UnknownOutcomeException(String message) {
    super(message, null);
  }
}
