package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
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
    return context.sideEffect(name, String.class, call -> name + " ").call();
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

  private static String waits(WorkflowContext context, int seconds) {
    context.sleep(Duration.ofSeconds(seconds));
    return seconds + "s ";
  }

  private static String assigns(WorkflowContext context, String value) {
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
            (context, input) -> assigns(context, "new"),
            (context, input) -> assigns(context, "open"),
            "status"),
        change(
            "a sleep for a clock read",
            (context, input) -> context.now() + " ",
            (context, input) -> waits(context, 2),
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

  private static void release(TestCluster three, WorkflowType<String, String> code) {
    for (int node = 1; node <= 3; node++) {
      three.crash(node);
      three.node(node).registered = List.of(code);
      three.restart(node);
    }
    three.elect(2);
    three.advance(5_000);
  }

  private static void pay(TestCluster three, String id) {
    var _ =
        three
            .engine(2)
            .requests()
            .execute(
                new Request.Signal(
                    id,
                    "pay-" + id,
                    "pay",
                    "\"\"".getBytes(java.nio.charset.StandardCharsets.UTF_8),
                    false));
    three.advance(5_000);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("changes")
  void theSuggestedFixKeepsOpenRunsOnTheOldPathAndNewRunsOnTheNew(
      String name,
      BiFunction<WorkflowContext, String, String> before,
      BiFunction<WorkflowContext, String, String> after,
      String expectedId) {
    TestCluster three = TestCluster.of(3, order(before));
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("order", "open", "\"\"");
    three.submit("order", "reference", "\"\"");
    three.advance(5_000);
    for (int node = 1; node <= 3; node++) {
      three.engine(node).makeDurable();
    }

    release(three, order(after));
    String problem = Objects.requireNonNull(three.describe(2, "open").problem());
    Matcher advice = ADVICE.matcher(problem);
    assertThat(advice.find()).as(problem).isTrue();
    String id = advice.group(1);
    assertThat(id).isEqualTo(expectedId);

    release(
        three,
        order(
            (context, input) ->
                context.changed(id) ? after.apply(context, input) : before.apply(context, input)));
    assertThat(three.describe(2, "open").problem()).isNull();
    three.submit("order", "fresh", "\"\"");
    three.advance(5_000);
    pay(three, "open");
    pay(three, "fresh");
    for (int node = 1; node <= 3; node++) {
      RunDescription open = three.describe(node, "open");
      assertThat(open.summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(three.describe(node, "fresh").result()).isNotEqualTo(open.result());
      assertThat(three.node(node).engine().status().blockedRuns()).isZero();
    }
  }

  @Test
  void aDivergenceStaysWithTheRunAfterItsEndAndIsCounted() {
    WorkflowType<String, String> right = order((context, input) -> assigns(context, "new"));
    TestCluster three = TestCluster.unopened(3, config -> config, right);
    three.node(3).registered =
        List.of(
            order(
                (context, input) ->
                    assigns(context, String.valueOf(System.identityHashCode(context)))));
    three.open();
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("order", "odd", "\"\"");
    three.settle();
    three.elect(2);
    three.settle();
    pay(three, "odd");

    for (int node = 1; node <= 3; node++) {
      RunDescription run = three.describe(node, "odd");
      assertThat(run.summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(run.divergences()).extracting(RunDivergence::node).containsExactly("n3");
      RunProblem problem = run.divergences().getFirst().problem();
      assertThat(problem.position()).isEqualTo(2);
      assertThat(problem.expected()).isEqualTo("assign status = \"new\"");
      assertThat(problem.line()).contains("ChangedCodeTest.java:");
      assertThat(three.engine(node).views().list(RunFilter.ALL.withDiverged()).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("odd");
      assertThat(three.engine(node).status().divergences()).isEqualTo(node == 3 ? 1 : 0);
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void theErrorForARemovedMarkerSuggestsRestoringIt() {
    TestCluster three =
        TestCluster.of(
            3, order((context, input) -> context.changed("sms") ? effect(context, "sms") : ""));
    three.elect(1);
    three.settle();
    three.submit("order", "open", "\"\"");
    three.settle();
    for (int node = 1; node <= 3; node++) {
      three.engine(node).makeDurable();
    }
    release(three, order((context, input) -> effect(context, "sms")));

    assertThat(three.describe(2, "open").problem())
        .contains("the code no longer calls changed(\"sms\")", "Restore the call");
  }
}
