package io.raftoral.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftoral.console.web.ConsoleAccess;
import io.raftoral.console.web.Guard;
import io.raftoral.console.web.Page;
import io.raftoral.console.web.Route;
import io.raftoral.console.web.Router;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks every route against every role. A new route needs a row in {@link #ALLOWED}. */
@Isolated
class RouteAccessTest {
  /**
   * The callers that may use each route. Each caller is named after its role, except "service",
   * which has both the starter and the reader role.
   */
  private static final String ALLOWED =
      """
      GET /activity: operator reader service
      GET /batches: operator reader service
      POST /batches: operator
      DELETE /batches/{batch}: operator
      GET /batches/{batch}: operator reader service
      POST /batches/{batch}/continue: operator
      GET /batches/{batch}/outcomes: operator reader service
      GET /cluster: operator reader service
      POST /completions/{token}: operator service starter worker
      GET /events: operator reader service
      GET /failing-steps: operator reader service
      GET /openapi.yaml: operator reader service
      GET /queues: operator reader service
      DELETE /queues/{queue}: operator
      GET /queues/{queue}: operator reader service
      PUT /queues/{queue}: operator
      POST /queues/{queue}/drain: operator
      POST /queues/{queue}/pause: operator
      POST /queues/{queue}/purge: operator
      GET /paused-types: operator reader service
      POST /types/{type}/pause: operator
      POST /types/{type}/resume: operator
      POST /queues/{queue}/resume: operator
      GET /runs: operator reader service
      POST /runs: operator service starter
      DELETE /runs/{id}: operator
      GET /runs/{id}: operator reader service
      POST /runs/{id}/cancel: operator
      POST /runs/{id}/complete-step: operator
      GET /runs/{id}/conversation: operator reader service
      GET /runs/{id}/earlier: operator reader service
      GET /runs/{id}/journal: operator reader service
      POST /runs/{id}/fail-step: operator
      POST /runs/{id}/queries/{name}: operator reader service
      GET /runs/{id}/replicas: operator reader service
      POST /runs/{id}/replicas/retry: operator
      POST /runs/{id}/replicas/skip: operator
      POST /runs/{id}/restart: operator
      GET /runs/{id}/result: operator reader service
      POST /runs/{id}/retry-step: operator
      POST /runs/{id}/signals/{name}: operator service starter
      POST /runs/{id}/terminate: operator
      GET /runs/{id}/timeline: operator reader service
      POST /runs/{id}/updates/{name}: operator service
      GET /runs/{id}/variables/{name}: operator reader service
      GET /runs/{id}/variables/{name}/changes: operator reader service
      GET /runs/{id}/waiting-calls: operator
      GET /schedules: operator reader service
      DELETE /schedules/{schedule}: operator
      GET /schedules/{schedule}: operator reader service
      PUT /schedules/{schedule}: operator
      POST /schedules/{schedule}/backfill: operator
      POST /schedules/{schedule}/pause: operator
      POST /schedules/{schedule}/resume: operator
      POST /schedules/{schedule}/trigger: operator
      GET /session: operator reader service
      GET /statistics: operator reader service
      GET /tasks: operator reader service worker
      POST /tasks/take: operator worker
      POST /tasks/{execution}/heartbeat: operator worker
      POST /tasks/{execution}/release: operator worker
      POST /tasks/{execution}/result: operator worker
      GET /types: operator reader service
      """;

  private static final List<String> CALLERS =
      List.of("operator", "reader", "service", "starter", "worker", "proxy", "unlisted");
  private static final String SECRET = "-0123456789abcdef0123";
  private static final String RULES =
      """
      operator token mia operator$
      reader token wall reader$
      starter,reader token orders service$
      starter token shop starter$
      worker token gpu worker$ tasks=render
      proxy token sso proxy$
      proxy token colons a:b::c$
      proxy token other custom$ user-header=Remote-User groups-header=Remote-Groups
      operator group Site Reliability
      reader group support
      starter group sales
      operator user zoë@example.com
      """
          .replace("$", SECRET);

  @TempDir private Path directory;
  private final List<Request> sentRequests = new CopyOnWriteArrayList<>();
  private AccessFile file;
  private List<Route> routes;
  private Router router;

  @BeforeEach
  void createRouter() throws IOException {
    Requester unavailable =
        new Requester() {
          @Override
          public Answer ask(Request request, Deadline deadline) {
            sentRequests.add(request);
            throw new RefusedException(RefusedException.Code.NO_LEADER, "no leader");
          }

          @Override
          public void close() {}
        };
    RaftoralClient client = new ProtocolClient(unavailable, Duration.ofMinutes(1), List.of(), null);
    file = AccessFile.read(Files.writeString(directory.resolve("access"), RULES));
    routes =
        ConsoleServer.routes(
            client,
            client,
            new Batches(client, null, Envelopes.NONE, false),
            new ClusterRoutes(client, new ConsoleProvider.Home("test", null)),
            false);
    router =
        new Router(
            "",
            routes,
            new Guard(Guard.LOOPBACK),
            new ConsoleAccess(null, "test", file),
            new Page(ConsoleServer.class, "page"));
  }

  @Test
  void everyRouteIsAllowedForExactlyTheListedCallers() {
    assertThat(routes)
        .map(route ->
            route.method()
                + " "
                + route.template()
                + ": "
                + CALLERS.stream()
                    .filter(caller -> allows(route, "", bearer(caller)))
                    .collect(Collectors.joining(" ")))
        .containsExactlyInAnyOrderElementsOf(ALLOWED.lines().toList());
    assertThat(routes).noneMatch(route -> allows(route, ""));
  }

  @Test
  void aDryRunGivesExtraAccessOnlyToReadersAndSendsOnlyReadRequests() {
    for (Route route : routes) {
      for (String caller : List.of("starter", "worker", "unlisted")) {
        assertThat(allows(route, "dryRun=true", bearer(caller)))
            .isEqualTo(allows(route, "", bearer(caller)));
      }
      sentRequests.clear();
      assertThat(allows(route, "dryRun=true", bearer("reader")))
          .isEqualTo(allows(route, "", bearer("reader")) || route.parameters().contains("dryRun"));
      assertThat(sentRequests)
          .as(route.template())
          .map(Permission::of)
          .isSubsetOf(Permission.DISCOVER, Permission.READ, Permission.READ_TASKS);
    }
  }

  @Test
  void groupsGrantTheSameAccessAsTokens() {
    Map.of(
            "Site Reliability",
            "operator",
            "x,support",
            "reader",
            "sales",
            "starter",
            "sales, support",
            "service",
            "Site,operator,mia,",
            "unlisted")
        .forEach((groups, caller) ->
            assertThat(routes)
                .as(groups)
                .allMatch(route ->
                    allows(
                            route,
                            "",
                            bearer("proxy"),
                            "X-Forwarded-User: mia",
                            "X-Forwarded-Groups: " + groups)
                        == allows(route, "", bearer(caller))));
  }

  @Test
  void userHeadersCountOnlyFromAProxy() {
    String user = "X-Forwarded-User: zoë@example.com";
    assertThat(session(bearer("proxy"), user)).contains("zoë@example.com", "\"operator\"");
    assertThat(session(basic("proxy"), user)).contains("zoë@example.com");
    assertThat(
            session(
                bearer("custom"),
                user,
                "Remote-User: bo",
                "Remote-Groups: x",
                "Remote-Groups: support"))
        .contains("\"bo\"", "\"reader\"");
    assertThat(session(bearer("reader"), user)).contains("\"wall\"", "\"reader\"");
    assertThat(
            List.of(
                session(user),
                session(basic("unlisted"), user),
                session(basic("operator"), user),
                session("Authorization: Basic !", user),
                session(bearer("custom"), user),
                session(bearer("proxy"), user, "X-Forwarded-User: bo"),
                session(bearer("proxy"), user + ", bo"),
                session(bearer("proxy"), "X-Forwarded-User: ", "X-Forwarded-Groups: support")))
        .allMatch(body -> body.contains("UNAUTHENTICATED"));
  }

  @Test
  void aProxySecretMayContainColons() {
    String user = "X-Forwarded-User: bo";
    assertThat(session(basic("a:b::c"), user, "X-Forwarded-Groups: support"))
        .contains("\"bo\"", "\"reader\"");
    assertThat(session(basic("b::c"), user)).contains("UNAUTHENTICATED");
  }

  @Test
  void revokingATokenEndsItsEventStream() throws IOException {
    var stream =
        (HttpAnswer.Streamed) send("GET", "/events", "topic=cluster", bearer("reader")).body();
    Files.writeString(
        directory.resolve("access"), RULES.replace("reader" + SECRET, "rotated" + SECRET));
    List<byte[]> received = new ArrayList<>();
    assertThatIOException()
        .isThrownBy(() ->
            stream
                .writer()
                .write(bytes -> {
                  assertThat(received).isEmpty();
                  received.add(bytes);
                  file.poll();
                  file.poll();
                }));
    assertThat(received).hasSize(1);
    assertThat(session(bearer("reader"))).contains("UNAUTHENTICATED");
    assertThat(session(bearer("rotated"))).contains("\"wall\"");
  }

  @Test
  void everyChangeAndBulkReadIsAudited() {
    for (Route route : routes) {
      boolean expected =
          route.method().equals("GET")
              ? route.parameters().contains("pageToken")
                  || route.template().matches(".*/(timeline|conversation|earlier|variables/.*)")
              : route.permission() != Permission.WORK;
      String log = logOf(route.method(), route.template().replaceAll("\\{\\w+}", "x"), "operator");
      assertThat(log.contains("mia at "))
          .as("%s %s", route.method(), route.template())
          .isEqualTo(expected);
    }
  }

  @Test
  void theAuditLogHasNoCompletionTokensOrExecutionIds() {
    String token = new CompletionToken("order-1", "approval", new UUID(1, 2)).encode();
    for (String caller : List.of("starter", "reader", "unlisted")) {
      assertThat(logOf("POST", "/completions/" + token, caller))
          .contains("/completions/{approval of order-1}")
          .doesNotContain(token);
    }
    assertThat(logOf("POST", "/completions/" + token + "%20", "starter")).doesNotContain(token);
    assertThat(logOf("POST", "/tasks/n1.abc.1/result", "unlisted"))
        .contains("/tasks/{execution}/result");
    assertThat(logOf("POST", "/runs/tasks/cancel", "operator")).contains("/runs/tasks/cancel");
  }

  private String logOf(String method, String path, String caller) {
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      send(method, path, "", bearer(caller));
    } finally {
      System.setErr(err);
    }
    return log.toString(UTF_8);
  }

  private static String bearer(String caller) {
    return "Authorization: Bearer " + caller + SECRET;
  }

  private static String basic(String caller) {
    return "Authorization: Basic "
        + Base64.getEncoder().encodeToString(("f:1:" + caller + SECRET).getBytes(UTF_8));
  }

  private String session(String... headers) {
    return new String(
        ((HttpAnswer.Whole) send("GET", "/session", "", headers).body()).bytes(), UTF_8);
  }

  private boolean allows(Route route, String query, String... headers) {
    int status =
        send(route.method(), route.template().replaceAll("\\{\\w+}", "x"), query, headers).status();
    return status != 401 && status != 403;
  }

  private HttpAnswer send(String method, String path, String query, String... headers) {
    Map<String, List<String>> all = new TreeMap<>(Map.of("Host", List.of("localhost")));
    for (String header : headers) {
      String[] parts = new String(header.getBytes(UTF_8), ISO_8859_1).split(": ", 2);
      all.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(parts[1]);
    }
    return router.handle(
        new HttpRequest(
            method,
            path,
            query,
            all,
            new byte[0],
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
            null,
            false));
  }
}
