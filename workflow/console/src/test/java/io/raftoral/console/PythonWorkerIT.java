package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@code examples/python} as real processes against three nodes, each with a console. Needs
 * {@code python3}.
 */
@Timeout(180)
class PythonWorkerIT {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final String TOKEN = "0123456789abcdef-worker";
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  record Book(List<String> pages) {}

  private static final TaskType<Book, Integer> COUNT_WORDS =
      TaskType.of("count-words", Book.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(5, Duration.ofMillis(10)));

  /** Counts the words of a book with the given number of pages, each of three words. */
  private static final WorkflowType<Integer, Integer> COUNT =
      WorkflowType.of(
          "count",
          1,
          Integer.class,
          Integer.class,
          (context, pages) ->
              context.task(COUNT_WORDS, new Book(Collections.nCopies(pages, "één two 三"))).call());

  record Price(long itemId, BigDecimal amount) {}

  /**
   * Calls the task that has the name of the workflow ID, with a heartbeat timeout below the
   * heartbeat interval.
   */
  private static final WorkflowType<Price, Price> PRICE =
      WorkflowType.of(
          "price",
          1,
          Price.class,
          Price.class,
          (context, price) -> {
            var _ = context.receive("go", Boolean.class);
            return context
                .task(
                    TaskType.of(context.workflowId(), Price.class, Price.class)
                        .withTimeout(Duration.ofDays(1))
                        .withRetry(RetryPolicy.NONE),
                    price)
                .withHeartbeatTimeout(Duration.ofMillis(1_500))
                .withCancellationWait(MAX_WAIT)
                .call();
          });

  @TempDir private Path directory;
  private final List<RaftoralNode> nodes = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();
  private List<String> consoles = List.of();

  private record PythonProcess(Process process, Path output) {
    String log() throws IOException {
      return Files.readString(output);
    }

    void awaitLog(String text) {
      await().atMost(MAX_WAIT).untilAsserted(() -> assertThat(log()).contains(text));
    }

    void signal(String name) throws IOException, InterruptedException {
      assertThat(
              new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                  .start()
                  .waitFor())
          .isZero();
    }
  }

  @BeforeEach
  void startCluster() throws Exception {
    Path certificates = Files.createDirectory(directory.resolve("nodes"));
    TestAuthority authority = new TestAuthority(certificates);
    for (String name : List.of("n1", "n2", "n3")) {
      var _ = authority.issue(CertificateIdentity.node("test", name), Duration.ofDays(1));
    }

    Path tokens =
        Files.writeString(
            directory.resolve("tokens"),
            "worker token py " + TOKEN + "\noperator token ops " + TOKEN + "-ops");
    Map<String, String> peers = new TreeMap<>();
    List.of("n1", "n2", "n3").forEach(name -> peers.put(name, "127.0.0.1:" + FreePorts.next()));
    peers.forEach((name, address) ->
        nodes.add(
            Raftoral.node(name)
                .listen(address)
                .peers(peers)
                .dataDir(directory.resolve(name))
                .owners(Owners.EVERY_NODE)
                .console(ConsoleOptions.on("127.0.0.1:0"))
                .cluster("test")
                .tls(Tls.in(certificates, name))
                .accessFile(tokens)
                .register(COUNT)
                .register(PRICE)
                .register(HttpWatchTest.ECHO)
                .start()));
    await()
        .atMost(MAX_WAIT)
        .until(() ->
            client().clusterStatus().nodes().stream()
                    .filter(node -> node.console() != null && !node.role().equals("learner"))
                    .count()
                == 3);
    consoles =
        client().clusterStatus().nodes().stream()
            .map(NodeStatus::console)
            .map(String::valueOf)
            .toList();
  }

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
    nodes.forEach(RaftoralNode::kill);
  }

  private RaftoralClient client() {
    return nodes.getLast().client();
  }

  private PythonProcess startWorker(String token) throws IOException {
    return startWorker(token, Map.of());
  }

  private PythonProcess startWorker(String token, Map<String, String> environment)
      throws IOException {
    return startPython("examples/python/word_count.py", token, environment);
  }

  private PythonProcess startPython(String script, String token, Map<String, String> environment)
      throws IOException {
    Path output = directory.resolve("worker-" + processes.size() + ".log");
    ProcessBuilder builder =
        new ProcessBuilder("python3", "-B", ROOT.resolve(script).toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "RAFTORAL_CONSOLES",
                String.join(",", consoles),
                "RAFTORAL_TOKEN",
                token,
                "RAFTORAL_LEASE_SECONDS",
                "3"));
    builder.environment().put("PYTHONPATH", ROOT.resolve("python/src").toString());
    builder.environment().putAll(environment);
    processes.add(builder.start());
    return new PythonProcess(processes.getLast(), output);
  }

  private void awaitProgress(String id) {
    await()
        .atMost(MAX_WAIT)
        .until(() ->
            client().describe(id).activities().stream().anyMatch(each -> each.reported() != null));
  }

  @Test
  void aWorkerReportsFailuresStopsCancelledTasksAndFinishesItsWorkOnSigterm() throws Exception {
    PythonProcess unauthorized = startWorker("not-a-token-of-this-console");
    assertThat(unauthorized.process().waitFor()).isEqualTo(1);
    assertThat(unauthorized.log()).contains("status 401");

    PythonProcess worker = startWorker(TOKEN);
    assertThatThrownBy(() -> client().start(COUNT, "empty", 0).result())
        .hasMessageContaining("the document has no pages");
    assertThat(worker.log()).doesNotContain("Attempt 2");

    var _ = client().start(COUNT, "endless", 10_000);
    worker.awaitLog("Counting endless");
    client().terminate("endless", "test");
    worker.awaitLog("Task count-words of endless was cancelled");

    // Longer than the lease, so it finishes only if heartbeats continue during the shutdown.
    var running = client().start(COUNT, "long", 50);
    worker.awaitLog("Counting long");
    worker.signal("TERM");
    worker.awaitLog("Shutting down");
    var next = client().start(COUNT, "next", 1);
    assertThat(worker.process().waitFor()).isZero();
    assertThat(running.result()).isEqualTo(150);
    assertThat(worker.log()).doesNotContain("Counting next");

    PythonProcess successor = startWorker(TOKEN);
    assertThat(next.result()).isEqualTo(3);
    assertThat(successor.log()).contains("Counting next from page 0, attempt 1");
  }

  @ParameterizedTest
  @CsvSource({"'', 503", "'# half written', 401"})
  void aWorkerKeepsItsTaskWhileTheAccessFileIsRewritten(String content, int status)
      throws Exception {
    PythonProcess worker = startWorker(TOKEN, Map.of("RAFTORAL_LEASE_SECONDS", "60"));
    var book = client().start(COUNT, "book", 25);
    worker.awaitLog("Counting book");
    Path tokens = directory.resolve("tokens");
    String complete = Files.readString(tokens);
    Files.writeString(tokens, content);
    worker.awaitLog("Cannot take tasks");
    Files.writeString(tokens, complete);
    assertThat(book.result()).isEqualTo(75);
    assertThat(client().start(COUNT, "next", 1).result()).isEqualTo(3);
    assertThat(worker.log()).contains("status " + status).doesNotContain("attempt 2");
  }

  @Test
  void valuesHeadersAndFailuresPassBetweenThePythonClientAndWorker() throws Exception {
    PythonProcess script = startPython("python/tests/against_cluster.py", TOKEN + "-ops", Map.of());
    assertThat(script.process().waitFor()).as(script.log()).isZero();
  }

  @Test
  void aWatchSurvivesTheLossOfItsConsoleAndContinueAsNew() throws Exception {
    PythonProcess script = startPython("python/tests/watch_cluster.py", TOKEN + "-ops", Map.of());
    script.awaitLog("Seen 2");
    nodes.getFirst().kill();
    var run = client().handle("w/ü", String.class);
    run.update("set", Integer.class, "b");
    run.signal("again", true);
    script.awaitLog("Seen 4");
    run.update("set", Integer.class, "c");
    run.signal("again", false);
    assertThat(script.process().waitFor()).as(script.log()).isZero();
  }

  @Test
  void aWorkerUsesTlsOnlyWithAConsoleThatItTrusts() throws Exception {
    TlsFiles files = new TestAuthority(directory).issueServer("console");
    ConsoleOptions options =
        ConsoleOptions.on(
            "127.0.0.1:0", new Tls(files.authority(), files.certificate(), files.key()));
    try (ConsoleProvider.Console console =
        new ConsoleStarter()
            .open(
                options,
                client(),
                new ConsoleProvider.Home("test", null),
                directory.resolve("tokens"),
                client())) {
      consoles = List.of(console.url());
      startWorker(TOKEN).awaitLog("CERTIFICATE_VERIFY_FAILED");
      startWorker(TOKEN, Map.of("RAFTORAL_CA_FILE", files.authority().toString()));
      assertThat(client().start(COUNT, "secure", 2).result()).isEqualTo(6);
    }
  }

  @Test
  void tasksSurviveAFrozenWorkerAKilledWorkerAndAKilledNode() throws Exception {
    PythonProcess frozenWorker = startWorker(TOKEN);
    var book = client().start(COUNT, "book", 60);
    awaitProgress("book");
    frozenWorker.signal("STOP");
    PythonProcess killedWorker = startWorker(TOKEN);
    killedWorker.awaitLog("attempt 2");
    assertThat(killedWorker.log()).containsPattern("Counting book from page [1-9]\\d*, attempt 2");
    killedWorker.signal("KILL");
    frozenWorker.signal("CONT");
    frozenWorker.awaitLog("Task count-words of book was cancelled");
    assertThat(book.result()).isEqualTo(180);

    var runs = IntStream.range(0, 24).mapToObj(i -> client().start(COUNT, "run-" + i, 5)).toList();
    frozenWorker.awaitLog("Counting run-");
    // The worker uses this node's console.
    nodes.getFirst().kill();
    runs.forEach(run -> assertThat(run.result()).isEqualTo(15));
  }
}
