package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the console during a leader failover. */
@Timeout(120)
class FailoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting",
          1,
          String.class,
          String.class,
          (context, name) -> context.receive("word", String.class) + " " + name);

  private final Map<String, RaftoralNode> nodes = new TreeMap<>();

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    Map<String, String> peers = new TreeMap<>();
    try (ServerSocket socket1 = bindFreePort();
        ServerSocket socket2 = bindFreePort();
        ServerSocket socket3 = bindFreePort()) {
      for (ServerSocket socket : List.of(socket1, socket2, socket3)) {
        peers.put("n" + (peers.size() + 1), "127.0.0.1:" + socket.getLocalPort());
      }
    }
    peers.forEach((name, address) ->
        nodes.put(
            name,
            Raftoral.node(name)
                .cluster("test")
                .listen(address)
                .peers(peers)
                .dataDir(directory.resolve(name))
                .electionTimeout(Duration.ofMillis(300))
                .register(GREETING)
                .start()));
  }

  private static ServerSocket bindFreePort() throws java.io.IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void stop() {
    nodes.values().forEach(RaftoralNode::kill);
  }

  @Test
  void aStandaloneConsoleSurvivesALeaderFailure() {
    String leader = awaitLeader();
    RaftoralNode other = node(leader.equals("n1") ? "n2" : "n1");
    List<String> addresses = nodes.values().stream().map(RaftoralNode::address).toList();
    try (RaftoralClient client = RaftoralClient.connect(ClientOptions.of(addresses));
        TestConsole console = TestConsole.beside(other, client)) {
      assertThat(
              console
                  .post("/runs", "{\"type\": \"greeting\", \"id\": \"a\", \"input\": \"Ada\"}")
                  .status())
          .isEqualTo(200);
      assertThat(console.get("/runs/a/result?waitSeconds=0").status()).isEqualTo(202);
      node(leader).kill();

      // Perhaps sent while there is no leader.
      assertThat(console.post("/runs/a/signals/word", "\"hello\"", "Idempotency-Key", "k").status())
          .isEqualTo(200);
      assertThat(console.get("/runs/a/result").json().get("result").asString())
          .isEqualTo("hello Ada");
      assertThat(console.get("/runs/a/result?waitSeconds=0").status()).isEqualTo(200);
      awaitClusterStatus(console, all -> reachable(all) == 2 && all.get("leader").isString());
      await()
          .atMost(TIMEOUT)
          .until(() -> console.get("/runs?status=COMPLETED").json().get("runs").size() == 1);
    }
  }

  @Test
  @Tag("long")
  void theEventStreamSaysThatTheMajorityIsLost() throws Exception {
    RaftoralNode survivor = node(awaitLeader());
    try (TestConsole console = TestConsole.beside(survivor, survivor.client());
        Stream<String> lines = console.lines("/events?topic=batches")) {
      nodes.values().stream().filter(node -> !node.equals(survivor)).forEach(RaftoralNode::kill);

      assertThat(lines.filter(line -> line.startsWith("event: ")).findFirst())
          .contains("event: unavailable");
    }
  }

  private RaftoralNode node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  /** Waits until all three nodes agree on the leader, and returns it. */
  private String awaitLeader() {
    return await()
        .atMost(TIMEOUT)
        .until(
            () ->
                node("n1").client().clusterStatus().nodes().stream()
                    .map(node -> node.active() ? node.node() : node.role())
                    .sorted()
                    .toList(),
            roles ->
                roles.subList(0, 2).equals(List.of("follower", "follower"))
                    && roles.get(2).startsWith("n"))
        .getLast();
  }

  private static void awaitClusterStatus(TestConsole console, Predicate<JsonNode> condition) {
    await().atMost(TIMEOUT).until(() -> console.get("/cluster").json(), condition);
  }

  private static long reachable(JsonNode cluster) {
    return cluster
        .get("nodes")
        .valueStream()
        .filter(node -> node.get("reachable").asBoolean())
        .count();
  }
}
