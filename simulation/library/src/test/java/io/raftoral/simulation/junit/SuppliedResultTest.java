package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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

  @DistributedWorkflow
  public static class Lookups {
    public String run() {
      return List.of(cents(), due(), lines(), coupon(), String.valueOf(note())).toString();
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    long cents() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    Instant due() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    List<Line> lines() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    Optional<String> coupon() {
      throw new IllegalStateException("down");
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, backoff = "1h"))
    @Nullable String note() {
      throw new IllegalStateException("down");
    }
  }

  /** Expects every value but the last to be refused. */
  private static void complete(VirtualCluster cluster, String step, String... values) {
    elapse(cluster);
    for (int i = 0; i < values.length; i++) {
      String json = values[i].replace('\'', '"');
      String request = step + i;
      Throwable refusal =
          catchThrowable(() -> cluster.client().completeStepJson("w", step, "", json, request));
      if (i == values.length - 1) {
        assertThat(refusal).as(json).isNull();
      } else {
        assertThat(refusal)
            .as(json)
            .isInstanceOf(RefusedException.class)
            .hasMessageContaining("was not completed");
      }
    }
  }

  @Test
  void aResultMustBeWhatItsTypeWouldWrite() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Lookups.class).open()) {
      var run = cluster.start(Lookups::run, "w");
      complete(cluster, "cents", "''", "' '", "'null'", "'5'", "null", "5.5", "5.0");
      complete(cluster, "due", "20270108", "''", "null", "'2027-01-08T00:00:00Z'");
      complete(
          cluster,
          "lines",
          "[{'sku':1,'cents':2}]",
          "[{'sku':'a','cents':'2'}]",
          "[{'sku':'a','cents':2}]");
      complete(cluster, "coupon", "true", "null");
      complete(cluster, "note", "7", "null");

      assertThat(run.result())
          .isEqualTo("[5, 2027-01-08T00:00:00Z, [Line[sku=a, cents=2]], Optional.empty, null]");
    }
  }
}
