package io.raftoral.workflow.internal.wire;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Carries an application's request ID through the outbox, whose dispatchers of every release send a
 * start under its row ID. See decision 0112.
 */
public final class RequestIdHeader {
  public static final String NAME = "raftoral-request-id";

  private RequestIdHeader() {}

  /** The value names its row, so that a copy of the header has no effect on another start. */
  public static String value(String rowId, String requestId) {
    return rowId + " " + requestId;
  }

  /** Returns the application's request ID for a row, or null. */
  public static @Nullable String find(Map<String, String> headers, String rowId) {
    String value = headers.get(NAME);
    return value != null && value.startsWith(rowId + " ")
        ? value.substring(rowId.length() + 1)
        : null;
  }

  /** Returns a start without the header, and with the given request ID. */
  public static Request.StartAgain remove(Request.StartAgain request, String requestId) {
    Request.Start start = request.start();
    Map<String, String> headers = new LinkedHashMap<>(start.headers());
    headers.remove(NAME);
    return new Request.StartAgain(
        new Request.Start(
            start.type(),
            start.version(),
            start.workflowId(),
            start.inputJson(),
            start.timeoutMs(),
            headers,
            start.delayMs()),
        requestId,
        request.reuse(),
        request.signal(),
        request.signalJson(),
        request.strict(),
        request.queue(),
        request.update());
  }
}
