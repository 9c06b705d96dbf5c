package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.LogStoreType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Three node processes whose status is read through the CLI. */
final class ProcessCluster implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int HEAP_MB = 256;

  static {
    // Check conditions immediately.
    Awaitility.setDefaultPollDelay(Duration.ZERO);
  }

  private final NodeProcesses nodes;
  private final CommandLineClient client;
  private int starts;

  ProcessCluster(Path directory, String effectsUrl) {
    nodes =
        new NodeProcesses(
            directory, HEAP_MB, "--effects-url", effectsUrl, "--label", "ssd,gpu", "--label", "eu");
    client = new CommandLineClient(nodes.peers());
  }

  CommandLineClient client() {
    return client;
  }

  NodeProcesses nodes() {
    return nodes;
  }

  /** Starts the named nodes. Alternates the log store type with each call. */
  void start(List<String> names) throws IOException, InterruptedException {
    LogStoreType[] types = LogStoreType.values();
    nodes.start(names, "--log-store", types[starts++ % types.length].toString());
  }

  void kill(List<String> names) throws InterruptedException {
    nodes.kill(names);
  }

  JsonNode status() {
    CommandLineClient.Result status = client.run("cluster", "status", "--json");
    // The exit code is 1 during an election.
    assertThat(status.exitCode()).as(status.err()).isIn(0, 1);
    return status.json();
  }

  /** Waits for an active leader, and returns its name. */
  String awaitLeader() {
    Awaitility.await("a leader")
        .atMost(TIMEOUT)
        .until(() -> {
          CommandLineClient.Result status = client.run("cluster", "status", "--json");
          return status.exitCode() == 0 && active(status.json()) != null;
        });
    String leader = active(status());
    return leader == null ? awaitLeader() : leader;
  }

  /** Waits until all nodes vote. A node that misses the bootstrap is a learner at first. */
  void awaitVotes() {
    Awaitility.await("all nodes vote")
        .atMost(TIMEOUT)
        .until(() -> status().path("nodes").valueStream().allMatch(ProcessCluster::votes));
  }

  private static boolean votes(JsonNode node) {
    return node.path("reachable").booleanValue()
        && !node.path("role").stringValue().equals("learner");
  }

  /** Waits until all nodes have the same state; returns the last status. */
  JsonNode awaitEqualDigests() {
    Awaitility.await("equal digests").atMost(TIMEOUT).until(() -> equalDigests(status()));
    return status();
  }

  private static boolean equalDigests(JsonNode status) {
    return status
            .path("nodes")
            .valueStream()
            .allMatch(node -> node.path("reachable").booleanValue())
        && status
                .path("nodes")
                .valueStream()
                .map(node -> node.path("digestIndex").longValue())
                .distinct()
                .count()
            == 1
        && status
                .path("nodes")
                .valueStream()
                .map(node -> node.path("stateDigest").stringValue())
                .distinct()
                .count()
            == 1;
  }

  private static @Nullable String active(JsonNode status) {
    return status
        .path("nodes")
        .valueStream()
        .filter(node -> node.path("active").booleanValue(false))
        .map(node -> node.path("node").stringValue())
        .findFirst()
        .orElse(null);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
