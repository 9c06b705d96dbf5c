package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a run's timeout, and a step's total timeout, do to compensations and restarts. */
class RunTimeoutsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final StartOptions ONE_MINUTE = StartOptions.DEFAULT.withTimeout(MINUTE);

  private final List<String> ledger = new ArrayList<>();

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private static WorkflowType<String, String> storedBy010(WorkflowType<String, String> type) {
    return type.withOldRules(OldRules.NONE.inFormat(Format.TENTH));
  }

  private static SimulatedCluster start(StartOptions options, WorkflowType<?, ?>... types) {
    SimulatedCluster cluster = SimulatedCluster.of(3).register(types).build().open();
    cluster.client().queues().put("paused", QueueLimits.NONE);
    cluster.client().queues().pause("paused");
    var _ = cluster.client().start("w", "w", "\"\"", options);
    return cluster;
  }

  private static RunStatus statusAfter(SimulatedCluster cluster, int minutes) {
    cluster.advance(Duration.ofMinutes(minutes));
    return cluster.describe("w").summary().status();
  }

  private String call(WorkflowContext context, String name) {
    context
        .sideEffect(name, Boolean.class, _ -> ledger.add(name))
        .withTimeout(Duration.ofHours(1))
        .call();
    return name;
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "failover", "restart", "child", "child and failover"})
  void aStoredRunsCompensationThatAwaitsASignalEndsAfterAnHour(String variant) {
    var child = type("child", (context, _) -> context.receive("approval", String.class));
    var order =
        type(
            "w",
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> {
                    var _ =
                        variant.contains("child")
                            ? context.startChild(child, "c", "").result()
                            : context.receive("approval", String.class);
                  });
                  return context.receive("never", String.class);
                }));
    try (SimulatedCluster cluster = start(ONE_MINUTE, storedBy010(order), child)) {
      cluster.advance(Duration.ofMinutes(30));
      if (variant.contains("failover")) {
        var _ = cluster.killLeader();
      } else if (variant.equals("restart")) {
        cluster.restartAll();
      }
      assertThat(statusAfter(cluster, 30)).isEqualTo(RunStatus.RUNNING);
      assertThat(statusAfter(cluster, 2)).isEqualTo(RunStatus.TIMED_OUT);
    }
  }

  @Test
  void aStoredRunsTimeoutOutsideASagaRunsNoMoreCode() {
    var order =
        type(
            "w",
            (context, _) -> {
              try {
                return context.receive("never", String.class);
              } finally {
                var _ = context.shielded(() -> call(context, "release"));
              }
            });
    try (SimulatedCluster cluster = start(ONE_MINUTE, storedBy010(order))) {
      assertThat(statusAfter(cluster, 2)).isEqualTo(RunStatus.TIMED_OUT);
      assertThat(ledger).isEmpty();
    }
  }

  @Test
  void aRunThatCatchesItsTimeoutStillTimesOut() {
    var order =
        type(
            "w",
            (context, _) -> {
              try {
                return context.saga(saga -> {
                  saga.compensateWith(() -> call(context, "refund"));
                  return context.receive("never", String.class);
                });
              } catch (RuntimeException _) {
                return "expired";
              }
            });
    try (SimulatedCluster cluster = start(ONE_MINUTE, order)) {
      assertThat(statusAfter(cluster, 2)).isEqualTo(RunStatus.TIMED_OUT);
      assertThat(ledger).containsExactly("refund");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 600})
  void aRunThatWasCancelledInAPausedQueueAfterAFailoverNeedsAPosition(int secondsBeforeFailover) {
    var order =
        type(
            "w",
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> call(context, "release"));
                  var _ = call(context, "reserve");
                  context
                      .sideEffect("charge", Boolean.class, _ -> ledger.add("charge"))
                      .withTimeout(Duration.ofHours(1))
                      .withLimit("paused")
                      .call();
                  return "paid";
                }));
    try (SimulatedCluster cluster = start(StartOptions.DEFAULT, order)) {
      cluster.advance(Duration.ofSeconds(secondsBeforeFailover));
      var _ = cluster.killLeader();
      cluster.advance(Duration.ofSeconds(3));
      cluster.client().handle("w", String.class).cancel("maintenance");
      assertThat(statusAfter(cluster, 1)).isEqualTo(RunStatus.CANCELLED);

      cluster.client().queues().resume("paused");
      var plan = cluster.client().restartPlan("w", 0);
      assertThat(plan.warning()).contains("outcome-unknown");
      cluster.client().restart("w", plan.position());
      assertThat(statusAfter(cluster, 1)).isEqualTo(RunStatus.COMPLETED);
      assertThat(ledger).containsExactly("reserve", "release", "reserve", "charge");
    }
  }

  @Test
  void aRestartKeepsATotalTimeoutThatHasNotExpired() {
    var order =
        type(
            "w",
            (context, _) ->
                context
                    .<String>sideEffect(
                        "bid",
                        String.class,
                        _ -> {
                          throw new IllegalStateException("HTTP 503");
                        })
                    .withRetry(RetryPolicy.exponential(1_000, MINUTE).withMaxBackoff(MINUTE))
                    .withTotalTimeout(Duration.ofMinutes(20))
                    .call());
    try (SimulatedCluster cluster = start(StartOptions.DEFAULT, order)) {
      cluster.advance(Duration.ofMinutes(10));
      cluster.client().restart("w", 1);
      assertThat(statusAfter(cluster, 5)).isEqualTo(RunStatus.RUNNING);
      assertThat(statusAfter(cluster, 6)).isEqualTo(RunStatus.FAILED);
    }
  }
}
