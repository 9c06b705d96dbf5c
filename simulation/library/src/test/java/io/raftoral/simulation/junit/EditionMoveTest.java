package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.base.OldRules;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys edition 3 while edition 2 runs are open. */
class EditionMoveTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** Charges once per key. Each call first takes the next fault, if any is left. */
  static final class Payments {
    final Queue<String> faults = new ArrayDeque<>();
    final Set<String> charges = new HashSet<>();

    String charge(String key) throws IOException {
      String fault = faults.poll();
      if ("refused".equals(fault)) {
        throw new ConnectException();
      }
      charges.add(key);
      if ("hangs".equals(fault)) {
        slow(Duration.ofDays(1)).run(() -> {});
      }
      if ("lost".equals(fault)) {
        throw new SocketTimeoutException();
      }
      return "paid";
    }
  }

  @DistributedWorkflow(name = "Checkout", edition = 2)
  static class OldCheckout {
    private final Payments payments;

    OldCheckout(Payments payments) {
      this.payments = payments;
    }

    public String run(String accessor) throws IOException {
      return charge(accessor);
    }

    @SideEffect(retry = @Retry(attempts = 5, backoff = "1h"))
    String charge(String accessor) throws IOException {
      return payments.charge(Workflow.operationKey());
    }
  }

  @DistributedWorkflow(name = "Checkout", edition = 3)
  static class NewCheckout {
    private final Payments payments;

    NewCheckout(Payments payments) {
      this.payments = payments;
    }

    public String run(String accessor) throws IOException {
      return charge(accessor);
    }

    @SideEffect(timeout = "10s")
    String charge(String accessor) throws IOException {
      return payments.charge(
          switch (accessor) {
            case "static" -> Workflow.idempotencyKey();
            case "context" -> Workflow.effect().idempotencyKey();
            default -> Workflow.operationKey();
          });
    }
  }

  @ParameterizedTest
  @CsvSource({
    "static, 1, lost, 2",
    "context, 1, lost, 2",
    "static, 1, lost lost, 2",
    "static, 1, lost refused, 2",
    "static, 90, refused hangs, 2",
    "operationKey, 1, lost lost, 1",
    "static, 1, hangs lost, 1",
    "static, 1, refused, 1",
    "static, 1, refused lost lost, 1"
  })
  void aStepIsReportedExactlyIfItsNewKeyCanChargeTwice(
      String accessor, int deployAfterMinutes, String faults, int charges) {
    Payments payments = new Payments();
    payments.faults.addAll(List.of(faults.split(" ")));
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldCheckout.class, payments).build().open()) {
      var run = cluster.start(OldCheckout::run, "order", accessor);
      cluster.advance(Duration.ofMinutes(deployAfterMinutes));
      cluster.deploy(NewCheckout.class, payments);
      cluster.advance(Duration.ofHours(2));

      assertThat(run.result()).isEqualTo("paid");
      assertThat(payments.charges).hasSize(charges);
      assertThat(cluster.client().warnings("order", run.describe().summary().run()))
          .hasSize(charges - 1)
          .allSatisfy(
              warning -> {
                assertThat(warning.kind()).isEqualTo(RunWarning.OUTCOME_UNKNOWN);
                assertThat(warning.message()).contains("charge", "operationKey()");
              });
    }
  }

  /** A fault plan's timeline reads every key. */
  @ParameterizedTest
  @CsvSource({"static, 2", "operationKey, 1"})
  void aFaultPlanDoesNotChangeWhichStepsAreReported(String accessor, int charges) {
    Payments payments = new Payments();
    payments.faults.add("lost");
    SimulatedCluster.of(3)
        .register(OldCheckout.class, payments)
        .faults(FaultPlan.parse("seed 1"))
        .run(
            cluster -> {
              var run = cluster.start(OldCheckout::run, "order", accessor);
              cluster.advance(MINUTE);
              cluster.deploy(NewCheckout.class, payments);
              cluster.advance(Duration.ofHours(2));

              assertThat(run.result()).isEqualTo("paid");
              assertThat(payments.charges).hasSize(charges);
              assertThat(cluster.client().warnings("order", run.describe().summary().run()))
                  .hasSize(charges - 1);
            });
  }

  private static WorkflowType<String, String> type(int edition, WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code)
        .withOldRules(OldRules.ofEdition(edition));
  }

  /** Calls a step whose body does what the input says, and then waits for a day. */
  private static WorkflowType<String, String> fallback(
      int edition, UnaryOperator<Effect<String>> options) {
    return type(
        edition,
        (context, input) -> {
          if (input.equals("later")) {
            context.sleep(Duration.ofHours(1));
          }
          String result;
          try {
            result =
                options
                    .apply(
                        context.sideEffect(
                            "call",
                            String.class,
                            _ -> {
                              if (input.equals("fails")) {
                                throw new IllegalStateException("503");
                              }
                              return "called";
                            }))
                    .call();
          } catch (SideEffectFailedException _) {
            result = "fallback";
          }
          context.sleep(Duration.ofDays(1));
          return result;
        });
  }

  static Stream<Named<UnaryOperator<Effect<String>>>> advisedOptions() {
    return Stream.of(
        Named.of("timeout", step -> step.withTimeout(MINUTE)),
        Named.of("heartbeatTimeout", step -> step.withHeartbeatTimeout(MINUTE)),
        Named.of("retry", step -> step.withTimeout(MINUTE).withRetry(RetryPolicy.NONE)),
        Named.of(
            "more attempts",
            step -> step.withTimeout(MINUTE).withRetry(RetryPolicy.exponential(3, MINUTE))),
        Named.of(
            "notOn", step -> step.withTimeout(MINUTE).notOn(List.of(IllegalStateException.class))),
        Named.of("finishOnCancel", step -> step.withTimeout(MINUTE).withFinishOnCancel(false)));
  }

  @ParameterizedTest
  @MethodSource("advisedOptions")
  void everyAdvisedOptionReplaysInOpenRunsAndAfterARollback(UnaryOperator<Effect<String>> options) {
    WorkflowType<String, String> before = fallback(2, step -> step);
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(before).build().open()) {
      List<SimulatedRun<String>> runs = new ArrayList<>();
      for (String input : List.of("succeeds", "fails", "later")) {
        runs.add(cluster.start(before, input, input));
      }
      cluster.advance(MINUTE);
      cluster.deploy(fallback(3, options));
      cluster.advance(Duration.ofHours(2));
      cluster.rollBack();

      assertThat(runs).map(run -> run.result()).containsExactly("called", "fallback", "called");
    }
  }

  /** Loses a race, has an at-most-once step fail, and leaves a child open. */
  private static WorkflowType<String, String> mixed(int edition, boolean keepsOldBehavior) {
    return type(
        edition,
        (context, input) -> {
          if (input.equals("child")) {
            context.sleep(Duration.ofDays(9));
            return "";
          }
          Effect<String> call =
              context.sideEffect("slow", String.class, _ -> slow(MINUTE).call(() -> "step"));
          Effect<String> once =
              context
                  .sideEffect(
                      "once", String.class, _ -> slow(MINUTE).withLostReply().call(() -> "once"))
                  .withDelivery(Delivery.AT_MOST_ONCE);
          if (edition == 3) {
            call = call.withTimeout(Duration.ofHours(1));
            once =
                once.withTimeout(Duration.ofHours(1)).withVerify(_ -> Verified.happened("found"));
          }
          Effect<String> step = keepsOldBehavior ? call.withFinishOnCancel(false) : call;
          String result =
              Workflow.race(
                  List.<Callable<String>>of(
                      step::call,
                      () -> {
                        context.sleep(Duration.ofSeconds(1));
                        return "timer";
                      }));
          try {
            result += once.call();
          } catch (SideEffectFailedException _) {
            result += ", failed";
          }
          var _ = context.startChild(mixed(edition, keepsOldBehavior), "c", "child");
          context.sleep(Duration.ofDays(1));
          return result;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInterruptedStepAndAnUnverifiedFailureReplayWithTheAdvisedOptions(boolean interrupts) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(mixed(2, false)).build().open()) {
      var run = cluster.start(mixed(2, false), "w", "");
      cluster.advance(Duration.ofHours(1));
      cluster.deploy(mixed(3, interrupts));

      assertThat(run.result()).isEqualTo("timer, failed");
    }
  }

  /** If this changes, the manual and the errors may advise a total timeout again. */
  @Test
  void anAddedTotalTimeoutDoesNotReplay() {
    WorkflowType<String, String> before = fallback(2, step -> step);
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(3).register(before).build().open()) {
                var run = cluster.start(before, "w", "succeeds");
                cluster.advance(MINUTE);
                cluster.deploy(fallback(3, step -> step.withTotalTimeout(MINUTE)));
                var _ = run.result();
              }
            })
        .hasMessageContaining("started with different code");
  }

  @Test
  void theErrorForAMissingTimeLimitAdvisesOnlyOptionsThatReplay() {
    WorkflowType<String, String> unlimited = fallback(3, step -> step);
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(3).register(unlimited).build().open()) {
                var _ = cluster.start(unlimited, "w", "succeeds").result();
              }
            })
        .hasMessageContainingAll("withTimeout", "heartbeat timeout")
        .hasMessageNotContaining("total");
  }

  /** The handler's step keeps the main code from resuming until long after its own step failed. */
  private static WorkflowType<String, String> busy(int edition) {
    return type(
        edition,
        (context, _) -> {
          context.onSignal(
              "work",
              Duration.class,
              duration ->
                  context
                      .sideEffect("work", String.class, _ -> slow(duration).call(() -> ""))
                      .withTimeout(Duration.ofHours(2))
                      .call());
          try {
            return context
                .sideEffect(
                    "call", String.class, _ -> slow(MINUTE).withLostReply().call(() -> "called"))
                .withTimeout(Duration.ofHours(2))
                .call();
          } catch (SideEffectFailedException _) {
            return "fallback";
          }
        });
  }

  private static SimulatedCall slow(Duration duration) {
    return SimulatedCall.taking(duration);
  }

  @Test
  void aMessageBetweenAnOldFailureAndItsExceptionIsNoDivergence() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(busy(2)).build().open()) {
      var run = cluster.start(busy(2), "w", "");
      cluster.advance(Duration.ofSeconds(10));
      run.signal("work", Duration.ofMinutes(2));
      cluster.advance(Duration.ofSeconds(70));
      run.signal("work", Duration.ofHours(1));
      cluster.advance(Duration.ofMinutes(5));
      cluster.deploy(busy(3));
      cluster.advance(MINUTE);
      run.signal("work", MINUTE);
      cluster.advance(Duration.ofHours(2));

      assertThat(run.result()).isEqualTo("fallback");
      assertThat(run.describe().divergences()).isEmpty();
    }
  }

  private static final String PRICE = "{\"price\":19.90}";

  @DistributedWorkflow(name = "Priced", edition = 2)
  static class OldPriced {
    public void run(Map<String, Object> input) {
      Workflow.sleep(Duration.ofHours(1));
      Workflow.continueAsNew(input);
    }
  }

  @DistributedWorkflow(name = "Priced", edition = 3)
  static class NewPriced {
    public void run(Map<String, Object> input) {
      Workflow.sleep(Duration.ofHours(1));
      Workflow.continueAsNew(input);
    }
  }

  @ParameterizedTest
  @CsvSource({"continued, false", "continued, true", "restarted, false"})
  void aRepeatedStartFindsItsRunInANewerEdition(String how, boolean deletesFirstRun) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldPriced.class).build().open()) {
      RaftoralClient client = cluster.client();
      var _ = client.start("Priced", "w", PRICE);
      long first = client.describe("w").summary().run();
      cluster.deploy(NewPriced.class);
      if (how.equals("restarted")) {
        client.restart("w", 0);
      } else {
        cluster.advance(Duration.ofMinutes(150));
      }
      if (deletesFirstRun) {
        assertThat(client.delete("w", first)).isTrue();
      }
      long newest = client.describe("w").summary().run();
      assertThat(client.edition("w", newest)).isEqualTo(3);

      var _ = client.start("Priced", "w", PRICE);

      assertThat(client.describe("w").summary().run()).isEqualTo(newest);
      assertIdInUse(() -> client.start("Priced", "w", "{\"price\":19.91}"));
    }
  }

  @Test
  void aStartInEdition3StillDiffersByItsDigitsAfterAContinuation() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(NewPriced.class).build().open()) {
      var _ = cluster.client().start("Priced", "w", "{\"price\":1.0}");
      cluster.advance(Duration.ofMinutes(90));

      assertIdInUse(
          () -> cluster.client().start("Priced", "w", "{\"price\":1.000000000000000011}"));
    }
  }

  @Test
  void aRepeatedCreationFindsItsScheduleInANewerEdition() {
    ScheduleTiming daily = ScheduleTiming.every(Duration.ofDays(1));
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldPriced.class).build().open()) {
      Schedules schedules = cluster.client().schedules();
      schedules.create("s", daily, "Priced", PRICE, ScheduleOptions.DEFAULT);
      cluster.deploy(NewPriced.class);

      schedules.create("s", daily, "Priced", PRICE, ScheduleOptions.DEFAULT);

      assertIdInUse(
          () ->
              schedules.create("s", daily, "Priced", "{\"price\":19.91}", ScheduleOptions.DEFAULT));
    }
  }

  private static void assertIdInUse(ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.ID_IN_USE));
  }
}
