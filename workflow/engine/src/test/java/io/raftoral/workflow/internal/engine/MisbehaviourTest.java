package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Faulty code, requests and values are contained and reported identically on every replica. */
class MisbehaviourTest {

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private static TestCluster startWorkflow(RunLimits limits, WorkflowCode<String, String> code) {
    TestCluster cluster = TestCluster.of(3, config -> config.withLimits(limits), type(code));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    return cluster;
  }

  private static TestCluster startWorkflow(WorkflowCode<String, String> code) {
    return startWorkflow(RunLimits.DEFAULT, code);
  }

  private static RunDescription assertSameOnAllNodes(TestCluster cluster) {
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.node(node).blocked).isEmpty();
    }
    return cluster.describe(3, "w");
  }

  private static RefusedException.Code refusalCode(CompletableFuture<?> future)
      throws InterruptedException {
    try {
      future.get();
      throw new AssertionError("was not refused");
    } catch (ExecutionException failed) {
      return ((RefusedException) Objects.requireNonNull(failed.getCause())).code();
    }
  }

  @Test
  void anExceptionFailsTheRunWithTypeAndMessage() {
    RunDescription run =
        assertSameOnAllNodes(
            startWorkflow((context, input) -> {
              throw new IllegalStateException("no stock");
            }));

    assertThat(run.summary().status()).isEqualTo(RunStatus.FAILED);
    assertThat(run.failureType()).isEqualTo("java.lang.IllegalStateException");
    assertThat(run.failureMessage()).isEqualTo("no stock");
  }

  @Test
  void aStackOverflowFailsItsRunAndNothingElse() {
    RunDescription run =
        assertSameOnAllNodes(startWorkflow((context, input) -> recurseForever(input, 1) + input));

    assertThat(run.failureType()).isEqualTo("java.lang.StackOverflowError");
  }

  @SuppressWarnings("InfiniteRecursion")
  private static String recurseForever(String text, int depth) {
    return recurseForever(text, depth + 1) + depth;
  }

  @Test
  void anErrorFailsItsRun() {
    RunDescription run =
        assertSameOnAllNodes(
            startWorkflow((context, input) -> {
              context.now();
              throw new AssertionError("Missing");
            }));

    assertThat(run.failureType()).isEqualTo("java.lang.AssertionError");
  }

  @Test
  void catchingEverythingDoesNotKeepADiscardedThreadAlive() {
    AtomicInteger swallowed = new AtomicInteger();
    AtomicInteger endedBySwallowing = new AtomicInteger();
    TestCluster cluster =
        TestCluster.of(
            3,
            type((context, input) -> {
              ReplicatedVar<Integer> n = context.replicated("n", Integer.class, 0);
              for (int i = 1; i <= 5; i++) {
                try {
                  n.set(i);
                  context.commit();
                } catch (Throwable everything) {
                  swallowed.incrementAndGet();
                }
              }
              endedBySwallowing.incrementAndGet();
              return "n is " + n.get();
            }));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    for (int round = 0; round < 2; round++) {
      cluster.runtime.runUntilIdle();
      cluster.commit();
      cluster.deliver(1);
      cluster.deliver(2);
    }
    cluster.runtime.runUntilIdle();
    cluster.elect(2);
    cluster.tellRole(1);
    cluster.runtime.runUntilIdle();
    assertThat(swallowed.get()).isPositive();
    assertThat(endedBySwallowing).hasValue(1);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.settle();
    assertThat(assertSameOnAllNodes(cluster).result()).isEqualTo("\"n is 5\"");
  }

  @Test
  void theContextMayNotBeUsedInsideAnEffect() {
    RunDescription run =
        assertSameOnAllNodes(
            startWorkflow((context, input) ->
                context
                    .sideEffect("e", String.class, effect -> context.now().toString())
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.NONE)
                    .call()));

    assertThat(run.failureType()).isEqualTo("io.raftoral.workflow.SideEffectFailedException");
    assertThat(run.failureMessage())
        .contains("effects, computations and interceptors may not use the workflow's context");
  }

  @Test
  void theContextMayNotBeUsedOnAnotherThread() {
    AtomicReference<WorkflowContext> leaked = new AtomicReference<>();
    startWorkflow((context, input) -> {
      leaked.set(context);
      context.now();
      return input;
    });

    assertThatThrownBy(() -> leaked.get().now())
        .hasMessageContaining("has to stay on its own thread");
  }

  private static final RunLimits SMALL_LIMITS =
      RunLimits.DEFAULT
          .withMaxPayloadBytes(100)
          .withMaxJournal(20)
          .withMaxOpenRuns(1000)
          .withMaxOutstandingStarts(1000);

  @Test
  void aValueThatIsTooLargeIsRefusedAtTheCallOnEveryReplica() {
    RunDescription run =
        assertSameOnAllNodes(
            startWorkflow(
                SMALL_LIMITS,
                (context, input) -> {
                  ReplicatedVar<String> v = context.replicated("v", String.class, "small");
                  try {
                    v.set("x".repeat(200));
                  } catch (LimitExceededException tooLarge) {
                    return v.get();
                  }
                  return "no limit";
                }));

    assertThat(run.result()).isEqualTo("\"small\"");
    assertThat(run.variables()).isEmpty();
  }

  @Test
  void anOutcomeThatIsTooLargeIsAnExceptionAndAnUnwritableOneBlocksEveryReplica() {
    TestCluster cluster =
        startWorkflow(
            SMALL_LIMITS,
            (context, input) -> {
              try {
                return context
                    .sideEffect("large", String.class, effect -> "x".repeat(200))
                    .withTimeout(Duration.ofHours(1))
                    .call();
              } catch (LimitExceededException tooLarge) {
                context
                    .sideEffect("cyclic", CyclicValue.class, effect -> new CyclicValue())
                    .withTimeout(Duration.ofHours(1))
                    .call();
                return "written";
              }
            });
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").problem())
          .contains("what effect cyclic returned does not survive a JSON round trip");
    }
  }

  /** Cannot be serialized, because it refers to itself. */
  public static final class CyclicValue {
    public CyclicValue self() {
      return this;
    }

    public CyclicValue getSelf() {
      return this;
    }
  }

  @Test
  void aResultThatIsTooLargeFailsTheRun() {
    RunDescription run =
        assertSameOnAllNodes(startWorkflow(SMALL_LIMITS, (context, input) -> "x".repeat(200)));

    assertThat(run.failureType()).isEqualTo(LimitExceededException.class.getName());
  }

  @Test
  void aFullJournalAcceptsOnlyTheRunsCompletionOnEveryReplica() {
    AtomicInteger refused = new AtomicInteger();
    RunDescription run =
        assertSameOnAllNodes(
            startWorkflow(
                SMALL_LIMITS,
                (context, input) -> {
                  ReplicatedVar<Integer> n = context.replicated("n", Integer.class, 0);
                  for (int i = 1; i <= 30; i++) {
                    try {
                      n.set(i);
                    } catch (LimitExceededException full) {
                      refused.incrementAndGet();
                    }
                  }
                  return "n is " + n.get();
                }));

    assertThat(run.result()).isEqualTo("\"n is 18\"");
    assertThat(run.summary().checkpoints()).isEqualTo(20);
    assertThat(refused).hasValue(3 * 12);
  }

  @Test
  void startsAreIdempotentByIdAndConflictingOnesAreRejected() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var again = cluster.start("w", "w", "  \"in\" ");
    assertThat(again.get()).isEqualTo(new Answer.Started(cluster.describe(1, "w").summary().run()));

    assertThat(refusalCode(cluster.start("w", "w", "\"other\"")))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
  }

  @Test
  void twoStartsOfOneIdAtTheSameTimeMakeOneRun() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var first = cluster.start("w", "x", "\"in\"");
    var second = cluster.start("w", "x", "\"in\"");
    var third = cluster.start("w", "x", "\"other\"");
    cluster.settle();

    assertThat(first.get()).isEqualTo(second.get());
    assertThat(refusalCode(third)).isEqualTo(RefusedException.Code.ID_IN_USE);
    assertThat(cluster.engine(1).status().endedRuns()).isEqualTo(2);
  }

  @Test
  void invalidRequestsAreRejectedImmediately() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);

    assertThat(refusalCode(cluster.start("nothing", "x", "\"in\"")))
        .isEqualTo(RefusedException.Code.UNKNOWN_TYPE);
    assertThat(
            refusalCode(
                cluster
                    .engine(1)
                    .requests()
                    .execute(new Request.Start("w", 7, "x", new byte[] {'1'}))))
        .isEqualTo(RefusedException.Code.UNKNOWN_TYPE);
    assertThat(refusalCode(cluster.start("w", "x", "{")))
        .isEqualTo(RefusedException.Code.BAD_REQUEST);
    assertThat(refusalCode(cluster.start("w", "x", "[1]")))
        .isEqualTo(RefusedException.Code.BAD_REQUEST);
    assertThat(refusalCode(cluster.start("w", "", "\"in\"")))
        .isEqualTo(RefusedException.Code.BAD_REQUEST);
    assertThat(refusalCode(cluster.start("w", "ä".repeat(129), "\"in\"")))
        .isEqualTo(RefusedException.Code.BAD_REQUEST);
    assertThat(
            refusalCode(
                cluster
                    .engine(2)
                    .requests()
                    .execute(new Request.Start("w", 0, "x", new byte[] {'1'}))))
        .isEqualTo(RefusedException.Code.NO_LEADER);
    assertThatThrownBy(() ->
            cluster.engine(1).views().list(io.raftoral.workflow.RunFilter.ALL.withPageToken("x")))
        .hasMessageContaining("not a page token");
  }

  @Test
  void aLostOrRejectedStartIsReportedToTheCaller() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var lost = cluster.start("w", "x", "\"in\"");
    cluster.runLater();
    cluster.elect(2);
    assertThat(lost).isNotDone();
    cluster.settle();
    assertThat(refusalCode(lost)).isEqualTo(RefusedException.Code.NO_LEADER);

    cluster.node(2).group.refuse(io.raftoral.raft.ProposalResult.Reason.OVERLOADED);
    var refused = cluster.start("w", "x", "\"in\"");
    cluster.runLater();
    assertThat(refusalCode(refused)).isEqualTo(RefusedException.Code.OVERLOADED);

    var response = cluster.start("w", "y", "\"in\"");
    cluster.runLater();
    assertThat(refusalCode(response)).isEqualTo(RefusedException.Code.OVERLOADED);
  }

  @Test
  void aStartThatOutlivesItsLeaderIsAnsweredWithItsRun() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var response = cluster.start("w", "x", "\"in\"");
    cluster.runLater();
    cluster.elect(2, 1);
    cluster.settle();

    assertThat(response.get()).isInstanceOf(Answer.Started.class);
  }

  @Test
  void tooManyOpenRunsOrOutstandingStartsAreRefusedAsOverload() throws Exception {
    TestCluster cluster =
        TestCluster.of(
            3,
            config ->
                config.withLimits(
                    RunLimits.DEFAULT
                        .withMaxPayloadBytes(100)
                        .withMaxJournal(20)
                        .withMaxOpenRuns(3)
                        .withMaxOutstandingStarts(2)),
            type((context, input) -> {
              context.sleep(java.time.Duration.ofSeconds(1));
              return input;
            }));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "a", "\"in\"");
    cluster.submit("w", "b", "\"in\"");
    assertThat(refusalCode(cluster.start("w", "c", "\"in\"")))
        .isEqualTo(RefusedException.Code.OVERLOADED);
    cluster.settle();
    cluster.submit("w", "c", "\"in\"");
    cluster.settle();
    assertThat(refusalCode(cluster.start("w", "d", "\"in\"")))
        .isEqualTo(RefusedException.Code.OVERLOADED);

    cluster.advance(1_000);
    var later = cluster.start("w", "d", "\"in\"");
    cluster.settle();
    assertThat(later.get()).isInstanceOf(Answer.Started.class);
  }

  @Test
  void aNewStartTakesTheNewestVersionAndOldRunsKeepTheirs() throws Exception {
    WorkflowType<String, String> one =
        WorkflowType.of("v", 1, String.class, String.class, (context, input) -> "1");
    WorkflowType<String, String> two =
        WorkflowType.of("v", 2, String.class, String.class, (context, input) -> "2");
    TestCluster cluster = TestCluster.of(1, two, one);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("v", "new", "\"in\"");
    var old =
        cluster
            .engine(1)
            .requests()
            .execute(new Request.Start("v", 1, "old", new byte[] {'"', '"'}));
    cluster.settle();

    assertThat(old).isCompleted();
    assertThat(cluster.describe(1, "old").summary().version()).isEqualTo(1);
    assertThat(cluster.describe(1, "new").result()).isEqualTo("\"2\"");
    assertThat(cluster.describe(1, "old").result()).isEqualTo("\"1\"");
    assertThatThrownBy(() -> TestCluster.of(1, one, one)).hasMessageContaining("registered twice");
  }

  @Test
  void aStoppedEngineServesNoRequests() throws Exception {
    TestCluster cluster = startWorkflow((context, input) -> input);
    var end = cluster.engine(1).waits().awaitEnd("never");
    var index = cluster.engine(1).waits().awaitIndex(1_000);
    var start = cluster.start("w", "x", "\"in\"");
    cluster.engine(1).close();

    for (CompletableFuture<?> future : List.of(end, index, start)) {
      assertThatThrownBy(future::get)
          .hasCauseInstanceOf(io.raftoral.workflow.NodeStoppedException.class);
    }
    assertThat(
            refusalCode(
                cluster
                    .engine(1)
                    .requests()
                    .execute(new Request.Start("w", 0, "x", new byte[] {'1'}))))
        .isEqualTo(RefusedException.Code.UNAVAILABLE);
    assertThatThrownBy(() -> cluster.engine(1).waits().awaitEnd("w2").get())
        .hasCauseInstanceOf(io.raftoral.workflow.NodeStoppedException.class);
  }
}
