package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The only node with free disk space, n3, is in safe mode or fails its replay check. */
class LowDiskSuccessorIT {
  private static final long MIB = 1 << 20;

  @TempDir private Path directory;
  private final Map<String, Long> freeMib = new ConcurrentHashMap<>();
  private final AtomicBoolean shipped = new AtomicBoolean();

  private WorkflowType<String, String> order(String firstStep) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) -> {
          context
              .sideEffect(firstStep, Boolean.class, _ -> true)
              .withTimeout(Duration.ofMinutes(10))
              .call();
          context
              .sideEffect("ship", Boolean.class, _ -> shipped.getAndSet(true))
              .withTimeout(Duration.ofMinutes(10))
              .call();
          return context.receive("paid", String.class);
        });
  }

  private NodeEnvironment machine(String name) {
    return new NodeEnvironment(
        () ->
            new NodeEnvironment.DiskUsage(freeMib.getOrDefault(name, 10_000L) * MIB, 20_000 * MIB),
        System::currentTimeMillis);
  }

  private static boolean hasFailedBuild(FakeMachineCluster cluster) {
    return cluster.client().clusterStatus().nodes().stream()
        .map(NodeStatus::build)
        .anyMatch(build -> build != null && build.gated() && build.regressions() > 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderSkipsASuccessorThatWouldReturnLeadership(boolean safeMode) {
    WorkflowType<String, String> order = order("charge");
    try (FakeMachineCluster cluster = new FakeMachineCluster(directory, 3, order, this::machine)) {
      var _ = cluster.client().start(order, "open", "");
      await().atMost(TestCluster.MAX_WAIT).untilTrue(shipped);
      cluster.restart("n3", safeMode ? order : order("debit"), safeMode);
      await().atMost(TestCluster.MAX_WAIT).until(() -> safeMode || hasFailedBuild(cluster));

      freeMib.putAll(Map.of("n1", 20L, "n2", 20L));
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(
              () -> assertThat(cluster.leader().warnings().toString()).contains("no other voter"));

      String follower = cluster.leader().node().equals("n1") ? "n2" : "n1";
      freeMib.put(follower, 5_000L);
      await().atMost(TestCluster.MAX_WAIT).until(() -> cluster.leader().node().equals(follower));
    }
  }
}
