package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose clock skew the test controls. */
class WrongClockTest {
  private static final long DAY = 86_400_000;
  private static final long MINUTE = 60_000;
  private static final WorkflowType<Long, Long> NOW =
      WorkflowType.of(
          "now",
          1,
          Long.class,
          Long.class,
          (context, sleepMs) -> {
            context.sleep(Duration.ofMillis(sleepMs));
            return context.now().toEpochMilli();
          });

  @TempDir private Path directory;
  private final Map<String, Long> aheadMs = new ConcurrentHashMap<>();
  private @Nullable FakeMachineCluster machines;

  private void start(int count) {
    machines =
        new FakeMachineCluster(
            directory,
            count,
            NOW,
            name ->
                new NodeEnvironment(
                    null, () -> System.currentTimeMillis() + aheadMs.getOrDefault(name, 0L)));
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

  private void assertWorkflowTimeIsCorrect(String id) {
    long now = client().start(NOW, id, 0L).result();
    assertThat(now - System.currentTimeMillis()).isBetween(-MINUTE, MINUTE);
  }

  @Test
  @Tag("long")
  void aLeaderWithAWrongClockStepsDownWithoutShiftingGroupTime() {
    start(3);
    String skewedNode = leader().node();
    client().start(NOW, "month", 30 * DAY);
    aheadMs.put(skewedNode, 31 * DAY);
    assertWorkflowTimeIsCorrect("at once");

    await().atMost(TestCluster.MAX_WAIT).until(() -> !leader().node().equals(skewedNode));
    assertWorkflowTimeIsCorrect("after");
    assertThat(client().describe("month").summary().status()).isEqualTo(RunStatus.RUNNING);
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() ->
            client().clusterStatus().nodes().stream()
                .filter(node -> node.node().equals(skewedNode))
                .flatMap(node -> node.warnings().stream())
                .anyMatch(warning -> warning.contains("clock is 31 days ahead")));
  }

  @Test
  @Tag("long")
  void aNodeStartedWithAWrongClockUsesItsPeersTime() {
    aheadMs.put("n1", 31 * DAY);
    aheadMs.put("n2", -MINUTE / 60);
    start(3);
    assertWorkflowTimeIsCorrect("first");
    await().atMost(TestCluster.MAX_WAIT).until(() -> !leader().node().equals("n1"));
    assertWorkflowTimeIsCorrect("second");
  }

  @Test
  void groupTimeThatIsAheadSlowsUntilCorrect() {
    start(1);
    client().start(NOW, "before", 0L).result();
    aheadMs.put("n1", DAY);
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() ->
            client().start(NOW, "during" + System.nanoTime(), 0L).result()
                > System.currentTimeMillis() + DAY / 2);
    aheadMs.put("n1", 0L);
    long ahead = client().start(NOW, "after", 0L).result();
    assertThat(ahead)
        .as("the workflow clock never goes backwards")
        .isGreaterThan(System.currentTimeMillis() + DAY / 2);
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() -> leader().warnings().toString().contains("10% slower"));
  }
}
