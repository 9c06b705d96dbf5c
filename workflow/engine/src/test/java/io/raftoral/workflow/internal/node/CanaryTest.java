package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a canary deployment: one node gets an incompatible build while two keep the old one. The
 * new build renames a replicated field, swaps two parameters and lacks a workflow type.
 */
class CanaryTest {
  record Receipt(long cents) {}

  record RenamedReceipt(@Nullable Long amount) {}

  @DistributedWorkflow(name = "order")
  static class Order {
    @Replicated private String status = "NEW";

    public void run(String from, String to) {
      status = "PAID";
      Workflow.await(() -> false);
    }

    @Query
    public String progress() {
      return status;
    }
  }

  @DistributedWorkflow(name = "order")
  static class RenamedOrder {
    @Replicated private String state = "NEW";

    public void run(String to, String from) {
      state = "PAID";
      Workflow.await(() -> false);
    }

    @Query
    public String progress() {
      return state;
    }
  }

  private static <T> WorkflowType<String, T> billing(Class<T> type, T result) {
    return WorkflowType.of("billing", 1, String.class, type, (_, _) -> result);
  }

  @Test
  void aRenameNeverYieldsAWrongAnswer(@TempDir Path directory) {
    WorkflowType<String, Receipt> billing = billing(Receipt.class, new Receipt(500));
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.others = (_, node) -> node.register(Order.class).register(billing);
      cluster.startAll();
      try (RaftoralClient client = cluster.remote()) {
        assertThat(client.start(Order.class, "paid", "ann", "bob").query(Order::progress))
            .isEqualTo("PAID");
        cluster.stop(cluster.node("n3"));
        // The replay check ignores peers that are unresponsive for several election timeouts.
        // A long timeout prevents that on a busy machine.
        cluster.others =
            (_, node) -> node.register(RenamedOrder.class).electionTimeout(Duration.ofSeconds(10));
        RaftoralNode canary = cluster.start("n3");
        await()
            .atMost(TestCluster.MAX_WAIT)
            .until(() -> Objects.requireNonNull(canary.status().build()).regressions() > 0);

        assertThat(canary.health().gated()).isTrue();
        assertThatThrownBy(() -> canary.client().start(RenamedOrder.class, "new", "bob", "ann"))
            .hasMessageContaining("restore the order");
        assertThat(canary.client().find(Order.class, "paid").query(Order::progress))
            .isEqualTo("PAID");
        assertThat(client.start(billing, "bill", "").result()).isEqualTo(new Receipt(500));
        assertThatThrownBy(
                client.start(billing(RenamedReceipt.class, new RenamedReceipt(0L)), "bill", "")
                    ::result)
            .hasMessageContaining("@JsonAlias(\"cents\")");

        client.acceptBuild("n3");
        await().atMost(TestCluster.MAX_WAIT).until(() -> !canary.health().gated());

        assertThatThrownBy(() -> canary.client().find(Order.class, "paid").query(Order::progress))
            .hasMessageContaining("@Replicated(name = \"status\")");
      }
    }
  }
}
