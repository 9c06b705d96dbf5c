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
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Upgrades a cluster whose open runs have an older edition. They keep their step defaults and keys,
 * unless their type opts in with {@code edition = 3}.
 */
class StoredRunUpgradeTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  /** Charges once per key. Each call first takes the next fault, if any is left. */
  static final class Payments {
    final Queue<String> faults = new ArrayDeque<>();
    final List<String> keys = new ArrayList<>();
    final Set<String> charges = new HashSet<>();

    String charge(String key) throws IOException {
      keys.add(key);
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

  /** How each of the two classes obtains the key that it sends. */
  record Accessors(String withoutOptIn, String withOptIn) {}

  private static String key(String accessor) {
    return switch (accessor) {
      case "static" -> Workflow.idempotencyKey();
      case "context" -> Workflow.effect().idempotencyKey();
      default -> Workflow.operationKey();
    };
  }

  @DistributedWorkflow(name = "Checkout")
  static class Checkout {
    private final Payments payments;

    Checkout(Payments payments) {
      this.payments = payments;
    }

    public String run(Accessors accessors) throws IOException {
      return charge(accessors);
    }

    @SideEffect(timeout = "1d", retry = @Retry(attempts = 5, backoff = "1h", maxBackoff = "1h"))
    String charge(Accessors accessors) throws IOException {
      return payments.charge(key(accessors.withoutOptIn()));
    }
  }

  @DistributedWorkflow(name = "Checkout", edition = 3)
  static class OptedInCheckout {
    private final Payments payments;

    OptedInCheckout(Payments payments) {
      this.payments = payments;
    }

    public String run(Accessors accessors) throws IOException {
      return charge(accessors);
    }

    @SideEffect(timeout = "1d", retry = @Retry(attempts = 5, backoff = "1h", maxBackoff = "1h"))
    String charge(Accessors accessors) throws IOException {
      return payments.charge(key(accessors.withOptIn()));
    }
  }

  /** Describes a cluster whose runs of {@link Checkout} have older rules. */
  private static SimulatedCluster.Builder storedCheckouts(
      int nodes, OldRules rules, Payments payments) {
    return SimulatedCluster.of(nodes)
        .register(WorkflowType.of(Checkout.class, payments).withOldRules(rules));
  }

  static Stream<Named<OldRules>> oldRules() {
    return Stream.of(
        Named.of("THREADS", OldRules.THREADS),
        Named.of("edition 1", OldRules.EDITION_1),
        Named.of("edition 2", OldRules.EDITION_2));
  }

  /**
   * Returns the keys of a step that loses three replies, an hour apart, with deployments in
   * between.
   */
  private static List<String> keysAcross(OldRules rules, String accessor, Class<?>... deployments) {
    Payments payments = new Payments();
    payments.faults.addAll(List.of("lost", "lost", "lost"));
    try (SimulatedCluster cluster = storedCheckouts(1, rules, payments).build().open()) {
      var run = cluster.start(Checkout::run, "order", new Accessors(accessor, accessor));
      cluster.advance(Duration.ofMinutes(10));
      for (Class<?> deployed : deployments) {
        cluster.deploy(deployed, payments);
        cluster.advance(Duration.ofHours(1));
      }
      assertThat(run.result()).isEqualTo("paid");
      return payments.keys;
    }
  }

  @ParameterizedTest
  @MethodSource("oldRules")
  void aRetryingStepKeepsItsKeys(OldRules rules) {
    assertThat(keysAcross(rules, "static", Checkout.class))
        .isEqualTo(keysAcross(rules, "static"))
        .hasSize(4)
        .doesNotHaveDuplicates();
    List<String> operationKeys = keysAcross(rules, "operationKey", Checkout.class);
    assertThat(operationKeys).hasSize(4).containsOnly(operationKeys.getFirst());
  }

  @ParameterizedTest
  @MethodSource("oldRules")
  void aRetryingStepThatHasOptedInKeepsItsKeyWhenTheAttributeIsRemoved(OldRules rules) {
    List<String> own = keysAcross(rules, "static");
    List<String> expected = List.of(own.get(0), own.get(1), own.get(1), own.get(1));

    assertThat(keysAcross(rules, "static", OptedInCheckout.class)).isEqualTo(expected);
    assertThat(keysAcross(rules, "static", OptedInCheckout.class, Checkout.class))
        .isEqualTo(expected);
  }

  /** Uses only default options, in a failing step, a race and an at-most-once step. */
  private static WorkflowType<String, String> defaults() {
    return type((context, _) -> {
      context.sleep(HOUR);
      return flaky(context) + ", " + slowLoser(context) + ", " + doubtful(context);
    });
  }

  private static String flaky(WorkflowContext context) {
    return orElse(
        "not retried",
        context.<String>sideEffect(
            "flaky",
            String.class,
            effect -> {
              if (effect.attempt() == 1) {
                throw new IllegalStateException("503");
              }
              return "retried";
            }));
  }

  private static String slowLoser(WorkflowContext context) {
    Instant deadline = context.now().plus(MINUTE);
    Effect<String> step =
        context.sideEffect("slow", String.class, _ -> slow(MINUTE.multipliedBy(5)).call(() -> ""));
    var _ =
        context.race(
            List.<Callable<String>>of(
                step.withTimeout(HOUR)::call,
                () -> {
                  context.sleep(Duration.ofSeconds(1));
                  return "";
                }));
    return context.now().isBefore(deadline) ? "interrupted" : "finished";
  }

  private static String doubtful(WorkflowContext context) {
    return orElse(
        "not verified",
        context
            .<String>sideEffect(
                "once",
                String.class,
                _ -> {
                  throw new IllegalStateException("503");
                })
            .withDelivery(Delivery.AT_MOST_ONCE)
            .withVerify(_ -> Verified.happened("verified")));
  }

  private static String orElse(String fallback, Effect<String> step) {
    try {
      return step.withTimeout(HOUR).call();
    } catch (SideEffectFailedException _) {
      return fallback;
    }
  }

  /** Returns the results of a stored run and of a new one. */
  private static List<String> resultsAfterDeploying(
      OldRules rules, WorkflowType<String, String> upgraded) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(1).register(defaults().withOldRules(rules)).build().open()) {
      var stored = cluster.start(defaults(), "stored", "");
      cluster.deploy(upgraded);
      var started = cluster.start(upgraded, "new", "");
      return List.of(stored.result(), started.result());
    }
  }

  @ParameterizedTest
  @MethodSource("oldRules")
  void aStoredRunKeepsItsStepDefaults(OldRules rules) {
    assertThat(resultsAfterDeploying(rules, defaults().withDefaultRetriesAccepted()))
        .containsExactly("not retried, interrupted, not verified", "retried, finished, verified");
  }

  @ParameterizedTest
  @MethodSource("oldRules")
  void aStoredRunThatOptsInGetsTodaysStepDefaults(OldRules rules) {
    assertThat(resultsAfterDeploying(rules, defaults().withEdition(3)))
        .containsOnly("retried, finished, verified");
  }

  @Test
  void aStoredRunNeedsNoTimeLimit() {
    WorkflowType<String, String> unlimited = fallback(step -> step);
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(stored(unlimited)).build().open()) {
      var run = cluster.start(unlimited, "w", "later");
      cluster.deploy(unlimited.withDefaultRetriesAccepted());

      assertThat(run.result()).isEqualTo("called");
    }
  }

  @Test
  void aHandlersFailedStepReachesTheNextSleepOfAStoredEdition1Run() {
    var child =
        WorkflowType.<String, String>of(
            "child",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.sleep(HOUR);
              return "child";
            });
    var parent =
        type((context, _) -> {
          context.onSignal(
              "check",
              String.class,
              _ ->
                  context
                      .sideEffect(
                          "check", String.class, _ -> slow(MINUTE).withLostReply().call(() -> ""))
                      .withTimeout(HOUR)
                      .call());
          String result = context.startChild(child, "c", "").result();
          try {
            context.sleep(HOUR);
            return result;
          } catch (SideEffectFailedException failed) {
            return result + ", failed check";
          }
        });
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(parent.withOldRules(OldRules.EDITION_1), child)
            .build()
            .open()) {
      var run = cluster.start(parent, "w", "");
      cluster.allowHandlerFailures("w");
      cluster.advance(MINUTE);
      run.signal("check", "");
      cluster.advance(MINUTE.multipliedBy(5));
      cluster.deploy(parent.withDefaultRetriesAccepted(), child);

      assertThat(run.result()).isEqualTo("child, failed check");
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
  @Tag("long")
  void aStepThatOptsInIsReportedExactlyIfItsNewKeyCanChargeTwice(
      String accessor, int deployAfterMinutes, String faults, int charges) {
    Payments payments = new Payments();
    payments.faults.addAll(List.of(faults.split(" ")));
    try (SimulatedCluster cluster =
        storedCheckouts(3, OldRules.EDITION_2, payments).build().open()) {
      var run = cluster.start(Checkout::run, "order", new Accessors("operationKey", accessor));
      cluster.advance(Duration.ofMinutes(deployAfterMinutes));
      cluster.deploy(OptedInCheckout.class, payments);
      cluster.advance(Duration.ofHours(2));

      assertThat(run.result()).isEqualTo("paid");
      assertThat(payments.charges).hasSize(charges);
      assertThat(cluster.client().warnings("order", run.describe().summary().run()))
          .hasSize(charges - 1)
          .allSatisfy(warning -> {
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
    storedCheckouts(3, OldRules.EDITION_2, payments)
        .faults(FaultPlan.parse("seed 1"))
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "order", new Accessors("operationKey", accessor));
          cluster.advance(MINUTE);
          cluster.deploy(OptedInCheckout.class, payments);
          cluster.advance(Duration.ofHours(2));

          assertThat(run.result()).isEqualTo("paid");
          assertThat(payments.charges).hasSize(charges);
          assertThat(cluster.client().warnings("order", run.describe().summary().run()))
              .hasSize(charges - 1);
        });
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private static WorkflowType<String, String> stored(WorkflowType<String, String> type) {
    return type.withOldRules(OldRules.EDITION_2);
  }

  /** Calls a step whose body does what the input says, and then waits for a day. */
  private static WorkflowType<String, String> fallback(UnaryOperator<Effect<String>> options) {
    return type((context, input) -> {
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
  void everyAdvisedOptionReplaysInRunsThatOptInAndAfterARollback(
      UnaryOperator<Effect<String>> options) {
    WorkflowType<String, String> before = stored(fallback(step -> step));
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(before).build().open()) {
      List<SimulatedRun<String>> runs = new ArrayList<>();
      for (String input : List.of("succeeds", "fails", "later")) {
        runs.add(cluster.start(before, input, input));
      }
      cluster.advance(MINUTE);
      cluster.deploy(fallback(options).withEdition(3));
      cluster.advance(Duration.ofHours(2));
      cluster.rollBack();

      assertThat(runs).map(run -> run.result()).containsExactly("called", "fallback", "called");
    }
  }

  /** Loses a race, has an at-most-once step fail, and leaves a child open. */
  private static WorkflowType<String, String> mixed(boolean isUpgraded, boolean keepsOldBehavior) {
    return type((context, input) -> {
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
      if (isUpgraded) {
        call = call.withTimeout(Duration.ofHours(1));
        once = once.withTimeout(Duration.ofHours(1)).withVerify(_ -> Verified.happened("found"));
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
      var _ = context.startChild(mixed(isUpgraded, keepsOldBehavior), "c", "child");
      context.sleep(Duration.ofDays(1));
      return result;
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInterruptedStepAndAnUnverifiedFailureReplayWithTheAdvisedOptions(boolean interrupts) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(stored(mixed(false, false))).build().open()) {
      var run = cluster.start(mixed(false, false), "w", "");
      cluster.advance(Duration.ofHours(1));
      cluster.deploy(mixed(true, interrupts).withEdition(3));

      assertThat(run.result()).isEqualTo("timer, failed");
    }
  }

  /** The handler's step keeps the main code from resuming until long after its own step failed. */
  private static WorkflowType<String, String> busy() {
    return type((context, _) -> {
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
  @Tag("long")
  void aMessageBetweenAnOldFailureAndItsExceptionIsNoDivergence() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(stored(busy())).build().open()) {
      var run = cluster.start(busy(), "w", "");
      cluster.advance(Duration.ofSeconds(10));
      run.signal("work", Duration.ofMinutes(2));
      cluster.advance(Duration.ofSeconds(70));
      run.signal("work", Duration.ofHours(1));
      cluster.advance(Duration.ofMinutes(5));
      cluster.deploy(busy().withEdition(3));
      cluster.advance(MINUTE);
      run.signal("work", MINUTE);
      cluster.advance(Duration.ofHours(2));

      assertThat(run.result()).isEqualTo("fallback");
      assertThat(run.describe().divergences()).isEmpty();
    }
  }

  private static final String PRICE = "{\"price\":19.90}";

  @DistributedWorkflow
  static class Priced {
    public void run(Map<String, Object> input) {
      Workflow.sleep(Duration.ofHours(1));
      Workflow.continueAsNew(input);
    }
  }

  @ParameterizedTest
  @CsvSource({"continued, false", "continued, true", "restarted, false"})
  void aRepeatedStartFindsTheSuccessorOfAStoredRun(String how, boolean deletesFirstRun) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(WorkflowType.of(Priced.class).withOldRules(OldRules.EDITION_2))
            .build()
            .open()) {
      RaftoralClient client = cluster.client();
      var _ = client.start("Priced", "w", PRICE);
      long first = client.describe("w").summary().run();
      cluster.deploy(Priced.class);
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
  void aStartOfANewRunStillDiffersByItsDigitsAfterAContinuation() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(Priced.class).build().open()) {
      var _ = cluster.client().start("Priced", "w", "{\"price\":1.0}");
      cluster.advance(Duration.ofMinutes(90));

      assertIdInUse(
          () -> cluster.client().start("Priced", "w", "{\"price\":1.000000000000000011}"));
    }
  }

  @Test
  void aRepeatedCreationFindsAStoredSchedule() {
    ScheduleTiming daily = ScheduleTiming.every(Duration.ofDays(1));
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(WorkflowType.of(Priced.class).withOldRules(OldRules.EDITION_2))
            .build()
            .open()) {
      Schedules schedules = cluster.client().schedules();
      schedules.create("s", daily, "Priced", PRICE, ScheduleOptions.DEFAULT);
      cluster.deploy(Priced.class);

      schedules.create("s", daily, "Priced", PRICE, ScheduleOptions.DEFAULT);

      assertIdInUse(() ->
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
