package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimulatedCallTest {
  private static final TaskType<Integer, Integer> CHARGE =
      TaskType.of("chargeOnWorker", Integer.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  public static final class FakeBank {
    final Map<String, Integer> charges = new HashMap<>();
    Consumer<String> onCharge = key -> charge(1999, key);

    void charge(int cents, String key) {
      SimulatedCall.taking(Duration.ofSeconds(2)).run(() -> charges.putIfAbsent(key, cents));
    }
  }

  @DistributedWorkflow
  public static class Purchase {
    private final FakeBank bank;

    public Purchase(FakeBank bank) {
      this.bank = bank;
    }

    public int run(boolean onWorker) {
      return Workflow.saga(saga -> {
        saga.compensateWith(this::refund);
        return onWorker ? Workflow.task(CHARGE, 1999).withFinishOnCancel(false).call() : charge();
      });
    }

    @SideEffect(timeout = "10s", finishOnCancel = false, retry = @Retry(attempts = 2))
    int charge() {
      bank.onCharge.accept(Workflow.operationKey());
      return Workflow.attempt();
    }

    @SideEffect(timeout = "1h")
    void refund() {
      bank.charges.clear();
    }

    @Signal
    public void webhook(int attempt) {}
  }

  private final FakeBank bank = new FakeBank();
  private final SimulatedCluster.Builder builder =
      SimulatedCluster.of(1)
          .register(Purchase.class, bank)
          .worker(worker ->
              worker.handle(
                  CHARGE,
                  (cents, effect) -> {
                    bank.charge(cents, effect.operationKey());
                    return 1;
                  }))
          .reset(bank.charges::clear);

  @RegisterExtension final SimulatedCluster cluster = builder.build();

  @ParameterizedTest
  @ValueSource(longs = {0, 5, 2_000, 9_000})
  void aCallTakesEffectAtTheEndOfItsLatency(long latencyMs) {
    List<Instant> times = new ArrayList<>();
    bank.onCharge =
        _ -> {
          times.add(cluster.now());
          times.add(SimulatedCall.taking(Duration.ofMillis(latencyMs)).call(cluster::now));
        };
    assertThat(cluster.start(Purchase::run, "p", false).result()).isEqualTo(1);
    // After skipped time, the next event is a Raft tick.
    assertThat(Duration.between(times.get(0), times.get(1)).toMillis())
        .isBetween(latencyMs, latencyMs + (latencyMs < 500 ? 0 : 20));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theResultOfACancelledRunWaitsForItsLateCharge(boolean effectsMayBlock) {
    try (VirtualCluster own = (effectsMayBlock ? builder.effectsMayBlock() : builder).open()) {
      var run = own.start(Purchase::run, "p", false);
      own.advance(Duration.ofMillis(100));
      run.cancel("changed my mind");
      own.advance(Duration.ofSeconds(1));
      assertThat(run.isDone()).isTrue();
      assertThat(bank.charges).isEmpty();
      assertThatThrownBy(run::result).isInstanceOf(WorkflowFailedException.class);
      assertThat(bank.charges).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cancellingAtEveryStepFindsTheChargeThatLandsAfterItsRefund(boolean onWorker) {
    EveryStep<?, ?> test =
        cluster
            .everyStepOf(Purchase::run, "p", onWorker)
            .withCheck(run ->
                assertThat(bank.charges)
                    .as("the ledger")
                    .hasSize(run.summary().status() == RunStatus.COMPLETED ? 1 : 0));
    assertThatThrownBy(test::survivesCancellation)
        .hasMessageContainingAll("it is cancelled", "the ledger", "1999");
  }

  @Test
  void aRequestOutlivesItsTimeout() {
    bank.onCharge =
        key ->
            SimulatedCall.taking(Duration.ofHours(5))
                .run(() -> bank.charges.merge(key, 1, Integer::sum));
    assertThatThrownBy(cluster.client().start(Purchase::run, "p", false)::result)
        .hasMessageContaining("TimeoutException");
    assertThat(bank.charges.values()).containsExactly(2);
  }

  @Test
  void aRequestOutlivesItsNode() {
    cluster.start(Purchase::run, "p", false);
    cluster.advance(Duration.ofSeconds(1));
    cluster.killLeader();
    assertThat(bank.charges).isEmpty();
    cluster.advance(Duration.ofSeconds(2));
    assertThat(bank.charges).hasSize(1);
  }

  @Test
  void aLostReplyFailsTheAttemptAfterItHasTakenEffect() {
    SimulatedCall call = SimulatedCall.taking(Duration.ofMillis(30));
    bank.onCharge =
        _ ->
            (Workflow.attempt() == 1 ? call.withLostReply() : call)
                .run(() -> bank.charges.merge(Workflow.operationKey(), 1, Integer::sum));
    assertThat(cluster.start(Purchase::run, "p", false).result()).isEqualTo(2);
    assertThat(bank.charges.values()).containsExactly(2);
  }

  @Test
  void theServiceMayCallTheClusterAndItsExceptionReachesTheCaller() {
    bank.onCharge =
        _ ->
            SimulatedCall.taking(Duration.ofSeconds(1))
                .run(() -> {
                  cluster.client().handle("p").signal("webhook", 1);
                  throw new IllegalArgumentException("declined");
                });
    assertThatThrownBy(cluster.start(Purchase::run, "p", false)::result)
        .hasMessageContainingAll("IllegalArgumentException", "declined");
  }

  @Test
  void outsideAClusterACallTakesNoTime() {
    SimulatedCall call = SimulatedCall.taking(Duration.ofDays(1));
    assertThat(call.call(() -> "receipt")).isEqualTo("receipt");
    assertThatThrownBy(() -> call.withLostReply().run(() -> bank.charge(5, "key")))
        .hasCauseInstanceOf(SocketException.class);
    assertThat(bank.charges).containsOnlyKeys("key");
    assertThatThrownBy(() -> SimulatedCall.taking(Duration.ofMillis(-1)))
        .hasMessageContaining("from 0 to 365 days");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedAssertionThatNoCallerReceivesFailsTheTest(boolean crashes) {
    abandonCharge(
        crashes,
        () -> {
          throw new AssertionError("charge after refund");
        });
    assertThatThrownBy(cluster::close).hasMessageContaining("charge after refund");
  }

  @Test
  void theServiceMayRejectALateRequest() {
    abandonCharge(
        false,
        () -> {
          throw new IllegalStateException("already refunded");
        });
    assertThat(cluster.describe("p").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  private void abandonCharge(boolean crashes, Runnable request) {
    bank.onCharge = _ -> SimulatedCall.taking(Duration.ofSeconds(2)).run(request);
    var run = cluster.start(Purchase::run, "p", false);
    cluster.advance(Duration.ofSeconds(1));
    if (crashes) {
      cluster.killLeader();
    } else {
      run.cancel("changed my mind");
    }
    cluster.advance(Duration.ofSeconds(2));
  }

  @Test
  void aResultWithATimeoutAlsoWaitsForLateCharges() {
    bank.onCharge =
        key -> SimulatedCall.taking(Duration.ofHours(5)).run(() -> bank.charges.put(key, 1));
    Instant start = cluster.now();
    var run = cluster.client().start(Purchase::run, "p", false);
    assertThatThrownBy(() -> run.result(Duration.ofDays(1)))
        .hasMessageContaining("TimeoutException");
    assertThat(cluster.now()).isAfter(start.plus(Duration.ofHours(5)));
    assertThat(bank.charges).hasSize(1);
  }
}
