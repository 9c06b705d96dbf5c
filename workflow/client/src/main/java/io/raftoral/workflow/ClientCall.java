package io.raftoral.workflow;

import java.util.Map;
import java.util.TreeMap;

/** A client's call as a {@link ClientInterceptor} sees it. Not safe for use by several threads. */
public final class ClientCall {
  private final String operation;
  private final String workflowId;
  private final String name;
  private Map<String, String> headers;

  /**
   * Describes a call; for tests of interceptors.
   *
   * @param headers those that a start was given, otherwise empty
   */
  public ClientCall(String operation, String workflowId, String name, Map<String, String> headers) {
    this.operation = operation;
    this.workflowId = workflowId;
    this.name = name;
    this.headers = Headers.checked(headers);
  }

  /**
   * What is called, by the name of the client's method: {@code start}, {@code signal}, {@code update}, {@code query}, {@code
   * result}, {@code cancel}, {@code terminate}, {@code restart}, {@code delete}, {@code describe}, {@code history} or {@code list}.
   * Later releases may add others.
   */
  public String operation() {
    return operation;
  }

  /** The run that is meant; empty if none is, as in {@code list}. */
  public String workflowId() {
    return workflowId;
  }

  /** The type of the workflow that is started, or the name of the signal, update or query; otherwise empty. */
  public String name() {
    return name;
  }

  /** The headers of the run that is started, in the order of their names; empty for other calls. */
  public Map<String, String> headers() {
    return headers;
  }

  /**
   * Gives the run that is started a header, in place of one with the same name; of no consequence for other calls.
   *
   * <p>While a member of the cluster still runs release 0.1.0, runs begin without the headers that interceptors add. (A start
   * whose own {@link StartOptions} have headers is refused then.)
   *
   * @throws ConfigurationException if there are too many; see {@link StartOptions#withHeader}
   */
  public void header(String header, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(header, value);
    headers = Headers.checked(more);
  }

  @Override
  public String toString() {
    return operation + (name.isEmpty() ? "" : " " + name) + (workflowId.isEmpty() ? "" : " of " + workflowId);
  }
}
