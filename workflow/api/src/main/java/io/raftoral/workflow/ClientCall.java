package io.raftoral.workflow;

import java.util.Map;
import java.util.TreeMap;

/** A client call as seen by a {@link ClientInterceptor}. This class is not thread-safe. */
public final class ClientCall {
  private final String operation;
  private final String workflowId;
  private final String name;
  private Map<String, String> headers;

  /**
   * Creates a call, for testing interceptors.
   *
   * @param headers the headers of a start; empty for other calls
   */
  public ClientCall(String operation, String workflowId, String name, Map<String, String> headers) {
    this.operation = operation;
    this.workflowId = workflowId;
    this.name = name;
    this.headers = Headers.checked(headers);
  }

  /**
   * Returns the name of the client method being called. It is one of {@code start}, {@code signal},
   * {@code update}, {@code query}, {@code watch}, {@code result}, {@code cancel}, {@code
   * terminate}, {@code restart}, {@code retry-step}, {@code fail-step}, {@code complete-step},
   * {@code delete}, {@code complete}, {@code fail}, {@code describe}, {@code history} and {@code
   * list}. Later releases may add others.
   */
  public String operation() {
    return operation;
  }

  /**
   * Returns the target workflow ID, or an empty string for calls without one, such as {@code list}.
   */
  public String workflowId() {
    return workflowId;
  }

  /**
   * Returns the workflow type of a start, or the name of a signal, update, query or watched
   * variable. Empty for other calls.
   */
  public String name() {
    return name;
  }

  /** Returns the headers of the run being started, sorted by name. Empty for other calls. */
  public Map<String, String> headers() {
    return headers;
  }

  /**
   * Adds or replaces a header of the run being started. Has no effect on other calls.
   *
   * @throws ConfigurationException if the headers exceed their limits; see {@link
   *     StartOptions#withHeader}
   */
  public void header(String header, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(header, value);
    headers = Headers.checked(more);
  }

  @Override
  public String toString() {
    return operation
        + (name.isEmpty() ? "" : " " + name)
        + (workflowId.isEmpty() ? "" : " of " + workflowId);
  }
}
