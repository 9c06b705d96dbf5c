package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the engine with application values, exceptions and callbacks whose own methods throw. */
class HostileCodeTest {

  private static TestCluster startWorkflow(WorkflowCode<String, String> code) {
    TestCluster cluster =
        TestCluster.of(3, WorkflowType.of("w", 1, String.class, String.class, code));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    return cluster;
  }

  private static RunDescription assertFinishedOnAllNodes(TestCluster cluster) {
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.node(node).blocked).isEmpty();
      assertThat(cluster.describe(node, "w").summary().status()).isNotEqualTo(RunStatus.RUNNING);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
    return cluster.describe(3, "w");
  }

  /** Throws an {@link Error} when it is serialized. */
  public record Trap(String id) {
    @Override
    public String id() {
      throw new AssertionError("sprung");
    }
  }

  /** An exception whose {@code getMessage} throws. */
  private static final class UnreadableMessageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    @Override
    public String getMessage() {
      throw new IllegalStateException("no message");
    }
  }

  @Test
  void aSerializationErrorBlocksTheRunWithoutRepeatingAnAtMostOnceEffect() {
    AtomicInteger executions = new AtomicInteger();
    TestCluster cluster =
        startWorkflow((context, input) ->
            context
                .sideEffect(
                    "charge",
                    Trap.class,
                    effect -> {
                      executions.incrementAndGet();
                      return new Trap("x");
                    })
                .withTimeout(Duration.ofHours(1))
                .withDelivery(Delivery.AT_MOST_ONCE)
                .call()
                .id());
    assertThat(executions).hasValue(1);
    RunDescription run = cluster.describe(3, "w");
    assertThat(run.problem()).contains("does not survive a JSON round trip: sprung");
    assertThat(run.journal()).extracting(RunDescription.Checkpoint::kind).containsExactly("effect");
  }

  @Test
  void anErrorInAComputationIsItsOutcomeOnEveryReplica() {
    RunDescription run =
        assertFinishedOnAllNodes(
            startWorkflow((context, input) -> {
              try {
                return context.compute(
                    "c",
                    String.class,
                    () -> {
                      throw new NoClassDefFoundError("Missing");
                    });
              } catch (SideEffectFailedException failed) {
                return failed.failureType();
              }
            }));

    assertThat(run.result()).isEqualTo("\"java.lang.NoClassDefFoundError\"");
  }

  @Test
  void anExceptionWhoseMessageThrowsFailsTheRunAndIsAnOutcomeOfAnEffect() {
    RunDescription run =
        assertFinishedOnAllNodes(
            startWorkflow((context, input) -> {
              try {
                context
                    .sideEffect(
                        "e",
                        String.class,
                        effect -> {
                          throw new UnreadableMessageException();
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.NONE)
                    .call();
              } catch (SideEffectFailedException failed) {
                context.now();
              }
              throw new UnreadableMessageException();
            }));

    assertThat(run.failureType()).isEqualTo(UnreadableMessageException.class.getName());
    assertThat(run.failureMessage()).contains("IllegalStateException");
    assertThat(run.summary().checkpoints()).isEqualTo(3);
  }

  @Test
  void anErrorInANoOpDoesNotBlockTheReplica() {
    assertFinishedOnAllNodes(
        startWorkflow((context, input) ->
            context
                .sideEffect("e", String.class, effect -> "done")
                .withTimeout(Duration.ofHours(1))
                .withNoOp(value -> {
                  throw new NoClassDefFoundError("Missing");
                })
                .call()));
  }

  @Test
  void anOverflowingTimeoutMeansNoTimeout() {
    RunDescription run =
        assertFinishedOnAllNodes(
            startWorkflow((context, input) ->
                context
                    .sideEffect("e", String.class, effect -> "done")
                    .withTimeout(Duration.ofSeconds(Long.MAX_VALUE))
                    .withHeartbeatTimeout(Duration.ofHours(1))
                    .call()));

    assertThat(run.result()).isEqualTo("\"done\"");
  }

  @Test
  @Tag("long")
  void aTimeoutNeverProvesThatAnAtMostOnceEffectDidNotRun() {
    AtomicInteger executions = new AtomicInteger();
    TestCluster[] currentCluster = new TestCluster[1];
    TestCluster cluster =
        TestCluster.of(
            3,
            WorkflowType.of(
                "w",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  try {
                    return context
                        .sideEffect(
                            "e",
                            String.class,
                            effect -> {
                              executions.incrementAndGet();
                              currentCluster[0].world.call(effect);
                              return "done";
                            })
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withTimeout(Duration.ofSeconds(1))
                        .withRetry(
                            RetryPolicy.exponential(3, Duration.ofSeconds(1))
                                .notExecutedOn(List.of(TimeoutException.class)))
                        .call();
                  } catch (OutcomeUnknownException unknown) {
                    return "unknown";
                  }
                }));
    currentCluster[0] = cluster;
    cluster.world.block();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.advance(60_000);

    assertThat(executions).hasValue(1);
    assertThat(assertFinishedOnAllNodes(cluster).result()).isEqualTo("\"unknown\"");
  }

  @Test
  void aRunWithLargeValuesIsRebuiltAndDescribedInBoundedPieces() {
    String large = "x".repeat(300_000);
    TestCluster cluster =
        startWorkflow((context, input) -> {
          for (int i = 0; i < 10; i++) {
            context.replicated("v", String.class, "").set(large + i);
            context.commit();
          }
          context.sleep(Duration.ofSeconds(10));
          return "done";
        });
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();
    RunDescription run = cluster.describe(2, "w");
    assertThat(run.journal()).hasSizeBetween(2, 6);
    assertThat(run.journal().getLast().position()).isEqualTo(run.summary().checkpoints());

    cluster.crash(2);
    cluster.restart(1);
    cluster.restart(2);
    cluster.elect(1);
    cluster.advance(20_000);
    assertThat(assertFinishedOnAllNodes(cluster).result()).isEqualTo("\"done\"");
  }

  /** An input that grows when it is normalized, because omitted fields are added. */
  public record Wide(String first, String second, String third, String fourth) {}

  @Test
  void anInputThatExceedsTheLimitWhenNormalizedIsRejectedWithoutLeakingCapacity() {
    TestCluster cluster =
        TestCluster.of(
            1,
            config ->
                config.withLimits(
                    RunLimits.DEFAULT
                        .withMaxPayloadBytes(100)
                        .withMaxJournal(20)
                        .withMaxOpenRuns(10)
                        .withMaxOutstandingStarts(1)),
            WorkflowType.of("w", 1, Wide[].class, String.class, (context, input) -> "done"));
    cluster.elect(1);
    cluster.settle();

    for (int i = 0; i < 3; i++) {
      assertThat(cluster.start("w", "w", "[{},{},{},{}]"))
          .isCompletedExceptionally()
          .matches(refused -> refused.exceptionNow() instanceof LimitExceededException);
    }
    cluster.submit("w", "w", "[{}]");
  }

  @Test
  void aStartAppliedThroughASnapshotReturnsItsRun() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var survivingStart = cluster.start("w", "x", "\"in\"");
    cluster.runLater();
    cluster.elect(2, 1);
    cluster.commit();
    cluster.deliver(2);
    cluster.tellRole(1);
    cluster.sendSnapshot(2, 1);

    assertThat(survivingStart).isDone();
    assertThat(survivingStart.get())
        .isEqualTo(new Answer.Started(cluster.describe(1, "x").summary().run()));
  }

  @Test
  void aStartWhoseEntryWasLostGetsAResponseInTheNextTerm() {
    TestCluster cluster = startWorkflow((context, input) -> input);
    for (String id : List.of("a", "b", "c")) {
      cluster.submit("w", id, "\"in\"");
    }
    var lostStart = cluster.start("w", "x", "\"in\"");
    cluster.runLater();
    cluster.elect(2);
    cluster.commit();
    cluster.deliver(1);

    assertThat(lostStart).isDone();
    assertThatThrownBy(lostStart::get)
        .cause()
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.NO_LEADER));
  }

  /** An earlier version of the input type, with fewer components. */
  public record Narrow(String first) {}

  @Test
  void aStartIsDeduplicatedAfterItsInputTypeGainsAField() throws Exception {
    WorkflowType<Narrow, String> before =
        WorkflowType.of("w", 1, Narrow.class, String.class, (context, input) -> "done");
    WorkflowType<Wide, String> after =
        WorkflowType.of("w", 1, Wide.class, String.class, (context, input) -> "done");
    TestCluster two = TestCluster.unopened(2, config -> config, before);
    two.node(2).registered = List.of(after);
    two.open();
    two.elect(1);
    two.settle();
    two.submit("w", "w", "{\"first\":\"a\"}");
    two.settle();
    two.elect(2);
    two.settle();

    assertThat(two.start("w", "w", "{\"first\":\"a\"}").get())
        .isEqualTo(new Answer.Started(two.describe(1, "w").summary().run()));
    assertThatThrownBy(() -> two.start("w", "w", "{\"first\":\"b\"}").get())
        .cause()
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.ID_IN_USE));
  }
}
