package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes whose free disk space the test controls. */
class FullDiskTest {
  private static final long MIB = 1 << 20;
  private static final WorkflowType<Integer, Integer> ECHO =
      WorkflowType.of("echo", 1, Integer.class, Integer.class, (context, number) -> number);

  @TempDir private Path directory;
  private final Map<String, Long> freeMib = new ConcurrentHashMap<>();
  private final AtomicLong totalMib = new AtomicLong(20_000);
  private @Nullable FakeMachineCluster machines;

  @BeforeEach
  void start() {
    for (String name : new String[] {"n1", "n2", "n3"}) {
      freeMib.put(name, 10_000L);
    }
    machines =
        new FakeMachineCluster(
            directory,
            3,
            ECHO,
            name ->
                new NodeEnvironment(
                    () ->
                        new NodeEnvironment.DiskUsage(
                            freeMib.getOrDefault(name, 0L) * MIB, totalMib.get() * MIB),
                    System::currentTimeMillis));
  }

  @AfterEach
  void kill() {
    if (machines != null) {
      machines.close();
    }
  }

  private RaftoralClient client() {
    return Objects.requireNonNull(machines).client();
  }

  private NodeStatus leader() {
    return Objects.requireNonNull(machines).leader();
  }

  @Test
  void aLeaderTransfersLeadershipBeforeItsDiskIsFull() {
    NodeStatus full = leader();
    freeMib.put(full.node(), 20L);

    await().atMost(TestCluster.MAX_WAIT).until(() -> !leader().node().equals(full.node()));
    assertThat(client().start(ECHO, "after", 7).result()).isEqualTo(7);
    await()
        .atMost(TestCluster.MAX_WAIT)
        .untilAsserted(() -> {
          NodeStatus now =
              client().clusterStatus().nodes().stream()
                  .filter(node -> node.node().equals(full.node()))
                  .findFirst()
                  .orElseThrow();
          assertThat(now.freeDiskBytes()).isEqualTo(20 * MIB);
          assertThat(now.warnings()).singleElement().asString().contains("20 MiB of disk left");
        });
  }

  @Test
  void aDiskThatOtherDataFillsCausesNoRetentionWarning() {
    assertThat(client().start(ECHO, "kept", 7).result()).isEqualTo(7);

    // The second reading proves that the first has been evaluated.
    for (long mib : new long[] {4_000, 3_999}) {
      freeMib.replaceAll((name, free) -> mib);
      await().atMost(TestCluster.MAX_WAIT).until(() -> leader().freeDiskBytes() == mib * MIB);
    }

    assertThat(leader().warnings()).isEmpty();
  }

  @Test
  @Tag("long")
  void unlimitedRetentionCausesAWarningBeforeTheDiskIsFull() {
    for (int run = 0; run < 100; run++) {
      assertThat(client().start(ECHO, "kept-" + run, run).result()).isEqualTo(run);
    }
    assertThat(leader().warnings()).isEmpty();

    totalMib.set(6);
    freeMib.replaceAll((name, free) -> 1L);

    await()
        .atMost(TestCluster.MAX_WAIT)
        .untilAsserted(() ->
            assertThat(leader().warnings())
                .singleElement()
                .asString()
                .contains(
                    "1 MiB", "finished runs are kept forever, 100 so far", "set a retention"));
  }

  @Test
  @Tag("long")
  void theNodeWithFreeSpaceEventuallyLeads() {
    freeMib.put("n1", 20L);
    freeMib.put("n2", 30L);
    await().atMost(TestCluster.MAX_WAIT).until(() -> leader().node().equals("n3"));

    freeMib.put("n3", 20L);
    freeMib.put("n1", 10_000L);
    await().atMost(TestCluster.MAX_WAIT).until(() -> leader().node().equals("n1"));
  }

  @Test
  @Tag("long")
  void noRunStartsWhileAllDisksAreFull() {
    freeMib.replaceAll((name, free) -> 20L);

    // A new leader accepts starts until its first disk check, which takes up to a second.
    AtomicInteger tries = new AtomicInteger();
    await()
        .atMost(TestCluster.MAX_WAIT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> client().start(ECHO, "refused-" + tries.incrementAndGet(), 1))
                .isInstanceOfSatisfying(
                    RefusedException.class,
                    refused ->
                        assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED))
                .hasMessageContaining("20 MiB of disk left"));

    freeMib.replaceAll((name, free) -> 10_000L);
    await().atMost(TestCluster.MAX_WAIT).until(() -> leader().warnings().isEmpty());
    assertThat(client().start(ECHO, "after", 2).result()).isEqualTo(2);
  }
}
