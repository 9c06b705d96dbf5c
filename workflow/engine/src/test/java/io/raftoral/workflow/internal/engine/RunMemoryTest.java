package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs stay within the memory budget of each node, and all of them finish.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class RunMemoryTest extends Scenarios {
  private static final int BUDGET_BYTES = 400_000;
  private static final String LARGE_VALUE = "x".repeat(20_000);

  /** The number of runs to start. Their large values add up to three times the budget. */
  private static final int RUNS = 60;

  /** How many runs with a large value fit into the budget, which charges twice the value's size. */
  private static final int RUNS_IN_BUDGET = BUDGET_BYTES / (2 * LARGE_VALUE.length());

  private static final RetryPolicy EVERY_SECOND =
      RetryPolicy.exponential(1_000, Duration.ofSeconds(1)).withMaxBackoff(Duration.ofSeconds(1));

  /** The IDs for which the service has answered, once for each call. */
  private final List<String> servedIds = new ArrayList<>();

  /**
   * The contexts of the replicas that are currently inside workflow code, on all nodes together.
   */
  private final Set<WorkflowContext> executing = new HashSet<>();

  private int maxExecuting;
  private boolean serviceIsUp;
  private int nextRequestId;

  private TestCluster cluster(boolean everyNodeOwns, WorkflowCode<String, String> code) {
    return cluster(everyNodeOwns, BUDGET_BYTES, code);
  }

  private TestCluster cluster(
      boolean everyNodeOwns, long budgetBytes, WorkflowCode<String, String> code) {
    TestCluster testCluster =
        TestCluster.unopened(
            3,
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(budgetBytes)),
            type(trackExecutions(code)),
            CHILD);
    cluster.set((everyNodeOwns ? testCluster.share() : testCluster).open());
    testCluster.elect(1);
    testCluster.settle();
    testCluster.announceAll();
    testCluster.advance(3_000);
    return testCluster;
  }

  private WorkflowCode<String, String> trackExecutions(WorkflowCode<String, String> code) {
    return (context, input) -> {
      executing.add(context);
      maxExecuting = Math.max(maxExecuting, executing.size());
      try {
        return code.run(context, input);
      } finally {
        executing.remove(context);
      }
    };
  }

  private String callService(WorkflowContext context, String input) {
    return context
        .sideEffect(
            "call",
            String.class,
            effect -> {
              if (!serviceIsUp) {
                throw new ConnectException("the service is down");
              }
              servedIds.add(effect.workflowId());
              return "" + input.length();
            })
        .withTimeout(Duration.ofMinutes(10))
        .withRetry(EVERY_SECOND)
        .call();
  }

  /** Does not return before the service is up. */
  private String hangingCall(WorkflowContext context, String input) {
    return context
        .sideEffect(
            "call",
            String.class,
            effect -> {
              servedIds.add(effect.workflowId());
              while (!serviceIsUp) {
                cluster.get().runtime.block();
              }
              return "" + input.length();
            })
        .withTimeout(Duration.ofMinutes(10))
        .call();
  }

  /** Sends a request to the node that carries it out. */
  private static CompletableFuture<Answer> execute(
      TestCluster testCluster, Request.Command command) {
    WorkflowEngine leader = testCluster.engine(testCluster.leader());
    var owner =
        leader.requests().isForOwner(command)
            ? leader.ownership().owners().owner(leader.requests().ownerSlot(command))
            : null;
    CompletableFuture<Answer> answer =
        (owner == null ? leader : testCluster.engine((int) owner.node()))
            .requests()
            .execute(command);
    testCluster.advance(2);
    return answer;
  }

  private static void assertAccepted(TestCluster testCluster, Request.Command command) {
    assertThat(execute(testCluster, command)).as(command.shown()).isCompleted();
  }

  private static Request.Start start(String id, String input) {
    return new Request.Start("w", 0, id, json('"' + input + '"'));
  }

  private static List<String> ids() {
    return IntStream.range(0, RUNS).mapToObj(i -> "w" + i).toList();
  }

  private static void startAll(TestCluster testCluster, String input) {
    ids().forEach(id -> assertAccepted(testCluster, start(id, input)));
  }

  private void signalAll(TestCluster testCluster, String value) {
    ids()
        .forEach(id ->
            assertAccepted(
                testCluster,
                new Request.Signal(
                    id, "r" + nextRequestId++, "go", json('"' + value + '"'), false)));
  }

  private static RunMemory.Usage usage(TestCluster testCluster, int node) {
    return testCluster.engine(node).status().memory();
  }

  private static void assertWithinBudget(TestCluster testCluster) {
    for (int node = 1; node <= 3; node++) {
      assertThat(usage(testCluster, node).usedBytes())
          .as("used on n%s", node)
          .isLessThanOrEqualTo(BUDGET_BYTES);
      assertThat(usage(testCluster, node).loadedRuns())
          .as("loaded on n%s", node)
          .isLessThanOrEqualTo(RUNS_IN_BUDGET);
    }
  }

  private void assertDrains(TestCluster testCluster) {
    serviceIsUp = true;
    testCluster.runtime.wakeAll();
    testCluster.advance(5_000);
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.engine(node).status().openRuns()).as("open on n%s", node).isZero();
      assertThat(usage(testCluster, node).usedBytes()).as("used on n%s", node).isZero();
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
    assertThat(testCluster.digests()).hasSize(3).containsOnly(testCluster.digests().getFirst());
  }

  private void assertAllServedOnce(TestCluster testCluster) {
    assertDrains(testCluster);
    assertThat(servedIds).containsExactlyInAnyOrderElementsOf(ids());
    ids()
        .forEach(id ->
            assertThat(testCluster.describe(1, id).result())
                .isEqualTo("\"" + LARGE_VALUE.length() + "\""));
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void aBacklogOfLargeInputsStaysWithinTheBudgetAndDrains(boolean everyNodeOwns) {
    TestCluster testCluster = cluster(everyNodeOwns, this::callService);
    startAll(testCluster, LARGE_VALUE);
    testCluster.advance(2_500);

    assertWithinBudget(testCluster);
    assertThat(maxExecuting).isLessThanOrEqualTo(3 * RUNS_IN_BUDGET);
    assertAllServedOnce(testCluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"LEADER_CRASHES", "ALL_RESTART", "SNAPSHOT"})
  @Tag("long")
  void theBudgetHoldsDuringRecoveryAndFailover(Trouble trouble) {
    TestCluster testCluster = cluster(false, this::callService);
    startAll(testCluster, LARGE_VALUE);
    assertThat(usage(testCluster, 2).evictedShadows()).isGreaterThan(RUNS - RUNS_IN_BUDGET);

    // Threads of killed nodes never unwind.
    executing.clear();
    maxExecuting = 0;
    make(trouble, testCluster);
    testCluster.advance(1_500);

    assertWithinBudget(testCluster);
    assertThat(maxExecuting).isLessThanOrEqualTo(3 * RUNS_IN_BUDGET);
    assertAllServedOnce(testCluster);
  }

  enum LargeValue {
    SIGNAL,
    VARIABLE,
    EFFECT_RESULT,
    CHILD_RESULT
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void valuesReceivedAfterTheStartCountAgainstTheBudget(LargeValue source) {
    TestCluster testCluster =
        cluster(
            false,
            (context, input) -> {
              String signal = context.receive("go", String.class);
              String value =
                  switch (source) {
                    case SIGNAL -> signal;
                    case VARIABLE ->
                        context.replicated("v", String.class, "").update(_ -> LARGE_VALUE);
                    case EFFECT_RESULT ->
                        context
                            .sideEffect("load", String.class, _ -> LARGE_VALUE)
                            .withTimeout(Duration.ofMinutes(10))
                            .call();
                    case CHILD_RESULT ->
                        context
                            .startChild(CHILD, context.workflowId() + "/c", LARGE_VALUE)
                            .result();
                  };
              return callService(context, value);
            });
    startAll(testCluster, "");
    signalAll(testCluster, source == LargeValue.SIGNAL ? LARGE_VALUE : "");
    testCluster.advance(100);
    assertWithinBudget(testCluster);

    // After a restart the sizes are unknown until the journals are replayed.
    make(Trouble.ALL_RESTART, testCluster);
    testCluster.advance(500);
    assertWithinBudget(testCluster);
    assertAllServedOnce(testCluster);
  }

  @Test
  void aVariableThatIsAssignedRepeatedlyCountsOnce() {
    TestCluster testCluster =
        cluster(
            false,
            (context, input) -> {
              var variable = context.replicated("v", String.class, "");
              IntStream.range(0, 30).forEach(i -> variable.set(LARGE_VALUE + i));
              return context.receive("go", String.class);
            });
    assertAccepted(testCluster, start("w", ""));
    testCluster.advance(100);

    assertThat(usage(testCluster, 1).usedBytes())
        .isBetween(2L * LARGE_VALUE.length(), 3L * LARGE_VALUE.length());
    assertThat(usage(testCluster, 1).evictions()).isZero();
  }

  @Test
  void aSuspendedRunWithBranchesStaysSuspendedUntilItIsSignalled() {
    TestCluster testCluster =
        cluster(
            false,
            (context, input) -> {
              List<Callable<String>> branches =
                  List.of(() -> context.receive("go", String.class), () -> "");
              var _ = context.all(branches);
              return callService(context, input);
            });
    startAll(testCluster, LARGE_VALUE);
    testCluster.advance(100);
    long evictions = usage(testCluster, 1).evictions();
    testCluster.advance(2_000);

    assertThat(usage(testCluster, 1).evictions()).isEqualTo(evictions);
    assertThat(usage(testCluster, 1).suspendedRuns()).isGreaterThanOrEqualTo(RUNS - RUNS_IN_BUDGET);
    signalAll(testCluster, "");
    assertAllServedOnce(testCluster);
  }

  @Test
  void suspendedRunsFallAsleepAndAreLoadedWithinTheBudgetWhenAllWakeAtOnce() {
    TestCluster testCluster =
        cluster(
            false,
            (context, input) -> {
              context.sleep(Duration.ofMinutes(2));
              return callService(context, input);
            });
    startAll(testCluster, LARGE_VALUE);
    testCluster.advance(30_000);
    assertThat(testCluster.engine(1).status().asleepRuns()).isEqualTo(RUNS);
    assertThat(usage(testCluster, 1).usedBytes()).isZero();
    assertThat(testCluster.describe(2, "w0").activities())
        .extracting(RunActivity::kind)
        .containsExactly("timer");

    testCluster.advance(91_000);
    assertThat(testCluster.engine(1).status().asleepRuns()).isZero();
    assertThat(maxExecuting).isLessThanOrEqualTo(3 * RUNS_IN_BUDGET);
    assertAllServedOnce(testCluster);
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  void runsThatWaitForAPermitSleepEarlyAndKeepTheirOrder(boolean everyNodeOwns) {
    TestCluster testCluster =
        cluster(
            everyNodeOwns,
            (context, input) ->
                context
                    .sideEffect(
                        "call",
                        String.class,
                        effect -> servedIds.add(effect.workflowId()) ? "" + input.length() : "")
                    .withTimeout(Duration.ofMinutes(10))
                    .withLimit("q")
                    .call());
    assertAccepted(testCluster, new Request.PutQueue("q", QueueLimits.atMost(1), false, "put"));
    assertAccepted(
        testCluster, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.PAUSE, "pause"));
    for (String id : ids()) {
      assertAccepted(testCluster, start(id, LARGE_VALUE));
      testCluster.advance(50);
    }

    assertWithinBudget(testCluster);
    assertThat(testCluster.engine(1).status().asleepRuns())
        .isGreaterThanOrEqualTo(RUNS - 3 * RUNS_IN_BUDGET);
    assertAccepted(
        testCluster, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.RESUME, "resume"));
    assertAllServedOnce(testCluster);
    assertThat(servedIds).isEqualTo(ids());
  }

  @Test
  @Tag("long")
  void queuedStartsThatBeginAtOnceKeepTheirInputsAndStayWithinTheBudget() {
    TestCluster testCluster = cluster(false, this::callService);
    assertAccepted(testCluster, new Request.PutQueue("q", QueueLimits.NONE, false, "put"));
    assertAccepted(
        testCluster, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.PAUSE, "pause"));
    for (String id : ids()) {
      Request.Start withTimeout =
          new Request.Start("w", 0, id, json('"' + LARGE_VALUE + '"'), 60_000, Map.of());
      assertAccepted(
          testCluster,
          new Request.StartAgain(
              withTimeout,
              "r" + nextRequestId++,
              IdReuse.NEVER,
              "",
              new byte[0],
              false,
              QueueEntry.in("q")));
    }
    assertAccepted(
        testCluster, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.RESUME, "resume"));
    testCluster.advance(500);

    assertThat(maxExecuting).isLessThanOrEqualTo(3 * RUNS_IN_BUDGET);
    assertAllServedOnce(testCluster);
  }

  @Test
  void effectsInFlightAreNotInterruptedAndOtherTypesStillRun() {
    TestCluster testCluster = cluster(false, this::hangingCall);
    startAll(testCluster, LARGE_VALUE);
    testCluster.advance(500);

    assertThat(servedIds).hasSizeBetween(1, RUNS_IN_BUDGET);
    assertThat(usage(testCluster, 1).queuedRuns()).isEqualTo(RUNS - servedIds.size());
    assertThat(testCluster.describe(1, ids().getLast()).activities())
        .extracting(RunActivity::kind)
        .containsExactly("memory");
    assertAccepted(testCluster, new Request.Start("child", 0, "other", json("\"in\"")));
    assertThat(testCluster.describe(1, "other").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertAllServedOnce(testCluster);
  }

  @Test
  void aSuspendedRunShowsItsFailingEffectAndCanBeCancelledOrTimeOut() {
    TestCluster testCluster = cluster(false, this::callService);
    assertAccepted(
        testCluster,
        new Request.Start("w", 0, "limited", json('"' + LARGE_VALUE + '"'), 700, Map.of()));
    startAll(testCluster, LARGE_VALUE);

    assertThat(testCluster.describe(1, "w0").activities())
        .singleElement()
        .satisfies(retry -> assertThat(retry.error()).contains("the service is down"))
        .satisfies(retry -> assertThat(retry.node()).as("no node has threads for it").isEmpty());
    assertAccepted(testCluster, new Request.Cancel("w0", "cancel", "enough", false));
    testCluster.advance(700);
    assertThat(testCluster.describe(1, "w0").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.describe(1, "limited").summary().status())
        .isEqualTo(RunStatus.TIMED_OUT);
    assertDrains(testCluster);
  }

  @Test
  void evictedShadowsAreLoadedAgainWhenMemoryIsFree() {
    TestCluster testCluster =
        cluster(false, (context, input) -> context.receive("go", String.class));
    startAll(testCluster, LARGE_VALUE);
    String last = ids().getLast();
    assertThat(testCluster.engine(2).views().replica(last).state())
        .isEqualTo(RunReplica.State.COLD);

    ids()
        .subList(0, RUNS - 1)
        .forEach(id -> assertAccepted(testCluster, new Request.Cancel(id, "end", "", true)));
    assertThat(testCluster.engine(2).views().replica(last).state())
        .isEqualTo(RunReplica.State.SHADOW);
  }

  @Test
  void aRunLargerThanTheBudgetFinishesAndKeepsItsInputAcrossRestartsAndContinuations() {
    serviceIsUp = true;
    TestCluster testCluster =
        cluster(
            false,
            10_000,
            (context, input) -> {
              context.sleep(Duration.ofSeconds(1));
              return input.startsWith("again")
                  ? context.continueAsNew(LARGE_VALUE)
                  : callService(context, input);
            });
    assertAccepted(testCluster, start("w", "again" + LARGE_VALUE));
    assertAccepted(testCluster, new Request.Restart("w", 0, 0, "restart"));
    testCluster.advance(1_500);
    assertAccepted(testCluster, start("w", "again" + LARGE_VALUE));

    assertDrains(testCluster);
    assertThat(testCluster.describe(1, "w").result()).isEqualTo("\"" + LARGE_VALUE.length() + "\"");
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  void startsAreRejectedAsRetryableOnlyWhenEvictionNoLongerHelps(boolean everyNodeOwns) {
    TestCluster testCluster = cluster(everyNodeOwns, 100_000, this::callService);
    int accepted = 0;
    CompletableFuture<Answer> answer = execute(testCluster, start("w0", LARGE_VALUE));
    while (!answer.isCompletedExceptionally() && accepted < 1_000) {
      answer = execute(testCluster, start("w" + ++accepted, LARGE_VALUE));
    }

    assertThat(accepted).isBetween(30, 100);
    assertThat(answer.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED))
        .hasMessageContaining("maxRunMemoryBytes");
    assertDrains(testCluster);
    assertThat(servedIds).hasSize(accepted);
    assertAccepted(testCluster, start("w" + accepted, LARGE_VALUE));
  }

  @Test
  void sleepingRunsAreWokenOnlyAsFastAsTheBudgetAllows() {
    int budgetBytes = 30_000;
    TestCluster testCluster =
        cluster(
            false,
            budgetBytes,
            (context, input) -> {
              context.sleepUntil(Instant.ofEpochMilli(Long.parseLong(input)));
              return callService(context, input);
            });
    long dueMs = testCluster.runtime.nowMs() + 300_000;
    for (int run = 0; run < RUNS; run++) {
      assertAccepted(testCluster, start("w" + run, "" + dueMs));
      testCluster.advance(run % 10 == 9 ? 25_000 : 0);
    }
    assertThat(testCluster.engine(1).status().asleepRuns()).isEqualTo(RUNS);

    testCluster.advance(dueMs - testCluster.runtime.nowMs() + 3_000);
    assertThat(testCluster.engine(1).status().awakeRuns()).isBetween(10, 40);
    serviceIsUp = true;
    testCluster.advance(5_000);
    assertDrains(testCluster);
    assertThat(servedIds).containsExactlyInAnyOrderElementsOf(ids());
  }

  @Test
  void smallRunsThatRetryAreChargedForTheStacksOfTheirCalls() {
    TestCluster testCluster = cluster(false, this::callService);
    startAll(testCluster, "small");
    testCluster.advance(3_500);

    assertThat(usage(testCluster, 1).loadedRuns()).isLessThan(BUDGET_BYTES / 40_000);
    assertDrains(testCluster);
  }

  @Test
  void shadowsAreChargedForAFailureWhileItsStepRetries() {
    TestCluster testCluster =
        cluster(
            false,
            100 * BUDGET_BYTES,
            (context, input) -> callService(context, input) + context.receive("go", String.class));
    startAll(testCluster, "small");
    testCluster.advance(3_500);
    assertThat(usage(testCluster, 2).usedBytes() / RUNS).isBetween(24_000L, 28_000L);

    serviceIsUp = true;
    testCluster.advance(2_000);
    assertThat(usage(testCluster, 2).loadedRuns()).isEqualTo(RUNS);
    assertThat(usage(testCluster, 2).usedBytes() / RUNS).isLessThan(6_000);
  }

  @Test
  void smallRunsWhoseCallsSucceedAllStayLoaded() {
    serviceIsUp = true;
    TestCluster testCluster =
        cluster(
            false,
            (context, input) -> callService(context, input) + context.receive("go", String.class));
    startAll(testCluster, "small");

    assertThat(servedIds).hasSize(RUNS);
    assertThat(usage(testCluster, 1).loadedRuns()).isEqualTo(RUNS);
  }
}
