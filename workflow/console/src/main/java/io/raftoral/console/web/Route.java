package io.raftoral.console.web;

import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.internal.access.Permission;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The handler for an HTTP method and path.
 *
 * @param template the path as in {@code openapi.yaml}, such as {@code /runs/{id}/journal}
 * @param permission what a caller needs, except that read permission is enough for a dry run
 * @param parameters the allowed query parameters; others are rejected, because a misspelt filter
 *     would match everything
 * @param traffic how the route is used
 */
public record Route(
    String method,
    String template,
    Permission permission,
    Action action,
    Set<String> parameters,
    Traffic traffic) {

  /** Determines how a route's requests are logged and cancelled. */
  public enum Traffic {
    /** Changes are written to the audit log. */
    AUDITED,
    /**
     * Reads of lists and journals. They are logged too, because paging through them is an export.
     */
    BULK_READ,
    /**
     * Routine requests of workers, which would flood the audit log. Rejected callers are still
     * logged.
     */
    ROUTINE,
    /** Like {@link #ROUTINE}, and interrupted when the client disconnects. */
    LONG_POLL
  }

  /** Creates an audited route. */
  public Route(
      String method,
      String template,
      Permission permission,
      Action action,
      Set<String> parameters) {
    this(method, template, permission, action, parameters, Traffic.AUDITED);
  }

  /** A route's request handler. */
  @FunctionalInterface
  public interface Action {
    /** Returns the response to a request. */
    HttpAnswer answer(Call call);
  }

  /** Creates a read-only route. */
  public static Route get(String template, Action action, String... parameters) {
    return new Route("GET", template, Permission.READ, action, Set.of(parameters));
  }

  /** Creates a mutating route, which supports dry runs. */
  public static Route post(String template, Action action) {
    return new Route("POST", template, Permission.OPERATE, action, Set.of("dryRun"));
  }

  /** Returns a route of the worker protocol, which has no dry run. */
  public static Route worker(String template, Action action) {
    return new Route("POST", template, Permission.WORK, action, Set.of(), Traffic.ROUTINE);
  }

  /** Returns a copy that is a {@link Traffic#BULK_READ}. */
  public Route asBulkRead() {
    return new Route(method, template, permission, action, parameters, Traffic.BULK_READ);
  }

  /** Returns a copy that is a long poll. */
  public Route asLongPoll() {
    return new Route(method, template, permission, action, parameters, Traffic.LONG_POLL);
  }

  /** Returns a copy that allows another query parameter. */
  public Route with(String parameter) {
    Set<String> more = new HashSet<>(parameters);
    more.add(parameter);
    return new Route(method, template, permission, action, Set.copyOf(more), traffic);
  }

  /** Returns a copy with another HTTP method. */
  public Route withMethod(String changed) {
    return new Route(changed, template, permission, action, parameters, traffic);
  }

  /** Returns a copy that requires another permission. */
  public Route requiring(Permission changed) {
    return new Route(method, template, changed, action, parameters, traffic);
  }

  /** Returns whether the caller is authorized. */
  boolean allows(Call call) {
    return call.caller().has(permission) || call.caller().has(Permission.READ) && isDryRun(call);
  }

  boolean isDryRun(Call call) {
    return parameters.contains("dryRun") && call.dryRun();
  }

  /** Matches decoded path segments, and returns the path parameters or null. */
  @Nullable Map<String, String> match(List<String> segments) {
    String[] templateSegments = template.substring(1).split("/", -1);
    if (templateSegments.length != segments.size()) {
      return null;
    }
    Map<String, String> pathParameters = new HashMap<>();
    for (int i = 0; i < templateSegments.length; i++) {
      String segment = segments.get(i);
      if (templateSegments[i].startsWith("{")) {
        if (segment.isEmpty()) {
          return null;
        }
        pathParameters.put(
            templateSegments[i].substring(1, templateSegments[i].length() - 1), segment);
      } else if (!templateSegments[i].equals(segment)) {
        return null;
      }
    }
    return pathParameters;
  }
}
