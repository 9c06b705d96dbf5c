package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowHandle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that client load, pauses and partial partitions abort no long-running side effect. The
 * cluster has three processes with 256 MiB of heap, two carrier threads and the default election
 * timeout. Failover times are printed here, and asserted in virtual time by {@code
 * GracePeriodTest}.
 */
@Isolated
class NeedlessAbortsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /**
   * A side effect that has run for this long gets a grace period: it is not aborted at once when
   * its node becomes unresponsive. See docs/failover.md.
   */
  private static final Duration LONG_RUNNING = Duration.ofMillis(1_500);

  /** How long to watch for aborts after a fault. It is longer than the grace period. */
  private static final Duration OBSERVATION_TIME = Duration.ofSeconds(4);

  private static final int EFFECTS = 30;
  private static final int HEAP_MB = 256;

  @TempDir Path directory;

  private NodeProcesses cluster;
  private final List<AutoCloseable> resources = new ArrayList<>();

  @BeforeEach
  void prepareCluster() {
    cluster = closedLater(new NodeProcesses(directory, HEAP_MB));
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : resources.reversed()) {
      each.close();
    }
  }

  /**
   * With {@code proxied}, nodes reach each other through proxies that outlive them, as sidecars do.
   */
  private RaftoralClient startCluster(String owners, boolean proxied)
      throws IOException, InterruptedException {
    if (proxied) {
      cluster = closedLater(NodeProcesses.withLinks(directory, HEAP_MB));
    }
    List<String> flags = new ArrayList<>(ChildJvm.quickStartFlags(HEAP_MB));
    flags.add("-Djdk.virtualThreadScheduler.parallelism=2");
    for (String name : NodeProcesses.NAMES) {
      List<String> arguments = NodeArguments.of(cluster, name, Owners.of(owners));
      cluster.launch(
          name,
          ChildJvm.command(flags, ChildJvm.CLASS_PATH, LongEffectsNode.class.getName(), arguments));
    }
    cluster.awaitReady(cluster.names());
    RaftoralClient client = connect(cluster.names().stream().map(cluster::address).toList());
    boolean everyNodeOwnsRuns = Owners.of(owners).equals(Owners.EVERY_NODE);
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() ->
            client.clusterStatus().nodes().stream()
                .allMatch(node -> isReady(node, everyNodeOwnsRuns)));
    return client;
  }

  private static boolean isReady(NodeStatus node, boolean everyNodeOwnsRuns) {
    return node.reachable()
        && node.leader() != null
        && !node.role().equals("learner")
        && (!everyNodeOwnsRuns || node.share() > 0.25);
  }

  private <T extends AutoCloseable> T closedLater(T resource) {
    resources.add(resource);
    return resource;
  }

  private RaftoralClient connect(List<String> nodes) {
    return closedLater(RaftoralClient.connect(ClientOptions.of(nodes).withTimeout(TIMEOUT)));
  }

  private static List<String> nodes(RaftoralClient client, String role) {
    return await()
        .atMost(TIMEOUT)
        .until(
            () ->
                client.clusterStatus().nodes().stream()
                    .filter(node -> node.role().equals(role))
                    .map(NodeStatus::node)
                    .toList(),
            found -> !found.isEmpty());
  }

  private static long count(ChildProcess process, String line) {
    return process.output().lines().filter(each -> each.startsWith(line)).count();
  }

  private long count(String line) {
    return cluster.names().stream()
        .map(cluster::process)
        .mapToLong(process -> count(process, line))
        .sum();
  }

  private List<WorkflowHandle<String>> startLongEffects(
      RaftoralClient client, Delivery... deliveries) {
    List<WorkflowHandle<String>> runs =
        IntStream.range(0, EFFECTS)
            .mapToObj(i ->
                client.start(
                    LongEffectsNode.LONG, "long-" + i, deliveries[i % deliveries.length].name()))
            .toList();
    await().atMost(TIMEOUT).during(LONG_RUNNING).until(() -> count("effect started") >= EFFECTS);
    return runs;
  }

  private void assertNoAborts(String after) {
    await()
        .alias("no effect is interrupted or repeated after " + after)
        .during(OBSERVATION_TIME)
        .atMost(TIMEOUT)
        .failFast(() ->
            assertThat(count("effect interrupted"))
                .as("interrupted after %s:%n%s", after, logs())
                .isZero())
        .until(() -> count("effect started") == EFFECTS);
  }

  private String logs() {
    return cluster.names().stream()
        .map(cluster::process)
        .flatMap(process -> process.output().lines())
        .filter(line -> !line.startsWith("effect "))
        .collect(Collectors.joining("\n"));
  }

  private void assertAllComplete(List<WorkflowHandle<String>> runs) throws IOException {
    Files.createFile(directory.resolve("release"));
    assertThat(runs).allSatisfy(run -> assertThat(run.result(TIMEOUT)).isEqualTo("done"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"every-node", "leader"})
  void aBurstOfStartsAbortsNoEffect(String owners) throws Exception {
    RaftoralClient client = startCluster(owners, false);
    List<WorkflowHandle<String>> runs = startLongEffects(client, Delivery.values());
    String follower = nodes(client, "follower").getFirst();

    Files.createFile(directory.resolve("burst-" + follower));
    await().atMost(TIMEOUT).until(() -> count("burst ended") == 1);

    assertNoAborts("the burst");
    assertAllComplete(runs);
  }

  @ParameterizedTest
  @ValueSource(strings = {"every-node", "leader"})
  void aPauseOfTwoSecondsAbortsNoEffect(String owners) throws Exception {
    RaftoralClient client = startCluster(owners, false);
    List<WorkflowHandle<String>> runs = startLongEffects(client, Delivery.values());

    for (String role : List.of("leader", "follower")) {
      ChildProcess paused = cluster.process(nodes(client, role).getFirst());
      paused.freeze(true);
      Thread.sleep(PAUSE); // The fault itself.
      paused.freeze(false);
      assertNoAborts("a pause of the " + role);
    }

    assertAllComplete(runs);
  }

  @ParameterizedTest
  @CsvSource({
    "every-node,leader,false",
    "every-node,follower,false",
    "leader,leader,false",
    "every-node,leader,true",
    "leader,leader,true"
  })
  void onlyTheEffectsOfAKilledNodeAreRepeated(String owners, String role, boolean proxied)
      throws Exception {
    RaftoralClient client = startCluster(owners, proxied);
    List<WorkflowHandle<String>> runs = startLongEffects(client, Delivery.AT_LEAST_ONCE);
    ChildProcess killed = cluster.process(nodes(client, role).getFirst());
    long lostEffects = count(killed, "effect started");
    assertThat(lostEffects).isPositive();

    long killedNanos = System.nanoTime();
    killed.kill();
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> count("effect started") == EFFECTS + lostEffects);
    System.out.printf(
        "failover: owners %s, %s killed, proxied %s: %d ms%n",
        owners, role, proxied, Duration.ofNanos(System.nanoTime() - killedNanos).toMillis());

    assertAllComplete(runs);
    assertThat(count("effect interrupted")).isZero();
  }

  @Test
  void startsSucceedWhileTheTwoFollowersArePartitioned() throws Exception {
    List<String> followers = nodes(startCluster("every-node", true), "follower");
    // A client follows the hint to the leader after its first response, so each start gets a new
    // one.
    List<String> firstFollower = List.of(cluster.address(followers.getFirst()));

    cluster.cuts().separate(followers.getFirst(), followers.getLast());
    for (int i = 0; i < 24; i++) {
      try (RaftoralClient client =
          RaftoralClient.connect(
              ClientOptions.of(firstFollower).withTimeout(Duration.ofSeconds(4)))) {
        var _ = client.start(LongEffectsNode.LONG, "long-" + i, Delivery.AT_MOST_ONCE.name());
      }
    }

    await().atMost(TIMEOUT).until(() -> count("effect started") == 24);
    assertThat(count(cluster.process(followers.getLast()), "effect started")).isPositive();
    assertThat(count("effect interrupted")).isZero();
  }
}
