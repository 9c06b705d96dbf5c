package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warnings of a run reach clients, meters and the cluster's status. */
class RunWarningsTest {
  @TempDir Path directory;

  @Test
  void aFailedHandlerIsVisibleInAClusterWhoseThirdMemberWasNeverUp() {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.onSignal(
                  "mail",
                  String.class,
                  address -> {
                    throw new IllegalStateException(address);
                  });
              return context.receive("end", String.class);
            });
    try (TestCluster cluster = new TestCluster(directory, 3, type)) {
      cluster.others = (_, builder) -> builder.bootstrap(BootstrapPolicy.MAJORITY);
      SimpleMeterRegistry registry = new SimpleMeterRegistry();
      List.of("n1", "n2")
          .forEach(name -> new RaftoralMetrics(cluster.start(name)).bindTo(registry));
      try (RaftoralClient client = cluster.remote()) {
        WorkflowHandle<String> handle = client.start(type, "order-1", "");
        handle.signal("mail", "secret");
        handle.signal("mail", "secret");
        handle.signal("end", "done");

        assertThat(handle.result(TestCluster.MAX_WAIT)).isEqualTo("done");
        long run = client.describe("order-1").summary().run();

        assertThat(client.warnings("order-1", run))
            .singleElement()
            .satisfies(warning -> {
              assertThat(warning.kind()).isEqualTo(RunWarning.HANDLER_FAILED);
              assertThat(warning.count()).isEqualTo(2);
              assertThat(warning.message())
                  .contains("mail", "IllegalStateException")
                  .doesNotContain("secret");
            });
        await()
            .atMost(TestCluster.MAX_WAIT)
            .untilAsserted(() ->
                assertThat(client.clusterStatus().nodes())
                    .flatMap(NodeStatus::warnings)
                    .anyMatch(each -> each.contains("order-1")));
        assertThat(
                registry
                    .get("raftoral.engine.run.warnings")
                    .tag("kind", "handler-failed")
                    .counter()
                    .count())
            .isPositive();
      }
    }
  }
}
