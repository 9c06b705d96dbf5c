package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.TestCluster.MAX_WAIT;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Owners;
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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A burst of starts interrupts no side effect on three cold processes with 256 MiB heaps. */
@Isolated
@Timeout(600)
class BurstIT {
  private static final int LONG_EFFECTS = 30;
  private static final int STARTS = 12_000;

  /** Runs an effect until the ledger, to which it adds a line, is deleted. */
  private static final WorkflowType<String, String> LONG =
      WorkflowType.of(
          "long",
          1,
          String.class,
          String.class,
          (context, ledger) ->
              context
                  .sideEffect("wait", String.class, _ -> awaitDeletion(Path.of(ledger)))
                  .withTimeout(Duration.ofMinutes(10))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call());

  private static final WorkflowType<String, String> SHORT =
      WorkflowType.of(
          "short",
          1,
          String.class,
          String.class,
          (context, input) ->
              context
                  .sideEffect("echo", String.class, _ -> input)
                  .withTimeout(Duration.ofMinutes(10))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call());

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private final List<ChildJvm> nodes = new ArrayList<>();

  private static String awaitDeletion(Path ledger) throws IOException, InterruptedException {
    // By then, the effect has its grace period.
    Thread.sleep(1_000);
    Files.writeString(ledger, "running\n", APPEND);
    while (Files.exists(ledger)) {
      Thread.sleep(500);
    }
    return "done";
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
            .register(LONG)
            .register(SHORT)
            .start()) {
      System.out.println("node is up");
      var _ = System.in.read();
    }
  }

  @AfterEach
  void killNodes() {
    nodes.forEach(ChildJvm::kill);
  }

  @Test
  void everyAtMostOnceEffectKeepsItsOutcome() throws IOException {
    Path ledger = Files.createFile(directory.resolve("ledger"));
    try (RaftoralClient client = startCluster()) {
      await()
          .atMost(MAX_WAIT)
          .until(() ->
              client.clusterStatus(false).nodes().stream().allMatch(node -> node.share() > 0.3));
      List<WorkflowHandle<String>> running =
          startAtOnce(client, LONG, LONG_EFFECTS, ledger.toString());
      await().atMost(MAX_WAIT).until(() -> Files.readAllLines(ledger).size() == LONG_EFFECTS);

      List<WorkflowHandle<String>> burst = startAtOnce(client, SHORT, STARTS, "done");

      Files.delete(ledger);
      running.forEach(run -> assertThat(run.result(MAX_WAIT)).isEqualTo("done"));
      burst.forEach(run -> assertThat(run.result(MAX_WAIT)).isEqualTo("done"));
    }
  }

  private static List<WorkflowHandle<String>> startAtOnce(
      RaftoralClient client, WorkflowType<String, String> type, int count, String input) {
    List<CompletableFuture<WorkflowHandle<String>>> starts =
        IntStream.range(0, count)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> client.start(type, type.name() + i, input), Thread::startVirtualThread))
            .toList();
    return starts.stream().map(CompletableFuture::join).toList();
  }

  private RaftoralClient startCluster() throws IOException {
    List<String> addresses = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    String peers = "n1=%s,n2=%s,n3=%s".formatted(addresses.toArray());
    for (String address : addresses) {
      String name = "n" + (nodes.size() + 1);
      nodes.add(
          new ChildJvm(
              directory.resolve(name + ".log"),
              256,
              BurstIT.class,
              name,
              address,
              peers,
              directory.resolve(name).toString()));
    }
    for (ChildJvm node : nodes) {
      node.awaitOutput("node is up");
    }
    return RaftoralClient.connect(addresses, Duration.ofMinutes(5));
  }
}
