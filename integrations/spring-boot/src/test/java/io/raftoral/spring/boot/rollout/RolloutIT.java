package io.raftoral.spring.boot.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests rolling deployments of three {@link Shop} processes under load. As in a Kubernetes
 * StatefulSet, each process is replaced only after the previous one is ready.
 */
class RolloutIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);

  /** An order that takes longer than this has stalled. */
  private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(20);

  private static final int WAITING_ORDERS = 18;
  private static final int CUSTOMERS = 4;
  private static final String READINESS = "readinessStateHealthIndicator";

  /** The meters behind the alerts that a deployment can cause. */
  private static final List<String> ALERTING_METERS =
      List.of(
          "raftoral.replay.regressions",
          "raftoral.replay.blocked",
          "raftoral.engine.divergences",
          "raftoral.engine.runs.blocked");

  private static final WorkflowType<String, String> CHECKOUT =
      WorkflowType.of("Checkout", 1, String.class, String.class, (_, order) -> order);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private final List<String> addresses =
      FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Map<Integer, Process> processes = new TreeMap<>();
  private final ScheduledExecutorService customers = Executors.newScheduledThreadPool(CUSTOMERS);
  private final AtomicInteger startedOrders = new AtomicInteger();
  private final AtomicInteger completedOrders = new AtomicInteger();
  private final AtomicLong slowestMs = new AtomicLong();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private String owners = "";

  @AfterEach
  void stopEverything() {
    customers.shutdownNow();
    processes.values().forEach(Process::destroyForcibly);
  }

  @ParameterizedTest
  @ValueSource(strings = {"every-node", "leader"})
  void anIncompatibleBuildStopsAtTheFirstNodeAndACompatibleOneRollsThrough(String mode)
      throws Exception {
    owners = mode;
    for (int node = 1; node <= 3; node++) {
      start(node, "first");
    }
    processes.keySet().forEach(this::awaitReady);
    try (RaftoralClient client =
        RaftoralClient.connect(ClientOptions.of(addresses).withTimeout(ORDER_TIMEOUT))) {
      List<WorkflowHandle<String>> waiting =
          IntStream.range(0, WAITING_ORDERS)
              .mapToObj(i -> client.start(CHECKOUT, "waiting-" + i, "waiting-" + i))
              .toList();
      for (int i = 0; i < CUSTOMERS; i++) {
        var _ =
            customers.scheduleWithFixedDelay(() -> order(client), 0, 100, TimeUnit.MILLISECONDS);
      }
      await()
          .atMost(MAX_WAIT)
          .until(() ->
              client.replicas(waiting.getLast().id()).getLast().state() == RunReplica.State.ASLEEP);

      deployIncompatibleCanary(client);
      deploy(3, "first");
      awaitReady(3);
      for (int node = 3; node >= 1; node--) {
        deployCompatible(client, node);
      }

      customers.shutdown();
      assertThat(customers.awaitTermination(MAX_WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      waiting.forEach(order -> order.signal("delivered", "yes"));
      waiting.forEach(order -> assertThat(order.result()).isEqualTo("yes"));
      assertNoAlerts();
      assertThat(statusOfAllNodes(client))
          .allMatch(node -> node.warnings().isEmpty() && node.openRuns() == 0);
    }
    List<String> ledger = Files.readAllLines(directory.resolve("ledger"));
    assertThat(failures).isEmpty();
    assertThat(completedOrders).hasValue(startedOrders.get());
    assertThat(ledger)
        .noneMatch(line -> line.contains(" refund ") || line.startsWith("incompatible "));
    assertThat(ledger)
        .anyMatch(line -> line.startsWith("compatible screen order-"))
        .noneMatch(line -> line.contains("screen waiting-"));
    System.out.println(
        "owners="
            + mode
            + ": "
            + completedOrders
            + " orders, the slowest took "
            + slowestMs
            + " ms");
  }

  private void deployIncompatibleCanary(RaftoralClient client) throws Exception {
    deploy(3, "incompatible");
    await().atMost(MAX_WAIT).until(() -> meter(3, "raftoral.replay.regressions") >= WAITING_ORDERS);
    awaitOrders(200);
    assertThat(readStatus(3, READINESS)).isEqualTo("OUT_OF_SERVICE");
    assertThat(readStatus(3, "livenessStateHealthIndicator")).isEqualTo("UP");
    assertThat(meter(3, "raftoral.replay.gated")).isEqualTo(1);
    NodeStatus canary = statusOfAllNodes(client).getLast();
    assertThat(canary.share()).isZero();
    assertThat(canary.warnings())
        .anyMatch(
            warning -> warning.contains("accept-build n3") && warning.contains("Checkout.java"));
  }

  private void deployCompatible(RaftoralClient client, int node) throws Exception {
    deploy(node, "compatible");
    awaitReady(node);
    awaitOrders(50);
    assertNoAlerts();
    BuildStatus build = Objects.requireNonNull(statusOfAllNodes(client).get(node - 1).build());
    assertThat(build.replayCheck()).isEqualTo(BuildStatus.PASSED);
    assertThat(build.checkedRuns()).isGreaterThanOrEqualTo(WAITING_ORDERS);
    assertThat(build.pendingMarkers()).hasSize(node == 1 ? 0 : 1);
  }

  /**
   * Polls the cluster status until all nodes are reachable. A node that takes a second to respond,
   * as a cold JVM may, is listed as unreachable.
   */
  private static List<NodeStatus> statusOfAllNodes(RaftoralClient client) {
    return await()
        .atMost(MAX_WAIT)
        .until(
            () -> client.clusterStatus().nodes(),
            nodes -> nodes.stream().allMatch(NodeStatus::reachable));
  }

  private void assertNoAlerts() throws IOException {
    for (int node : processes.keySet()) {
      for (String name : ALERTING_METERS) {
        assertThat(meter(node, name)).as("%s on n%s", name, node).isZero();
      }
      assertThat(readStatus(node, "raftoralHealthIndicator")).isEqualTo("UP");
    }
  }

  private void order(RaftoralClient client) {
    String id = "order-" + startedOrders.incrementAndGet();
    long beganNanos = System.nanoTime();
    try {
      WorkflowHandle<String> order = client.start(CHECKOUT, id, id);
      order.signal("delivered", id);
      assertThat(order.result(ORDER_TIMEOUT)).isEqualTo(id);
      completedOrders.incrementAndGet();
      slowestMs.accumulateAndGet(
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos), Math::max);
    } catch (RuntimeException | AssertionError e) {
      failures.add(e);
    }
  }

  private void awaitOrders(int count) {
    int target = completedOrders.get() + count;
    await().atMost(MAX_WAIT).until(() -> completedOrders.get() >= target || !failures.isEmpty());
    assertThat(failures).isEmpty();
  }

  private void deploy(int node, String build) throws IOException, InterruptedException {
    process(node).getOutputStream().close();
    assertThat(process(node).waitFor(MAX_WAIT)).as("n%s has shut down", node).isTrue();
    start(node, build);
  }

  private void start(int node, String build) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "--enable-native-access=ALL-UNNAMED"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Shop.class.getName()));
    IntStream.range(0, 3)
        .forEach(i -> command.add("--raftoral.peers.n" + (i + 1) + "=" + addresses.get(i)));
    Map.of(
            "spring.application.name",
            "shop",
            "raftoral.node",
            "n" + node,
            "raftoral.data-dir",
            directory.resolve("n" + node),
            "raftoral.owners",
            owners,
            "raftoral.replay-check",
            "enforce",
            "raftoral.workflows.packages",
            Shop.class.getPackageName() + "." + build,
            "shop.ledger",
            directory.resolve("ledger"),
            "shop.build",
            build)
        .forEach((name, value) -> command.add("--" + name + "=" + value));
    ProcessBuilder.Redirect log =
        ProcessBuilder.Redirect.appendTo(directory.resolve("n" + node + ".log").toFile());
    processes.put(node, new ProcessBuilder(command).redirectError(log).start());
  }

  private Process process(int node) {
    return Objects.requireNonNull(processes.get(node));
  }

  private void awaitReady(int node) {
    await().atMost(MAX_WAIT).until(() -> readStatus(node, READINESS).equals("UP"));
  }

  private double meter(int node, String name) throws IOException {
    return Double.parseDouble(readStatus(node, name));
  }

  private String readStatus(int node, String name) throws IOException {
    process(node).outputWriter(StandardCharsets.UTF_8).append(name).append('\n').flush();
    String response = process(node).inputReader(StandardCharsets.UTF_8).readLine();
    return Objects.requireNonNull(
        response, () -> "n" + node + " has exited; its log is in " + directory);
  }
}
