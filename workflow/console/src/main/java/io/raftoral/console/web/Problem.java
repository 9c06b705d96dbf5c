package io.raftoral.console.web;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An RFC 9457 error response.
 *
 * @param title the status's reason phrase
 * @param code the machine-readable error code
 * @param retryable whether the request was definitely not executed, and may succeed later
 * @param idempotencyKey the key to retry with if the outcome is unknown, or null
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Problem(
    String type,
    String title,
    int status,
    String detail,
    String code,
    boolean retryable,
    @Nullable String idempotencyKey) {
  private static final String NOT_DECRYPTED =
      ", and this console does not decrypt values: give it the cluster's keys, and show values"
          + " to all its users with --console-values (ConsoleOptions.withValues)";

  private static final Map<Integer, String> TITLES =
      Map.ofEntries(
          Map.entry(400, "Bad Request"),
          Map.entry(401, "Unauthorized"),
          Map.entry(403, "Forbidden"),
          Map.entry(404, "Not Found"),
          Map.entry(405, "Method Not Allowed"),
          Map.entry(406, "Not Acceptable"),
          Map.entry(409, "Conflict"),
          Map.entry(410, "Gone"),
          Map.entry(413, "Content Too Large"),
          Map.entry(415, "Unsupported Media Type"),
          Map.entry(421, "Misdirected Request"),
          Map.entry(422, "Unprocessable Content"),
          Map.entry(429, "Too Many Requests"),
          Map.entry(500, "Internal Server Error"),
          Map.entry(503, "Service Unavailable"),
          Map.entry(504, "Gateway Timeout"));

  private static Problem of(int status, String code, String detail, boolean retryable) {
    return new Problem(
        "about:blank", TITLES.getOrDefault(status, "Error"), status, detail, code, retryable, null);
  }

  /** Converts a rejection by the console itself. */
  static Problem of(ProblemException refused) {
    int status = refused.status();
    return of(
        status,
        refused.code(),
        String.valueOf(refused.getMessage()),
        status == 429 || status == 503);
  }

  /** Converts an exception from the client. */
  public static Problem of(RaftoralException thrown) {
    String detail = String.valueOf(thrown.getMessage());
    return switch (thrown) {
      case RefusedException refused ->
          of(status(refused.code()), refused.code().name(), detail, refused.retryable());
      case UpdateFailedException _ -> of(422, "UPDATE_REFUSED", detail, false);
      case LimitExceededException _ -> of(400, "LIMIT_EXCEEDED", detail, false);
      case ConfigurationException _ -> of(400, "BAD_REQUEST", detail, false);
      case PayloadException _ ->
          of(400, "BAD_REQUEST", detail.replace(Envelopes.NO_CODEC, NOT_DECRYPTED), false);
      case NodeStoppedException stopped
          when stopped.getCause() instanceof RequestOutcomeUnknownException ->
          of(504, "OUTCOME_UNKNOWN", detail, false);
      case NodeStoppedException _ -> of(503, "UNAVAILABLE", detail, true);
      case RequestOutcomeUnknownException _ -> of(504, "OUTCOME_UNKNOWN", detail, false);
      default -> of(500, "FAILED", detail, false);
    };
  }

  /** Returns an internal error, whose details are only logged. */
  static Problem defect() {
    return of(500, "FAILED", "unexpected internal error: see the console's log", false);
  }

  private static int status(RefusedException.Code code) {
    return switch (code) {
      case BAD_REQUEST -> 400;
      case UNKNOWN_WORKFLOW, UNKNOWN_TYPE -> 404;
      case ID_IN_USE, RUN_ENDED -> 409;
      case OVERLOADED -> 429;
      case NO_LEADER, UNAVAILABLE -> 503;
    };
  }

  /** Returns a copy with the idempotency key for a retry. */
  Problem withIdempotencyKey(@Nullable String key) {
    return new Problem(type, title, status, detail, code, retryable, key);
  }

  /** A request that the console itself refuses. */
  public static final class ProblemException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final String code;

    /**
     * Creates a rejection.
     *
     * @param status the HTTP status
     * @param code a machine-readable code from {@code openapi.yaml}
     * @param detail a message that explains the error and its remedy
     */
    public ProblemException(int status, String code, String detail) {
      super(detail, null, false, false);
      this.status = status;
      this.code = code;
    }

    /** Returns a "bad request" error. */
    public static ProblemException badRequest(String detail) {
      return new ProblemException(400, "BAD_REQUEST", detail);
    }

    /** Returns a "not found" error. */
    public static ProblemException notFound(String detail) {
      return new ProblemException(404, "NOT_FOUND", detail);
    }

    /** Returns the HTTP status. */
    public int status() {
      return status;
    }

    /** Returns the machine-readable error code. */
    public String code() {
      return code;
    }
  }
}
