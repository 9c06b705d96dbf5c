package io.raftoral.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.access.AccessFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests authentication, routing and the rejection of cross-origin browser requests. */
@Tag("quick")
class RouterTest {
  private static final String OPERATOR = "0123456789abcdef-operator";
  private static final String READER = "0123456789abcdef-reader";

  private static final ConsoleAccess NO_AUTHENTICATION = new ConsoleAccess(null, "test", null);

  private final AtomicInteger changes = new AtomicInteger();

  private Router router(Set<String> hosts, ConsoleAccess access) {
    List<Route> routes =
        List.of(
            Route.get("/runs/{id}", call -> Json.ok(Map.of("id", call.path("id"))), "limit"),
            Route.get(
                "/events",
                call -> new HttpAnswer(200, Map.of(), new HttpAnswer.Streamed(sink -> {}))),
            Route.post(
                "/runs/{id}/cancel",
                call -> {
                  changes.addAndGet(call.dryRun() ? 0 : 1);
                  return Json.ok(Map.of());
                }));
    return new Router("/api", routes, new Guard(hosts), access, new Page(RouterTest.class, "page"));
  }

  private final Router openRouter = router(Guard.LOOPBACK, NO_AUTHENTICATION);

  private static HttpRequest request(String method, String target, String... headers) {
    Map<String, List<String>> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    all.put("Host", List.of("localhost:7180"));
    for (int i = 0; i < headers.length; i += 2) {
      all.put(headers[i], List.of(headers[i + 1]));
    }
    String[] parts = target.split("\\?", 2);
    return new HttpRequest(
        method,
        parts[0],
        parts.length > 1 ? parts[1] : "",
        all,
        new byte[0],
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
        null,
        false);
  }

  private static ConsoleAccess tokens(Path file) {
    return new ConsoleAccess(null, "test", AccessFile.read(file));
  }

  private static String text(HttpAnswer answer) {
    return new String(((HttpAnswer.Whole) answer.body()).bytes(), StandardCharsets.UTF_8);
  }

  @Test
  void aDryRunWithoutAValueIsRefused() {
    String target = "/api/runs/a/cancel?dryRun";
    assertThat(openRouter.handle(request("POST", target)).status()).isEqualTo(400);
    assertThat(changes).hasValue(0);

    // A script may expand an unset variable, which has always meant false.
    assertThat(openRouter.handle(request("POST", target + "=")).status()).isEqualTo(200);
    assertThat(changes).hasValue(1);
  }

  @Test
  void loopbackRequestsNeedNoAuthentication() {
    assertThat(openRouter.handle(request("GET", "/api/runs/a%2Fb%20c")).status()).isEqualTo(200);
    assertThat(text(openRouter.handle(request("GET", "/api/runs/a%2Fb%20c")))).contains("a/b c");
    assertThat(openRouter.handle(request("POST", "/api/runs/a/cancel")).status()).isEqualTo(200);
    assertThat(
            openRouter
                .handle(
                    request(
                        "POST",
                        "/api/runs/a/cancel",
                        "Host",
                        "[::1]:80",
                        "Origin",
                        "http://[::1]:80"))
                .status())
        .isEqualTo(200);
    assertThat(changes).hasValue(2);
  }

  @Test
  void crossOriginRequestsAreRejected() {
    List<String[]> crossOriginHeaders =
        List.of(
            new String[] {"Origin", "http://evil.example"},
            new String[] {"Origin", "http://localhost:9999"},
            new String[] {"Origin", "null"},
            new String[] {"Sec-Fetch-Site", "cross-site"},
            new String[] {"Sec-Fetch-Site", "same-site"});
    for (String[] header : crossOriginHeaders) {
      assertThat(openRouter.handle(request("POST", "/api/runs/a/cancel", header)).status())
          .as(header[1])
          .isEqualTo(403);
      assertThat(openRouter.handle(request("GET", "/api/runs/a", header)).status())
          .as(header[1])
          .isEqualTo(403);
    }
    assertThat(changes).hasValue(0);
    assertThat(
            openRouter
                .handle(
                    request(
                        "POST",
                        "/api/runs/a/cancel",
                        "Origin",
                        "http://localhost:7180",
                        "Sec-Fetch-Site",
                        "same-origin"))
                .status())
        .isEqualTo(200);
  }

  @Test
  void eventStreamsDisableProxyBuffering() {
    assertThat(openRouter.handle(request("GET", "/api/events")).headers())
        .containsEntry("X-Accel-Buffering", "no");
    assertThat(openRouter.handle(request("GET", "/api/runs/a")).headers())
        .doesNotContainKey("X-Accel-Buffering");
  }

  @Test
  void dnsRebindingIsRejected() {
    assertThat(
            openRouter.handle(request("GET", "/api/runs/a", "Host", "evil.example:7180")).status())
        .isEqualTo(421);
    assertThat(openRouter.handle(request("GET", "/", "Host", "evil.example:7180")).status())
        .isEqualTo(421);
    HttpRequest plain = request("GET", "/api/runs/a");
    HttpRequest withoutHost =
        new HttpRequest(
            "GET", "/api/runs/a", "", Map.of(), plain.body(), plain.from(), null, false);
    assertThat(openRouter.handle(withoutHost).status()).isEqualTo(421);
    Router proxied = router(Set.of("*.example.com"), NO_AUTHENTICATION);
    assertThat(proxied.handle(request("GET", "/api/runs/a", "Host", "ops.example.com")).status())
        .isEqualTo(200);
    assertThat(proxied.handle(request("GET", "/api/runs/a", "Host", "a.b.example.com")).status())
        .isEqualTo(421);
  }

  @Test
  void aTokenDeterminesTheCallersIdentityAndPermissions(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("tokens");
    Files.writeString(
        file,
        "# people\noperator token mia " + OPERATOR + "\n\nreader token wall " + READER + "\n");
    Router router = router(Guard.LOOPBACK, tokens(file));
    HttpAnswer anonymousResponse = router.handle(request("GET", "/api/runs/a"));
    assertThat(anonymousResponse.status()).isEqualTo(401);
    assertThat(anonymousResponse.headers()).containsKey("WWW-Authenticate");
    assertThat(
            router.handle(request("GET", "/api/runs/a", "Authorization", "Bearer wrong")).status())
        .isEqualTo(401);
    assertThat(
            router
                .handle(request("GET", "/api/runs/a", "Authorization", "Bearer " + READER))
                .status())
        .isEqualTo(200);
    assertThat(
            router
                .handle(request("POST", "/api/runs/a/cancel", "Authorization", "Bearer " + READER))
                .status())
        .isEqualTo(403);
    assertThat(
            router
                .handle(
                    request(
                        "POST",
                        "/api/runs/a/cancel?dryRun=true",
                        "Authorization",
                        "Bearer " + READER))
                .status())
        .isEqualTo(200);
    assertThat(changes).hasValue(0);
    assertThat(
            router
                .handle(
                    request("POST", "/api/runs/a/cancel", "Authorization", "bearer " + OPERATOR))
                .status())
        .isEqualTo(200);
    assertThat(changes).hasValue(1);
  }

  @Test
  void aPathKeepsItsPlusAndSurvivesEncoding() {
    assertThat(Uris.segments("/a+b/%C3%BC")).containsExactly("a+b", "ü");
    assertThat(Uris.parameters("q=a+b%2B")).containsEntry("q", List.of("a b+"));
    String id = "a+b c/%ü*?#😀\uFFFD";
    assertThat(Uris.segments("/" + Uris.segment(id))).containsExactly(id);
    for (String malformed : List.of("%", "%4", "%+1", "%-0", "%c3")) {
      assertThat(openRouter.handle(request("GET", "/api/runs/" + malformed)).status())
          .as(malformed)
          .isEqualTo(400);
    }
  }

  @Test
  void unknownRoutesMethodsAndParametersAreRejected() {
    assertThat(openRouter.handle(request("GET", "/api/nothing")).status()).isEqualTo(404);
    assertThat(openRouter.handle(request("DELETE", "/api/runs/a")).headers())
        .containsEntry("Allow", "GET");
    assertThat(text(openRouter.handle(request("GET", "/api/runs/a?limt=1"))))
        .contains("limt", "limit");
    assertThat(openRouter.handle(request("GET", "/api/runs/%zz")).status()).isEqualTo(400);
    assertThat(openRouter.handle(request("GET", "/api/runs/%ff")).status()).isEqualTo(400);
  }

  @ParameterizedTest
  @EnumSource
  void aRefusalSaysWhetherTheNodesDeniedTheConsole(RefusalDetail detail) {
    Route refusing =
        Route.get(
            "/runs",
            _ -> {
              throw detail.attachTo(
                  new RefusedException(
                      RefusedException.Code.BAD_REQUEST, "web is not authorized: no role"));
            });
    HttpAnswer answer =
        new Router(
                "/api",
                List.of(refusing),
                new Guard(Guard.LOOPBACK),
                NO_AUTHENTICATION,
                new Page(RouterTest.class, "page"))
            .handle(request("GET", "/api/runs"));

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.headers())
        .containsEntry("Raftoral-Denied", String.valueOf(detail == RefusalDetail.DENIED));
  }
}
