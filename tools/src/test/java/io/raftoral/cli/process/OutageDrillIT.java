package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.VariableCondition.Comparison;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the manual's saga on three node processes through an outage of its bank. Prometheus
 * evaluates the manual's alerts, and an operator resumes the orders in Chromium. Only the saga's
 * backoff is shortened, so that its retries last seconds.
 */
@Timeout(900)
class OutageDrillIT {
  private static final int ORDERS = 1_000;
  private static final long ORDER_INTERVAL_MS = 80;
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final Path EXAMPLE =
      ROOT.resolve("examples/src/main/java/io/raftoral/examples/fulfilment");

  /** The default retry policy, with a shorter backoff. */
  private static final String SHORT_RETRIES =
      "retry = @io.raftoral.workflow.annotation.Retry(attempts = 30, backoff = \"200ms\","
          + " maxBackoff = \"1s\", thenWait = true)";

  private static final RunFilter OPEN = RunFilter.ALL.withStatus(RunStatus.RUNNING);

  private record Node(String name, String address, int console, int metrics) {}

  private final Map<String, Process> processes = new TreeMap<>();
  private final List<Node> nodes =
      IntStream.rangeClosed(1, 3)
          .mapToObj(number -> new Node("n" + number, "127.0.0.1:" + port(), port(), port()))
          .toList();
  private final int bank = port();
  private final int control = port();
  private final int prometheus = port();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private static int port() {
    return FreePorts.next();
  }

  private static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptions();
  }

  @AfterEach
  void stopProcesses() {
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void everyOrderIsChargedOnceAndShippedOrHasPaidNothing() throws Exception {
    startServices();
    try (RaftoralClient client =
        RaftoralClient.connect(nodes.stream().map(Node::address).toList(), Duration.ofMinutes(1))) {
      await("three owners")
          .until(() ->
              client.clusterStatus(false).nodes().stream()
                      .filter(node -> node.share() > 0.3)
                      .count()
                  == 3);
      placeOrders(client);

      RunFilter waiting = OPEN.where(RunSearch.WAITING, Comparison.NOT_EQUAL, "\"\"");
      await("the end of all retries")
          .until(() -> client.stream(waiting).count() == client.stream(OPEN).count());
      long waited = client.stream(waiting).count();
      assertThat(waited).isGreaterThan(ORDERS / 5);
      await("the alert")
          .untilAsserted(() ->
              assertThat(
                      JsonMapper.shared()
                          .readTree(DrillShop.post(prometheus, "api/v1/query?query=ALERTS", ""))
                          .findValues("metric"))
                  .map(alert ->
                      Stream.of("alertname", "alertstate", "effect")
                          .map(label -> alert.path(label).asString(""))
                          .toList())
                  .contains(
                      List.of("RaftoralStepsWait", "firing", "charge"),
                      List.of("RaftoralStepsWait", "firing", "refund")));

      tellBank("mode", DrillBank.Mode.NORMAL);
      retryAllInChromium(waited);
      await("the end of all orders").until(() -> client.stream(OPEN).findAny().isEmpty());
      checkLedger(client, waited);
    }
  }

  private void placeOrders(RaftoralClient client) throws Exception {
    List<Future<?>> orders = new ArrayList<>();
    try (ExecutorService customers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int number = 0; number < ORDERS; number++) {
        switch (number) {
          case 200 -> tellBank("mode", DrillBank.Mode.SLOW);
          case 350 -> killLeader(client);
          case 500 -> tellBank("mode", DrillBank.Mode.LOSES_REPLIES);
          case 750 -> tellBank("mode", DrillBank.Mode.DOWN);
          default -> {}
        }
        String id = "order-" + number;
        long patienceMs = number * 37L % 1_000;
        orders.add(
            customers.submit(() -> {
              var _ =
                  client.start(
                      "Fulfilment",
                      id,
                      "{\"id\": \""
                          + id
                          + "\", \"cents\": 100, \"card\": \"visa\", \"address\": \"home\"}");
              if (DrillBank.isCancelled(id)) {
                Thread.sleep(patienceMs);
                cancel(client, id);
              }
              return id;
            }));
        Thread.sleep(ORDER_INTERVAL_MS);
      }
    }
    for (Future<?> order : orders) {
      order.get();
    }
  }

  private static void cancel(RaftoralClient client, String id) {
    try {
      client.cancel(id, "the customer has left");
    } catch (RefusedException tooLate) {
      assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
    }
  }

  private void killLeader(RaftoralClient client) {
    String leader =
        await("a leader")
            .pollDelay(Duration.ZERO)
            .until(
                () ->
                    client.clusterStatus(false).nodes().stream()
                        .filter(node -> node.role().equals("leader"))
                        .map(NodeStatus::node)
                        .findAny()
                        .orElse(""),
                processes::containsKey);
    tellBank("dead", leader);
    Objects.requireNonNull(processes.remove(leader)).destroyForcibly().onExit().join();
  }

  private void tellBank(String operation, Object value) {
    var _ = DrillShop.post(control, operation, value.toString());
  }

  private void retryAllInChromium(long waiting) throws Exception {
    Node survivor =
        nodes.stream().filter(node -> processes.containsKey(node.name())).findFirst().orElseThrow();
    start(
        "browser",
        List.of(
            ROOT.resolve("workflow/console/page/test/retry-all").toString(),
            "http://127.0.0.1:" + survivor.console(),
            String.valueOf(waiting)));
    int exitCode = Objects.requireNonNull(processes.get("browser")).waitFor();
    assertThat(exitCode).as(Files.readString(directory.resolve("browser.log"))).isZero();
  }

  private void checkLedger(RaftoralClient client, long waited) {
    JsonNode ledger = JsonMapper.shared().readTree(DrillShop.post(control, "ledger", ""));
    List<RunSummary> orders = client.stream(RunFilter.ALL.withType("Fulfilment")).toList();
    long cancelled = orders.stream().filter(order -> order.status() == RunStatus.CANCELLED).count();
    System.out.printf(
        "outage drill: %d orders, %d cancelled, %d waited; %d lost replies, %d timed-out charges, %d late charges rejected%n",
        orders.size(),
        cancelled,
        waited,
        sum(ledger, "lostReplies"),
        sum(ledger, "timedOutCalls"),
        sum(ledger, "rejectedCharges"));
    assertThat(orders).hasSize(ORDERS);
    for (RunSummary order : orders) {
      String id = order.workflowId();
      JsonNode account = ledger.path(id);
      int expected = order.status() == RunStatus.COMPLETED ? 1 : 0;
      assertThat(order.status())
          .as(id)
          .isIn(
              RunStatus.COMPLETED,
              DrillBank.isCancelled(id) ? RunStatus.CANCELLED : RunStatus.COMPLETED);
      assertThat(account.path("charges").size()).as("%s: %s", id, account).isLessThanOrEqualTo(1);
      assertThat(List.of(account.path("paid").asInt(0), account.path("shipped").asInt(0)))
          .as(() -> id + ": " + account + client.history(id).toList())
          .containsOnly(expected);
    }
    assertThat(cancelled).as("cancellations that arrived in time").isGreaterThan(ORDERS / 12);
    assertThat(sum(ledger, "lostReplies")).isPositive();
    assertThat(sum(ledger, "timedOutCalls")).isPositive();
  }

  private static int sum(JsonNode ledger, String field) {
    return ledger.findValues(field).stream().mapToInt(JsonNode::asInt).sum();
  }

  private void startServices() throws IOException {
    for (String name : List.of("Fulfilment.java", "Shipment.java")) {
      String source = Files.readString(EXAMPLE.resolve(name));
      assertThat(source).containsOnlyOnce("(timeout = ").doesNotContain("@Retry");
      Files.writeString(
          directory.resolve(name),
          source.replace("(timeout = ", "(" + SHORT_RETRIES + ", timeout = "));
    }
    assertThat(
            ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                    System.out,
                    System.err,
                    "-cp",
                    ChildJvm.CLASS_PATH,
                    "-d",
                    directory.toString(),
                    directory.resolve("Fulfilment.java").toString(),
                    directory.resolve("Shipment.java").toString()))
        .isZero();
    String timeoutSeconds =
        Pattern.compile("timeout = \"(\\d+)s\"")
            .matcher(Files.readString(EXAMPLE.resolve("Fulfilment.java")))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    startJava("bank", DrillBank.class, bank, control, Long.parseLong(timeoutSeconds) * 1_000);
    String peers =
        nodes.stream()
            .map(node -> node.name() + "=" + node.address())
            .collect(Collectors.joining(","));
    for (Node node : nodes) {
      startJava(
          node.name(),
          DrillShop.class,
          node.name(),
          node.address(),
          peers,
          directory.resolve(node.name()),
          node.console(),
          node.metrics(),
          bank,
          control);
    }
    Path configuration =
        Files.writeString(
            directory.resolve("prometheus.yaml"),
            """
            global: {scrape_interval: 10s, evaluation_interval: 5s}
            rule_files: ['%s']
            scrape_configs: [{job_name: shop, static_configs: [{targets: %s}]}]
            """
                .formatted(
                    ROOT.resolve("docs/monitoring/alerts.yaml").toAbsolutePath(),
                    nodes.stream().map(node -> "'127.0.0.1:" + node.metrics() + "'").toList()));
    start(
        "prometheus",
        List.of(
            "prometheus",
            "--config.file=" + configuration,
            "--storage.tsdb.path=" + directory.resolve("series"),
            "--web.listen-address=127.0.0.1:" + prometheus));
  }

  private void startJava(String name, Class<?> main, Object... arguments) throws IOException {
    start(
        name,
        ChildJvm.command(
            ChildJvm.quickStartFlags(384),
            directory + File.pathSeparator + ChildJvm.CLASS_PATH,
            main.getName(),
            Stream.of(arguments).map(Object::toString).toList()));
  }

  private void start(String name, List<String> command) throws IOException {
    processes.put(
        name,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile())
            .start());
  }
}
