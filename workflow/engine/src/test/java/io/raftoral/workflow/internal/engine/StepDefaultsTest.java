package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The default options of side effects and children whose code states none. */
class StepDefaultsTest {
  private static final long FOUR_HOURS_MS = Duration.ofHours(4).toMillis();

  private final Service service = new Service();

  /** Records its calls, and fails while it is down. */
  static final class Service {
    final List<EffectContext> calls = new ArrayList<>();
    RuntimeException failure = new IllegalStateException("503");
    boolean isDown = true;

    String call() {
      calls.add(Workflow.effect());
      if (isDown) {
        throw failure;
      }
      return "ok";
    }
  }

  @SideEffectDefaults(timeout = "10s", notOn = IllegalArgumentException.class)
  static class Steps {
    final Service service;

    Steps(Service service) {
      this.service = service;
    }

    @SideEffect(notOn = ArithmeticException.class)
    String byDefault() {
      return service.call();
    }

    @SideEffect(totalTimeout = "1m")
    String withTotalTimeout() {
      return service.call();
    }

    @SideEffect(retry = @Retry(attempts = 5, notOn = UnsupportedOperationException.class))
    String fiveTimes() {
      return service.call();
    }

    @SideEffect(retry = @Retry(attempts = 1, backoff = "0s"))
    String once() {
      return service.call();
    }

    @SideEffect(delivery = Delivery.AT_MOST_ONCE)
    String atMostOnce() {
      return service.call();
    }
  }

  @SideEffectDefaults(timeout = "10s", retry = @Retry(attempts = 1, backoff = "0s"))
  static class SingleAttempts {}

  static class Inheriting extends SingleAttempts {
    @SideEffect
    String call(Service service) {
      return service.call();
    }
  }

  @DistributedWorkflow(name = "w")
  static class Caller {
    private final Steps steps;

    Caller(Steps steps) {
      this.steps = steps;
    }

    public String run(String step) {
      return switch (step) {
        case "byDefault" -> steps.byDefault();
        case "withTotalTimeout" -> steps.withTotalTimeout();
        case "fiveTimes" -> steps.fiveTimes();
        case "once" -> steps.once();
        case "atMostOnce" -> steps.atMostOnce();
        case "inherited" -> new Inheriting().call(steps.service);
        default -> {
          Workflow.await(() -> false);
          yield "";
        }
      };
    }

    @Update
    public String change(String how) {
      return switch (how) {
        case "directly" -> steps.byDefault();
        case "in a branch" -> Workflow.all(List.<Callable<String>>of(steps::byDefault)).getFirst();
        case "in cleanup" -> Workflow.shielded(steps::byDefault);
        default ->
            Workflow.saga(saga -> {
              saga.compensateWith(steps::byDefault);
              throw new IllegalArgumentException("rejected");
            });
      };
    }
  }

  private RacingCluster call(String step) {
    RacingCluster cluster =
        new RacingCluster(DeployedCluster.build(Caller.class, new Steps(service)));
    cluster.deployed.start("w", "'" + step + "'");
    return cluster;
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private Effect<String> step(WorkflowContext context) {
    return context.sideEffect("charge", String.class, _ -> service.call());
  }

  @ParameterizedTest
  @CsvSource({
    "byDefault, 30, RUNNING",
    "withTotalTimeout, 6, FAILED",
    "fiveTimes, 5, FAILED",
    "once, 1, FAILED",
    "inherited, 1, FAILED",
    "atMostOnce, 1, FAILED"
  })
  void aStatedOptionWinsOverTheDefaultPolicy(String step, int attempts, RunStatus status) {
    RacingCluster cluster = call(step);
    cluster.nodes.advance(status == RunStatus.RUNNING ? FOUR_HOURS_MS : 120_000);

    assertThat(cluster.finish().summary().status()).isEqualTo(status);
    assertThat(service.calls).hasSize(attempts);
    assertThat(service.calls)
        .map(EffectContext::idempotencyKey)
        .containsOnly(service.calls.getFirst().operationKey());
    assertThat(service.calls).map(EffectContext::attemptKey).doesNotHaveDuplicates();
  }

  static Stream<Arguments> businessFailures() {
    return Stream.of(
        Arguments.of("byDefault", new NumberFormatException("of the class")),
        Arguments.of("byDefault", new ArithmeticException("of the method")),
        Arguments.of("fiveTimes", new IllegalArgumentException("of the class")),
        Arguments.of("fiveTimes", new UnsupportedOperationException("of the policy")));
  }

  @ParameterizedTest
  @MethodSource("businessFailures")
  void theListsOfBusinessFailuresAddUp(String step, RuntimeException failure) {
    service.failure = failure;

    assertThat(call(step).finish().summary().status()).isEqualTo(RunStatus.FAILED);
    assertThat(service.calls).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "directly, 3, true",
    "in a branch, 3, true",
    "in a compensation, 6, false",
    "in cleanup, 6, false"
  })
  void anUpdateFailsAfterThreeRefusedConnectionsUnlessItCleansUp(
      String how, int calls, boolean isDone) {
    service.failure = new UncheckedIOException(new ConnectException());
    RacingCluster cluster = call("wait");
    cluster.deployed.execute(
        new Request.Signal("w", "u", "change", DeployedCluster.json("'" + how + "'"), true));
    cluster.nodes.advance(45_000);

    assertThat(service.calls).hasSize(calls);
    assertThat(cluster.run().activities().toString().contains("byDefault")).isEqualTo(!isDone);
  }

  @ParameterizedTest
  @CsvSource({"0, false, 3", "1, false, 5", "2, false, 5", "3, false, 5", "1, true, 3"})
  void anUpdateKeepsRetryingIfAnyReplyWasLost(int lostReply, boolean isStoredRun, int calls) {
    EffectBody<String> book =
        effect -> {
          service.isDown = effect.attempt() < 5;
          service.failure =
              new UncheckedIOException(
                  effect.attempt() == lostReply
                      ? new SocketTimeoutException()
                      : new ConnectException());
          return service.call();
        };
    WorkflowType<String, String> type =
        type((context, _) -> {
          context.onUpdate(
              "book",
              String.class,
              String.class,
              _ -> {},
              _ -> context.sideEffect("book", String.class, book).withTimeout(SECOND).call());
          return context.receive("end", String.class);
        });
    RacingCluster cluster =
        RacingCluster.running(
            isStoredRun ? type.withOldRules(OldRules.NONE.inFormat(Format.TENTH)) : type);
    cluster.deployed.execute(
        new Request.Signal("w", "u", "book", DeployedCluster.json("''"), true));
    cluster.nodes.advance(45_000);

    assertThat(service.calls).hasSize(calls);
    assertThat(cluster.run().divergences()).isEmpty();
    assertThat(cluster.warningKinds().contains(RunWarning.OUTCOME_UNKNOWN)).isEqualTo(isStoredRun);
  }

  @Test
  void aPlainStepWithoutATimeLimitBlocksItsRunUntilOneIsDeployed() {
    service.isDown = false;
    RacingCluster cluster = RacingCluster.running(type((context, _) -> step(context).call()));
    cluster.nodes.advance(2_000);

    assertThat(service.calls).isEmpty();
    assertThat(cluster.deployed.problems("w").getFirst()).contains("charge", "withTimeout");

    cluster.deployed.deploy(
        type((context, _) -> step(context).withHeartbeatTimeout(SECOND).call()));
    assertThat(cluster.run().result()).isEqualTo("\"ok\"");
  }

  @Test
  void aTaskWithoutATimeLimitBlocksItsRun() {
    TaskType<String, String> render = TaskType.of("render", String.class, String.class);
    RacingCluster cluster =
        RacingCluster.running(type((context, _) -> context.task(render, "").call()));
    cluster.nodes.advance(2_000);

    assertThat(cluster.deployed.problems("w").getFirst()).contains("task render", "withTimeout");
  }

  @Test
  void aPlainStepDeclaresBusinessFailuresWithoutAPolicy() {
    RacingCluster.running(
            type((context, _) -> {
              try {
                return step(context)
                    .withTimeout(SECOND)
                    .notOn(List.of(IllegalStateException.class))
                    .notOn(List.of(ArithmeticException.class))
                    .call();
              } catch (SideEffectFailedException _) {
                return "declined";
              }
            }))
        .assertResult("declined");
    assertThat(service.calls).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {8, Format.NEWEST})
  void aStoredEdition2RunGetsTheDefaultsAndOneKeyIfTheCodeOptsIn(int format) {
    RetryPolicy thrice =
        new RetryPolicy(3, Duration.ofMinutes(1), Duration.ofMinutes(1), List.of(), List.of(), 0);
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> step(context).withRetry(thrice).call())
                .withOldRules(OldRules.EDITION_2.inFormat(format)));
    var optedIn = type((context, _) -> step(context).withTimeout(SECOND).call()).withEdition(3);
    cluster.deployed.deployTo(1, optedIn);
    cluster.deployed.deployTo(2, optedIn);
    cluster.nodes.advance(90_000);
    cluster.deployed.deployTo(3, optedIn);
    service.isDown = false;
    cluster.nodes.advance(120_000);

    cluster.assertResult("ok");
    assertThat(cluster.run().divergences()).isEmpty();
    // Edition 2 code may have begun the second attempt, with that attempt's own key.
    assertThat(service.calls.stream().skip(1).map(EffectContext::idempotencyKey))
        .hasSizeGreaterThan(3)
        .containsOnly(service.calls.get(1).attemptKey());
  }

  static Stream<Arguments> failuresOfAtMostOnceSteps() {
    RuntimeException refusedAfterLostReply = new UncheckedIOException(new ConnectException());
    refusedAfterLostReply.addSuppressed(new IOException("unexpected end of stream"));
    return Stream.of(
        Arguments.of(new IllegalStateException("UNAVAILABLE"), true, false),
        Arguments.of(new UncheckedIOException(new IOException("failed to respond")), true, true),
        Arguments.of(refusedAfterLostReply, true, true),
        Arguments.of(new UncheckedIOException(new ConnectException()), false, false),
        Arguments.of(new UncheckedIOException(new UnknownHostException()), false, false),
        Arguments.of(new IllegalArgumentException("declined"), false, false),
        Arguments.of(new ArithmeticException("not executed"), false, false));
  }

  @ParameterizedTest
  @MethodSource("failuresOfAtMostOnceSteps")
  void everyFailureOfAnAtMostOnceStepIsVerifiedAndOnlyADoubtfulOneIsReported(
      RuntimeException failure, boolean isDoubtful) {
    service.failure = failure;
    String original = failure.getClass().getName();

    runAtMostOnce(OldRules.NONE, Verified.happened("found")).assertResult("found");
    runAtMostOnce(OldRules.NONE, Verified.ruledOut()).assertResult(original);

    RacingCluster unknown = runAtMostOnce(OldRules.NONE, Verified.unknown());
    unknown.assertResult(original);
    assertThat(unknown.warningKinds().contains(RunWarning.OUTCOME_UNKNOWN)).isEqualTo(isDoubtful);
  }

  @ParameterizedTest
  @MethodSource("failuresOfAtMostOnceSteps")
  void aStoredEdition2RunAtMostWarnsOfSuchAFailure(
      RuntimeException failure, boolean isDoubtful, boolean warns) {
    service.failure = failure;

    RacingCluster older = runAtMostOnce(OldRules.EDITION_2, Verified.happened("found"));
    older.assertResult(failure.getClass().getName());
    assertThat(older.warningKinds().contains(RunWarning.OUTCOME_UNKNOWN)).isEqualTo(warns);
  }

  private RacingCluster runAtMostOnce(OldRules rules, Verified<String> verdict) {
    return RacingCluster.running(
        type(
                (context, _) -> {
                  try {
                    return step(context)
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withTimeout(SECOND)
                        .notOn(List.of(IllegalArgumentException.class))
                        .withRetry(
                            RetryPolicy.NONE.notExecutedOn(List.of(ArithmeticException.class)))
                        .withVerify(_ -> verdict)
                        .call();
                  } catch (SideEffectFailedException failed) {
                    return failed.failureType();
                  }
                })
            .withOldRules(rules));
  }

  @ParameterizedTest
  @CsvSource({
    "returns, CANCELLED, child-cancelled",
    "continues, CANCELLED, child-cancelled",
    "shields, CANCELLED, child-cancelled",
    "states TERMINATE, TERMINATED, "
  })
  void theEndOfAParentLetsItsChildCompensate(String parent, RunStatus status, String warning) {

    service.isDown = false;
    WorkflowType<String, String> child =
        WorkflowType.<String, String>of(
            "child",
            1,
            String.class,
            String.class,
            (context, _) ->
                Workflow.saga(saga -> {
                  saga.compensateWith(() -> step(context).withTimeout(SECOND).call());
                  context.sleep(Duration.ofDays(1));
                  return "";
                }));
    RacingCluster cluster =
        RacingCluster.running(
            type((context, input) -> {
              if (input.equals("next")) {
                return "done";
              }
              var _ =
                  switch (parent) {
                    case "shields" -> Workflow.shielded(() -> context.startChild(child, "c", ""));
                    case "states TERMINATE" ->
                        context.startChild(child, "c", "", ParentClosePolicy.TERMINATE);
                    default -> context.startChild(child, "c", "");
                  };
              context.sleep(SECOND);
              return parent.equals("continues") ? Workflow.continueAsNew("next") : "done";
            }),
            child);

    cluster.assertResult("done");
    assertThat(cluster.deployed.describe("c").summary().status()).isEqualTo(status);
    assertThat(service.calls).hasSize(status == RunStatus.CANCELLED ? 1 : 0);
    if (!parent.equals("continues")) {
      assertThat(cluster.warningKinds()).isEqualTo(Stream.ofNullable(warning).toList());
    }
  }
}
