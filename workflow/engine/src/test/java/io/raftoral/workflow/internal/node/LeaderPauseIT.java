package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.TestCluster.MAX_WAIT;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Freezes and kills the leader of three processes just after side effects have started. */
@Isolated
@Timeout(300)
class LeaderPauseIT {
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** An effect that appends its start and any interruption to the file {@code ledger}. */
  record Call(String ledger, long durationMs, boolean limited) {}

  private static final WorkflowType<Call, String> CALL =
      WorkflowType.of(
          "call",
          1,
          Call.class,
          String.class,
          (context, call) -> {
            var effect =
                context
                    .sideEffect("call", String.class, on -> execute(call, on.node()))
                    .withTimeout(Duration.ofMinutes(10));
            return (call.limited() ? effect.withLimit("bank") : effect).call();
          });

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private final Map<String, ChildJvm> nodes = new TreeMap<>();

  private static String execute(Call call, String node) throws IOException, InterruptedException {
    Files.writeString(Path.of(call.ledger()), "started " + node + "\n", APPEND);
    try {
      Thread.sleep(call.durationMs());
      return node;
    } catch (InterruptedException e) {
      Files.writeString(Path.of(call.ledger()), "interrupted " + node + "\n", APPEND);
      throw e;
    }
  }

  /** Runs a node until its standard input is closed. */
  public static void main(String[] args) throws IOException {
    try (RaftoralNode _ =
        Raftoral.node(args[0])
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of(args[3]))
            .owners(Owners.EVERY_NODE)
            .lint(LintPolicy.NONE)
            .register(CALL)
            .start()) {
      System.out.println("node is up");
      var _ = System.in.read();
    }
  }

  @AfterEach
  void killNodes() {
    nodes.values().forEach(ChildJvm::kill);
  }

  @Test
  void effectsAndQueuesSurviveAPauseAndMoveAfterAKill() throws Exception {
    try (RaftoralClient client = startCluster()) {
      client.queues().put("bank", QueueLimits.atMost(4));
      var _ = balancedLeader(client);
      awaitResults(start(client, "warm-up", 30, 0, false));

      String leader = balancedLeader(client);
      var runs = start(client, "plain", 30, 4_000, false);
      awaitStarts("plain", 30);
      pause(leader);
      awaitResults(runs);
      assertThat(ledger("plain"))
          .filteredOn(line -> line.startsWith("interrupted"))
          .isSubsetOf("interrupted " + leader);

      leader = balancedLeader(client);
      runs = start(client, "queued", 12, 2_500, true);
      awaitStarts("queued", 4);
      pause(leader);
      awaitResults(runs);
      assertThat(ledger("queued")).hasSize(12).allMatch(line -> line.startsWith("started"));

      leader = balancedLeader(client);
      runs = start(client, "killed", 30, 2_000, false);
      awaitStarts("killed", 30);
      long killedNanos = System.nanoTime();
      node(leader).kill();
      awaitStarts("killed", 31);
      System.out.println("failover: " + Duration.ofNanos(System.nanoTime() - killedNanos));
      awaitResults(runs);
      assertThat(ledger("killed")).allMatch(line -> line.startsWith("started"));
    }
  }

  private RaftoralClient startCluster() throws IOException {
    Map<String, String> peers = new TreeMap<>();
    FreePorts.find(3).forEach(port -> peers.put("n" + (peers.size() + 1), "127.0.0.1:" + port));
    String all = peers.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    for (var peer : peers.entrySet()) {
      String name = peer.getKey();
      nodes.put(
          name,
          new ChildJvm(
              directory.resolve(name + ".log"),
              256,
              LeaderPauseIT.class,
              name,
              peer.getValue(),
              all,
              directory.resolve(name).toString()));
    }
    for (ChildJvm node : nodes.values()) {
      node.awaitOutput("node is up");
    }
    return RaftoralClient.connect(ClientOptions.of(List.copyOf(peers.values())));
  }

  private ChildJvm node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  /** Waits until every node owns its share, and returns the leader. */
  private static String balancedLeader(RaftoralClient client) {
    List<NodeStatus> all =
        await()
            .atMost(MAX_WAIT)
            .until(
                () -> client.clusterStatus(false).nodes(),
                statuses -> statuses.stream().allMatch(node -> node.share() > 0.3));
    return Objects.requireNonNull(all.getFirst().leader());
  }

  private void pause(String name) throws IOException, InterruptedException {
    node(name).freeze();
    Thread.sleep(PAUSE);
    node(name).resume();
  }

  private List<CompletableFuture<WorkflowHandle<String>>> start(
      RaftoralClient client, String phase, int count, long durationMs, boolean limited)
      throws IOException {
    Call call =
        new Call(Files.createFile(directory.resolve(phase)).toString(), durationMs, limited);
    return IntStream.range(0, count)
        .mapToObj(i -> client.startAsync(CALL, phase + i, call))
        .toList();
  }

  private List<String> ledger(String phase) throws IOException {
    return Files.readAllLines(directory.resolve(phase));
  }

  private void awaitStarts(String phase, int count) {
    await()
        .atMost(MAX_WAIT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> ledger(phase).size() >= count);
  }

  private static void awaitResults(List<CompletableFuture<WorkflowHandle<String>>> runs) {
    runs.forEach(run -> assertThat(run.join().result(MAX_WAIT)).startsWith("n"));
  }
}
