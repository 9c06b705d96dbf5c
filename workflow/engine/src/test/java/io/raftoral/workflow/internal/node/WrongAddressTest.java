package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A wrong peer address is reported and does not reduce the cluster's redundancy. */
@Timeout(120)
class WrongAddressTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting", 1, String.class, String.class, (context, whom) -> "hello " + whom);

  @TempDir private Path directory;

  @Test
  void twoNodesElectALeaderIfOneHasAWrongPeerAddress() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.misconfigureAddress("n2", "n3");
      cluster.startAll();
      makeLeaderThenKillAndAssertFailover(cluster, "n1");
    }
  }

  @Test
  void twoNodesWithWrongAddressesForEachOtherLearnThemFromAThird() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.misconfigureAddress("n2", "n3");
      cluster.misconfigureAddress("n3", "n2");
      cluster.startAll();
      makeLeaderThenKillAndAssertFailover(cluster, "n1");
    }
  }

  @Test
  void swappedAddressesAndWrongHostsAreTolerated() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.misconfigureAddress("n1", "n2", cluster.address("n3"));
      cluster.misconfigureAddress("n1", "n3", cluster.address("n2"));
      cluster.misconfigureAddress(
          "n2", "n3", cluster.address("n3").replace("127.0.0.1", "127.0.0.9"));
      cluster.startAll();
      makeLeaderThenKillAndAssertFailover(cluster, "n1");
    }
  }

  /** Simulates a typo in a shared peer list. The node itself listens on the correct port. */
  @Test
  void theSameWrongPortOnAllNodesIsTolerated() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      String wrong = "127.0.0.1:" + FreePorts.find(1).getFirst();
      List.of("n1", "n2", "n3").forEach(node -> cluster.misconfigureAddress(node, "n3", wrong));
      cluster.startAll();
      makeLeaderThenKillAndAssertFailover(cluster, "n1");
    }
  }

  @Test
  void theStatusNamesTheWrongAddressAndTheRightOne() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.misconfigureAddress("n2", "n3");
      cluster.startAll();
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() -> assertThat(warnings(cluster, "n2")).hasSize(1));
      assertThat(warnings(cluster, "n2").getFirst()).contains("n3").contains(cluster.address("n3"));
      assertThat(warnings(cluster, "n1")).isEmpty();
      assertThat(warnings(cluster, "n3")).isEmpty();
    }
  }

  private static List<String> warnings(TestCluster cluster, String node) {
    return cluster.node("n1").client().clusterStatus().nodes().stream()
        .filter(status -> status.node().equals(node))
        .map(NodeStatus::warnings)
        .findFirst()
        .orElseThrow();
  }

  private static void makeLeaderThenKillAndAssertFailover(TestCluster cluster, String name) {
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() -> {
          RaftoralNode leader = cluster.leader();
          if (!leader.name().equals(name)) {
            leader.transferLeadership();
          }
          return cluster.node(name).health().leads();
        });
    cluster.kill(cluster.node(name));
    assertThat(cluster.leader().client().start(GREETING, "after", "you").result())
        .isEqualTo("hello you");
  }
}
