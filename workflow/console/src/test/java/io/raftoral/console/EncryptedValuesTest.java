package io.raftoral.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that a node's console decrypts values only if configured to. */
@Timeout(120)
@Isolated
class EncryptedValuesTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting",
          1,
          String.class,
          String.class,
          (context, name) -> {
            context.replicated("name", String.class, "").set(name);
            var _ =
                context
                    .sideEffect("model", String.class, effect -> "I am " + name)
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            return "hello " + name;
          });

  @TempDir private Path directory;

  private static String get(RaftoralNode node, String path)
      throws IOException, InterruptedException {
    String console =
        node.client().clusterStatus().nodes().stream()
            .map(NodeStatus::console)
            .findFirst()
            .orElseThrow();
    HttpRequest request = HttpRequest.newBuilder(URI.create(console + "/api/v1" + path)).build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theConsoleDecryptsValuesOnlyIfAllowed(boolean mayDecrypt)
      throws IOException, InterruptedException {
    ConsoleOptions options = ConsoleOptions.on("127.0.0.1:0");
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(GREETING)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .console(mayDecrypt ? options.withValues() : options)
            .start()) {
      assertThat(node.client().start(GREETING, "g", "Ada").result()).isEqualTo("hello Ada");
      for (String path :
          new String[] {
            "/runs/g",
            "/runs/g/journal",
            "/runs/g/result",
            "/runs/g/variables/name",
            "/runs/g/conversation"
          }) {
        assertThat(get(node, path))
            .as(path)
            .contains(mayDecrypt ? "Ada" : "\"encrypted (key k1, ")
            .doesNotContain(mayDecrypt ? "encrypted" : "Ada");
      }
    }
  }

  private static final String SECRET = "s3cret";
  private static final String SECRET_JSON = "\"" + SECRET + "\"";

  private static String reject(String value) {
    throw new IllegalArgumentException("rejected " + value);
  }

  /** Copies its input to every kind of value and exception. */
  private static final WorkflowType<String, String> LEAKY =
      WorkflowType.of(
              "leaky",
              1,
              String.class,
              String.class,
              (context, input) -> {
                context.replicated("name", String.class, "").set(input);
                context.<String, String>onUpdate("echo", String.class, String.class, _ -> input);
                context.<String, String>onUpdate(
                    "reject", String.class, String.class, _ -> reject(input), _ -> input);
                context.<Integer>onSignal("number", Integer.class, _ -> {});
                var _ =
                    context
                        .sideEffect("model", String.class, _ -> input)
                        .withTimeout(Duration.ofMinutes(1))
                        .withRecordedInput(input)
                        .call();
                return reject(context.receive("end", String.class));
              })
          .withQuery("echo", String.class, (run, _) -> run.input(String.class))
          .withQuery("reject", String.class, (run, _) -> reject(run.input(String.class)))
          .withQuery("misread", Integer.class, (run, _) -> run.input(Integer.class));

  private TestConsole hidingConsole() {
    return TestConsole.of(
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(LEAKY)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .console(ConsoleOptions.on("127.0.0.1:0"))
            .start());
  }

  private static String schedule(String inputJson, long hours) {
    return "{\"type\":\"leaky\",\"input\":" + inputJson + ",\"everyMs\":" + hours * 3_600_000 + "}";
  }

  @Test
  void noOutputRevealsASecretThatIsInEveryInput() throws IOException {
    Map<String, String> outputs = new TreeMap<>();
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try (TestConsole console = hidingConsole()) {
      plantSecretsAndRead(console, outputs);
      for (String query : List.of("reject", "misread")) {
        assertThatThrownBy(() -> console.client().query("w", query, "null"))
            .as("a client with the key")
            .hasMessageContaining(SECRET);
      }
    } finally {
      System.setErr(err);
    }
    assertThat(log.toString(UTF_8)).contains("starts batch");
    outputs.put("log", log.toString(UTF_8));
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        outputs.put(file.toString(), new String(Files.readAllBytes(file), UTF_8));
      }
    }
    outputs.values().removeIf(output -> !output.contains(SECRET));
    assertThat(outputs.keySet()).isEmpty();
  }

  private static void plantSecretsAndRead(TestConsole console, Map<String, String> outputs) {
    console.post("/runs", "{\"type\":\"leaky\",\"id\":\"w\",\"input\":" + SECRET_JSON + "}");
    console.send("PUT", "/schedules/s", schedule(SECRET_JSON, 1_000));
    console.post("/runs/w/updates/echo", SECRET_JSON);
    console.post("/runs/w/signals/unread", SECRET_JSON);
    console.post("/runs/w/queries/echo", SECRET_JSON);
    for (String path :
        List.of(
            "updates/echo",
            "updates/reject",
            "queries/echo",
            "queries/name",
            "queries/reject",
            "queries/misread")) {
      outputs.put(path, console.post("/runs/w/" + path, "null").body());
      assertThat(outputs.get(path)).as(path).containsAnyOf("encrypted (key k1", SECRET);
    }
    List<String> paths =
        new ArrayList<>(
            List.of(
                "/runs",
                "/runs/w",
                "/runs/w/journal",
                "/runs/w/result",
                "/runs/w/timeline",
                "/runs/w/variables/name",
                "/runs/w/conversation",
                "/runs/w/replicas",
                "/schedules",
                "/schedules/s",
                "/batches",
                "/cluster"));
    for (String signal : List.of("number", "end")) {
      String body =
          "{\"action\":\"SIGNAL\",\"ids\":[\"w\"],\"signal\":\""
              + signal
              + "\",\"value\":"
              + SECRET_JSON
              + "}";
      String batch = "/batches/" + console.post("/batches", body).json().path("batch").asString();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> console.get(batch).body().contains("FINISHED"));
      paths.addAll(List.of(batch, batch + "/outcomes"));
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> console.get("/runs/w").body().contains("IllegalArgumentException"));
    paths.forEach(path -> outputs.put(path, console.get(path).body()));
  }

  @Test
  void savingAScheduleKeepsItsHiddenInput() {
    try (TestConsole console = hidingConsole()) {
      console.send("PUT", "/schedules/s", schedule(SECRET_JSON, 1_000));
      JsonNode seen = console.get("/schedules/s").json();
      String edited = schedule(seen.path("input").toString(), 2_000);

      var saved =
          console.send(
              "PUT",
              "/schedules/s?replace=true&revision=" + seen.path("revision").asString(),
              edited);

      assertThat(saved.body()).contains("\"done\":true").doesNotContain(SECRET);
      var stored = console.client().schedules().describe("s");
      assertThat(stored.input()).isEqualTo(SECRET_JSON);
      assertThat(stored.timing()).isEqualTo(ScheduleTiming.every(Duration.ofHours(2_000)));
      assertThat(console.send("PUT", "/schedules/copy", edited).body()).contains("placeholder");
    }
  }
}
