package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real node whose state files are corrupt or fill the disk. */
class NodeResourceFaultsTest {
  private static final long MIB = 1 << 20;
  private static final String LARGE = "x".repeat(200_000);
  private static final WorkflowType<String, Integer> LENGTH =
      WorkflowType.of("length", 1, String.class, Integer.class, (_, text) -> text.length());

  @TempDir private Path directory;

  private Stream<File> blobFiles() {
    return Stream.of(Objects.requireNonNull(directory.resolve("n1/state").toFile().listFiles()))
        .filter(file -> file.getName().endsWith(".blob"));
  }

  private RaftoralNode start() {
    return Raftoral.node("n1")
        .clientTimeout(TestCluster.MAX_WAIT)
        .cluster("c")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .register(LENGTH)
        .start();
  }

  private void storeOneRun() {
    try (RaftoralNode node = start()) {
      assertThat(node.client().start(LENGTH, "old", LARGE).result()).isEqualTo(LARGE.length());
    }
  }

  @Test
  void aCorruptStateFileIsAHealthProblem() throws IOException {
    storeOneRun();
    try (RaftoralNode node = start()) {
      assertThat(node.client().start(LENGTH, "new", "a").result()).isEqualTo(1);
      File blob = blobFiles().max(Comparator.comparingLong(File::length)).orElseThrow();
      try (RandomAccessFile file = new RandomAccessFile(blob, "rw")) {
        file.seek(file.length() / 2);
        file.write('y');
      }

      // The client retries the read until the node closes.
      Thread.startVirtualThread(new FutureTask<>(() -> node.client().describe("old")));

      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() ->
              assertThat(node.health().problems())
                  .extracting(NodeProblem::kind)
                  .contains("corrupt-state"));
      assertThat(node.client().clusterStatus().nodes().getFirst().warnings())
          .anyMatch(warning -> warning.contains("move the directory aside"));
    }
  }

  @Test
  @Tag("long")
  void deletingRunsEndsTheRefusalOfStarts() {
    storeOneRun();
    NodeEnvironment.DiskSpace disk =
        () ->
            new NodeEnvironment.DiskUsage(
                (blobFiles().mapToLong(File::length).sum() > LARGE.length() ? 100 : 1_000) * MIB,
                2_000 * MIB);
    try (FakeMachineCluster cluster =
        new FakeMachineCluster(
            directory, 1, LENGTH, _ -> new NodeEnvironment(disk, System::currentTimeMillis))) {
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> cluster.leader().warnings().toString().contains("refused"));

      assertThat(cluster.client().delete("old")).isTrue();

      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> !cluster.leader().warnings().toString().contains("refused"));
      assertThat(cluster.client().start(LENGTH, "new", "a").result()).isEqualTo(1);
    }
  }
}
