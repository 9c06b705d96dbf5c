package io.raftoral.console;

import io.raftoral.console.web.Call;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.StartOptions;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The headers of a run that is started over HTTP: those in the body, and the request's W3C trace
 * context.
 */
final class StartHeaders {
  private static final String PARENT = "traceparent";
  private static final String STATE = "tracestate";
  private static final Pattern VALID_PARENT =
      Pattern.compile("[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-.*)?");

  private StartHeaders() {}

  static StartOptions addTo(
      StartOptions options, @Nullable Map<String, @Nullable String> inBody, Call call) {
    Map<String, String> headers = new TreeMap<>();
    if (inBody != null) {
      inBody.forEach((name, value) -> {
        if (value == null) {
          throw ProblemException.badRequest("\"headers." + name + "\" must be a string");
        }
        headers.put(name, value);
      });
    }
    StartOptions result = options.withHeaders(headers);
    String parent = call.header(PARENT);
    if (parent == null || headers.containsKey(PARENT) || !VALID_PARENT.matcher(parent).matches()) {
      return result;
    }
    try {
      result = result.withHeader(PARENT, parent);
      String state = call.header(STATE);
      return state == null ? result : result.withHeader(STATE, state);
    } catch (ConfigurationException tooLarge) {
      // Proxies add a trace context without the caller's knowledge, so it must not fail the start.
      return result;
    }
  }
}
