package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A copy of a running node's data directory is started by mistake, so two processes claim the same
 * identity.
 */
@Timeout(120)
class CopiedDirectoryTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting", 1, String.class, String.class, (context, whom) -> "hello " + whom);

  @TempDir private Path directory;

  private Path copyOf(Path original) throws IOException {
    Path copy = directory.resolve("copy");
    try (Stream<Path> all = Files.walk(original)) {
      for (Path each : all.toList()) {
        Files.copy(each, copy.resolve(original.relativize(each)));
      }
    }
    return copy;
  }

  private static List<String> warnings(RaftoralNode of) {
    return of.client().clusterStatus().nodes().stream()
        .filter(status -> status.node().equals(of.name()))
        .map(NodeStatus::warnings)
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Tag("long")
  void theOriginalNodeStaysAndItsPeersReportTheDuplicate() throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.startAll();
      cluster.kill(cluster.node("n2"));
      Path copy = copyOf(cluster.directory("n2"));
      cluster.start("n2");
      await().atMost(TestCluster.MAX_WAIT).until(() -> cluster.node("n2").health().caughtUp());

      String elsewhere = "127.0.0.1:" + FreePorts.find(1).getFirst();
      try (RaftoralNode second = cluster.builder("n2").listen(elsewhere).dataDir(copy).start()) {
        for (String other : List.of("n1", "n3")) {
          await()
              .atMost(TestCluster.MAX_WAIT)
              .untilAsserted(() ->
                  assertThat(warnings(cluster.node(other)))
                      .singleElement()
                      .asString()
                      .contains("n2", "copied"));
        }
        // From here on, the original n2 is needed for a quorum.
        cluster.kill(cluster.node("n3"));
        assertThat(cluster.node("n1").client().start(GREETING, "after", "you").result())
            .isEqualTo("hello you");
        assertThat(second.health().leader()).isNull();
      }
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() -> assertThat(warnings(cluster.node("n1"))).isEmpty());
    }
  }

  /**
   * A cleanup of /tmp can remove a running node's directory. Open files keep working, so the loss
   * would otherwise show only after a restart.
   */
  @Test
  void aNodeWhoseDirectoryIsRemovedSaysSo() throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 1, GREETING)) {
      cluster.startAll();
      Files.delete(cluster.directory("n1").resolve("identity"));
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() ->
              assertThat(warnings(cluster.node("n1")))
                  .singleElement()
                  .asString()
                  .contains("was removed", "backup"));
      assertThat(cluster.node("n1").client().start(GREETING, "after", "you").result())
          .isEqualTo("hello you");
    }
  }

  /**
   * A failed machine does not close its connections, so its node may return while its old
   * connection still appears open.
   */
  @Test
  @Tag("long")
  void aRestartedNodeIsAcceptedImmediately() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.startAll();
      for (int i = 0; i < 3; i++) {
        cluster.kill(cluster.node("n2"));
        cluster.start("n2");
        await().atMost(TestCluster.MAX_WAIT).until(() -> cluster.node("n2").health().caughtUp());
      }
      assertThat(warnings(cluster.node("n1"))).isEmpty();
      assertThat(warnings(cluster.node("n3"))).isEmpty();
    }
  }
}
