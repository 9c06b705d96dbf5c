package io.raftoral.server;

import io.raftoral.server.NotAppliedException.Reason;
import org.jspecify.annotations.Nullable;

/** What became of a committed command. */
sealed interface CommandOutcome {
  /**
   * Returns an outcome that the caller may modify. A result may be part of the application's state,
   * or of the request ID table.
   */
  default CommandOutcome copy() {
    return this instanceof Returned(byte[] result) ? new Returned(result.clone()) : this;
  }

  /**
   * The state machine returned {@code result}, now or for an earlier command with the same request
   * ID.
   */
  record Returned(byte[] result) implements CommandOutcome {}

  /** Why a committed command has no result. */
  enum NoResult implements CommandOutcome {
    ID_REUSED,
    TABLE_FULL,
    RESULT_DROPPED,
    IN_SNAPSHOT,
    CLIENT_COMMAND_IN_SNAPSHOT,
    SESSION_EXPIRED,
    OUT_OF_ORDER;

    RaftServerException toException(@Nullable String requestId) {
      String id = "request ID \"" + requestId + "\"";
      return switch (this) {
        case ID_REUSED ->
            new NotAppliedException(
                Reason.INVALID_REQUEST, id + " was used for a different command; use a new ID");
        case TABLE_FULL ->
            new NotAppliedException(
                Reason.OVERLOADED,
                "the table of request IDs is full; retry after some have expired, or raise maxRequestIdBytes");
        case RESULT_DROPPED ->
            new UnknownOutcomeException(
                (requestId == null ? "the command" : "the command with " + id)
                    + " was applied earlier, but its result is no longer stored; it was not applied again",
                true);
        // A request ID that the snapshot lacks has either expired or been rejected.
        case IN_SNAPSHOT, CLIENT_COMMAND_IN_SNAPSHOT ->
            new UnknownOutcomeException(
                "the command was committed, but its result is unavailable because this server caught up from a snapshot",
                this == IN_SNAPSHOT && requestId == null);
        case SESSION_EXPIRED ->
            new NotAppliedException(
                Reason.INVALID_REQUEST,
                "the client's session has expired, because maxClientSessions was reached or the cluster was restored; the next command opens a new one");
        case OUT_OF_ORDER ->
            new NotAppliedException(
                Reason.UNAVAILABLE, "an earlier command of the client was not applied");
      };
    }
  }
}
