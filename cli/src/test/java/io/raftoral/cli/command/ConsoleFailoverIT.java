package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.cli.Main;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests a batch and a pause through the loss of the leader, with three nodes, two named operators
 * and {@code raftoral console} in its own process.
 */
@Isolated
@Timeout(300)
class ConsoleFailoverIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String SECRET = "-0123456789abcdef0123";

  private final Queue<String> shipped = new ConcurrentLinkedQueue<>();

  /** Fails at its step until an operator acts. */
  private final WorkflowType<String, String> payment =
      WorkflowType.of(
          "payment",
          1,
          String.class,
          String.class,
          (context, _) -> {
            var _ = context.receive("go", String.class);
            return context
                .<String>sideEffect(
                    "charge",
                    String.class,
                    _ -> {
                      throw new IOException("the bank is down");
                    })
                .withTimeout(TIMEOUT)
                .call();
          });

  private final WorkflowType<String, String> shipment =
      WorkflowType.of(
          "shipment",
          1,
          String.class,
          String.class,
          (context, _) ->
              context
                  .sideEffect(
                      "ship",
                      String.class,
                      call -> {
                        shipped.add(call.workflowId());
                        return "shipped";
                      })
                  .withTimeout(TIMEOUT)
                  .call());

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private final String console = "127.0.0.1:" + FreePorts.next();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : resources) {
      each.close();
    }
    http.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBatchAndAPauseOutliveTheLeader(boolean everyNodeOwns, @TempDir Path directory)
      throws Exception {
    RaftoralClient client =
        startCluster(everyNodeOwns ? Owners.EVERY_NODE : Owners.LEADER, directory);
    Path log = startConsole(directory);
    send("mia", "/types/shipment/pause", "{}");
    List<String> held = start(client, shipment, "held-", 6);
    List<String> counted = start(client, payment, "counted-", 40);
    List<String> late = start(client, payment, "late-", 10);
    counted.forEach(id -> client.handle(id).signal("go", ""));
    String filter = "\"filter\": {\"where\": [\"#failing=charge: java.io.IOException\"]}";
    String fields = "\"action\": \"TERMINATE\", \"ratePerSecond\": 5, " + filter;
    JsonNode preview = awaitPreview(fields, 40);
    late.forEach(id -> client.handle(id).signal("go", ""));
    var _ = awaitPreview(fields, 50);
    String body = "{" + fields + ", \"asOf\": " + preview.get("asOf") + "}";
    JsonNode started = send("jonas", "/batches", body, "Idempotency-Key", "once");
    String batch = "/batches/" + started.get("batch").asString();
    eventually().until(() -> send("mia", batch, null).get("done").asInt() > 0);

    Objects.requireNonNull(nodes.get(awaitLeader())).kill();

    assertThat(send("mia", batch, null).get("left").asInt()).isPositive();
    assertThat(send("jonas", "/batches", body, "Idempotency-Key", "once").get("batch"))
        .isEqualTo(started.get("batch"));
    List<String> heldLater = start(client, shipment, "held-later-", 3);
    // An action that was refused for lack of a leader, or whose outcome is unknown, is left.
    JsonNode finished =
        eventually()
            .until(
                () -> send("jonas", batch + "/continue", "{}"),
                view ->
                    view.get("state").asString().equals("FINISHED")
                        && view.get("left").asInt() == 0);
    assertThat(List.of("total", "done", "refused", "unknown"))
        .map(count -> finished.get(count).asInt())
        .containsExactly(40, 40, 0, 0);
    assertThat(counted)
        .map(client::describe)
        .allSatisfy(run -> {
          assertThat(run.summary().status()).isEqualTo(RunStatus.TERMINATED);
          assertThat(run.actions()).map(RunAction::by).containsOnlyOnce("jonas");
        });
    assertThat(late)
        .map(id -> client.describe(id).summary().status())
        .containsOnly(RunStatus.RUNNING);

    eventually()
        .until(
            () -> send("mia", "/paused-types", null).at("/pausedTypes/0/heldSteps").asInt() >= 9);
    assertThat(shipped).isEmpty();
    send("jonas", "/types/shipment/resume", "{}");
    List<String> shipments = Stream.concat(held.stream(), heldLater.stream()).toList();
    assertThat(shipments)
        .allSatisfy(id -> assertThat(client.handle(id).result(TIMEOUT)).contains("shipped"));
    assertThat(shipped).containsExactlyInAnyOrderElementsOf(shipments);
    assertThat(Files.readString(log))
        .contains(
            "mia at 127.0.0.1 POST /api/v1/types/shipment/pause 200",
            "jonas at 127.0.0.1 POST /api/v1/types/shipment/resume 200")
        .containsOnlyOnce("jonas starts batch");
  }

  private RaftoralClient startCluster(Owners owners, Path directory) {
    Map<String, String> peers = new TreeMap<>();
    FreePorts.find(3).forEach(port -> peers.put("n" + (peers.size() + 1), "127.0.0.1:" + port));
    peers.forEach((name, address) -> {
      RaftoralNode node =
          Raftoral.node(name)
              .listen(address)
              .peers(peers)
              .dataDir(directory.resolve(name))
              .owners(owners)
              .register(payment)
              .register(shipment)
              .start();
      nodes.put(name, node);
      resources.push(node::kill);
    });
    RaftoralClient client = RaftoralClient.connect(ClientOptions.of(List.copyOf(peers.values())));
    resources.push(client);
    return client;
  }

  /** Returns the file with the console's output. */
  private Path startConsole(Path directory) throws IOException {
    Path log = directory.resolve("console.log");
    Path access =
        Files.write(
            directory.resolve("access"),
            List.of("operator token mia mia" + SECRET, "operator token jonas jonas" + SECRET));
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "console",
                "--listen=" + console,
                "--peers="
                    + String.join(",", nodes.values().stream().map(RaftoralNode::address).toList()),
                "--data=" + directory.resolve("batches"),
                "--access-file=" + access)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    resources.push(() -> {
      process.destroyForcibly().waitFor();
      Files.copy(log, System.err);
    });
    var _ = awaitLeader();
    return log;
  }

  private String awaitLeader() {
    return eventually()
        .until(() -> send("mia", "/cluster", null).get("leader"), JsonNode::isString)
        .asString();
  }

  private JsonNode awaitPreview(String fields, int total) {
    return eventually()
        .until(
            () -> send("jonas", "/batches?dryRun=true", "{" + fields + "}"),
            preview -> preview.get("total").asInt() == total);
  }

  private static List<String> start(
      RaftoralClient client, WorkflowType<String, String> type, String prefix, int count) {
    List<String> ids = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    for (String id : ids) {
      var _ = client.start(type, id, "");
    }
    return ids;
  }

  /** Sends a request as an operator, and throws unless it succeeds. */
  private JsonNode send(String operator, String path, @Nullable String json, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + console + "/api/v1" + path))
            .timeout(TIMEOUT)
            .header("Authorization", "Bearer " + operator + SECRET);
    if (json != null) {
      request
          .header("Content-Type", "application/json")
          .POST(HttpRequest.BodyPublishers.ofString(json));
    }
    HttpResponse<String> response =
        http.send(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() >= 300) {
      throw new IOException(path + ": " + response.body());
    }
    return JsonMapper.shared().readTree(response.body());
  }

  private static ConditionFactory eventually() {
    return await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class);
  }
}
