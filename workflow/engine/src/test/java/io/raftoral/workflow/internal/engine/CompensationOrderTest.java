package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.storedBy010;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A compensation runs after the step that it undoes, or the run has a warning. */
class CompensationOrderTest {
  private static final long CALL_MS = 1_500;

  private final List<String> ledger = new ArrayList<>();
  private @Nullable RacingCluster cluster;
  private boolean ignoresInterrupts;
  private boolean isFormat10;

  enum Shape {
    LAST_STEP,
    FOLLOWED_BY_STEP,
    REGISTERED_AFTERWARDS,
    WITH_HANDLER,
    IN_BRANCH,
    IN_INNER_SAGA,
    IN_CHILD
  }

  enum Trigger {
    CANCELLATION,
    RUN_TIMEOUT,
    LOST_RACE
  }

  record Scenario(Shape shape, Trigger trigger, Delivery delivery, boolean finishes) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();
    for (Shape shape : Shape.values()) {
      for (Trigger trigger : Trigger.values()) {
        for (Delivery delivery : Delivery.values()) {
          scenarios.add(new Scenario(shape, trigger, delivery, false));
          scenarios.add(new Scenario(shape, trigger, delivery, true));
        }
      }
    }
    return scenarios;
  }

  static Stream<Scenario> atLeastOnceScenarios() {
    return scenarios().stream().filter(scenario -> scenario.delivery() == Delivery.AT_LEAST_ONCE);
  }

  private RacingCluster start(long timeoutMs, WorkflowType<?, ?>... types) {
    RacingCluster started =
        new RacingCluster(
            Stream.of(types)
                .map(each -> isFormat10 ? each.withOldRules(OldRules.NONE.inFormat(10)) : each)
                .toArray(WorkflowType<?, ?>[]::new));
    cluster = started;
    started.deployed.execute(new Request.Start("w", 0, "w", DeployedCluster.json("''"), timeoutMs));
    return started;
  }

  private RacingCluster start(WorkflowCode<String, String> code) {
    return start(Request.Start.NO_TIMEOUT, type(code));
  }

  /** A slow call that the bank books even if its caller is interrupted. */
  private Effect<String> charge(WorkflowContext context) {
    return context
        .sideEffect(
            "charge",
            String.class,
            _ -> {
              SteppedRuntime runtime = Objects.requireNonNull(cluster).nodes.runtime;
              var caller = runtime.current();
              runtime.schedule(
                  CALL_MS,
                  () -> {
                    ledger.add("charge");
                    caller.wake();
                  });
              while (!ledger.contains("charge")) {
                if (ignoresInterrupts) {
                  runtime.park();
                } else {
                  runtime.block();
                }
              }
              return "receipt";
            })
        .withTimeout(Duration.ofSeconds(5));
  }

  private String charge(WorkflowContext context, Scenario scenario) {
    Effect<String> charge = charge(context).withDelivery(scenario.delivery());
    return (scenario.finishes() ? charge.withFinishOnCancel() : charge).call();
  }

  private String refundable(WorkflowContext context, Callable<String> steps) throws Exception {
    return context.saga(saga -> {
      saga.compensateWith(() -> call(context, ledger, "refund"));
      return steps.call();
    });
  }

  private String order(
      WorkflowContext context, Scenario scenario, WorkflowType<String, String> child)
      throws Exception {
    Callable<String> charge = () -> charge(context, scenario);
    return switch (scenario.shape()) {
      case LAST_STEP -> refundable(context, charge);
      case FOLLOWED_BY_STEP ->
          refundable(context, () -> charge.call() + call(context, ledger, "ship"));
      case REGISTERED_AFTERWARDS ->
          context.saga(saga -> {
            String receipt = charge.call();
            saga.compensateWith(() -> call(context, ledger, "refund"));
            return receipt;
          });
      case WITH_HANDLER -> {
        context.onSignal("note", String.class, _ -> {});
        yield refundable(context, charge);
      }
      case IN_BRANCH -> refundable(context, () -> context.all(List.of(charge)).getFirst());
      case IN_INNER_SAGA -> refundable(context, () -> context.saga(_ -> charge.call()));
      case IN_CHILD -> refundable(context, () -> context.startChild(child, "c", "").result());
    };
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @Tag("long")
  void aRefundFollowsItsChargeOrIsReported(Scenario scenario) {
    assertRefundFollowsOrIsReported(Rules.EDITION_3, scenario);
  }

  @ParameterizedTest
  @MethodSource("atLeastOnceScenarios")
  void aRefundFollowsItsChargeOrIsReportedInARunOfFormat10(Scenario scenario) {
    isFormat10 = true;
    assertRefundFollowsOrIsReported(Rules.EDITION_3, scenario);
  }

  @ParameterizedTest
  @MethodSource("atLeastOnceScenarios")
  @Tag("long")
  void aRefundFollowsItsChargeOrIsReportedInAStoredThreadsRun(Scenario scenario) {
    assertRefundFollowsOrIsReported(Rules.THREADS, scenario);
  }

  @ParameterizedTest
  @EnumSource
  void aRefundFollowsTheChargeOfAChildOrIsReportedInAStoredEdition2Run(Trigger trigger) {
    assertRefundFollowsOrIsReported(
        Rules.EDITION_2, new Scenario(Shape.IN_CHILD, trigger, Delivery.AT_LEAST_ONCE, true));
  }

  private void assertRefundFollowsOrIsReported(Rules rules, Scenario scenario) {
    var child = rules.type("child", (context, _) -> charge(context, scenario));
    var type =
        rules.type((context, _) -> {
          Callable<String> order = () -> order(context, scenario, child);
          Callable<String> timer =
              () -> {
                context.sleep(SECOND);
                return "late";
              };
          return scenario.trigger() == Trigger.LOST_RACE
              ? context.race(List.of(order, timer))
              : order.call();
        });
    RacingCluster run =
        start(scenario.trigger() == Trigger.RUN_TIMEOUT ? 1_000 : 60_000, type, child);
    if (scenario.trigger() == Trigger.CANCELLATION) {
      run.cancel();
    }
    RunStatus status = run.finish().summary().status();

    // Before edition 3, the loser of a race does not wait for its children.
    boolean leavesChild =
        rules != Rules.EDITION_3
            && scenario.shape() == Shape.IN_CHILD
            && scenario.trigger() == Trigger.LOST_RACE;
    if (leavesChild) {
      assertThat(run.warningKinds())
          .isEqualTo(
              rules.includeEdition2()
                  ? List.of(RunWarning.OUTCOME_UNKNOWN)
                  : List.of(RunWarning.OUTCOME_UNKNOWN, RunWarning.CHILD_CANCELLED));
      assertThat(run.warnings("w").getFirst().message()).startsWith("child \"c\" was still open");
    } else if (!scenario.finishes()) {
      assertThat(ledger).endsWith("charge");
      assertOneWarning(
          run,
          scenario.shape() == Shape.IN_CHILD ? "c" : "w",
          RunWarning.OUTCOME_UNKNOWN,
          "step charge");
    } else if (rules == Rules.EDITION_3
        && !isFormat10
        && scenario.shape() != Shape.FOLLOWED_BY_STEP
        && scenario.trigger() != Trigger.LOST_RACE) {
      assertThat(ledger).containsExactly("charge");
      assertThat(run.warningKinds()).isEmpty();
      assertThat(status).isEqualTo(RunStatus.COMPLETED);
    } else {
      assertThat(ledger).containsExactly("charge", "refund");
      assertThat(run.warningKinds()).isEmpty();
      assertThat(status)
          .isEqualTo(
              switch (scenario.trigger()) {
                case CANCELLATION -> RunStatus.CANCELLED;
                case RUN_TIMEOUT -> RunStatus.TIMED_OUT;
                case LOST_RACE -> RunStatus.COMPLETED;
              });
    }
  }

  private static void assertOneWarning(RacingCluster run, String id, String kind, String text) {
    assertThat(run.warnings(id))
        .singleElement()
        .satisfies(warning -> {
          assertThat(warning.kind()).isEqualTo(kind);
          assertThat(warning.message()).contains(text);
          assertThat(warning.count()).isEqualTo(1);
        });
  }

  @Test
  void aRunTimeoutOutsideASagaLetsTheAttemptFinish() {
    var type = type((context, _) -> charge(context).withFinishOnCancel().call());

    start(1_000, type).assertResult("receipt");
  }

  @ParameterizedTest
  @ValueSource(strings = {"child", "signal", "poll"})
  void aHandlerThatStartsAfterTheDeadlineDoesNotKeepAStoredRunOpen(String step) {
    var child = type("child", (_, _) -> "");
    var type =
        type((context, _) -> {
          context.onSignal(
              "mail",
              String.class,
              _ -> {
                switch (step) {
                  case "child" -> context.startChild(child, "c", "");
                  case "signal" -> context.signal("other", "mail", "");
                  default -> context.poll("letter", String.class);
                }
              });
          return charge(context).withFinishOnCancel().call();
        });
    RacingCluster run = start(100, storedBy010(type), child);
    run.nodes.advance(200);
    run.signal("mail", "");

    assertThat(run.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).containsExactly("charge");
    assertThat(run.warningKinds()).contains(RunWarning.UNHANDLED_MESSAGE);
  }

  @Test
  void aRunOfFormat10DoesNotRetryAFinishingAttemptThatTimesOut() {
    isFormat10 = true;
    RacingCluster run =
        start((context, _) ->
            refundable(
                context,
                charge(context)
                        .withFinishOnCancel()
                        .withTimeout(SECOND)
                        .withRetry(RetryPolicy.exponential(5, SECOND))
                    ::call));
    run.cancel();

    assertThat(run.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("refund", "charge");
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "step charge failed");
  }

  @Test
  void aRunOfFormat10ReportsTheAttemptThatALostOwnerBegan() {
    isFormat10 = true;
    RacingCluster run =
        start(
            60_000,
            type((context, _) -> refundable(context, charge(context).withFinishOnCancel()::call)));
    run.cancel();
    run.nodes.elect(run.nodes.leader() % 3 + 1);
    var _ = run.finish();

    assertThat(ledger).containsExactly("refund", "charge");
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "step charge");
  }

  @Test
  void aBodyThatIgnoresItsInterruptIsReported() {
    ignoresInterrupts = true;
    RacingCluster run = start((context, _) -> refundable(context, charge(context)::call));
    run.cancel();
    var _ = run.finish();

    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "finishOnCancel");
  }

  @Test
  void aWarningSurvivesACompensationThatIgnoresItsTimeout() {
    ignoresInterrupts = true;
    RacingCluster run =
        start((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(charge(context).withTimeout(SECOND)::call);
              saga.compensateWith(() -> call(context, ledger, "failRecall"));
              return call(context, ledger, "failShip");
            }));
    var _ = run.finish();

    String incomplete = RunWarning.COMPENSATION_INCOMPLETE;
    assertThat(run.warningKinds()).containsExactly(incomplete, incomplete);
    assertThat(run.warnings("w").toString()).contains("step failRecall", "step charge");
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 120_000})
  void aStepThatStillWaitsForItsPermitIsCancelledWithoutAWarning(long waitMs) {
    RacingCluster run =
        start((context, _) -> {
          String queue = context.receive("go", String.class);
          return refundable(context, charge(context).withFinishOnCancel().withLimit(queue)::call);
        });
    run.deployed.execute(new Request.PutQueue("bank", QueueLimits.NONE, false, "put"));
    run.deployed.execute(new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.PAUSE, "pause"));
    run.signal("go", "bank");
    run.nodes.advance(waitMs);
    run.cancel();

    assertThat(run.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("refund");
    assertThat(run.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aParentReportsTheUnsettledStepOfAFinishedChildUnlessTheChildHas(boolean terminated) {
    var child = type("child", (context, _) -> giveUpCharging(context));
    var parent =
        type((context, _) ->
            refundable(
                context, () -> call(context, ledger, context.startChild(child, "c", "").result())));
    RacingCluster run = start(60_000, parent, child);
    if (terminated) {
      run.deployed.execute(new Request.Cancel("c", "terminate", "stop", true));
    }
    var _ = run.finish();

    assertThat(ledger).endsWith("refund", "charge");
    if (!terminated) {
      assertOneWarning(run, "c", RunWarning.OUTCOME_UNKNOWN, "step charge");
      assertThat(run.warningKinds()).isEmpty();
    } else {
      assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "a step of child \"c\"");
    }
  }

  @Test
  void aParentReportsAGrandchildThatOutlivesItsChild() {
    var payment = type("payment", (context, _) -> charge(context).withFinishOnCancel().call());
    var child =
        type(
            "child",
            (context, _) -> {
              var _ = context.startChild(payment, "g", "");
              context.sleep(Duration.ofMillis(100));
              throw new IllegalStateException("out of stock");
            });
    var parent =
        type(
            (context, _) -> refundable(context, () -> context.startChild(child, "c", "").result()));
    RacingCluster run = start(60_000, parent, child, payment);

    var _ = run.finish();
    assertThat(ledger).containsExactly("refund", "charge");
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "a step of child \"c\"");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSagaOfFormat10ThatSucceedsReportsTheStepThatLostARace(boolean finishes) {
    isFormat10 = true;
    RacingCluster run =
        start((context, _) -> {
          Effect<String> charge = finishes ? charge(context).withFinishOnCancel() : charge(context);
          Callable<String> timer =
              () -> {
                context.sleep(SECOND);
                return "expired";
              };
          return refundable(
              context, () -> context.race(List.<Callable<String>>of(charge::call, timer)));
        });
    run.assertResult("expired");

    assertThat(ledger).containsExactly("charge");
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "saga.step");
  }

  @Test
  void shieldedCleanupThatOvertakesAStepIsReported() {
    RacingCluster run =
        start((context, _) -> {
          try {
            return charge(context).call();
          } finally {
            var _ = context.shielded(() -> call(context, ledger, "refund"));
          }
        });
    run.cancel();
    var _ = run.finish();

    assertThat(ledger).containsExactly("refund", "charge");
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "step charge");
  }

  @Test
  void theInterruptedStepOfAHandlerIsReported() {
    RacingCluster run =
        start((context, _) -> {
          context.onSignal(
              "pay",
              String.class,
              _ -> context.all(List.<Callable<String>>of(charge(context)::call)));
          return refundable(context, () -> context.receive("never", String.class));
        });
    run.signal("pay", "");
    run.cancel();
    var _ = run.finish();

    assertThat(ledger).containsExactly("refund", "charge");
    assertThat(run.warningKinds())
        .containsExactly(RunWarning.OUTCOME_UNKNOWN, RunWarning.UNHANDLED_MESSAGE);
  }

  @Test
  void aStoredRunsTimeoutOutsideASagaReportsTheCleanupAndTheHandlerThatItEnds() {
    var type =
        type((context, _) -> {
          context.onSignal("mail", String.class, _ -> context.sleep(Duration.ofDays(1)));
          return context.shielded(() -> charge(context).call());
        });
    RacingCluster run = start(1_000, storedBy010(type));
    run.signal("mail", "");

    assertThat(run.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(run.warningKinds())
        .containsExactly(RunWarning.COMPENSATION_INCOMPLETE, RunWarning.UNHANDLED_MESSAGE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"shielded", "handler", "grandchild"})
  void aRunOfFormat10ReportsAHandledTimeoutWhereverItsRefundFollows(String place) {
    isFormat10 = true;
    var grandchild = type("grandchild", (context, _) -> giveUpCharging(context));
    var child = type("child", (context, _) -> context.startChild(grandchild, "g", "").result());
    var type =
        type((context, _) -> {
          if (place.equals("shielded")) {
            return giveUpCharging(context)
                + context.shielded(() -> call(context, ledger, "refund"));
          }
          context.onSignal("pay", String.class, _ -> giveUpCharging(context));
          return refundable(
              context,
              () -> {
                if (place.equals("grandchild")) {
                  var _ = context.startChild(child, "c", "").result();
                } else {
                  context.sleep(SECOND);
                }
                return call(context, ledger, "fail");
              });
        });
    RacingCluster run = start(60_000, type, child, grandchild);
    if (place.equals("handler")) {
      run.signal("pay", "");
    }
    var _ = run.finish();

    assertThat(ledger).endsWith("refund", "charge");
    String reporter = place.equals("grandchild") ? "g" : "w";
    assertOneWarning(run, reporter, RunWarning.OUTCOME_UNKNOWN, "step");
  }

  private String giveUpCharging(WorkflowContext context) {
    try {
      return charge(context).withTimeout(SECOND).call();
    } catch (SideEffectFailedException _) {
      return "fail";
    }
  }

  @Test
  void aRestartKeepsTheWarningOfTheStepsThatItCopies() {
    RacingCluster run =
        start((context, _) ->
            refundable(context, () -> giveUpCharging(context) + call(context, ledger, "fail")));
    long source = run.finish().summary().run();
    run.deployed.execute(new Request.Restart("w", 3, 0, "restart"));

    assertThat(run.finish().summary().run()).isGreaterThan(source);
    assertOneWarning(run, "w", RunWarning.OUTCOME_UNKNOWN, "step charge");
  }

  @Test
  void aStepThatIsRejectedNeedsNoWarning() {
    RacingCluster run =
        start((context, _) -> refundable(context, () -> call(context, ledger, "fail")));

    assertThat(ledger).containsExactly("fail", "refund");
    assertThat(run.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aParentThatEndsItsChildByDefaultIsWarned(boolean cancels) {
    var child =
        type(
            "child",
            (context, _) -> refundable(context, () -> context.receive("never", String.class)));
    var parent =
        type((context, _) -> {
          var _ =
              cancels
                  ? context.startChild(child, "c", "", ParentClosePolicy.REQUEST_CANCEL)
                  : context.startChild(child, "c", "");
          context.sleep(SECOND);
          return "done";
        });
    RacingCluster run = start(60_000, parent, child);
    run.assertResult("done");

    assertThat(ledger).containsExactly("refund");
    if (cancels) {
      assertThat(run.warningKinds()).isEmpty();
    } else {

      assertOneWarning(run, "w", RunWarning.CHILD_CANCELLED, "REQUEST_CANCEL");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cleanupThatASiblingsFailureAbandonsIsReported(boolean shielded) {
    var type =
        type((context, _) -> {
          Effect<String> release =
              context
                  .sideEffect(
                      "release",
                      String.class,
                      effect -> {
                        if (effect.attempt() == 1) {
                          throw new IllegalStateException("down");
                        }
                        ledger.add("release");
                        return "";
                      })
                  .withRetry(RetryPolicy.exponential(2, Duration.ofSeconds(5)));
          Callable<String> cleanup =
              () ->
                  shielded
                      ? context.shielded(() -> {
                        return release.call();
                      })
                      : release.call();
          Callable<String> sibling =
              () -> {
                context.sleep(SECOND);
                return call(context, ledger, "fail");
              };
          return context.all(List.of(cleanup, sibling)).toString();
        });
    RacingCluster run = start(60_000, type);
    var _ = run.finish();

    if (shielded) {
      assertThat(ledger).containsExactly("fail", "release");
      assertThat(run.warningKinds()).isEmpty();
    } else {
      assertThat(ledger).containsExactly("fail");
      assertThat(run.warningKinds()).containsExactly(RunWarning.OUTCOME_UNKNOWN, RunWarning.CODE);
      assertThat(run.warnings("w").getLast().message()).contains("step release was not retried");
    }
  }
}
