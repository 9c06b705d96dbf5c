package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** When a deployment breaks open runs, the fix that the error message suggests repairs them. */
class ChangedCodeTest {
  private static final Pattern ADVICE =
      Pattern.compile("if \\(changed\\(\"([^\"]+)\"\\)\\) \\{ new code } else \\{ old code }");

  private static String effect(WorkflowContext context, String name) {
    return context
        .sideEffect(name, String.class, call -> name + " ")
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  /** Returns a workflow that runs {@code changedStep} between two fixed steps. */
  private static WorkflowType<String, String> order(
      BiFunction<WorkflowContext, String, String> changedStep) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) -> {
          String done =
              effect(context, "reserve")
                  + changedStep.apply(context, input)
                  + effect(context, "pack");
          context.receive("pay", String.class);
          return done + effect(context, "ship");
        });
  }

  private static String sleep(WorkflowContext context, int seconds) {
    context.sleep(Duration.ofSeconds(seconds));
    return seconds + "s ";
  }

  private static String assignStatus(WorkflowContext context, String value) {
    context.replicated("status", String.class, "").set(value);
    return value + " ";
  }

  static Stream<Arguments> changes() {
    return Stream.of(
        change(
            "an effect more",
            (context, input) -> "",
            (context, input) -> effect(context, "fraud check"),
            "fraud-check"),
        change(
            "an effect less",
            (context, input) -> effect(context, "mail"),
            (context, input) -> "",
            "pack"),
        change(
            "another effect",
            (context, input) -> effect(context, "mail"),
            (context, input) -> effect(context, "sms"),
            "sms"),
        change(
            "another value",
            (context, input) -> assignStatus(context, "new"),
            (context, input) -> assignStatus(context, "open"),
            "status"),
        change(
            "a sleep for a clock read",
            (context, input) -> context.now() + " ",
            (context, input) -> sleep(context, 2),
            "change-2"),
        change(
            "a place that has changed before",
            (context, input) -> context.changed("sms") ? effect(context, "mail") : "",
            (context, input) -> context.changed("sms") ? effect(context, "sms") : "",
            "sms-2"));
  }

  private static Arguments change(
      String name,
      BiFunction<WorkflowContext, String, String> before,
      BiFunction<WorkflowContext, String, String> after,
      String id) {
    return Arguments.of(name, before, after, id);
  }

  private static void deploy(TestCluster cluster, WorkflowType<String, String> code) {
    for (int node = 1; node <= 3; node++) {
      cluster.crash(node);
      cluster.node(node).registered = List.of(code);
      cluster.restart(node);
    }
    cluster.elect(2);
    cluster.advance(5_000);
  }

  private static void pay(TestCluster cluster, String id) {
    var _ =
        cluster
            .engine(2)
            .requests()
            .execute(
                new Request.Signal(
                    id,
                    "pay-" + id,
                    "pay",
                    "\"\"".getBytes(java.nio.charset.StandardCharsets.UTF_8),
                    false));
    cluster.advance(5_000);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("changes")
  void theSuggestedFixKeepsOpenRunsOnTheOldPathAndNewRunsOnTheNew(
      String name,
      BiFunction<WorkflowContext, String, String> before,
      BiFunction<WorkflowContext, String, String> after,
      String expectedId) {
    TestCluster cluster = TestCluster.of(3, order(before));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("order", "open", "\"\"");
    cluster.submit("order", "reference", "\"\"");
    cluster.advance(5_000);
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).makeDurable();
    }

    deploy(cluster, order(after));
    String problem = Objects.requireNonNull(cluster.describe(2, "open").problem());
    Matcher advice = ADVICE.matcher(problem);
    assertThat(advice.find()).as(problem).isTrue();
    String id = advice.group(1);
    assertThat(id).isEqualTo(expectedId);

    deploy(
        cluster,
        order((context, input) ->
            context.changed(id) ? after.apply(context, input) : before.apply(context, input)));
    assertThat(cluster.describe(2, "open").problem()).isNull();
    cluster.submit("order", "fresh", "\"\"");
    cluster.advance(5_000);
    pay(cluster, "open");
    pay(cluster, "fresh");
    for (int node = 1; node <= 3; node++) {
      RunDescription open = cluster.describe(node, "open");
      assertThat(open.summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(cluster.describe(node, "fresh").result()).isNotEqualTo(open.result());
      assertThat(cluster.node(node).engine().status().blockedRuns()).isZero();
    }
  }

  @Test
  void aDivergenceStaysWithTheRunAfterItsEndAndIsCounted() {
    WorkflowType<String, String> deterministicType =
        order((context, input) -> assignStatus(context, "new"));
    TestCluster cluster = TestCluster.unopened(3, config -> config, deterministicType);
    cluster.node(3).registered =
        List.of(
            order((context, input) ->
                assignStatus(context, String.valueOf(System.identityHashCode(context)))));
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("order", "odd", "\"\"");
    cluster.settle();
    cluster.elect(2);
    cluster.settle();
    pay(cluster, "odd");

    for (int node = 1; node <= 3; node++) {
      RunDescription run = cluster.describe(node, "odd");
      assertThat(run.summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(run.divergences()).extracting(RunDivergence::node).containsExactly("n3");
      RunProblem problem = run.divergences().getFirst().problem();
      assertThat(problem.position()).isEqualTo(2);
      assertThat(problem.expected()).isEqualTo("assign status = \"new\"");
      assertThat(problem.line()).contains("ChangedCodeTest.java:");
      assertThat(cluster.engine(node).views().list(RunFilter.ALL.withDiverged()).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("odd");
      assertThat(cluster.engine(node).status().divergences()).isEqualTo(node == 3 ? 1 : 0);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void theErrorForARemovedMarkerSuggestsRestoringIt() {
    TestCluster cluster =
        TestCluster.of(
            3, order((context, input) -> context.changed("sms") ? effect(context, "sms") : ""));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("order", "open", "\"\"");
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).makeDurable();
    }
    deploy(cluster, order((context, input) -> effect(context, "sms")));

    assertThat(cluster.describe(2, "open").problem())
        .contains("the code no longer calls changed(\"sms\")", "Restore the call");
  }
}
