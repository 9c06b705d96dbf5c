package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients can see which node owns a workflow. */
class OwnerVisibilityTest {
  private static final int RUNS = 20;

  @TempDir Path directory;

  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, input) -> context.receive("go", String.class));

  /** Starts some runs, has every node describe each, and returns their owners. */
  private Set<String> owners(TestCluster cluster) {
    Set<String> owners = new HashSet<>();
    RaftoralClient client = cluster.nodes().getFirst().client();
    for (int i = 0; i < RUNS; i++) {
      client.start(order, "order-" + i, "");
    }
    for (int i = 0; i < RUNS; i++) {
      String id = "order-" + i;
      for (RaftoralNode node : cluster.nodes()) {
        // Workflows may still move from one node to another.
        await()
            .atMost(TestCluster.MAX_WAIT)
            .untilAsserted(() ->
                assertThat(client.replicas(id))
                    .filteredOn(replica -> replica.state() == RunReplica.State.ACTIVE)
                    .extracting(RunReplica::node)
                    .containsExactly(node.client().describe(id).owner()));
      }
      owners.add(String.valueOf(client.describe(id).owner()));
    }
    client.handle("order-0", String.class).signal("go", "now");
    assertThat(client.handle("order-0", String.class).result()).isEqualTo("now");
    assertThat(cluster.nodes().getLast().client().describe("order-0").owner()).isNull();
    return owners;
  }

  @Test
  @Tag("long")
  void aRunsDescriptionNamesItsOwner() {
    try (TestCluster cluster = new TestCluster(directory, 3, order)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      // Each node reports its own share, so their sum is wrong while the shares change.
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() -> {
            List<Double> shares =
                cluster.nodes().getFirst().client().clusterStatus().nodes().stream()
                    .map(NodeStatus::share)
                    .toList();
            assertThat(shares).allMatch(share -> share > 0.3);
            assertThat(shares.stream().mapToDouble(Double::doubleValue).sum())
                .isBetween(0.99, 1.01);
          });
      assertThat(owners(cluster)).containsExactlyInAnyOrder("n1", "n2", "n3");
    }
  }

  @Test
  void withLeaderOnlyOwnershipTheLeaderIsReportedAsOwner() {
    try (TestCluster cluster = new TestCluster(directory, 3, order)) {
      cluster.startAll();
      assertThat(owners(cluster)).containsExactly(cluster.leader().name());
    }
  }
}
