package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class OverdueCleanupTest {
  @DistributedWorkflow
  public static class Order {
    public String run() {
      return Workflow.saga(saga -> {
        saga.compensateWith(() -> refund());
        return Workflow.receive("never", String.class);
      });
    }

    @SideEffect(timeout = "1h", limit = "bank")
    void refund() {}
  }

  @Test
  void aRefundBehindAPausedQueueNeedsAttentionUntilItsRunEnds() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Order.class).open()) {
      cluster.client().queues().put("bank", QueueLimits.NONE);
      cluster.client().queues().pause("bank");
      var _ =
          cluster
              .client()
              .with(StartOptions.DEFAULT.withTimeout(Duration.ofMinutes(1)))
              .start(Order::run, "w");

      assertThat(attentionAfter(cluster, 59)).isEmpty();
      assertThat(attentionAfter(cluster, 5)).containsExactly("w");
      cluster.client().queues().resume("bank");
      assertThat(attentionAfter(cluster, 1)).isEmpty();
      assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    }
  }

  private static List<String> attentionAfter(VirtualCluster cluster, int minutes) {
    cluster.advance(Duration.ofMinutes(minutes));
    RunFilter flagged = RunFilter.ALL.where(RunSearch.ATTENTION, Comparison.NOT_EQUAL, "\"\"");
    return cluster.client().search(RunSearch.ALL.withFilter(flagged)).matches().stream()
        .map(match -> match.run().workflowId())
        .toList();
  }
}
