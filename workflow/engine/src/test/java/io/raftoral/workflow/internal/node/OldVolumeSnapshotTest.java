package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node returns from an old copy of its directory, and forms a majority with a lagging node. */
@Timeout(180)
class OldVolumeSnapshotTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  @TempDir private Path directory;
  private final Map<String, Throwable> failures = new ConcurrentHashMap<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void nodeWithTheLostRunsStopsAndRejoinsOnlyWithoutItsData(boolean everyNode) throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 3, ECHO)) {
      cluster.owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
      cluster.others =
          (_, builder) ->
              builder
                  .clientTimeout(TestCluster.MAX_WAIT)
                  .listener(
                      new NodeListener() {
                        @Override
                        public void failed(String node, Throwable cause) {
                          failures.put(node, cause);
                        }
                      });
      cluster.startAll().node("n1").client().start(ECHO, "shared", "a").result();
      cluster.converged();
      cluster.killAll();
      Path n2 = cluster.directory("n2");
      Path copy = directory.resolve("copy");
      try (Stream<Path> files = Files.walk(n2)) {
        for (Path file : files.toList()) {
          Files.copy(file, copy.resolve(n2.relativize(file)));
        }
      }
      cluster.start("n2");
      cluster.start("n1").client().start(ECHO, "forked", "lost").result();
      cluster.stop(cluster.node("n1"));
      cluster.killAll();
      Files.move(n2, directory.resolve("replaced"));
      Files.move(copy, n2);
      cluster.start("n2");
      assertThat(cluster.start("n3").client().start(ECHO, "forked", "later").result())
          .isEqualTo("later");

      // The second start shows that the node has kept its own history.
      for (int start = 0; start < 2; start++) {
        RaftoralNode diverged = cluster.start("n1");
        await().atMost(TestCluster.MAX_WAIT).until(() -> failures.containsKey("n1"));
        assertThat(failures.remove("n1"))
            .hasMessageContainingAll("has diverged", "start n1 with an empty");
        cluster.stop(diverged);
      }

      Files.move(cluster.directory("n1"), directory.resolve("saved"));
      assertThat(cluster.start("n1").client().start(ECHO, "after", "b").result()).isEqualTo("b");
      cluster.converged();
      assertThat(failures).isEmpty();
    }
  }
}
