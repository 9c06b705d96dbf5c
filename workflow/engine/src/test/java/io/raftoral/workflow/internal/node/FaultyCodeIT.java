package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.FaultyCodeNode.FAULTY;
import static io.raftoral.workflow.internal.node.FaultyCodeNode.QUICK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowHandle;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Application code that never returns, on real processes with two carrier threads and 256 MiB of
 * heap each.
 */
@Isolated
@Timeout(300)
class FaultyCodeIT {
  /**
   * The number of CPU-bound threads that starve a node. The node adds carrier threads to
   * compensate, but would need minutes to add this many.
   */
  private static final int SPINNING_THREADS = 20;

  @TempDir private Path directory;
  private final Map<String, String> peers = new TreeMap<>();
  private final Map<String, NodeProcess> nodes = new TreeMap<>();
  private @Nullable RaftoralClient client;
  private boolean everyNode;
  private int quickRuns;

  private final class NodeProcess {
    private final Process process;
    private final BufferedReader output;
    private final Writer input;

    NodeProcess(String name) throws IOException {
      process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx256m",
                  "-XX:+ExitOnOutOfMemoryError",
                  "-XX:+UseSerialGC",
                  "-XX:TieredStopAtLevel=1",
                  "-XX:ActiveProcessorCount=2",
                  "--enable-native-access=ALL-UNNAMED",
                  "--sun-misc-unsafe-memory-access=allow",
                  "-cp",
                  System.getProperty("java.class.path"),
                  FaultyCodeNode.class.getName(),
                  name,
                  peers.get(name),
                  peers.entrySet().stream().map(Object::toString).collect(Collectors.joining(",")),
                  directory.resolve(name).toString(),
                  String.valueOf(everyNode))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      output = process.inputReader();
      input = process.outputWriter();
    }

    String sendCommand(String command) {
      try {
        input.write(command + "\n");
        input.flush();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
          if (line.startsWith(FaultyCodeNode.REPLY)) {
            return line.substring(FaultyCodeNode.REPLY.length());
          }
        }
        throw new AssertionError("the node has ended");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    int spinning() {
      return Integer.parseInt(sendCommand("spinning"));
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(90));
  }

  private RaftoralClient client() {
    return Objects.requireNonNull(client);
  }

  private NodeProcess node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private void start(int size, boolean everyNodeOwns) throws IOException {
    everyNode = everyNodeOwns;
    FreePorts.find(size).forEach(port -> peers.put("n" + (peers.size() + 1), "127.0.0.1:" + port));
    for (String name : peers.keySet()) {
      nodes.put(name, new NodeProcess(name));
    }
    nodes.values().forEach(node -> assertThat(node.sendCommand("problems")).isEqualTo("[]"));
    client = RaftoralClient.connect(ClientOptions.of(List.copyOf(peers.values())));
    await()
        .until(() ->
            statuses().stream().filter(node -> node.share() > 0.2).count()
                == (everyNodeOwns ? size : 1));
    assertOtherWorkContinues();
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (NodeProcess node : nodes.values()) {
      node.process.destroyForcibly().waitFor();
    }
    if (client != null) {
      client.close();
    }
  }

  private void restart(String name) throws IOException, InterruptedException {
    node(name).input.close();
    assertThat(node(name).process.waitFor()).isZero();
    nodes.put(name, new NodeProcess(name));
    assertThat(node(name).sendCommand("problems")).isEqualTo("[]");
  }

  private List<NodeStatus> statuses() {
    return client().clusterStatus(false).nodes();
  }

  private NodeStatus status(String name) {
    return statuses().stream().filter(node -> node.node().equals(name)).findFirst().orElseThrow();
  }

  private void assertOtherWorkContinues() {
    List<WorkflowHandle<Integer>> runs =
        IntStream.range(0, 6)
            .mapToObj(_ -> client().start(QUICK, "quick" + quickRuns++, 1))
            .toList();
    assertThat(runs).allSatisfy(run -> assertThat(run.result()).isEqualTo(2));
  }

  private List<WorkflowHandle<String>> startFaulty(String loopLocation, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> client().start(FAULTY, loopLocation + i, loopLocation))
        .toList();
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void endlessLoopsStopNoOtherWorkAndAreReportedUntilTheNodeRestarts(boolean everyNodeOwns)
      throws Exception {
    start(3, everyNodeOwns);
    List<WorkflowHandle<String>> loops = startFaulty("code", 2);
    await().until(() -> nodes.values().stream().allMatch(node -> node.spinning() >= 2));
    assertOtherWorkContinues();

    loops.forEach(loop -> loop.terminate("it loops"));
    await()
        .untilAsserted(() ->
            assertThat(statuses())
                .allSatisfy(node ->
                    assertThat(node.warnings())
                        .anyMatch(warning -> warning.contains("leaked threads"))));
    assertThat(node("n1").sendCommand("problems"))
        .contains("leaked-threads", "FaultyCodeNode.java");
    assertThat(node("n1").sendCommand("available")).isEqualTo("true");
    assertOtherWorkContinues();

    restart("n1");
    assertOtherWorkContinues();
    assertThat(node("n1").spinning()).isZero();
  }

  @Test
  void runsCanBeTerminatedOnANodeThatTheirLoopsHaveStarved() throws Exception {
    start(1, false);
    List<WorkflowHandle<String>> loops = startFaulty("code", SPINNING_THREADS);
    await().until(() -> node("n1").sendCommand("available").equals("false"));
    assertThat(node("n1").sendCommand("problems"))
        .contains("carriers-starved", "held by workflow code");

    loops.forEach(loop -> loop.terminate("it loops"));
    restart("n1");
    assertOtherWorkContinues();
    assertThat(node("n1").spinning()).isZero();
  }

  @Test
  void loopsInEveryOtherPartOfAWorkflowAreContainedToo() throws Exception {
    start(1, false);
    NodeProcess node = node("n1");
    for (String loopLocation :
        List.of(
            "branch",
            "condition",
            "computation",
            "serializer",
            "handler",
            "validator",
            "variable",
            "interceptor")) {
      node.sendCommand("trap");
      List<WorkflowHandle<String>> loops = startFaulty(loopLocation, 2);
      List<Thread> updates = new ArrayList<>();
      for (WorkflowHandle<String> loop : loops) {
        if (loopLocation.equals("handler")) {
          loop.signal("go", "");
        } else if (loopLocation.equals("validator")) {
          updates.add(
              Thread.ofPlatform()
                  .start(() ->
                      assertThatThrownBy(() -> loop.update("go", String.class, "")).isNotNull()));
        }
      }
      await().alias(loopLocation).until(() -> node.spinning() >= 2);
      assertOtherWorkContinues();
      assertThat(loops.getFirst().describe().summary().endedAt()).isNull();
      loops.forEach(loop -> loop.terminate("it loops"));
      await()
          .alias(loopLocation)
          .until(() -> node.sendCommand("problems").contains("leaked-threads"));
      node.sendCommand("release");
      await()
          .alias(loopLocation)
          .until(() -> node.sendCommand("problems").equals("[]") && node.spinning() == 0);
      for (Thread update : updates) {
        update.join();
      }
    }
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void aLoopingQueryFailsWithoutRetriesAndHoldsOneThread(boolean everyNodeOwns) throws Exception {
    start(3, everyNodeOwns);
    WorkflowHandle<Integer> run = client().start(QUICK, "queried", 1);
    assertThatThrownBy(() -> run.query("loops", String.class))
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isFalse())
        .hasMessageContaining("timed out");
    assertThat(nodes.values().stream().mapToInt(NodeProcess::spinning).sum()).isEqualTo(1);
    await()
        .until(() ->
            statuses().stream()
                .flatMap(node -> node.warnings().stream())
                .anyMatch(warning -> warning.contains("\"loops\"")));
    assertThat(run.query("fine", String.class)).isEqualTo("fine");
    assertOtherWorkContinues();
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void aNodeStarvedByHostThreadsReportsStarvationThenHandsOffItsRunsAndRecovers(
      boolean everyNodeOwns) throws Exception {
    start(3, everyNodeOwns);
    String name = statuses().stream().filter(NodeStatus::active).findFirst().orElseThrow().node();
    for (int i = 0; i < SPINNING_THREADS; i++) {
      node(name).sendCommand("hog");
    }
    await().until(() -> node(name).sendCommand("available").equals("false"));
    assertThat(node(name).sendCommand("problems")).contains("carriers-starved", "host-hog");
    await().until(() -> status(name).reachable() && status(name).share() == 0);
    assertOtherWorkContinues();

    node(name).sendCommand("release");
    await()
        .until(() ->
            node(name).sendCommand("problems").equals("[]")
                && (!everyNodeOwns || status(name).share() > 0.2));
    assertOtherWorkContinues();
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void cpuBoundEffectsAreReportedAndProbesDoNotFillTheHeap(boolean everyNodeOwns) throws Exception {
    start(1, everyNodeOwns);
    NodeProcess node = node("n1");
    List<WorkflowHandle<String>> effects = startFaulty("effect", SPINNING_THREADS);
    await().until(() -> node.sendCommand("available").equals("false"));
    assertThat(node.sendCommand("problems")).contains("carriers-starved", "side effects");
    await()
        .during(Duration.ofSeconds(3))
        .until(() -> Integer.parseInt(node.sendCommand("queued")) < 20_000);

    node.sendCommand("release");
    assertThat(effects).allSatisfy(effect -> assertThat(effect.result()).isEqualTo("released"));
    await().until(() -> node.sendCommand("problems").equals("[]"));
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void cpuBoundEffectsOnPlatformThreadsLeaveTheCarriersFree(boolean everyNodeOwns)
      throws Exception {
    start(1, everyNodeOwns);
    NodeProcess node = node("n1");
    List<WorkflowHandle<String>> effects = startFaulty("platform", SPINNING_THREADS);
    await().until(() -> node.spinning() == 8);
    assertOtherWorkContinues();
    assertThat(node.spinning()).isEqualTo(8);
    assertThat(node.sendCommand("problems")).isEqualTo("[]");

    node.sendCommand("release");
    assertThat(effects).allSatisfy(effect -> assertThat(effect.result()).isEqualTo("released"));
  }
}
