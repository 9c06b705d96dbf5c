package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.RunTargets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A child's step is retried only while no ancestor has acted on its failure. */
class ChildStepRetryTest {
  private static final Pattern CHILD = Pattern.compile("retryStep on child \"(.*?)\"");
  private static final Pattern POSITION = Pattern.compile("restart it from position (\\d+)");

  private static final String CONTINUED = "\"w\" has continued";
  private static final String STILL_OPEN = "\"w\" has received the failure and is still open";

  private final OutageCluster cluster = new OutageCluster();

  /** The input is the number of generations down to "c0", which charges. */
  private final WorkflowType<String, String> child =
      type(
          "child",
          (context, depth) ->
              depth.startsWith("PT")
                  ? pause(context, Duration.parse(depth))
                  : depth.equals("0")
                      ? call(context, "charge")
                      : pay(context, Integer.parseInt(depth) - 1));

  enum Reaction {
    SLEEPS,
    AWAITS_SIGNAL,
    RETURNS,
    CONTINUES_AS_NEW,
    REFUNDS;

    String refusal() {
      return this == SLEEPS || this == AWAITS_SIGNAL ? STILL_OPEN : CONTINUED;
    }
  }

  static Stream<Arguments> reactions() {
    return Stream.of(Reaction.values())
        .flatMap(reaction -> Stream.of(0, 1, 2).map(depth -> Arguments.of(reaction, depth)));
  }

  @ParameterizedTest
  @MethodSource("reactions")
  void aRetryIsRefusedOnceAnAncestorHasContinued(Reaction reaction, int depth) {
    run(context -> {
      try {
        return pay(context, depth);
      } catch (RuntimeException failure) {
        switch (reaction) {
          case SLEEPS -> context.sleep(Duration.ofDays(1));
          case AWAITS_SIGNAL -> context.receive("card", String.class);
          case RETURNS -> {}
          case CONTINUES_AS_NEW -> context.continueAsNew("next");
          case REFUNDS -> {
            call(context, "refund");
            throw failure;
          }
        }
        return "unpaid";
      }
    });

    assertRefused(reaction.refusal());
    if (reaction != Reaction.REFUNDS || depth > 0) {
      assertThatThrownBy(() -> cluster.client.restartPoint("c0")).hasMessageContaining(CONTINUED);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void theAdviceFinishesAnOrderThatFailedWithItsChild(int depth) {
    run(context -> call(context, "reserve") + pay(context, depth) + call(context, "ship"));
    assertThat(cluster.client.restartPlan("w", 0).warning()).containsPattern(POSITION);

    followAdvice("w");
    cluster.assertBooked("reserve", "charge", "ship");
  }

  @Test
  void theAdviceCoversAChildInABranchAndAReplacedException() {
    run(context -> {
      try {
        context.all(List.of(0, 1), i -> i == 0 ? pay(context, 0) : call(context, "reserve"));
      } catch (RuntimeException _) {
        throw new IllegalStateException("unpaid");
      }
      return call(context, "ship");
    });

    followAdvice("w");
    cluster.assertBooked("reserve", "charge", "ship");
  }

  @Test
  void theAdviceCoversEveryFailedChild() {
    run(context -> {
      var second = context.startChild(child, "second", "0");
      context.sleep(Duration.ofSeconds(3));
      return pay(context, 0) + second.result() + call(context, "ship");
    });

    followAdvice("w");
    cluster.assertBooked("charge", "charge", "ship");
  }

  @Test
  void aChildOfAFailedParentCanBeRetriedFirst() {
    run(context -> pay(context, 1) + call(context, "ship"));

    followAdvice("c0");
    cluster.assertBooked("charge");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailureThatTheParentHasNotReceivedIsRetried(boolean awaitsLater) {
    run(context -> {
      var payment = context.startChild(child, "c0", "0", ParentClosePolicy.ABANDON);
      if (awaitsLater) {
        context.sleep(Duration.ofSeconds(15));
        payment.result();
      }
      return call(context, "ship");
    });

    followAdvice("c0");
    cluster.assertBooked("charge", "ship");
  }

  @Test
  void anOnlyChildKeepsItsKeyOnceItsParentIsDeleted() {
    run(context -> {
      try {
        return pay(context, 0);
      } catch (RuntimeException _) {
        return "1 failed";
      }
    });

    cluster.client.delete("w");
    cluster.client.retryStep("c0", "");
    cluster.racing.nodes.advance(10_000);

    assertThat(cluster.client.describe("c0").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.calls.getLast().operationKey())
        .isEqualTo(cluster.calls.getFirst().operationKey());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anItemOfAFinishedBatchIsRetried(boolean inBranches) {
    run(context -> batch(context, inBranches));
    cluster.racing.nodes.advance(30_000);
    assertRetriedWithWarning(CONTINUED);
    cluster.assertBooked("charge");
  }

  @ParameterizedTest
  @EnumSource(names = {"SLEEPS", "AWAITS_SIGNAL", "REFUNDS"})
  void anItemIsNotRetriedIfItsBatchMayHandleTheFailure(Reaction reaction) {
    run(context ->
        batch(context, true)
            + switch (reaction) {
              case SLEEPS -> pause(context, Duration.ofDays(1));
              case AWAITS_SIGNAL -> context.receive("card", String.class);
              default -> call(context, "refund");
            });
    assertRefused(reaction.refusal());
  }

  @Test
  void alternativeChildrenAreNoBatch() {
    run(context ->
        context.any(
            List.<Callable<String>>of(
                () -> pay(context, 0), () -> context.startChild(child, "other", "PT5S").result())));
    assertRefused(CONTINUED);
  }

  @Test
  void repeatedAttemptsAreNoBatch() {
    run(context ->
        outcome(context.startChild(child, "first", "0"))
            + outcome(context.startChild(child, "c0", "0")));
    assertRefused(CONTINUED);
  }

  @ParameterizedTest
  @CsvSource({"0, PT1H", "1, PT1H", "1, PT1S"})
  void aDescendantIsNotRetriedOnceItsCompensationHasCaughtTheFailure(int depth, Duration delay) {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> {
            try {
              pay(context, depth);
            } catch (RuntimeException _) {
              context.sleep(delay);
              call(context, "invoice");
            }
          });
          throw new IllegalStateException("sold out");
        }));
    assertRefused(delay.toHours() > 0 ? STILL_OPEN : CONTINUED);
  }

  @Test
  void aChildIsRetriedOnceTheOtherCompensationsHaveEnded() {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> context.sleep(Duration.ofDays(1)));
          saga.compensateWith(() -> pay(context, 0));
          throw new IllegalStateException("sold out");
        }));
    assertRefused(STILL_OPEN);
    cluster.racing.nodes.advance(Duration.ofDays(1).toMillis());
    followAdvice("c0");
    cluster.assertBooked("charge");
  }

  private void assertRetriedWithWarning(String reason) {
    var keys = cluster.calls.stream().map(call -> call.operationKey()).toList();
    String preview = RunTargets.previewRetry(cluster.client, "c0", "");
    assertThatThrownBy(() -> cluster.client.retryStep("c0", "")).hasMessageContaining("--confirm");
    assertThat(RunTargets.retryStep(cluster.client, "c0", "", "retry", true))
        .contains(reason)
        .isEqualTo(preview);
    cluster.racing.nodes.advance(10_000);
    assertThat(cluster.client.describe("c0").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.calls.getLast().operationKey()).isIn(keys);
  }

  private void assertRefused(String reason) {
    assertThatThrownBy(() -> cluster.client.retryStep("c0", ""))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(reason);
  }

  private String batch(WorkflowContext context, boolean inBranches) {
    Function<String, ChildWorkflow<String>> start =
        item -> context.startChild(child, "c" + item, item);
    List<String> items = List.of("0", "PT1S");
    return String.valueOf(
        inBranches
            ? context.all(items, item -> outcome(start.apply(item)))
            : items.stream().map(start).toList().stream()
                .map(ChildStepRetryTest::outcome)
                .toList());
  }

  private static String outcome(ChildWorkflow<String> item) {
    try {
      return item.result();
    } catch (RuntimeException _) {
      return "failed";
    }
  }

  private static String pause(WorkflowContext context, Duration duration) {
    context.sleep(duration);
    return "";
  }

  @Test
  void aDescendantOfACompensationIsRetried() {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> pay(context, 1));
          call(context, "reserve");
          throw new IllegalStateException("sold out");
        }));

    followAdvice("c0");
    cluster.assertBooked("reserve", "charge");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aChildThatIsACompensationIsRetried(boolean awaited) {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> call(context, "release"));
          saga.compensateWith(() -> {
            var fee = context.startChild(child, "c0", "0", ParentClosePolicy.ABANDON);
            if (awaited) {
              fee.result();
            }
          });
          saga.compensateWith(() -> call(context, "notify"));
          throw new IllegalStateException("sold out");
        }));

    followAdvice("c0");
    cluster.assertBooked("notify", "charge", "release");
  }

  @Test
  void aChildIsNotRetriedOnceItsCompensationHasUsedAFallback() {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> {
            try {
              pay(context, 0);
            } catch (RuntimeException _) {
              call(context, "invoice");
            }
          });
          throw new IllegalStateException("sold out");
        }));

    assertThatThrownBy(() -> cluster.client.retryStep("c0", ""))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("has continued with effect invoice");
  }

  @Test
  void aChildsFailedRefundIsRetriedAfterItsParentHasReturned() {
    var payment =
        type(
            "payment",
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> call(context, "refund"));
                  return call(context, "charge");
                }));
    cluster.down.add("refund");
    cluster.run(
        payment,
        type((context, _) -> {
          try {
            return context.startChild(payment, "c0", "").result();
          } catch (RuntimeException _) {
            return "unpaid";
          }
        }));
    cluster.down.clear();
    cluster.client.retryStep("c0", "refund");

    cluster.assertBooked("charge", "refund");
    assertThat(cluster.calls).hasSize(5);
  }

  private void followAdvice(String id) {
    try {
      cluster.client.retryStep(id, "");
    } catch (RefusedException refused) {
      String advice = String.valueOf(refused.getMessage());
      Matcher position = POSITION.matcher(advice);
      assertThat(position.find()).as(advice).isTrue();
      CHILD.matcher(advice).results().forEach(each -> followAdvice(each.group(1)));
      cluster.client.restart(id, Long.parseLong(position.group(1)));
    }
    cluster.racing.finish();
    assertThat(cluster.client.describe(id).summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  /** Runs an order during an outage, which then ends. */
  private void run(Function<WorkflowContext, String> order) {
    cluster.run(child, type((context, input) -> input.isEmpty() ? order.apply(context) : input));
    cluster.down.clear();
  }

  private String pay(WorkflowContext context, int depth) {
    return context.startChild(child, "c" + depth, String.valueOf(depth)).result();
  }

  private String call(WorkflowContext context, String name) {
    return cluster.step(context, name).call();
  }
}
