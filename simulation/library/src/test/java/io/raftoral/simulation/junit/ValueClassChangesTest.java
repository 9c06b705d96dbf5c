package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Programs of release 0.4.0 whose readers and writers declare different classes. */
class ValueClassChangesTest {
  record Receipt(String id, int cents) {}

  record ReceiptView(String id, @Nullable String note) {}

  private static <T> WorkflowType<String, T> returning(Class<T> type, T result) {
    return WorkflowType.of("pay", 1, String.class, type, (context, input) -> result);
  }

  @Test
  void aClientReadsAResultIntoItsOwnClassButARenameIsStillRejected() {
    WorkflowType<String, Receipt> pay = returning(Receipt.class, new Receipt("r", 70));
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(pay).build().open()) {
      cluster.start(pay, "a", "");
      WorkflowHandle<ReceiptView> view = cluster.client().handle("a", ReceiptView.class);
      assertThat(view.result()).isEqualTo(new ReceiptView("r", null));

      cluster.deploy(returning(ReceiptView.class, new ReceiptView("r", "")));
      assertThatThrownBy(view::result)
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("@JsonAlias(\"cents\")");
    }
  }

  record Order(String id, String fax) {}

  record ChangedOrder(String id, int priority, @Nullable String coupon) {}

  @JsonIgnoreProperties("fax")
  record AnnotatedOrder(String id, int priority, @Nullable String coupon) {}

  private static <T> WorkflowType<T, String> taking(Class<T> type) {
    return WorkflowType.of(
        "order",
        1,
        type,
        String.class,
        (context, input) -> context.receive("go", String.class) + input);
  }

  @Test
  void anInputThatLosesAndGainsPropertiesNamesARemedyThatWorks() {
    assertThatThrownBy(() -> finishWith(ChangedOrder.class))
        .hasMessageContaining("@JsonIgnoreProperties(\"fax\")");
    assertThat(finishWith(AnnotatedOrder.class))
        .isEqualTo(new AnnotatedOrder("o", 0, null).toString());
  }

  private static String finishWith(Class<?> deployed) {
    WorkflowType<Order, String> first = taking(Order.class);
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(first).build().open()) {
      SimulatedRun<String> run = cluster.start(first, "a", new Order("o", "555"));
      cluster.advance(Duration.ofSeconds(5));
      cluster.deploy(taking(deployed));
      run.signal("go", "");
      return run.result();
    }
  }

  record Ok(boolean ok) {}

  record Verdict(@Nullable String error) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record LenientVerdict(@Nullable String error) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  record SparseVerdict(@Nullable String error) {}

  @Test
  void aTaskResultWithOnlyUndeclaredPropertiesNamesARemedyThatWorks() {
    assertThatThrownBy(() -> resultOfOk(Verdict.class))
        .hasMessageContaining("@JsonIgnoreProperties(ignoreUnknown = true)");
    assertThatThrownBy(() -> resultOfOk(LenientVerdict.class))
        .hasMessageContaining("@JsonInclude(NON_DEFAULT)");
    assertThat(resultOfOk(SparseVerdict.class)).isEqualTo(new SparseVerdict(null));
  }

  private static <T> T resultOfOk(Class<T> declared) {
    TaskType<String, T> task =
        TaskType.of("check", String.class, declared)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
    WorkflowType<String, T> type =
        WorkflowType.of(
            "review",
            1,
            String.class,
            declared,
            (context, input) -> context.task(task, input).call());
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(type)
            .worker(worker ->
                worker.handle(
                    TaskType.of("check", String.class, Ok.class).withTimeout(Duration.ofDays(1)),
                    (input, effect) -> new Ok(true)))
            .build()
            .open()) {
      return cluster.start(type, "a", "").result();
    }
  }
}
