package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A timeout during an outage loses neither a compensation nor a result, and starts no late work.
 */
class TimeoutsDuringOutagesTest {
  private static final long MINUTE_MS = 60_000;
  private static final RetryPolicy PATIENT =
      RetryPolicy.exponential(100, Duration.ofMinutes(10)).withMaxBackoff(Duration.ofMinutes(90));

  private final List<String> ledger = new ArrayList<>();
  private boolean serviceIsUp;

  private static RacingCluster start(WorkflowType<?, ?>... types) {
    RacingCluster cluster = new RacingCluster(types);
    cluster.deployed.execute(new Request.Start("w", 0, "w", DeployedCluster.json("''"), MINUTE_MS));
    return cluster;
  }

  private static RacingCluster start(WorkflowCode<String, String> code) {
    return start(RacingCluster.type(code));
  }

  private static void stopAllNodesFor(RacingCluster cluster, long ms) {
    IntStream.rangeClosed(1, 3).forEach(cluster.nodes::crash);
    cluster.nodes.runtime.pass(ms);
    IntStream.rangeClosed(1, 3).forEach(cluster.nodes::restart);
    cluster.nodes.elect(1);
    cluster.nodes.settle();
    cluster.nodes.announceAll();
  }

  private Effect<String> service(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              if (!serviceIsUp) {
                throw new IllegalStateException("HTTP 503");
              }
              ledger.add(name);
              return name;
            })
        .withRetry(PATIENT);
  }

  private static String undoAtTimeout(WorkflowContext context, Callable<?> compensation) {
    return context.saga(saga -> {
      saga.compensateWith(compensation::call);
      return context.receive("never", String.class);
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "failover", "restart", "fork", "short"})
  void aCompensationKeepsRetryingBeyondTheHour(String variant) {
    assertCompensationRetries(OldRules.NONE, variant);
  }

  @Test
  void aStoredRunWithoutCompensationMarksKeepsRetryingBeyondTheHour() {
    assertCompensationRetries(OldRules.EDITION_1.inFormat(5), "failover");
  }

  @Test
  void aStoredThreadsRunKeepsRetryingBeyondTheHour() {
    assertCompensationRetries(OldRules.THREADS, "fork");
  }

  private void assertCompensationRetries(OldRules rules, String variant) {
    RetryPolicy retry = variant.equals("short") ? RetryPolicy.exponential(1_000, SECOND) : PATIENT;
    RacingCluster cluster =
        start(
            RacingCluster.type(
                    (context, _) -> {
                      Callable<String> refund =
                          () -> service(context, "refund").withRetry(retry).call();
                      return undoAtTimeout(
                          context,
                          variant.equals("fork") ? () -> context.all(List.of(refund)) : refund);
                    })
                .withOldRules(rules));
    cluster.nodes.advance(80 * MINUTE_MS);
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.RUNNING);
    switch (variant) {
      case "failover" -> cluster.nodes.elect(cluster.nodes.leader() % 3 + 1);
      case "restart" -> stopAllNodesFor(cluster, 120 * MINUTE_MS);
      case "nothing" -> assertThat(cluster.nodes.engine(1).status().asleepRuns()).isEqualTo(1);
      default -> {}
    }
    serviceIsUp = true;
    cluster.nodes.advance(100 * MINUTE_MS);

    assertThat(ledger).containsExactly("refund");
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "short", "grandchild", "failover", "queue", "restart"})
  void aCompensationKeepsWaitingForAChildThatRetries(String variant) {
    RetryPolicy retry =
        variant.equals("short")
            ? RetryPolicy.exponential(10_000, SECOND).withMaxBackoff(Duration.ofSeconds(15))
            : PATIENT;
    var refund =
        RacingCluster.type(
            "refund",
            (context, _) -> service(context, "refund").withRetry(retry).withLimit("bank").call());
    var middle =
        RacingCluster.type("middle", (context, _) -> context.startChild(refund, "g", "").result());
    var child = variant.equals("grandchild") ? middle : refund;
    var order =
        RacingCluster.type((context, _) ->
            undoAtTimeout(
                context,
                () -> {
                  var _ = context.startChild(child, "c", "").result();
                  context.sleep(Duration.ofMinutes(50));
                  return call(context, ledger, "release");
                }));
    RacingCluster cluster = start(order, middle, refund);
    cluster.deployed.execute(new Request.PutQueue("bank", QueueLimits.NONE, false, "put"));
    if (variant.equals("queue")) {
      cluster.deployed.execute(
          new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.PAUSE, "pause"));
    }

    cluster.nodes.advance(80 * MINUTE_MS);
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.RUNNING);
    switch (variant) {
      case "failover" -> cluster.nodes.elect(cluster.nodes.leader() % 3 + 1);
      case "restart" -> stopAllNodesFor(cluster, 120 * MINUTE_MS);
      default -> {}
    }
    serviceIsUp = true;
    cluster.deployed.execute(
        new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.RESUME, "resume"));
    cluster.nodes.advance(150 * MINUTE_MS);

    assertThat(ledger).containsExactly("refund", "release");
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @Test
  void aCompensationKeepsWaitingForItsPausedQueue() {
    serviceIsUp = true;
    RacingCluster cluster =
        start((context, _) ->
            undoAtTimeout(context, service(context, "refund").withLimit("bank")::call));
    cluster.deployed.execute(new Request.PutQueue("bank", QueueLimits.NONE, false, "put"));
    cluster.deployed.execute(
        new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.PAUSE, "pause"));
    cluster.nodes.advance(80 * MINUTE_MS);
    assertThat(ledger).isEmpty();
    cluster.deployed.execute(
        new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.RESUME, "resume"));

    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).containsExactly("refund");
  }

  @Test
  void anyOtherWaitOfAStoredRunEndsAfterTheHourWithAWarning() {
    var type =
        RacingCluster.type((context, _) ->
            undoAtTimeout(context, () -> context.receive("approval", String.class)));
    RacingCluster cluster = start(RacingCluster.storedBy010(type));
    cluster.nodes.advance(61 * MINUTE_MS - 1_000);
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.RUNNING);

    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.COMPENSATION_INCOMPLETE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHandlerThatIsStillRetryingDoesNotCostTheResult(boolean holdsUpTheSaga) {
    RacingCluster cluster =
        start((context, _) -> {
          context.onSignal(
              "mail",
              String.class,
              _ -> {
                if (!holdsUpTheSaga) {
                  context.sleep(Duration.ofSeconds(5));
                }
                service(context, "mail").call();
              });
          return context.saga(saga -> {
            saga.compensateWith(() -> call(context, ledger, "refund"));
            String parcel = call(context, ledger, "ship");
            context.sleep(SECOND);
            return parcel;
          });
        });
    cluster.signal("mail", "");
    cluster.nodes.advance(MINUTE_MS);

    cluster.assertResult("ship");
    assertThat(ledger).containsExactly("ship");
    assertThat(cluster.warningKinds())
        .containsExactly(RunWarning.OUTCOME_UNKNOWN, RunWarning.UNHANDLED_MESSAGE);
    assertThat(cluster.warnings("w").getFirst().message())
        .startsWith("step mail failed to get a definite response");
  }

  @Test
  void aResultThatTheTimeoutHasChangedIsNotKept() {
    RacingCluster cluster =
        start(
            RacingCluster.type((context, _) -> {
              Callable<String> swallowing =
                  () -> {
                    try {
                      return context.receive("never", String.class);
                    } catch (WorkflowCancelledException _) {
                      return "partial";
                    }
                  };
              return context.saga(_ -> context.all(List.of(swallowing)).getFirst());
            }));
    cluster.nodes.advance(MINUTE_MS);

    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }

  @ParameterizedTest
  @EnumSource
  void noAttemptStartsAfterTheTotalTimeout(Delivery delivery) {
    RetryPolicy retry =
        RetryPolicy.exponential(5, Duration.ofSeconds(5))
            .notExecutedOn(List.of(IllegalStateException.class));
    RacingCluster cluster =
        start((context, _) ->
            service(context, "charge")
                .withDelivery(delivery)
                .withRetry(retry)
                .withTotalTimeout(Duration.ofSeconds(10))
                .call());
    serviceIsUp = true;
    stopAllNodesFor(cluster, 20_000);

    assertThat(cluster.finish().toString()).contains("TimeoutException", "HTTP 503");
    assertThat(ledger).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "1, true", "2, true"})
  void aDescendantWaitsForItsOverdueAncestor(int depth, boolean clockJumps) {
    List<WorkflowType<String, String>> types = new ArrayList<>();
    types.add(
        RacingCluster.type(
            "shipment",
            (context, _) -> {
              context.sleep(Duration.ofSeconds(5));
              return call(context, ledger, "ship");
            }));
    for (int level = 1; level < depth; level++) {
      var child = types.getLast();
      types.add(
          RacingCluster.type(
              "level" + level,
              (context, _) -> context.startChild(child, child.name(), "").result()));
    }
    var child = types.getLast();
    var refund = RacingCluster.type("refund", (context, _) -> call(context, ledger, "refund"));
    types.add(refund);
    types.add(
        RacingCluster.type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> context.startChild(refund, "refund", "").result());
              return context.startChild(child, child.name(), "").result();
            })));
    RacingCluster cluster = start(types.toArray(WorkflowType<?, ?>[]::new));
    if (clockJumps) {
      cluster.nodes.runtime.jump(2 * MINUTE_MS);
    } else {
      stopAllNodesFor(cluster, 2 * MINUTE_MS);
    }

    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).containsExactly("refund");
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"50, nothing", "600, nothing", "600, failover", "50, handler"})
  void aRunNeedsAttentionWhileItsCleanupIsOverdue(int backoffMinutes, String variant) {
    Duration backoff = Duration.ofMinutes(backoffMinutes);
    RetryPolicy retry = RetryPolicy.exponential(100, backoff).withMaxBackoff(backoff);
    RacingCluster cluster =
        start((context, _) -> {
          Runnable cleanup =
              () -> {
                var _ = context.shielded(() -> service(context, "webhook").withRetry(retry).call());
              };
          if (variant.equals("handler")) {
            context.onSignal(
                "pay",
                String.class,
                _ -> {
                  context.sleep(SECOND.multipliedBy(2));
                  cleanup.run();
                });
            context.sleep(SECOND);
            return "settled";
          }
          try {
            return undoAtTimeout(context, () -> "");
          } finally {
            cleanup.run();
          }
        });
    if (variant.equals("handler")) {
      cluster.signal("pay", "");
    }
    cluster.nodes.advance(59 * MINUTE_MS);
    assertThat(cluster.warningKinds()).isEmpty();
    cluster.nodes.advance(5 * MINUTE_MS);
    assertThat(cluster.warningKinds()).containsExactly("cleanup-overdue");
    if (variant.equals("failover")) {
      cluster.nodes.elect(cluster.nodes.leader() % 3 + 1);
    }
    cluster.nodes.advance(60 * MINUTE_MS);
    assertThat(cluster.warnings("w")).extracting(RunWarning::count).containsExactly(1L);
    assertThat(cluster.nodes.engine(1).status().asleepRuns()).isEqualTo(1);

    serviceIsUp = true;
    cluster.nodes.advance(2 * backoff.toMillis());
    assertThat(cluster.finish().summary().status().ended()).isTrue();
    assertThat(ledger).containsExactly("webhook");
    assertThat(cluster.warningKinds()).isEmpty();
  }
}
