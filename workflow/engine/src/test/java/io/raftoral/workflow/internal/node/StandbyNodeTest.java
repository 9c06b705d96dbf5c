package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standby without the application's code, on real sockets and disks. */
@Timeout(120)
class StandbyNodeTest {
  private static final WorkflowType<String, String> WAITING =
      WorkflowType.of(
              "waiting",
              1,
              String.class,
              String.class,
              (context, _) -> context.changed("fee") ? context.receive("go", String.class) : "old")
          .withQuery("id", String.class, (run, _) -> run.workflowId());

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void aClusterIsRecoveredFromItsStandby() {
    Path file = directory.resolve("backup");
    String address = "127.0.0.1:" + FreePorts.next();
    try (TestCluster cluster = new TestCluster(directory.resolve("old"), 1, WAITING).startAll()) {
      RaftoralNode leader = cluster.leader();
      RaftoralClient client = leader.client();
      client.addNode("dr", address, false);
      NodeBuilder standby =
          Raftoral.node("dr")
              .listen(address)
              .join(cluster.address("n1"))
              .dataDir(directory.resolve("dr"))
              .standby(true);
      try (RaftoralNode node = standby.start()) {
        cluster.converged();
        client.start(WAITING, "a", "");
        assertThat(node.client().handle("a").query("id", String.class)).isEqualTo("a");
        assertThat(client.list(RunFilter.ALL.withUnchanged("fee")).runs()).isEmpty();
        assertThatThrownBy(() -> client.promoteNode("dr")).hasMessageContaining("is a standby");
        assertThatThrownBy(() -> client.addNode("dr", address, true))
            .hasMessageContaining("is a standby");
        assertThat(node.health().problems()).isEmpty();
      }
      client.start(WAITING, "b", "");
      await().atMost(TestCluster.MAX_WAIT).until(() -> lagSeconds(leader) > 0);
      try (RaftoralNode node = standby.start()) {
        await().atMost(TestCluster.MAX_WAIT).until(() -> lagSeconds(leader) == 0);
        node.client().describe("b");
        cluster.killAll();
      }
      try (RaftoralNode node = standby.start()) {
        node.client().backup(file, true);
      }
    }
    try (TestCluster restored = new TestCluster(directory.resolve("new"), 2, WAITING)) {
      restored.builder("n1").restoreId("test").restore(file);
      restored.builder("n2").restoreId("test").restore(file);
      RaftoralNode node = restored.startAll().follower();
      node.client().handle("b").signal("go", "done");
      assertThat(node.health().problems())
          .extracting(NodeProblem::kind, NodeProblem::severity)
          .containsExactly(tuple("held-workflows", NodeProblem.Severity.DEGRADED));
      node.client().recovery().resumeExcept(List.of());
      assertThat(node.client().handle("b", String.class).result()).isEqualTo("done");
      restored.converged();
    }
  }

  private static double lagSeconds(RaftoralNode node) {
    return ((MetricsSource) node).measurements().standbyLagSeconds();
  }

  @Test
  void aVoterDoesNotStartAsAStandby() {
    NodeBuilder voter = new TestCluster(directory, 1, WAITING).builder("n1").standby(true);
    assertThatThrownBy(voter::start)
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("it is a voter");
  }

  @Test
  void theLagIsTheAgeOfTheOldestMissingCommitEvenAfterAnElection() {
    StandbyMonitor monitor = new StandbyMonitor(() -> Set.of(4L));
    monitor.sample(status(10), 0);
    monitor.sample(status(20), 5_000_000_000L);
    assertThat(monitor.lagSeconds()).isZero();
    monitor.sample(status(30, peer(2, 0), peer(4, 10)), 45_000_000_000L);
    assertThat(monitor.healthProblem()).contains("40 s behind");
    monitor.sample(status(30, peer(2, 0), peer(4, 30)), 99_000_000_000L);
    assertThat(monitor.lagSeconds()).isZero();
  }

  private static Status.Peer peer(long node, long match) {
    return new Status.Peer(
        node, Status.Replication.REPLICATE, match, match + 1, false, false, 0, true, 0, 0);
  }

  private static Status status(long commit, Status.Peer... peers) {
    RoleName role = peers.length == 0 ? RoleName.FOLLOWER : RoleName.LEADER;
    return new Status(
        1, role, 1, 1, 1, 0, commit, commit, 1, commit, 1, 0, ConfState.EMPTY, 0, List.of(peers));
  }
}
