package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperatorWaitsTest {
  public static final class OutOfStock extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OutOfStock(String message) {
      super(message);
    }
  }

  static final class Shop {
    Runnable reserve =
        () -> {
          throw new OutOfStock("no more hats");
        };
    Runnable operate = () -> {};
  }

  @DistributedWorkflow
  public static class Order {
    private final Shop shop;

    public Order(Shop shop) {
      this.shop = shop;
    }

    public String run(String shape) {
      return switch (shape) {
        case "child" -> Workflow.startChild(Order::run, "child", "step").result();
        case "compensation" ->
            Workflow.saga(saga -> {
              saga.compensateWith(this::reserve);
              throw new IllegalStateException("undo");
            });
        case "all" -> Workflow.all(List.<Callable<String>>of(this::reserve, this::week)).getFirst();
        case "race" -> Workflow.race(List.<Callable<String>>of(this::reserve, this::week));
        case "operator" -> week() + operate();
        default -> reserve();
      };
    }

    private String week() {
      Workflow.sleep(Duration.ofDays(7));
      return "a week";
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 2, thenWait = true))
    String reserve() {
      shop.reserve.run();
      return "reserved";
    }

    @SideEffect(timeout = "10s")
    String operate() {
      shop.operate.run();
      return "";
    }
  }

  private final Shop shop = new Shop();

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Order.class, shop).build();

  private static void assertExplained(ThrowingCallable wait) {
    assertThatThrownBy(wait)
        .hasMessageContainingAll("step reserve", "waits for an operator", "notOn")
        .hasRootCauseExactlyInstanceOf(OutOfStock.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"step", "child", "compensation", "all"})
  void awaitingTheResultFailsAtOnceWithTheStepsException(String shape) {
    var run = cluster.start(Order::run, "order", shape);
    assertExplained(run::result);
    assertThat(Duration.ofNanos(cluster.session().control().nowNanos()))
        .isLessThan(Duration.ofSeconds(10));
  }

  @Test
  void everyWayOfAwaitingFails() {
    var run = cluster.client().start(Order::run, "order", "step");
    assertExplained(run::result);
    assertExplained(run::awaitResult);
    assertExplained(() -> run.resultAsync(Duration.ofDays(1)).join());
    assertExplained(
        () -> cluster.everyStepOf(Order::run, "order", "child").survives(Disaster.LEADER_CRASH));
  }

  @Test
  void aChildOnAnotherOwnerIsFound() {
    try (VirtualCluster owners =
        VirtualCluster.of(3).owners(Owners.EVERY_NODE).register(Order.class, shop).open()) {
      assertExplained(owners.start(Order::run, "order", "child")::result);
    }
  }

  @Test
  void aWaitWithATimeoutStillTimesOutAndTheTestCanRetryTheStep() {
    var run = cluster.start(Order::run, "order", "step");
    assertThatThrownBy(() -> run.result(Duration.ofHours(1)))
        .isInstanceOf(StillRunningException.class)
        .hasCauseInstanceOf(OutOfStock.class);
    shop.reserve = () -> {};
    cluster.client().retryStep("order", "reserve");
    assertThat(run.result()).isEqualTo("reserved");
  }

  @Test
  void aTimeoutIsReportedInsteadOfItsInterrupt() {
    shop.reserve = () -> SimulatedCall.taking(Duration.ofMinutes(1)).run(() -> {});
    assertThatThrownBy(cluster.start(Order::run, "order", "step")::result)
        .cause()
        .isInstanceOf(SideEffectFailedException.class)
        .hasMessageContaining("TimeoutException");
  }

  @Test
  void aTimerOrARunTimeoutEndsTheWait() {
    assertThat(cluster.start(Order::run, "race", "race").result()).isEqualTo("a week");
    var limited =
        cluster
            .client()
            .with(StartOptions.DEFAULT.withTimeout(Duration.ofDays(7)))
            .start(Order::run, "limited", "child");
    assertThatThrownBy(limited::result).isInstanceOf(WorkflowFailedException.class);
  }

  @Test
  void anotherWorkflowEndsTheWait() {
    shop.operate =
        () -> {
          shop.reserve = () -> {};
          cluster.client().retryStep("order", "reserve");
        };
    cluster.start(Order::run, "operator", "operator");
    assertThat(cluster.start(Order::run, "order", "step").result()).isEqualTo("reserved");
  }

  @Test
  void laterAndInjectedRequestsEndTheWait() {
    EveryStep<?, ?> steps = cluster.everyStepOf(Order::run, "order", "step");
    steps
        .withRequestsAfter(Duration.ofDays(1), client -> client.cancel("order", "give up"))
        .survives(Disaster.LEADER_CRASH);
    steps.survivesCancellation();
  }
}
