package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.LongSummaryStatistics;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Fills a node's real disk. {@code -Draftoral.storage.smallDisk=DIR} names a file system of its
 * own, of about 512 MiB; without it this test is skipped.
 */
class SmallDiskIT {
  private static final String DISK = System.getProperty("raftoral.storage.smallDisk", "");
  private static final WorkflowType<String, Integer> FINISHED =
      WorkflowType.of("finished", 1, String.class, Integer.class, (_, text) -> text.hashCode());
  private static final WorkflowType<String, Integer> OPEN =
      WorkflowType.of(
          "open",
          1,
          String.class,
          Integer.class,
          (context, text) -> text.hashCode() + context.receive("go", Integer.class));

  @TempDir(factory = OnSmallDisk.class)
  private Path directory;

  static final class OnSmallDisk implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      return Files.createTempDirectory(Path.of(DISK), "node");
    }
  }

  @BeforeAll
  static void requireSmallDisk() {
    assumeTrue(!DISK.isEmpty(), "no small disk was given");
  }

  /** Every second run stays open, so no file can be deleted without being rewritten. */
  @Test
  void settingARetentionPeriodEndsTheRefusalOfStarts() {
    int runs = 0;
    // The client retries a refused start until its timeout.
    try (RaftoralNode node = node().clientTimeout(Duration.ofSeconds(15)).start()) {
      while (accepts(node, runs % 2 == 0 ? OPEN : FINISHED, runs)) {
        runs++;
        // This loop could fill the rest of the disk between two of the node's checks.
        if (isLow()) {
          await()
              .atMost(TestCluster.MAX_WAIT)
              .until(() -> !isLow() || warnings(node).contains("refused"));
        }
      }
    }

    try (RaftoralNode node = node().retention(Duration.ofSeconds(1)).start()) {
      // More than the restart alone makes room for.
      for (int run = runs; run < runs + runs / 4; run++) {
        int next = run;
        await()
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .atMost(TestCluster.MAX_WAIT)
            .until(() -> !isLow() && accepts(node, FINISHED, next));
      }
      for (int run = 0; run < runs; run += 2) {
        var handle = node.client().handle("run-" + run, Integer.class);
        handle.signal("go", 1);
        assertThat(handle.result()).isEqualTo(input(run).hashCode() + 1);
      }
    }
  }

  @Test
  void aCompactionTakesOnlyTheSpaceThatItsOutputNeeds() throws IOException {
    File disk = new File(DISK);
    try (RocksStateStore store = RocksStateStore.open(directory.resolve("state"))) {
      Random random = new Random(1);
      var deletions = store.newBatch();
      for (int group = 0; group < 300; group++) {
        var batch = store.newBatch();
        for (int i = 0; i < 1_000; i++) {
          // Too small for a blob file.
          byte[] value = new byte[120];
          random.nextBytes(value);
          batch.put(key(group, i), value);
        }
        store.write(batch);
        deletions.deleteRange(key(group, 200), key(group + 1, 0));
      }
      store.write(deletions);
      store.flush();
      long sizeBytes = store.sizeBytes();
      while (disk.getUsableSpace() > sizeBytes * 1.2) {
        Files.write(Files.createTempFile(directory, "other", ""), new byte[1 << 20]);
      }

      LongSummaryStatistics free = new LongSummaryStatistics();
      store.reclaimSpace(() -> {
        long bytes = disk.getUsableSpace();
        free.accept(bytes);
        return bytes;
      });

      assertThat(free.getMin()).isGreaterThan(sizeBytes / 2);
      assertThat(store.sizeBytes()).isLessThan(sizeBytes / 2);
    }
  }

  private static byte[] key(int group, int number) {
    return ByteBuffer.allocate(Long.BYTES).putInt(group).putInt(number).array();
  }

  private NodeBuilder node() {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory)
        .register(FINISHED)
        .register(OPEN);
  }

  private static boolean isLow() {
    File disk = new File(DISK);
    return disk.getUsableSpace() < disk.getTotalSpace() / DiskSpaceMonitor.LOW_SPACE_DIVISOR;
  }

  private static String warnings(RaftoralNode node) {
    return node.client().clusterStatus().nodes().getFirst().warnings().toString();
  }

  private static boolean accepts(RaftoralNode node, WorkflowType<String, Integer> type, int run) {
    try {
      var _ = node.client().start(type, "run-" + run, input(run));
      return true;
    } catch (RefusedException refused) {
      assertThat(refused).hasMessageContaining("of disk left");
      return false;
    }
  }

  private static String input(int run) {
    byte[] bytes = new byte[150_000];
    new Random(run).nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }
}
