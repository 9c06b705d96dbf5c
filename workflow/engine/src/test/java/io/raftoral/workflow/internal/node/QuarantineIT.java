package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a run that repeatedly crashes its node is quarantined, while other runs complete. The
 * nodes are processes with a capped heap, and a supervisor restarts them after each crash.
 */
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class QuarantineIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);
  private static final int INNOCENT_RUNS = 6;
  private static final int MAX_CRASHES_PER_NODE = 5;

  @TempDir Path directory;

  private final ScheduledExecutorService supervisor = Executors.newSingleThreadScheduledExecutor();

  // Guarded by this.
  private final List<Process> processes = new ArrayList<>();
  private List<String> addresses = List.of();
  private String owners = "leader";
  private List<Integer> nodesInSafeMode = List.of();
  private int crashes;

  /**
   * Returns a workflow whose input selects its behaviour. "allocate", "halt" and "exit" crash the
   * process unless the file {@code fixed} exists, and "slow" waits until the file {@code service}
   * exists.
   */
  static WorkflowType<String, String> type(Path directory) {
    return WorkflowType.of(
        "work", 1, String.class, String.class, (context, kind) -> run(context, kind, directory));
  }

  private static String run(WorkflowContext context, String kind, Path directory) {
    List<byte[]> allocations = new ArrayList<>();
    while (kind.equals("allocate") && !Files.exists(directory.resolve("fixed"))) {
      allocations.add(new byte[1 << 20]);
    }
    return context
        .sideEffect("call", String.class, _ -> call(kind, directory) + allocations.size())
        .withTimeout(Duration.ofMinutes(10))
        .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(100)))
        .call();
  }

  @SuppressWarnings("SystemExitOutsideMain")
  private static String call(String kind, Path directory) throws InterruptedException {
    boolean harmful = !Files.exists(directory.resolve("fixed"));
    if (harmful && kind.equals("halt")) {
      Runtime.getRuntime().halt(1);
    } else if (harmful && kind.equals("exit")) {
      System.exit(1);
    }
    while (kind.equals("slow") && !Files.exists(directory.resolve("service"))) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
    return "done ";
  }

  /**
   * Runs a node until its standard input ends. Arguments: name, address, peers, directory, owners,
   * safe mode.
   */
  static final class Node {
    private Node() {}

    public static void main(String[] args) throws IOException {
      Path directory = Path.of(args[3]);
      try (RaftoralNode node =
          Raftoral.node(args[0])
              .listen(args[1])
              .peers(args[2])
              .dataDir(directory.resolve(args[0]))
              .owners(args[4].equals("every-node") ? Owners.EVERY_NODE : Owners.LEADER)
              .safeMode(Boolean.parseBoolean(args[5]))
              .lint(LintPolicy.NONE)
              .register(type(directory))
              .start()) {
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        var _ = System.in.read();
      }
    }
  }

  @AfterEach
  void killNodes() throws InterruptedException {
    supervisor.shutdown();
    assertThat(supervisor.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  @Test
  void codeThatAllocatesIsQuarantinedWhenTheLeaderOwnsAllRuns() throws Exception {
    quarantineAndRelease(3, "leader", "allocate");
  }

  @Test
  void codeThatAllocatesIsQuarantinedWhenEveryNodeOwnsRuns() throws Exception {
    quarantineAndRelease(3, "every-node", "allocate");
  }

  @Test
  void anEffectThatHaltsIsQuarantinedWhenTheLeaderOwnsAllRuns() throws Exception {
    quarantineAndRelease(3, "leader", "halt");
  }

  @Test
  void anEffectThatHaltsIsQuarantinedWhenEveryNodeOwnsRuns() throws Exception {
    quarantineAndRelease(3, "every-node", "halt");
  }

  @Test
  void anEffectThatExitsThroughShutdownHooksIsQuarantined() throws Exception {
    quarantineAndRelease(1, "leader", "exit");
  }

  private void quarantineAndRelease(int nodes, String policy, String kind) throws Exception {
    startNodes(nodes, policy);
    try (RaftoralClient client = connect()) {
      IntStream.range(0, INNOCENT_RUNS)
          .forEach(i -> client.start(type(directory), "innocent-" + i, "slow"));
      client.start(type(directory), "poison", kind);
      await()
          .atMost(MAX_WAIT)
          .ignoreExceptions()
          .until(() -> String.valueOf(client.describe("poison").problem()).contains("quarantined"));

      Files.createFile(directory.resolve("service"));
      for (int i = 0; i < INNOCENT_RUNS; i++) {
        assertThat(client.handle("innocent-" + i, String.class).result(MAX_WAIT))
            .isEqualTo("done 0");
      }
      assertThat(crashes()).isBetween(3, MAX_CRASHES_PER_NODE * nodes);
      awaitAllUp(client);
      assertThat(warnings(client)).anyMatch(warning -> warning.contains("quarantined"));

      Files.createFile(directory.resolve("fixed"));
      await()
          .atMost(MAX_WAIT)
          .until(() ->
              !client.retry("poison").isEmpty()
                  && client.describe("poison").summary().status().ended());
      assertThat(client.handle("poison", String.class).result(MAX_WAIT)).isEqualTo("done 0");
      await()
          .atMost(MAX_WAIT)
          .until(() ->
              warnings(client).stream().noneMatch(warning -> warning.contains("quarantined")));
    }
  }

  @Test
  void safeModeLetsARunBeTerminatedWhenTheLeaderOwnsAllRuns() throws Exception {
    terminateInSafeMode("leader");
  }

  @Test
  void safeModeLetsARunBeTerminatedWhenEveryNodeOwnsRuns() throws Exception {
    terminateInSafeMode("every-node");
  }

  private void terminateInSafeMode(String policy) throws Exception {
    nodesInSafeMode = List.of(0, 1, 2);
    startNodes(3, policy);
    try (RaftoralClient client = connect()) {
      client.start(type(directory), "poison", "allocate");
      client.start(type(directory), "innocent", "quick");
      awaitAllUp(client);
      assertThat(warnings(client))
          .filteredOn(warning -> warning.startsWith("safe mode"))
          .hasSize(3);
      await()
          .atMost(MAX_WAIT)
          .until(() -> String.valueOf(client.describe("innocent").problem()).contains("safe mode"));
      client.handle("poison", String.class).terminate("it allocates without limit");

      // Kill a follower and restart it in normal mode, so that it recovers from its log. It must
      // then take over the runs from the nodes that stay in safe mode.
      int follower =
          IntStream.range(0, 3)
              .filter(i -> !client.clusterStatus().nodes().get(i).active())
              .findFirst()
              .orElseThrow();
      leaveSafeMode(follower);
      assertThat(client.handle("innocent", String.class).result(MAX_WAIT)).isEqualTo("done 0");
      assertThat(client.describe("poison").summary().status()).isEqualTo(RunStatus.TERMINATED);
      assertThat(crashes()).isZero();
    }
  }

  private synchronized void leaveSafeMode(int node) throws InterruptedException {
    nodesInSafeMode = nodesInSafeMode.stream().filter(other -> other != node).toList();
    processes.get(node).destroyForcibly().waitFor();
    processes.set(node, launch(node));
  }

  private static void awaitAllUp(RaftoralClient client) {
    await()
        .atMost(MAX_WAIT)
        .until(() -> client.clusterStatus().nodes().stream().allMatch(NodeStatus::reachable));
  }

  private static List<String> warnings(RaftoralClient client) {
    return client.clusterStatus().nodes().stream()
        .flatMap(node -> node.warnings().stream())
        .toList();
  }

  private synchronized RaftoralClient connect() {
    return RaftoralClient.connect(addresses, MAX_WAIT);
  }

  private synchronized int crashes() {
    return crashes;
  }

  private synchronized void startNodes(int nodes, String policy) {
    addresses = FreePorts.find(nodes).stream().map(port -> "127.0.0.1:" + port).toList();
    owners = policy;
    IntStream.range(0, nodes).forEach(node -> processes.add(launch(node)));
    var _ =
        supervisor.scheduleWithFixedDelay(this::restartDeadNodes, 0, 100, TimeUnit.MILLISECONDS);
  }

  private synchronized void restartDeadNodes() {
    for (int node = 0; node < processes.size(); node++) {
      if (!processes.get(node).isAlive()) {
        crashes++;
        processes.set(node, launch(node));
      }
    }
  }

  private Process launch(int node) {
    String peers =
        IntStream.range(0, addresses.size())
            .mapToObj(i -> "n" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    try {
      return new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-Xmx96m",
              "-XX:+ExitOnOutOfMemoryError",
              "-XX:+UseSerialGC",
              "-XX:TieredStopAtLevel=1",
              "--enable-native-access=ALL-UNNAMED",
              // A process that is killed does not delete the native libraries that it has unpacked.
              "-Djava.io.tmpdir=" + directory,
              "-cp",
              System.getProperty("java.class.path"),
              Node.class.getName(),
              "n" + node,
              addresses.get(node),
              peers,
              directory.toString(),
              owners,
              String.valueOf(nodesInSafeMode.contains(node)))
          .redirectErrorStream(true)
          .redirectOutput(
              ProcessBuilder.Redirect.appendTo(directory.resolve("n" + node + ".log").toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
