package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.RunFilter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests that every finished run is exported while leaders, PostgreSQL and the S3 server are killed
 * under load. Retention is one second, so only each exporter's watermark (its recorded export
 * position) keeps a run from being deleted before it is exported.
 */
class ExportStormIT {
  private static final int ROUNDS = Integer.getInteger("raftoral.export.rounds", 4);
  private static final int DOCUMENT_CHARS = 20_000_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private final List<String> addresses =
      FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Process[] nodes = new Process[3];
  private final AtomicInteger orders = new AtomicInteger();
  private volatile boolean generatingLoad = true;

  @Test
  @Timeout(1_800)
  void everyFinishedRunIsInTheTableExactlyOnceAndInTheBucket() throws Exception {
    try (DatabaseServer postgres = DatabaseServer.postgres();
        SeaweedFs s3 = SeaweedFs.start(directory.resolve("s3"));
        S3ObjectStore bucket = s3.store("storm");
        RaftoralClient client =
            RaftoralClient.connect(ClientOptions.of(addresses), PayloadStore.of(bucket))) {
      for (int node = 0; node < nodes.length; node++) {
        start(node, postgres, s3);
      }
      FutureTask<Boolean> load = new FutureTask<>(() -> startOrders(client), true);
      Thread.ofPlatform().daemon().start(load);
      for (int round = 0; round < ROUNDS; round++) {
        injectFaults(round, client, postgres, s3);
      }
      generatingLoad = false;
      load.get();
      eventually(() -> assertThat(client.stream(RunFilter.ALL).count()).isZero());
      assertThat(nodes).allMatch(Process::isAlive);

      // Run numbers have no gaps, so the number of one final run is the total number of runs.
      client.start(ExportStormNode.ORDER, "last", 1);
      eventually(() -> assertThat(client.stream(RunFilter.ALL).count()).isZero());
      verify(new ExportDatabase(postgres.url()), bucket);
    } finally {
      generatingLoad = false;
      Stream.of(nodes)
          .filter(Objects::nonNull)
          .forEach(node -> node.destroyForcibly().onExit().join());
    }
  }

  /**
   * Kills and restarts the leader. Depending on the round, PostgreSQL, the S3 server, both or
   * neither are down at the same time.
   */
  private void injectFaults(int round, RaftoralClient client, DatabaseServer postgres, SeaweedFs s3)
      throws IOException {
    awaitOrders(30);
    eventually(() ->
        client.start(ExportStormNode.DOCUMENT, "document-" + round, "a".repeat(DOCUMENT_CHARS)));
    awaitOrders(5 + round * 17 % 50);
    boolean killsDatabase = round % 2 == 0;
    boolean killsBucket = round % 4 < 2;
    if (killsDatabase) {
      postgres.kill();
    }
    if (killsBucket) {
      s3.kill();
    }
    awaitOrders(30);
    int leader =
        await()
            .atMost(MAX_WAIT)
            .ignoreExceptions()
            .until(
                () ->
                    addresses.indexOf(
                        client.clusterStatus().nodes().stream()
                            .filter(NodeStatus::active)
                            .findFirst()
                            .orElseThrow()
                            .address()),
                index -> index >= 0);
    assertThat(nodes)
        .as("no node has run out of memory; see " + directory)
        .allMatch(Process::isAlive);
    nodes[leader].destroyForcibly().onExit().join();
    start(leader, postgres, s3);
    awaitOrders(50);
    if (killsDatabase) {
      postgres.start();
    }
    if (killsBucket) {
      s3.restart();
    }
    System.out.println("Round " + round + " ended after " + orders + " orders");
  }

  private void verify(ExportDatabase database, ObjectStore bucket) throws Exception {
    long last =
        Long.parseLong(
            database
                .query("SELECT max(run) FROM raftoral_runs WHERE workflow_id = 'last'")
                .getFirst());
    List<String> all = LongStream.rangeClosed(1, last).mapToObj(Long::toString).toList();
    assertThat(database.query("SELECT run FROM raftoral_runs ORDER BY run")).isEqualTo(all);
    assertThat(
            database.query(
                "SELECT count(DISTINCT workflow_id) FROM raftoral_runs WHERE type = 'order' AND (result = input OR failure_message = 'declined')"))
        .containsExactly("" + (orders.get() + 1));
    assertThat(
            database.query(
                "SELECT DISTINCT workflow_id FROM raftoral_runs WHERE type = 'document' AND result #>> '{}' = repeat('b', "
                    + DOCUMENT_CHARS
                    + ")"))
        .hasSize(ROUNDS);

    List<String> inBucket = new ArrayList<>();
    for (List<String> page = bucket.list("runs/", "", 100);
        !page.isEmpty();
        page = bucket.list("runs/", page.getLast(), 100)) {
      for (String name : page) {
        readRunNumbers(bucket.get(name).orElseThrow(), inBucket);
      }
    }
    assertThat(Set.copyOf(inBucket)).isEqualTo(Set.copyOf(all));
    Replayer.ofExport(database.saveHistory("document-0", directory.resolve("history")))
        .register(ExportStormNode.DOCUMENT)
        .assertCompatible();
    System.out.println(last + " runs, and " + inBucket.size() + " lines in the bucket");
  }

  private static void readRunNumbers(byte[] lines, List<String> into) {
    try (JsonParser parser = JsonMapper.shared().createParser(lines)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.VALUE_NUMBER_INT && parser.currentName().equals("run")) {
          into.add(parser.getString());
        }
      }
    }
  }

  private void startOrders(RaftoralClient client) {
    while (generatingLoad) {
      eventually(() -> client.start(ExportStormNode.ORDER, "order-" + orders, orders.get()));
      orders.incrementAndGet();
    }
  }

  private void awaitOrders(int more) {
    int targetCount = orders.get() + more;
    await().atMost(MAX_WAIT).until(() -> orders.get() >= targetCount);
  }

  private static void eventually(Runnable action) {
    await()
        .atMost(MAX_WAIT)
        .pollInSameThread()
        .pollDelay(Duration.ofMillis(50))
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .untilAsserted(action::run);
  }

  private void start(int node, DatabaseServer postgres, SeaweedFs s3) throws IOException {
    String name = "n" + node;
    String peers =
        IntStream.range(0, nodes.length)
            .mapToObj(each -> "n" + each + "=" + addresses.get(each))
            .collect(Collectors.joining(","));
    nodes[node] =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                ExportStormNode.class.getName(),
                name,
                addresses.get(node),
                peers,
                directory.resolve(name).toString(),
                postgres.url(),
                s3.endpoint().toString())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
            .start();
  }
}
