package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes and a worker with 512 MiB of heap each run workflows whose input, side effect,
 * signal, task and result have 20 MB, while nodes and the S3 server are killed. One node owns all
 * runs, whose values together exceed its heap, unless the system property {@code raftoral.owners}
 * is {@code every-node}.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class LargeValuesIT {
  private static final int VALUE_BYTES = 20_000_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(8);
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final List<String> IDS = IntStream.range(0, 8).mapToObj(n -> "run" + n).toList();
  private static final TaskType<Document, Document> RENDER =
      TaskType.<Document, Document>of("render", Document.class, Document.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(20, Duration.ofMillis(100)));

  record Document(String text) {
    /** Returns a document that depends on every character of the sources. */
    static Document from(Object... sources) {
      return new Document("%010d".formatted(Objects.hash(sources) >>> 1).repeat(VALUE_BYTES / 10));
    }

    @Override
    public int hashCode() {
      return text.hashCode();
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Document that && text.equals(that.text);
    }

    @Override
    public String toString() {
      return "document " + hashCode();
    }
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<String> addresses =
      FreePorts.find(NODES.size()).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Map<String, Process> processes = new ConcurrentHashMap<>();

  private static WorkflowType<Document, Document> workflow(Path directory) {
    return WorkflowType.of(
        "publish",
        1,
        Document.class,
        Document.class,
        (context, input) -> {
          Document scanned =
              context
                  .<Document>sideEffect(
                      "scan",
                      Document.class,
                      effect -> {
                        Files.writeString(
                            directory.resolve("ledger"),
                            effect.workflowId() + "\n",
                            StandardOpenOption.APPEND);
                        Awaitility.await()
                            .pollInSameThread()
                            .atMost(MAX_WAIT)
                            .until(() -> Files.exists(directory.resolve("proceed")));
                        return Document.from(input);
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call();
          Document appendix = context.receive("appendix", Document.class);
          Document rendered = context.task(RENDER, appendix).call();
          return Document.from(input, scanned, appendix, rendered);
        });
  }

  /** A node or the worker. Arguments: name, directory, S3 endpoint, node addresses, owners. */
  static final class Main {
    public static void main(String[] args) throws IOException {
      Path directory = Path.of(args[1]);
      PayloadStore store = PayloadStore.of(SeaweedFs.store(URI.create(args[2]), "payloads"));
      List<String> addresses = List.of(args[3].split(",", -1));
      if (NODES.contains(args[0])) {
        Raftoral.node(args[0])
            .listen(addresses.get(NODES.indexOf(args[0])))
            .peers("n1=%s,n2=%s,n3=%s".formatted(addresses.toArray()))
            .dataDir(directory.resolve(args[0]))
            .owners(Owners.of(args[4]))
            .electionTimeout(Duration.ofSeconds(5))
            .payloadStore(store)
            .register(workflow(directory))
            .start();
      } else {
        RaftoralClient.connect(ClientOptions.of(addresses), store)
            .worker()
            .concurrency(2)
            .handle(RENDER, (input, _) -> Document.from(input))
            .start();
      }
      var _ = System.in.read();
      Runtime.getRuntime().halt(0);
    }
  }

  @AfterEach
  void killProcesses() {
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void workflowsCompleteWhileNodesAndTheStoreAreKilled() throws Exception {
    Path ledger = Files.createFile(directory.resolve("ledger"));
    try (SeaweedFs server = SeaweedFs.start(directory.resolve("weed"));
        S3ObjectStore objects = server.store("payloads");
        RaftoralClient client =
            RaftoralClient.connect(
                ClientOptions.of(addresses).withTimeout(MAX_WAIT), PayloadStore.of(objects))) {
      for (String name : List.of("n1", "n2", "n3", "worker")) {
        launch(name, server);
      }
      for (String id : IDS) {
        client.start(workflow(directory), id, Document.from(id));
      }

      await("a running effect", () -> Files.size(ledger) > 0);
      server.kill();
      Files.createFile(directory.resolve("proceed"));
      await(
          "a result that cannot be stored",
          () -> IDS.stream().anyMatch(id -> isBlockedOnUpload(client, id)));
      server.restart();
      await(
          "all effects",
          () ->
              IDS.stream()
                  .allMatch(
                      id -> client.history(id).anyMatch(entry -> entry.name().contains("scan"))));
      assertThat(Files.readAllLines(ledger)).containsExactlyInAnyOrderElementsOf(IDS);

      // Without the worker, no run can finish before the next failures.
      kill("worker");
      for (String id : IDS) {
        client.handle(id, Document.class).signal("appendix", Document.from(id, "appendix"));
      }
      launch(killLeader(client), server);
      launch("worker", server);
      await("a completed run", () -> completed(client) > 0);
      server.kill();
      assertThat(completed(client)).isLessThan(IDS.size());
      launch(killLeader(client), server);
      server.restart();

      await("all runs", () -> completed(client) == IDS.size());
      for (String id : IDS) {
        Document input = Document.from(id);
        Document appendix = Document.from(id, "appendix");
        Document expected =
            Document.from(input, Document.from(input), appendix, Document.from(appendix));
        assertThat(client.handle(id, Document.class).result()).isEqualTo(expected);
      }
      assertThat(Files.readAllLines(ledger)).containsExactlyInAnyOrderElementsOf(IDS);
      assertAlive();
    }
  }

  private static boolean isBlockedOnUpload(RaftoralClient client, String id) {
    RunActivity activity = client.describe(id).summary().activity();
    return activity != null && activity.error().contains("cannot be written to the payload store");
  }

  private static long completed(RaftoralClient client) {
    return IDS.stream()
        .filter(id -> client.describe(id).summary().status() == RunStatus.COMPLETED)
        .count();
  }

  private String killLeader(RaftoralClient client) {
    String leader =
        Awaitility.await()
            .atMost(MAX_WAIT)
            .until(
                () ->
                    client.clusterStatus().nodes().stream()
                        .map(NodeStatus::leader)
                        .filter(name -> name != null && NODES.contains(name))
                        .findFirst(),
                found -> found.isPresent())
            .orElseThrow();
    kill(leader);
    return leader;
  }

  private void kill(String name) {
    assertAlive();
    Objects.requireNonNull(processes.remove(name)).destroyForcibly().onExit().join();
  }

  private void launch(String name, SeaweedFs server) throws IOException {
    processes.put(
        name,
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                name,
                directory.toString(),
                server.endpoint().toString(),
                String.join(",", addresses),
                System.getProperty("raftoral.owners", "leader"))
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
            .start());
  }

  private void assertAlive() {
    processes.forEach((name, process) ->
        assertThat(process.isAlive()).as("%s is alive; see %s", name, directory).isTrue());
  }

  private void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what + "; see " + directory)
        .atMost(MAX_WAIT)
        .pollInterval(Duration.ofMillis(500))
        .failFast(this::assertAlive)
        .until(condition);
  }
}
