package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.transport.http.HttpServer;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.access.AuditText;
import io.raftoral.workflow.internal.access.Caller;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates, authorizes and routes requests. Every failure becomes a {@link Problem}. */
public final class Router implements HttpServer.Handler {
  private static final Logger LOG = QueuedLog.of(Router.class);

  /** Tells the Python package whether the nodes have denied this console's own certificate. */
  private static final String DENIED = "Raftoral-Denied";

  private static final Logger AUDIT = LoggerFactory.getLogger("io.raftoral.console.audit");

  /**
   * Logs reads of lists and journals. It has its own log level, because an open browser page
   * repeats them.
   */
  private static final Logger ROUTINE = LoggerFactory.getLogger(AUDIT.getName() + ".routine");

  /** Completion tokens and execution IDs authorize a response, so they must not be logged. */
  private static final Pattern SECRET_SEGMENT =
      Pattern.compile("/(completions|tasks)/(?!take$)([^/]+)");

  private static final int RETRY_AFTER_SECONDS = 1;

  private static final Map<String, String> HEADERS =
      Map.of(
          "Cache-Control", "no-store",
          "X-Content-Type-Options", "nosniff",
          "Cross-Origin-Resource-Policy", "same-origin",
          "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");

  /** Disables nginx's response buffering, which would delay events by minutes. */
  private static final Map<String, String> UNBUFFERED = Map.of("X-Accel-Buffering", "no");

  private final String base;
  private final List<Route> routes;
  private final List<String> longPolls;
  private final Guard guard;
  private final ConsoleAccess access;
  private final HttpServer.Handler page;

  /**
   * Creates a router.
   *
   * @param base the path prefix of all routes
   * @param page handles all other paths, without authentication
   */
  public Router(
      String base, List<Route> routes, Guard guard, ConsoleAccess access, HttpServer.Handler page) {
    this.base = base;
    this.routes = List.copyOf(routes);
    longPolls =
        routes.stream()
            .filter(route -> route.traffic() == Route.Traffic.LONG_POLL)
            .map(route -> base + route.template())
            .toList();
    this.guard = guard;
    this.access = access;
    this.page = page;
  }

  @Override
  public HttpAnswer handle(HttpRequest request) {
    if (!request.path().startsWith(base + "/")) {
      try {
        guard.checkHost(request);
        return page.handle(request);
      } catch (ProblemException refused) {
        return answer(Problem.of(refused));
      }
    }
    Caller[] caller = {null};
    Call[] call = {null};
    boolean denied = false;
    HttpAnswer answer;
    try {
      answer = route(request, caller, call);
    } catch (ProblemException refused) {
      answer = answer(Problem.of(refused));
    } catch (RaftoralException thrown) {
      answer = answer(Problem.of(thrown).withIdempotencyKey(keyOf(thrown, call[0])));
      denied = RefusalDetail.of(thrown) == RefusalDetail.DENIED;
    } catch (RuntimeException e) {
      LOG.error("{} {} has failed", request.method(), loggedPath(request), e);
      answer = answer(Problem.defect());
    }
    if (answer.status() == 400) {
      answer = answer.withHeaders(Map.of(DENIED, String.valueOf(denied)));
    }
    audit(request, caller[0], call[0], answer);
    return (answer.body() instanceof HttpAnswer.Streamed ? answer.withHeaders(UNBUFFERED) : answer)
        .withHeaders(HEADERS);
  }

  @Override
  public boolean isCancelledOnDisconnect(HttpRequest request) {
    return request.method().equals("GET") || longPolls.contains(request.path());
  }

  private static @Nullable String keyOf(RaftoralException thrown, @Nullable Call call) {
    return call == null || Problem.of(thrown).status() != 504 ? null : call.usedKey();
  }

  /**
   * Dispatches a request. The arrays are output parameters, so that a request that throws can still
   * be audited.
   */
  private HttpAnswer route(HttpRequest request, @Nullable Caller[] caller, @Nullable Call[] call) {
    guard.checkHost(request);
    guard.checkOrigin(request);
    Caller authenticatedCaller = access.caller(request);
    caller[0] = authenticatedCaller;
    if (request.isTooLarge()) {
      throw new ProblemException(
          413,
          "BAD_REQUEST",
          "the body is too large: a request may have "
              + (HttpServer.MAX_BODY_BYTES >> 20)
              + " MiB");
    }
    List<String> segments = Uris.segments(request.path().substring(base.length()));
    Map<String, List<String>> query = Uris.parameters(request.query());
    String method = request.method().equals("HEAD") ? "GET" : request.method();
    TreeSet<String> allowedMethods = new TreeSet<>();
    for (Route route : routes) {
      Map<String, String> parts = route.match(segments);
      if (parts == null) {
        continue;
      }
      if (!route.method().equals(method)) {
        allowedMethods.add(route.method());
        continue;
      }
      Call matchedCall = new Call(request, authenticatedCaller, parts, query);
      if (!route.allows(matchedCall)) {
        throw new ProblemException(
            403, "FORBIDDEN", authenticatedCaller.denial(route.permission()));
      }
      checkParameters(route, query);
      boolean audited =
          route.traffic() == Route.Traffic.BULK_READ
              || route.traffic() == Route.Traffic.AUDITED
                  && !method.equals("GET")
                  && !route.isDryRun(matchedCall);
      call[0] = audited ? matchedCall : null;
      return whileAuthorized(request, authenticatedCaller, route.action().answer(matchedCall));
    }
    if (allowedMethods.isEmpty()) {
      throw ProblemException.notFound(
          "there is no endpoint " + request.path() + ": see " + base + "/openapi.yaml");
    }
    return answer(
            Problem.of(
                new ProblemException(
                    405,
                    "BAD_REQUEST",
                    request.path() + " takes " + String.join(", ", allowedMethods))))
        .withHeaders(Map.of("Allow", String.join(", ", allowedMethods)));
  }

  /** Aborts a streamed response when its caller's credential or roles change. */
  private HttpAnswer whileAuthorized(HttpRequest request, Caller caller, HttpAnswer answer) {
    if (!(answer.body() instanceof HttpAnswer.Streamed(HttpAnswer.Writer writer))) {
      return answer;
    }
    HttpAnswer.Writer checked =
        sink ->
            writer.write(bytes -> {
              checkUnchanged(request, caller);
              sink.write(bytes);
            });
    return new HttpAnswer(answer.status(), answer.headers(), new HttpAnswer.Streamed(checked));
  }

  private void checkUnchanged(HttpRequest request, Caller caller) throws IOException {
    try {
      if (!access.caller(request).equals(caller)) {
        throw new IOException("the caller's roles have changed");
      }
    } catch (ProblemException | RaftoralException revoked) {
      throw new IOException("the caller is no longer authenticated", revoked);
    }
  }

  private static void checkParameters(Route route, Map<String, List<String>> query) {
    for (String name : query.keySet()) {
      if (!route.parameters().contains(name)) {
        throw ProblemException.badRequest(
            "unknown parameter \""
                + name
                + "\""
                + (route.parameters().isEmpty()
                    ? ""
                    : "; the valid parameters are "
                        + String.join(", ", new TreeSet<>(route.parameters()))));
      }
    }
  }

  private static HttpAnswer answer(Problem problem) {
    Map<String, String> headers = new HashMap<>();
    if (problem.status() == 429) {
      // Rejected callers must not use up the connections either.
      headers.put("Connection", "close");
    }
    if (problem.retryable()) {
      headers.put("Retry-After", String.valueOf(RETRY_AFTER_SECONDS));
    }
    if (problem.status() == 401) {
      headers.put("WWW-Authenticate", "Bearer realm=\"raftoral\"");
    }
    return Json.answer(problem.status(), "application/problem+json", problem).withHeaders(headers);
  }

  /** Logs changes, exports and denied requests. */
  private void audit(
      HttpRequest request, @Nullable Caller caller, @Nullable Call call, HttpAnswer answer) {
    int status = answer.status();
    boolean isMutation = !request.method().equals("GET") && !request.method().equals("HEAD");
    if (status == 401 || status == 403 || status == 421) {
      AUDIT.warn("{} was refused with {}", describe(request, caller), status);
    } else if (call != null) {
      Logger log = isMutation || answer.body() instanceof HttpAnswer.Streamed ? AUDIT : ROUTINE;
      if (log.equals(ROUTINE) && call.caller().credential().equals(ConsoleAccess.UNAUTHENTICATED)) {
        return;
      }
      // The path of a start or a new batch does not name what it creates.
      String created = answer.headers().getOrDefault("Location", call.auditTarget());
      log.info(
          "{} {} ({}){}{}",
          describe(request, caller),
          status,
          call.caller().credential(),
          request.query().isEmpty() ? "" : " ?" + AuditText.line(request.query()),
          created == null ? "" : " " + created);
    }
  }

  private String describe(HttpRequest request, @Nullable Caller caller) {
    return AuditText.line(
        (caller == null ? "somebody" : caller.user())
            + " at "
            + request.from().getAddress().getHostAddress()
            + " "
            + request.method()
            + " "
            + loggedPath(request));
  }

  private String loggedPath(HttpRequest request) {
    String path = request.path();
    Matcher secret = SECRET_SEGMENT.matcher(path).region(base.length(), path.length());
    if (!secret.lookingAt()) {
      return path;
    }
    String target = secret.group(1).equals("tasks") ? "execution" : completion(secret.group(2));
    return path.substring(0, secret.start(2)) + "{" + target + "}" + path.substring(secret.end());
  }

  private static String completion(String text) {
    try {
      CompletionToken token = CompletionToken.parse(text);
      return token.name() + " of " + Uris.segment(token.workflowId());
    } catch (RefusedException malformed) {
      return "malformed";
    }
  }
}
