package io.raftoral.console.web;

import io.raftoral.console.web.Caller.Role;
import io.raftoral.transport.http.HttpAnswer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What answers a method and a path.
 *
 * @param template such as {@code /runs/{id}/journal}, as {@code openapi.yaml} has it
 * @param roles the roles that may call it; all others are rejected, except for a reader's dry run
 * @param parameters of the query that it knows; others are refused, since a misspelt filter would
 *     show everything
 * @param traffic how the route is used
 */
public record Route(
    String method,
    String template,
    Set<Role> roles,
    Action action,
    Set<String> parameters,
    Traffic traffic) {

  /** Determines how a route's requests are logged and cancelled. */
  public enum Traffic {
    /** Changes are written to the audit log. */
    AUDITED,
    /**
     * Routine requests of workers, which would flood the audit log. Rejected callers are still
     * logged.
     */
    ROUTINE,
    /** Like {@link #ROUTINE}, and interrupted when the client disconnects. */
    LONG_POLL
  }

  /** Creates an audited route for operators and for {@code role}. */
  public Route(String method, String template, Role role, Action action, Set<String> parameters) {
    this(
        method,
        template,
        Set.copyOf(List.of(role, Role.OPERATOR)),
        action,
        parameters,
        Traffic.AUDITED);
  }

  /** Answers calls. */
  @FunctionalInterface
  public interface Action {
    /** Answers a call. */
    HttpAnswer answer(Call call);
  }

  /** Something that readers may ask. */
  public static Route get(String template, Action action, String... parameters) {
    return new Route("GET", template, Role.READER, action, Set.of(parameters));
  }

  /** Something that changes something, unless it is a dry run. */
  public static Route post(String template, Action action) {
    return new Route("POST", template, Role.OPERATOR, action, Set.of("dryRun"));
  }

  /** Returns a route of the worker protocol, which has no dry run. */
  public static Route worker(String template, Action action) {
    return new Route(
        "POST", template, Set.of(Role.WORKER, Role.OPERATOR), action, Set.of(), Traffic.ROUTINE);
  }

  /** Returns a copy that is a long poll. */
  public Route asLongPoll() {
    return new Route(method, template, roles, action, parameters, Traffic.LONG_POLL);
  }

  /** The same with one more parameter. */
  public Route with(String parameter) {
    Set<String> more = new HashSet<>(parameters);
    more.add(parameter);
    return new Route(method, template, roles, action, Set.copyOf(more), traffic);
  }

  /** The same with another method. */
  public Route withMethod(String changed) {
    return new Route(changed, template, roles, action, parameters, traffic);
  }

  /** Returns a copy that another role may call too. */
  public Route alsoFor(Role role) {
    Set<Role> more = new HashSet<>(roles);
    more.add(role);
    return new Route(method, template, Set.copyOf(more), action, parameters, traffic);
  }

  /** Returns whether the caller is authorized. */
  boolean allows(Call call) {
    Role role = call.caller().role();
    return roles.contains(role)
        || role == Role.READER && parameters.contains("dryRun") && call.dryRun();
  }

  /**
   * The parts of a path that the template names, null if it is another path. Segments are decoded
   * already.
   */
  @Nullable Map<String, String> match(List<String> segments) {
    String[] wanted = template.substring(1).split("/", -1);
    if (wanted.length != segments.size()) {
      return null;
    }
    Map<String, String> parts = new HashMap<>();
    for (int i = 0; i < wanted.length; i++) {
      String segment = segments.get(i);
      if (wanted[i].startsWith("{")) {
        if (segment.isEmpty()) {
          return null;
        }
        parts.put(wanted[i].substring(1, wanted[i].length() - 1), segment);
      } else if (!wanted[i].equals(segment)) {
        return null;
      }
    }
    return parts;
  }
}
