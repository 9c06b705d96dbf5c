package io.raftoral.simulation.junit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How {@code readOnly}, {@code rejectsLateRequests} and {@code notExecutedOn} are declared. */
class StepDeclarationsTest {
  /** Throws another exception in each of the first three attempts. */
  static int succeedInFourthAttempt(int attempt) {
    return switch (attempt) {
      case 1 -> throw new IllegalStateException();
      case 2 -> throw new IllegalArgumentException();
      case 3 -> throw new ArithmeticException();
      default -> attempt;
    };
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s", notExecutedOn = IllegalStateException.class)
  static class Throttled {
    public int run(boolean atMostOnce) {
      return Workflow.shielded(() -> atMostOnce ? once() : byDefault());
    }

    @SideEffect(notExecutedOn = IllegalArgumentException.class)
    int byDefault() {
      return succeedInFourthAttempt(Workflow.attempt());
    }

    @SideEffect(
        delivery = Delivery.AT_MOST_ONCE,
        notExecutedOn = IllegalArgumentException.class,
        retry = @Retry(attempts = 4, notExecutedOn = ArithmeticException.class))
    int once() {
      return succeedInFourthAttempt(Workflow.attempt());
    }
  }

  @Test
  void notExecutedOnKeepsTheDefaultRetries() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Throttled.class).open()) {
      assertThat(cluster.start(Throttled::run, "t", false).result()).isEqualTo(4);
    }
  }

  @Test
  void theListsOfTheClassTheMethodAndThePolicyAddUp() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Throttled.class).open()) {
      assertThat(cluster.start(Throttled::run, "t", true).result()).isEqualTo(4);
    }
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  @Test
  void aTaskCallAddsToTheListOfItsPolicy() {
    TaskType<String, Integer> task =
        TaskType.of("send", String.class, Integer.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(
                RetryPolicy.exponential(4, ofSeconds(1))
                    .notExecutedOn(List.of(IllegalStateException.class)));
    var type =
        type((context, input) ->
            "attempt "
                + context
                    .task(task, input)
                    .notExecutedOn(List.of(IllegalArgumentException.class))
                    .notExecutedOn(List.of(ArithmeticException.class))
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .call());
    try (VirtualCluster cluster =
        VirtualCluster.of(1)
            .register(type)
            .worker(worker ->
                worker.handle(task, (_, effect) -> succeedInFourthAttempt(effect.attempt())))
            .open()) {
      assertThat(cluster.start(type, "w", "").result()).isEqualTo("attempt 4");
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  static class Quote {
    public String run(boolean finishes) {
      try {
        return finishes ? finishing() : interrupted();
      } catch (WorkflowCancelledException _) {
        return "interrupted";
      }
    }

    @SideEffect(readOnly = true)
    String interrupted() {
      return quote();
    }

    @SideEffect(readOnly = true, finishOnCancel = true)
    String finishing() {
      return quote();
    }
  }

  static String quote() {
    return SimulatedCall.taking(ofSeconds(5)).call(() -> "quoted");
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, false"})
  void aCancellationInterruptsAReadUnlessItSaysOtherwise(boolean finishes, boolean endsEarly) {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Quote.class).open()) {
      var run = cluster.start(Quote::run, "q", finishes);
      cluster.advance(ofSeconds(1));
      cluster.client().cancel("q", "stop");
      cluster.advance(ofSeconds(1));

      assertThat(run.describe().summary().status().ended()).isEqualTo(endsEarly);
    }
  }

  private static WorkflowType<String, String> slowCleanup(UnaryOperator<Effect<String>> declare) {
    return type((context, _) ->
        context.saga(saga -> {
          saga.compensateWith(() -> context.sleep(ofMinutes(10)));
          String quote =
              declare
                  .apply(context.sideEffect("quote", String.class, _ -> quote()))
                  .withTimeout(ofSeconds(10))
                  .call();
          context.sleep(ofMinutes(1));
          return quote;
        }));
  }

  @Test
  void theDeclarationsCanBeAddedAfterAStepHasOutlastedACancellation() {
    var before = slowCleanup(step -> step);
    try (VirtualCluster cluster = VirtualCluster.of(3).register(before).open()) {
      var run = cluster.start(before, "w", "");
      cluster.advance(ofSeconds(1));
      run.cancel("stop");
      cluster.advance(ofSeconds(10));
      cluster.deploy(
          slowCleanup(step ->
              step.readOnly()
                  .rejectsLateRequests()
                  .notExecutedOn(List.of(IllegalStateException.class))));
      assertThat(run.isDone()).isFalse();
      cluster.advance(ofMinutes(10));

      assertThat(run.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);
    }
  }

  @DistributedWorkflow
  static class VerifiedRead {
    public String run() {
      return read();
    }

    @SideEffect(timeout = "1s", readOnly = true, delivery = Delivery.AT_MOST_ONCE, verify = "find")
    String read() {
      return "read";
    }

    Verified<String> find() {
      return Verified.unknown();
    }
  }

  @Test
  void aReadWithAVerifierIsRejected() {
    assertThatThrownBy(() -> WorkflowType.of(VerifiedRead.class))
        .hasMessageContaining("VerifiedRead.read: a readOnly step has no outcome to verify");

    var type =
        type((context, _) ->
            context
                .sideEffect("read", String.class, _ -> "read")
                .withTimeout(ofSeconds(1))
                .withVerify(_ -> Verified.unknown())
                .readOnly()
                .call());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      assertThatThrownBy(cluster.start(type, "w", "")::result)
          .hasMessageContaining("effect read is read-only, so it has no outcome to verify");
    }
  }
}
