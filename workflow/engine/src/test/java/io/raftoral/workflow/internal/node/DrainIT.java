package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Drains real nodes. */
@Timeout(180)
class DrainIT {
  private static final WorkflowType<String, String> WHERE =
      WorkflowType.of(
          "where",
          1,
          String.class,
          String.class,
          (context, _) ->
              context
                  .sideEffect("locate", String.class, EffectContext::node)
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  @TempDir private Path directory;

  private static void until(Callable<Boolean> condition) {
    await().atMost(TestCluster.MAX_WAIT).until(condition);
  }

  private static boolean isIdle(RaftoralNode node) {
    return node.status().share() == 0 && !node.health().leads();
  }

  @Test
  void aDrainedNodeGetsNoWorkUntilItIsUndrainedEvenAfterARestart() {
    try (TestCluster cluster = new TestCluster(directory, 3, WHERE);
        RaftoralClient client = cluster.remote()) {
      cluster.owners = Owners.EVERY_NODE;
      String name = cluster.startAll().leader().name();
      until(() -> cluster.nodes().stream().allMatch(node -> node.status().share() > 0.3));
      client.drainNode(name);
      until(() -> isIdle(cluster.node(name)));
      assertThat(cluster.node(name).health().problems()).isEmpty();

      cluster.killAll();
      cluster.startAll();
      until(() -> !client.impairedNodes().isEmpty());
      assertThat(client.impairedNodes())
          .singleElement()
          .matches(each -> each.node().equals(name) && each.state().equals("drained"));
      until(() ->
          isIdle(cluster.node(name))
              && cluster.nodes().stream().filter(node -> node.status().share() > 0.4).count() == 2);
      assertThat(cluster.node(name).client().start(WHERE, "a", "").result()).isNotEqualTo(name);

      client.undrainNode(name);
      until(() -> cluster.node(name).status().share() > 0.3 && client.impairedNodes().isEmpty());
    }
  }

  @Test
  void drainedNodesAreTheLastResort() {
    try (TestCluster cluster = new TestCluster(directory, 3, WHERE);
        RaftoralClient client = cluster.remote()) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      client.drainNode("n1");
      client.drainNode("n2");
      assertThatThrownBy(() -> client.drainNode("n3")).hasMessageContaining("no other voter");
      assertThatThrownBy(() -> client.drainNode("n9")).hasMessageContaining("no node is named n9");
      until(() -> cluster.node("n3").status().share() == 1);
      cluster.kill(cluster.node("n3"));
      assertThat(client.start(WHERE, "a", "").result()).isIn("n1", "n2");
    }
  }
}
