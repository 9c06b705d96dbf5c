package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** A saga is compensated when its run times out or reaches the journal limit. */
class SagaLimitsTest {
  private static final long HOUR = 3_600_000;

  private TestCluster three = TestCluster.of(1);

  private void start(WorkflowCode<String, String> code, boolean announced, long timeoutMs) {
    WorkflowType<String, String> type = WorkflowType.of("w", 1, String.class, String.class, code);
    three =
        TestCluster.of(3, config -> config.withLimits(RunLimits.DEFAULT.withMaxJournal(100)), type);
    three.elect(1);
    three.settle();
    if (announced) {
      three.announceAll();
    }
    CompletableFuture<Answer> start =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.Start(
                    "w", 0, "w", "\"in\"".getBytes(StandardCharsets.UTF_8), timeoutMs));
    three.settle();
    assertThat(start).isCompleted();
  }

  private void call(WorkflowContext context, String name) {
    context
        .sideEffect(
            name,
            String.class,
            effect -> {
              three.world.call(effect);
              return name;
            })
        .call();
  }

  /** Names of the effects that ran, in order. */
  private List<String> calls() {
    return three.world.calls().stream().map(call -> call.context().effect()).toList();
  }

  private void endsAs(RunStatus status, Class<?> failure) {
    for (int node = 1; node <= 3; node++) {
      assertThat(three.node(node).blocked).isEmpty();
      assertThat(three.describe(node, "w").summary().status())
          .as("on node %s", node)
          .isEqualTo(status);
      assertThat(three.describe(node, "w").failureType()).isEqualTo(failure.getName());
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  private String charge(WorkflowContext context, Duration then) {
    return context.saga(
        saga -> {
          saga.compensateWith(() -> call(context, "refund"));
          call(context, "charge");
          context.sleep(then);
          return "done";
        });
  }

  @Test
  void anOpenSagaIsCompensatedWhenTheRunTimesOut() {
    start((context, input) -> charge(context, Duration.ofDays(1)), true, 10_000);
    three.advance(9_000);
    assertThat(calls()).containsExactly("charge");
    three.advance(2_000);
    assertThat(calls()).containsExactly("charge", "refund");
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aSuspendedRunsSagaIsCompensatedWhenTheRunTimesOut() {
    start((context, input) -> charge(context, Duration.ofDays(1)), true, 10 * HOUR);
    three.advance(9 * HOUR);
    assertThat(three.engine(1).status().asleepRuns()).isEqualTo(1);
    three.advance(HOUR + 2_000);
    assertThat(calls()).containsExactly("charge", "refund");
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aNewLeaderCompensatesTheSagaOfATimedOutRun() {
    start((context, input) -> charge(context, Duration.ofDays(1)), true, 10_000);
    three.advance(9_000);
    three.crash(1);
    three.runtime.pass(5_000);
    three.elect(2);
    three.settle();
    three.advance(2_000);
    three.restart(1);
    three.settle();
    assertThat(calls()).containsExactly("charge", "refund");
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aRunStillOpenAnHourAfterItsTimeoutIsForciblyEnded() {
    start(
        (context, input) -> {
          try {
            return charge(context, Duration.ofDays(1));
          } catch (WorkflowCancelledException ignored) {
            context.sleep(Duration.ofDays(1));
            return "too late";
          }
        },
        true,
        10_000);
    three.advance(HOUR);
    assertThat(calls()).containsExactly("charge", "refund");
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    three.advance(20_000);
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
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
        true,
        10_000);
    three.advance(10_100);
    assertThat(calls()).containsExactly("charge");
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aRunInAnInfiniteLoopEndsSoonAfterItsTimeout() {
    boolean[] released = new boolean[1];
    start(
        (context, input) -> {
          // Simulate a long computation that does not call the engine.
          while (!released[0]) {
            three.runtime.park();
          }
          return "too late";
        },
        true,
        10_000);
    three.advance(20_000);
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  @Test
  void aRunOfTheFirstFormatEndsAtOnce() {
    start((context, input) -> charge(context, Duration.ofDays(1)), false, 10_000);
    three.advance(10_100);
    assertThat(calls()).containsExactly("charge");
    endsAs(RunStatus.TIMED_OUT, TimeoutException.class);
  }

  private String endless(WorkflowContext context) {
    return context.saga(
        saga -> {
          while (true) {
            saga.compensateWith(() -> call(context, "refund"));
            call(context, "charge");
          }
        });
  }

  @Test
  void aSagaIsCompensatedWhenItsJournalIsFull() {
    start((context, input) -> endless(context), true, HOUR);
    assertThat(calls().stream().filter("charge"::equals)).hasSize(98);
    assertThat(calls().stream().filter("refund"::equals))
        .as("with the one that did not happen")
        .hasSize(99);
    endsAs(RunStatus.FAILED, LimitExceededException.class);
  }

  @Test
  void compensationAlsoHasAJournalLimit() {
    start(
        (context, input) ->
            context.saga(
                saga -> {
                  saga.compensateWith(
                      () -> {
                        while (true) {
                          call(context, "refund");
                        }
                      });
                  return endless(context);
                }),
        true,
        HOUR);
    assertThat(calls()).hasSizeLessThan(200);
    endsAs(RunStatus.FAILED, LimitExceededException.class);
  }
}
