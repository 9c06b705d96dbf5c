package io.raftoral.server;

import org.jspecify.annotations.Nullable;

/** A request failed, has not changed the state, and never will. It is safe to retry. */
public final class NotAppliedException extends RaftServerException {
  private static final long serialVersionUID = 1L;

  /** Why a request was not applied. */
  public enum Reason {
    /** No leader accepted the command, or confirmed the read, within the request timeout. */
    UNAVAILABLE,
    /** This server or the leader has too many pending requests. Retry after a delay. */
    OVERLOADED,
    /** The command or query exceeds {@link RaftServerBuilder#maxCommandBytes}. */
    TOO_LARGE,
    /** This server has been closed, has failed or has been removed. Retry on another one. */
    STOPPED,
    /** The membership change is invalid or unsafe, or the request ID was used for a different command. */
    INVALID_REQUEST,
    /** {@link RaftStateMachine#query} threw the exception that is the cause of this one. */
    QUERY_FAILED
  }

  private final Reason reason;

  NotAppliedException(Reason reason, String message) {
    this(reason, message, null);
  }

  NotAppliedException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /** Returns why the request was not applied. */
  public Reason reason() {
    return reason;
  }
}
