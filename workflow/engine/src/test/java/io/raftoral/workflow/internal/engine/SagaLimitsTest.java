package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A saga is compensated when its run times out or reaches the journal limit. */
class SagaLimitsTest {
  private static final long HOUR = 3_600_000;

  private TestCluster cluster = TestCluster.of(1);

  private void start(WorkflowCode<String, String> code, long timeoutMs) {
    start(timeoutMs, RacingCluster.type(code));
  }

  private void startStored(WorkflowCode<String, String> code, long timeoutMs) {
    start(timeoutMs, RacingCluster.storedBy010(RacingCluster.type(code)));
  }

  private void start(long timeoutMs, WorkflowType<?, ?>... types) {
    cluster =
        TestCluster.of(
            3, config -> config.withLimits(RunLimits.DEFAULT.withMaxJournal(100)), types);
    cluster.elect(1);
    cluster.settle();

    CompletableFuture<Answer> start =
        cluster
            .engine(1)
            .requests()
            .execute(
                new Request.Start(
                    "w", 0, "w", "\"in\"".getBytes(StandardCharsets.UTF_8), timeoutMs));
    cluster.settle();
    assertThat(start).isCompleted();
  }

  private void call(WorkflowContext context, String name) {
    context
        .sideEffect(
            name,
            String.class,
            effect -> {
              cluster.world.call(effect);
              return name;
            })
        .call();
  }

  /** Names of the effects that ran, in order. */
  private List<String> calls() {
    return cluster.world.calls().stream().map(call -> call.context().effect()).toList();
  }

  private void assertRunEnded(RunStatus status, Class<?> failure) {
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.node(node).blocked).isEmpty();
      assertThat(cluster.describe(node, "w").summary().status())
          .as("on node %s", node)
          .isEqualTo(status);
      assertThat(cluster.describe(node, "w").failureType()).isEqualTo(failure.getName());
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private String charge(WorkflowContext context, Duration sleepDuration) {
    return context.saga(saga -> {
      saga.compensateWith(() -> call(context, "refund"));
      call(context, "charge");
      context.sleep(sleepDuration);
      return "done";
    });
  }

  @Test
  void anOpenSagaIsCompensatedWhenTheRunTimesOut() {
    start((context, input) -> charge(context, Duration.ofDays(1)), 10_000);
    cluster.advance(9_000);
    assertThat(calls()).containsExactly("charge");
    cluster.advance(2_000);
    assertThat(calls()).containsExactly("charge", "refund");
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aSuspendedRunsSagaIsCompensatedWhenTheRunTimesOut() {
    start((context, input) -> charge(context, Duration.ofDays(1)), 10 * HOUR);
    cluster.advance(9 * HOUR);
    assertThat(cluster.engine(1).status().asleepRuns()).isEqualTo(1);
    cluster.advance(HOUR + 2_000);
    assertThat(calls()).containsExactly("charge", "refund");
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aNewLeaderCompensatesTheSagaOfATimedOutRun() {
    start((context, input) -> charge(context, Duration.ofDays(1)), 10_000);
    cluster.advance(9_000);
    cluster.crash(1);
    cluster.runtime.pass(5_000);
    cluster.elect(2);
    cluster.settle();
    cluster.advance(2_000);
    cluster.restart(1);
    cluster.settle();
    assertThat(calls()).containsExactly("charge", "refund");
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aStoredRunStillOpenAnHourAfterItsTimeoutIsForciblyEnded() {
    startStored(
        (context, input) -> {
          try {
            return charge(context, Duration.ofDays(1));
          } catch (WorkflowCancelledException ignored) {
            context.shielded(() -> context.sleep(Duration.ofDays(1)));
            return "too late";
          }
        },
        10_000);
    cluster.advance(HOUR);
    assertThat(calls()).containsExactly("charge", "refund");
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.advance(20_000);
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aRunWithoutAnOpenSagaEndsAtOnce() {
    start(
        (context, input) -> {
          charge(context, Duration.ofSeconds(1));
          try {
            return context.receive("never", String.class);
          } finally {
            call(context, "late");
          }
        },
        10_000);
    cluster.advance(10_100);
    assertThat(calls()).containsExactly("charge");
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aStoredRunInAnInfiniteLoopEndsSoonAfterItsTimeout() {
    boolean[] released = new boolean[1];
    startStored(
        (context, input) -> {
          // Simulate a long computation that does not call the engine.
          while (!released[0]) {
            cluster.runtime.park();
          }
          return "too late";
        },
        10_000);
    cluster.advance(20_000);
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aStoredFormat1RunEndsAtOnce() {
    start(
        10_000,
        RacingCluster.type((context, _) -> charge(context, Duration.ofDays(1)))
            .withOldRules(OldRules.THREADS.inFormat(Format.FIRST)));
    cluster.advance(10_100);
    assertThat(calls()).containsExactly("charge");
    assertRunEnded(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  private String endlessSaga(WorkflowContext context) {
    return context.saga(saga -> {
      while (true) {
        saga.compensateWith(() -> call(context, "refund"));
        call(context, "charge");
      }
    });
  }

  @Test
  @Tag("long")
  void aSagaIsCompensatedWhenItsJournalIsFull() {
    start((context, input) -> endlessSaga(context), HOUR);
    assertThat(calls().stream().filter("charge"::equals)).hasSize(98);
    assertThat(calls().stream().filter("refund"::equals))
        .as("refunds, including one for the charge that exceeded the limit")
        .hasSize(99);
    assertRunEnded(RunStatus.FAILED, LimitExceededException.class);
  }

  @Test
  @Tag("long")
  void compensationAlsoHasAJournalLimit() {
    start(
        (context, input) ->
            context.saga(saga -> {
              saga.compensateWith(() -> {
                while (true) {
                  call(context, "refund");
                }
              });
              return endlessSaga(context);
            }),
        HOUR);
    assertThat(calls()).hasSizeLessThan(200);
    assertRunEnded(RunStatus.FAILED, LimitExceededException.class);
  }

  @Test
  @Tag("long")
  void endingItsChildrenLeavesASagaRoomToCompensate() {
    WorkflowType<String, String> child =
        WorkflowType.<String, String>of("child", 1, String.class, String.class, (_, in) -> in);
    WorkflowCode<String, String> code =
        (context, in) ->
            context.saga(saga -> {
              saga.compensateWith(() ->
                  context
                      .sideEffect(
                          "refund",
                          String.class,
                          effect -> {
                            cluster.world.call(effect);
                            return "";
                          })
                      .withTimeout(Duration.ofMinutes(1))
                      .call());
              for (int i = 0; i < 200; i++) {
                var _ = context.startChild(child, "child-" + i, in);
              }
              return in;
            });
    start(HOUR, WorkflowType.of("w", 1, String.class, String.class, code), child);
    cluster.advance(5_000);

    assertThat(cluster.describe(2, "w").failureType()).endsWith("LimitExceededException");
    assertThat(calls()).containsExactly("refund");
  }
}
