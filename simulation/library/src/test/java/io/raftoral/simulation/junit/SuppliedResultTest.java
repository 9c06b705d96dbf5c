package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An operator can complete tasks and annotated steps, whatever their result types. */
class SuppliedResultTest {
  public record Line(String sku, long cents) {}

  @DistributedWorkflow
  public static class Order {
    public String run(String input) {
      long total = price().getOrDefault("eu", List.of()).getFirst().cents() + tax();
      charge();
      return input + total;
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    Map<String, List<Line>> price() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    long tax() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    void charge() {
      throw new IllegalStateException("down");
    }
  }

  private static void elapse(VirtualCluster cluster) {
    var _ = cluster.session().runFor(ofSeconds(2), () -> false);
  }

  @Test
  void annotatedStepsTakeGenericPrimitiveAndVoidResults() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Order.class).open()) {
      var _ = cluster.client().start(Order::run, "w", "total ");
      elapse(cluster);
      var _ = cluster.client().completeStep("w", "price", Map.of("eu", List.of(new Line("a", 5))));
      elapse(cluster);
      var _ = cluster.client().completeStep("w", "tax", 2);
      elapse(cluster);
      var _ = cluster.client().completeStep("w", "charge", null);
      elapse(cluster);

      assertThat(cluster.describe("w").result()).isEqualTo("\"total 7\"");
    }
  }

  @Test
  void aTaskIsCompletedWithoutAWorker() {
    TaskType<String, Line> price =
        TaskType.of("price", String.class, Line.class)
            .withRetry(RetryPolicy.exponential(2, ofHours(1)));
    WorkflowType<String, String> order =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, sku) -> context.task(price, sku).withTimeout(ofMinutes(1)).call().sku());
    try (VirtualCluster cluster = VirtualCluster.of(3).register(order).open()) {
      try (var _ =
          cluster
              .client()
              .worker()
              .handle(
                  price,
                  (_, _) -> {
                    throw new IOException("down");
                  })
              .start()) {
        cluster.start(order, "w", "a");
        elapse(cluster);
      }

      var _ = cluster.client().completeStep("w", "price", new Line("by hand", 5));
      elapse(cluster);

      assertThat(cluster.describe("w").result()).isEqualTo("\"by hand\"");
    }
  }
}
