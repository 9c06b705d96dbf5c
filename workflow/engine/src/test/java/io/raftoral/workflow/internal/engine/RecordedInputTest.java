package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Side effects can record their arguments in the history. */
class RecordedInputTest {
  record Card(String number, BigDecimal limit) {}

  /** Refers to itself. */
  public static final class Ring {
    public Ring getNext() {
      return this;
    }
  }

  @DistributedWorkflow
  static class Shop {
    public String run(String how) {
      switch (how) {
        case "one" -> charge(new Card("4711", new BigDecimal("10.50")));
        case "several" -> transfer("a", 7, "rent");
        case "none" -> ping();
        case "secret" -> login("password");
        case "long" -> text("\u20ac".repeat(50_000));
        case "controls" -> text("\u0001".repeat(5_000));
        case "ring" -> any(new Ring());

        case "once" -> once("x");
        case "flaky" -> flaky("x");
        case "branch" -> Workflow.all(List.of(() -> once("left"), () -> once("right")));
        default -> throw new IllegalArgumentException(how);
      }
      return "done";
    }

    @SideEffect(timeout = "10m", recordInput = true)
    void charge(Card card) {}

    @SideEffect(timeout = "10m", recordInput = true)
    void transfer(String from, int cents, String note) {}

    @SideEffect(timeout = "10m", recordInput = true)
    void ping() {}

    @SideEffect(timeout = "10m")
    void login(String password) {}

    @SideEffect(timeout = "10m", recordInput = true)
    void text(String text) {}

    @SideEffect(timeout = "10m", recordInput = true)
    void any(Object value) {}

    @SideEffect(timeout = "10m", recordInput = true, delivery = Delivery.AT_MOST_ONCE)
    String once(String what) {
      return what;
    }

    @SideEffect(timeout = "10m", recordInput = true, retry = @Retry(attempts = 2, backoff = "10ms"))
    void flaky(String what) {
      if (Workflow.attempt() == 1) {
        throw new IllegalStateException("busy");
      }
    }
  }

  private static TestCluster cluster() {
    return TestCluster.unopened(
        3, config -> config, Registration.of(Shop.class, true, LintPolicy.NONE));
  }

  /** What each attempt of an effect in the journal was called with. */
  private static List<String> inputs(TestCluster cluster, String type, String how) {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    byte[] input = ('"' + how + '"').getBytes(StandardCharsets.UTF_8);
    var _ = cluster.engine(1).requests().execute(new Request.Start(type, 0, "w", input));
    cluster.advance(2_000);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(1, "w").divergences()).isEmpty();
    return Objects.requireNonNull(cluster.engine(2).views().history("w", "")).entries().stream()
        .filter(entry -> entry.kind().equals("effect"))
        .map(HistoryEntry::input)
        .toList();
  }

  private static List<String> inputs(String how) {
    return inputs(cluster().open(), "Shop", how);
  }

  @Test
  void oneArgumentIsRecordedDirectlyAndSeveralByName() {
    assertThat(inputs("one")).containsExactly("{\"limit\":10.50,\"number\":\"4711\"}");
    assertThat(inputs("several")).containsExactly("{\"from\":\"a\",\"cents\":7,\"note\":\"rent\"}");
  }

  @Test
  void inputIsNotRecordedWhenDisabledOrAbsent() {
    assertThat(inputs("none")).containsExactly("");
    assertThat(inputs("secret")).containsExactly("");
  }

  @Test
  void longInputIsTruncatedAndNonSerializableInputIsMarked() {
    assertThat(inputs("long").getFirst())
        .startsWith("\"\\\"\u20ac\u20ac")
        .endsWith("\u2026 (150002 bytes in all)\"")
        .hasSizeLessThan(4_096);
    assertThat(inputs("controls").getFirst().getBytes(StandardCharsets.UTF_8))
        .hasSizeBetween(10, 4_096);
    assertThat(inputs("ring").getFirst()).startsWith("\"not recorded: ");
  }

  @Test
  void inputIsCapturedBeforeTheEffectRuns() {
    WorkflowType<String, String> mutating =
        RacingCluster.type((context, _) -> {
          List<String> values = new ArrayList<>(List.of("a", "b"));
          return context
              .sideEffect("take", String.class, _ -> values.removeFirst())
              .withRecordedInput(values)
              .call();
        });
    assertThat(inputs(TestCluster.unopened(3, config -> config, mutating).open(), "w", "x"))
        .containsExactly("[\"a\",\"b\"]");
    assertThat(inputs("once")).containsExactly("\"x\"");
    assertThat(inputs("branch")).containsExactlyInAnyOrder("\"left\"", "\"right\"");
  }

  @Test
  void onlyTheFirstAttemptRecordsTheInput() {
    assertThat(inputs("flaky")).containsExactly("\"x\"", "");
  }

  @Test
  void plainWorkflowsSpecifyTheRecordedInput() {
    WorkflowType<String, String> plain =
        WorkflowType.of(
            "plain",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .sideEffect("charge", String.class, effect -> "ok")
                    .withTimeout(Duration.ofMinutes(10))
                    .withRecordedInput(Map.of("cents", 5))
                    .call());
    assertThat(inputs(TestCluster.unopened(3, config -> config, plain).open(), "plain", "x"))
        .containsExactly("{\"cents\":5}");
  }
}
