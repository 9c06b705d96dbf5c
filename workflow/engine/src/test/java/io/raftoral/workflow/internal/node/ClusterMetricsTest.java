package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Metrics of a three-node cluster after one node fails while its host application keeps running.
 */
@Timeout(60)
class ClusterMetricsTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private TestCluster cluster;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new TestCluster(directory, 3).startAll();
    cluster.nodes().forEach(node -> new RaftoralMetrics(node).bindTo(registry));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private double leads(RaftoralNode node) {
    return registry
        .get("raftoral.raft.role")
        .tags("node", node.name(), "role", "leader")
        .gauge()
        .value();
  }

  private double silentMembers(RaftoralNode node) {
    return registry.get("raftoral.raft.members.silent").tags("node", node.name()).gauge().value();
  }

  @Test
  void aNodeThatHasFailedDoesNotLead() {
    RaftoralNode leader = cluster.leader();
    await().atMost(TestCluster.MAX_WAIT).until(() -> leads(leader) == 1);

    ((RunningNode) leader).onFailure(new IOException("the disk is gone"));

    await().atMost(TestCluster.MAX_WAIT).until(() -> leads(leader) == 0);
    assertThat(registry.get("raftoral.disk.free").tags("node", leader.name()).gauge().value())
        .isPositive();
  }

  @Test
  @Tag("long")
  void theLeaderReportsTheNumberOfUnresponsiveMembers() {
    RaftoralNode leader = cluster.leader();
    await().atMost(TestCluster.MAX_WAIT).until(() -> leads(leader) == 1);
    assertThat(silentMembers(leader)).isZero();

    RaftoralNode lost = cluster.follower();
    cluster.kill(lost);

    await().atMost(TestCluster.MAX_WAIT).until(() -> silentMembers(leader) == 1);
    assertThat(silentMembers(lost)).isZero();
  }
}
