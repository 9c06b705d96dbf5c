package io.raftoral.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.console.TestConsole.Reply;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the long poll for a variable's assignments. */
@Timeout(180)
class HttpWatchTest {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final String CHANGES = "/runs/w/variables/value/changes";
  private static final ConsoleOptions OPTIONS = ConsoleTransport.options();

  /** Assigns its input and each update. The signal "again" continues as new, or ends the run. */
  static final WorkflowType<String, String> ECHO =
      WorkflowType.<String, String>of(
          "echo",
          1,
          String.class,
          String.class,
          (context, first) -> {
            var value = context.replicated("value", String.class, "");
            value.set(first);
            context.<String, Integer>onUpdate(
                "set",
                String.class,
                Integer.class,
                next -> {
                  value.set(next);
                  return next.length();
                });
            return context.receive("again", Boolean.class)
                ? context.continueAsNew("continued")
                : value.get();
          });

  @TempDir private Path directory;
  private final List<Socket> sockets = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  private NodeBuilder node() {
    return Raftoral.node("n1")
        .cluster("test")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .payloadStore(PayloadStore.of(ObjectStore.directory(directory)))
        .console(OPTIONS)
        .register(ECHO);
  }

  /** Sends a request without reading its response. */
  private Socket send(TestConsole console, String method, String query) throws IOException {
    Socket socket = console.connect();
    sockets.add(socket);
    socket.setReceiveBufferSize(64 << 10);
    socket
        .getOutputStream()
        .write(
            (method
                    + " "
                    + ConsoleServer.BASE
                    + CHANGES
                    + query
                    + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n")
                .getBytes(UTF_8));
    return socket;
  }

  private static String status(Socket socket) throws IOException {
    return new String(socket.getInputStream().readNBytes(12), UTF_8).substring(9);
  }

  private static List<JsonNode> follow(TestConsole console, String cursor, String status) {
    List<JsonNode> changes = new ArrayList<>();
    for (String after = cursor; ; ) {
      Reply reply = console.get(CHANGES + "?after=" + after);
      assertThat(reply.status()).as(reply.body()).isEqualTo(200);
      JsonNode page = reply.json();
      page.get("changes").forEach(changes::add);
      after = page.get("cursor").asString();
      if (page.hasNonNull("end")) {
        assertThat(page.at("/end/status").asString()).isEqualTo(status);
        assertThat(page.get("end").hasNonNull("failure")).isEqualTo(!status.equals("COMPLETED"));
        return changes;
      }
    }
  }

  @Test
  void everyCursorResumesThroughContinueAsNewAndARestart() {
    try (TestConsole console = TestConsole.of(node().start())) {
      var run = console.client().start(ECHO, "w", "a");
      run.update("set", Integer.class, "a");
      String first = console.get(CHANGES).json().at("/changes/0/cursor").asString();
      run.signal("again", true);
      run.awaitValue("value", String.class, "continued"::equals, MAX_WAIT);
      long position =
          console.client().history("w").mapToLong(HistoryEntry::position).max().orElseThrow();
      assertThat(console.post("/runs/w/restart", "{\"position\": " + position + "}").status())
          .isEqualTo(200);
      run.update("set", Integer.class, "ü\"");
      run.terminate("test");

      List<JsonNode> changes = follow(console, first, "TERMINATED");
      assertThat(changes)
          .map(each ->
              each.get("value").asString() + " " + each.get("restarted") + " " + each.get("copied"))
          .containsExactly(
              "a false false", "continued false false", "continued true true", "ü\" false false");
      for (int i = 0; i < changes.size(); i++) {
        assertThat(follow(console, changes.get(i).get("cursor").asString(), "TERMINATED"))
            .isEqualTo(changes.subList(i + 1, changes.size()));
      }
      assertThat(follow(console, "latest", "TERMINATED")).containsExactly(changes.getLast());
      assertThat(
              console.get(CHANGES + "?values=text").json().at("/changes/0/value/text").asString())
          .isEqualTo("\"continued\"");
      for (String query : List.of("?after=x", "?waitSeconds=61", "?cursor=" + first)) {
        assertThat(console.get(CHANGES + query).status()).isEqualTo(400);
      }
      console.client().erase("w");
      assertThat(console.get(CHANGES + "?after=" + first).status()).isEqualTo(404);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void encryptedValuesArriveWholeOrTheErrorNamesTheOption(boolean decrypts) {
    NodeBuilder node =
        node()
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .console(decrypts ? OPTIONS.withValues() : OPTIONS);
    try (TestConsole console = TestConsole.of(node.start())) {
      String large = "secret".repeat(400_000);
      var run = console.client().start(ECHO, "w", "secret");
      run.update("set", Integer.class, large);
      run.signal("again", false);
      run.result(MAX_WAIT);
      if (decrypts) {
        assertThat(follow(console, "", "COMPLETED"))
            .map(each -> each.get("value").asString())
            .containsExactly("secret", large);
        return;
      }
      for (Reply reply :
          List.of(
              console.get(CHANGES),
              console.get(CHANGES + "?after=latest"),
              console.get("/runs/w/result"),
              console.post("/runs/w/queries/value", null))) {
        assertThat(reply.body())
            .contains("BAD_REQUEST", "--console-values")
            .doesNotContain("secret", "codec");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void idlePollsAreLimitedAndLeaveCapacityForOtherRequests(boolean standalone) throws Exception {
    RaftoralNode node = node().start();
    try (RaftoralClient remote = RaftoralClient.connect(ClientOptions.of(List.of(node.address())));
        TestConsole console =
            standalone ? TestConsole.beside(node, remote) : TestConsole.of(node)) {
      console.client().start(ECHO, "w", "a");
      String after = "?after=" + console.get(CHANGES).json().get("cursor").asString();
      assertThat(console.get(CHANGES + after + "&waitSeconds=1").json().get("changes")).isEmpty();
      record Response(Socket socket, String text) {}
      CompletionService<Response> responses =
          new ExecutorCompletionService<>(Thread::startVirtualThread);
      Map<Socket, Future<Response>> polls = new HashMap<>();
      for (int i = 0; i <= WaitLimit.MAX_WATCHES; i++) {
        Socket socket = send(console, "GET", after + "&waitSeconds=60");
        polls.put(
            socket,
            responses.submit(() ->
                new Response(socket, new String(socket.getInputStream().readAllBytes(), UTF_8))));
      }
      Response refused = responses.take().get();
      assertThat(refused.text()).startsWith("HTTP/1.1 429");
      sockets.remove(refused.socket());
      refused.socket().close();

      sockets.removeLast().close();
      await().atMost(MAX_WAIT).until(() -> console.get(CHANGES).status() == 200);
      assertThat(console.get("/runs/w/result?waitSeconds=0").status()).isEqualTo(202);
      assertThat(console.post("/runs/w/updates/set", "\"b\"").status()).isEqualTo(200);
      for (Socket socket : sockets) {
        assertThat(requireNonNull(polls.get(socket)).get().text()).contains("\"value\":\"b\"");
      }
    }
  }

  @Test
  @Tag("long")
  void stalledReadersOfLargeValuesAreLimitedAndDoNotDelaySmallOnes() throws IOException {
    try (TestConsole console = TestConsole.of(node().start())) {
      // A quarter of the budget, and more than the sockets buffer.
      console.client().start(ECHO, "w", "x".repeat(8 << 20)).update("set", Integer.class, "small");
      assertThat(status(send(console, "HEAD", ""))).isEqualTo("200");
      assertThat(console.get(CHANGES).status()).isEqualTo(200);
      for (int i = 0; i < 4; i++) {
        assertThat(status(send(console, "GET", ""))).isEqualTo("200");
      }
      assertThat(console.get(CHANGES).status()).isEqualTo(429);
      assertThat(console.get(CHANGES + "?after=latest").body()).contains("small");
      disconnect();
      await().atMost(MAX_WAIT).until(() -> console.get(CHANGES).status() == 200);
    }
  }
}
