package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the search for runs that still need the old code path of a {@code changed(...)} version
 * marker. The result tells users whether they can remove that path, so it must take every node's
 * code into account.
 */
@Timeout(120)
@AllowNondeterminism(reason = "a flag stands for a deployment", rules = "static-state")
class OldCodeRemovalTest {
  private static final RunFilter NEEDS_OLD_CODE = RunFilter.ALL.withUnchanged("sms");

  @TempDir private Path directory;

  private static WorkflowType<String, String> order(boolean old) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) -> {
          context.receive("begin", String.class);
          String channel = !old && context.changed("sms") ? "sms" : "mail";
          var _ =
              context
                  .sideEffect(channel, String.class, effect -> channel)
                  .withTimeout(Duration.ofMinutes(10))
                  .call();
          return context.receive("pay", String.class);
        });
  }

  private static List<String> runsNeedingOldCode(RaftoralClient client) {
    List<String> listed =
        client.list(NEEDS_OLD_CODE).runs().stream().map(RunSummary::workflowId).toList();
    assertThat(client.search(RunSearch.ALL.withFilter(NEEDS_OLD_CODE)).matches())
        .extracting(match -> match.run().workflowId())
        .isEqualTo(listed);
    return listed;
  }

  @Test
  @Tag("long")
  void oldCodeIsStillNeededWhileANodeHasNotBeenUpgraded() {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.others =
          (name, builder) ->
              builder.bootstrap(BootstrapPolicy.MAJORITY).register(order(name.equals("n3")));
      cluster.start("n1");
      cluster.start("n2");
      RaftoralClient client = cluster.node("n1").client();
      client.start(order(false), "early", "");
      client.start(order(false), "new", "").signal("begin", "r1", "");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("new").summary().checkpoints() == 3);
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() -> assertThat(runsNeedingOldCode(client)).isEmpty());

      client.handle("new").signal("pay", "r2", "");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("new").summary().status() == RunStatus.COMPLETED);
      assertThat(runsNeedingOldCode(client)).isEmpty();
      cluster.start("n3");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.list(NEEDS_OLD_CODE))
                  .hasMessageContaining("on node n3"));
      assertThatThrownBy(() -> client.search(RunSearch.ALL.withFilter(NEEDS_OLD_CODE)))
          .hasMessageContaining("on node n3");
    }
  }

  @Test
  void nodesWithoutARunsCodeLeaveItsMarkerCheckToOthers() {
    AtomicBoolean markerDeployed = new AtomicBoolean();
    WorkflowType<String, String> render =
        WorkflowType.of(
                "render",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  String channel = markerDeployed.get() && context.changed("sms") ? "sms" : "mail";
                  var _ =
                      context
                          .sideEffect(channel, String.class, effect -> channel)
                          .withTimeout(Duration.ofMinutes(10))
                          .call();
                  return context.receive("go", String.class);
                })
            .withRunsOn(WorkflowType.SOME_NODES);
    try (TestCluster cluster = new TestCluster(directory, 3, order(false))) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.others =
          (name, builder) -> {
            builder.clientTimeout(Duration.ofSeconds(15));
            if (name.equals("n2")) {
              builder.register(render);
            }
          };
      RaftoralClient client = cluster.startAll().node("n1").client();
      client.start(render, "old", "");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("old").summary().checkpoints() == 1);
      markerDeployed.set(true);
      client.start(render, "new", "");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("new").summary().checkpoints() == 2);

      await()
          .atMost(TestCluster.MAX_WAIT)
          .ignoreExceptions()
          .untilAsserted(() -> assertThat(runsNeedingOldCode(client)).containsExactly("old"));
      assertThat(client.list(RunFilter.ALL.withChanged("sms")).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("new");
      client.handle("old").signal("go", "r1", "");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("old").summary().status() == RunStatus.COMPLETED);
      assertThat(runsNeedingOldCode(client)).isEmpty();
    }
  }
}
