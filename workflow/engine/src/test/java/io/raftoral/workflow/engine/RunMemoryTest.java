package io.raftoral.workflow.engine;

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
import io.raftoral.workflow.engine.replica.RunMemory;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs stay within the memory budget of each node, and all of them finish. */
class RunMemoryTest extends Scenarios {
  private static final int BUDGET_BYTES = 400_000;
  private static final String LARGE = "x".repeat(20_000);

  /** Their values together are three times the budget. */
  private static final int RUNS = 60;

  /** How many runs with a large value fit into the budget, at twice its size each. */
  private static final int FITTING = BUDGET_BYTES / (2 * LARGE.length());

  private static final RetryPolicy EVERY_SECOND =
      RetryPolicy.exponential(1_000, Duration.ofSeconds(1)).withMaxBackoff(Duration.ofSeconds(1));

  /** The IDs for which the service has answered, once for each call. */
  private final List<String> served = new ArrayList<>();

  /** The contexts of the incarnations that are in workflow code, on all nodes together. */
  private final Set<WorkflowContext> executing = new HashSet<>();

  private int mostExecuting;
  private boolean serviceIsUp;
  private int request;

  private TestCluster cluster(boolean shared, WorkflowCode<String, String> code) {
    return cluster(shared, BUDGET_BYTES, code);
  }

  private TestCluster cluster(boolean shared, long budgetBytes, WorkflowCode<String, String> code) {
    TestCluster three =
        TestCluster.unopened(
            3,
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(budgetBytes)),
            type(counted(code)),
            CHILD);
    cluster.set((shared ? three.share() : three).open());
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(3_000);
    return three;
  }

  private WorkflowCode<String, String> counted(WorkflowCode<String, String> code) {
    return (context, input) -> {
      executing.add(context);
      mostExecuting = Math.max(mostExecuting, executing.size());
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
              served.add(effect.workflowId());
              return "" + input.length();
            })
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
              served.add(effect.workflowId());
              while (!serviceIsUp) {
                cluster.get().runtime.block();
              }
              return "" + input.length();
            })
        .call();
  }

  /** Sends a request to the node that carries it out. */
  private static CompletableFuture<Answer> ask(TestCluster three, Request.Command command) {
    WorkflowEngine leader = three.engine(three.leader());
    var owner =
        leader.requests().isForOwner(command)
            ? leader.ownership().owners().owner(leader.requests().ownerSlot(command))
            : null;
    CompletableFuture<Answer> answer =
        (owner == null ? leader : three.engine((int) owner.node())).requests().execute(command);
    three.advance(2);
    return answer;
  }

  private static void done(TestCluster three, Request.Command command) {
    assertThat(ask(three, command)).as(command.shown()).isCompleted();
  }

  private static Request.Start start(String id, String input) {
    return new Request.Start("w", 0, id, json('"' + input + '"'));
  }

  private static List<String> ids() {
    return IntStream.range(0, RUNS).mapToObj(i -> "w" + i).toList();
  }

  private static void startAll(TestCluster three, String input) {
    ids().forEach(id -> done(three, start(id, input)));
  }

  private void signalAll(TestCluster three, String value) {
    ids()
        .forEach(
            id ->
                done(
                    three,
                    new Request.Signal(id, "r" + request++, "go", json('"' + value + '"'), false)));
  }

  private static RunMemory.Usage usage(TestCluster three, int node) {
    return three.engine(node).status().memory();
  }

  private static void assertWithinBudget(TestCluster three) {
    for (int node = 1; node <= 3; node++) {
      assertThat(usage(three, node).usedBytes())
          .as("used on n%s", node)
          .isLessThanOrEqualTo(BUDGET_BYTES);
      assertThat(usage(three, node).loadedRuns())
          .as("loaded on n%s", node)
          .isLessThanOrEqualTo(FITTING);
    }
  }

  private void assertDrains(TestCluster three) {
    serviceIsUp = true;
    three.runtime.wakeAll();
    three.advance(5_000);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).status().openRuns()).as("open on n%s", node).isZero();
      assertThat(usage(three, node).usedBytes()).as("used on n%s", node).isZero();
      assertThat(three.node(node).blocked).isEmpty();
    }
    assertThat(three.digests()).hasSize(3).containsOnly(three.digests().getFirst());
  }

  private void assertAllServedOnce(TestCluster three) {
    assertDrains(three);
    assertThat(served).containsExactlyInAnyOrderElementsOf(ids());
    ids()
        .forEach(
            id ->
                assertThat(three.describe(1, id).result()).isEqualTo("\"" + LARGE.length() + "\""));
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  void aBacklogOfLargeInputsStaysWithinTheBudgetAndDrains(boolean shared) {
    TestCluster three = cluster(shared, this::callService);
    startAll(three, LARGE);
    three.advance(2_500);

    assertWithinBudget(three);
    assertThat(mostExecuting).isLessThanOrEqualTo(3 * FITTING);
    assertAllServedOnce(three);
  }

  @ParameterizedTest
  @EnumSource(names = {"LEADER_CRASHES", "ALL_RESTART", "SNAPSHOT"})
  void theBudgetHoldsDuringRecoveryAndFailover(Trouble trouble) {
    TestCluster three = cluster(false, this::callService);
    startAll(three, LARGE);
    assertThat(usage(three, 2).evictedShadows()).isGreaterThan(RUNS - FITTING);

    // Threads of killed nodes never unwind.
    executing.clear();
    mostExecuting = 0;
    make(trouble, three);
    three.advance(1_500);

    assertWithinBudget(three);
    assertThat(mostExecuting).isLessThanOrEqualTo(3 * FITTING);
    assertAllServedOnce(three);
  }

  enum LargeValue {
    SIGNAL,
    VARIABLE,
    EFFECT_RESULT,
    CHILD_RESULT
  }

  @ParameterizedTest
  @EnumSource
  void valuesReceivedAfterTheStartCountAgainstTheBudget(LargeValue source) {
    TestCluster three =
        cluster(
            false,
            (context, input) -> {
              String signal = context.receive("go", String.class);
              String value =
                  switch (source) {
                    case SIGNAL -> signal;
                    case VARIABLE -> context.replicated("v", String.class, "").update(_ -> LARGE);
                    case EFFECT_RESULT ->
                        context.sideEffect("load", String.class, _ -> LARGE).call();
                    case CHILD_RESULT ->
                        context.startChild(CHILD, context.workflowId() + "/c", LARGE).result();
                  };
              return callService(context, value);
            });
    startAll(three, "");
    signalAll(three, source == LargeValue.SIGNAL ? LARGE : "");
    three.advance(100);
    assertWithinBudget(three);

    // After a restart the sizes are unknown until the journals are replayed.
    make(Trouble.ALL_RESTART, three);
    three.advance(500);
    assertWithinBudget(three);
    assertAllServedOnce(three);
  }

  @Test
  void aVariableThatIsAssignedRepeatedlyCountsOnce() {
    TestCluster three =
        cluster(
            false,
            (context, input) -> {
              var variable = context.replicated("v", String.class, "");
              IntStream.range(0, 30).forEach(i -> variable.set(LARGE + i));
              return context.receive("go", String.class);
            });
    done(three, start("w", ""));
    three.advance(100);

    assertThat(usage(three, 1).usedBytes()).isBetween(2L * LARGE.length(), 3L * LARGE.length());
    assertThat(usage(three, 1).evictions()).isZero();
  }

  @Test
  void aSuspendedRunWithBranchesStaysSuspendedUntilItIsSignalled() {
    TestCluster three =
        cluster(
            false,
            (context, input) -> {
              List<Callable<String>> branches =
                  List.of(() -> context.receive("go", String.class), () -> "");
              var _ = context.all(branches);
              return callService(context, input);
            });
    startAll(three, LARGE);
    three.advance(100);
    long evictions = usage(three, 1).evictions();
    three.advance(2_000);

    assertThat(usage(three, 1).evictions()).isEqualTo(evictions);
    assertThat(usage(three, 1).suspendedRuns()).isGreaterThanOrEqualTo(RUNS - FITTING);
    signalAll(three, "");
    assertAllServedOnce(three);
  }

  @Test
  void suspendedRunsFallAsleepAndAreLoadedWithinTheBudgetWhenAllWakeAtOnce() {
    TestCluster three =
        cluster(
            false,
            (context, input) -> {
              context.sleep(Duration.ofMinutes(2));
              return callService(context, input);
            });
    startAll(three, LARGE);
    three.advance(30_000);
    assertThat(three.engine(1).status().asleepRuns()).isEqualTo(RUNS);
    assertThat(usage(three, 1).usedBytes()).isZero();
    assertThat(three.describe(2, "w0").activities())
        .extracting(RunActivity::kind)
        .containsExactly("timer");

    three.advance(91_000);
    assertThat(three.engine(1).status().asleepRuns()).isZero();
    assertThat(mostExecuting).isLessThanOrEqualTo(3 * FITTING);
    assertAllServedOnce(three);
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  void runsThatWaitForAPermitSleepEarlyAndKeepTheirOrder(boolean shared) {
    TestCluster three =
        cluster(
            shared,
            (context, input) ->
                context
                    .sideEffect(
                        "call",
                        String.class,
                        effect -> served.add(effect.workflowId()) ? "" + input.length() : "")
                    .withLimit("q")
                    .call());
    done(three, new Request.PutQueue("q", QueueLimits.atMost(1), false, "put"));
    done(three, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.PAUSE, "pause"));
    for (String id : ids()) {
      done(three, start(id, LARGE));
      three.advance(50);
    }

    assertWithinBudget(three);
    assertThat(three.engine(1).status().asleepRuns()).isGreaterThanOrEqualTo(RUNS - 3 * FITTING);
    done(three, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.RESUME, "resume"));
    assertAllServedOnce(three);
    assertThat(served).isEqualTo(ids());
  }

  @Test
  void queuedStartsThatBeginAtOnceKeepTheirInputsAndStayWithinTheBudget() {
    TestCluster three = cluster(false, this::callService);
    done(three, new Request.PutQueue("q", QueueLimits.NONE, false, "put"));
    done(three, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.PAUSE, "pause"));
    for (String id : ids()) {
      Request.Start withTimeout =
          new Request.Start("w", 0, id, json('"' + LARGE + '"'), 60_000, Map.of());
      done(
          three,
          new Request.StartAgain(
              withTimeout,
              "r" + request++,
              IdReuse.NEVER,
              "",
              new byte[0],
              false,
              QueueEntry.in("q")));
    }
    done(three, new Request.ChangeQueue("q", Request.ChangeQueue.Kind.RESUME, "resume"));
    three.advance(500);

    assertThat(mostExecuting).isLessThanOrEqualTo(3 * FITTING);
    assertAllServedOnce(three);
  }

  @Test
  void effectsInFlightAreNotInterruptedAndOtherTypesStillRun() {
    TestCluster three = cluster(false, this::hangingCall);
    startAll(three, LARGE);
    three.advance(500);

    assertThat(served).hasSizeBetween(1, FITTING);
    assertThat(usage(three, 1).queuedRuns()).isEqualTo(RUNS - served.size());
    assertThat(three.describe(1, ids().getLast()).activities())
        .extracting(RunActivity::kind)
        .containsExactly("memory");
    done(three, new Request.Start("child", 0, "other", json("\"in\"")));
    assertThat(three.describe(1, "other").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertAllServedOnce(three);
  }

  @Test
  void aSuspendedRunShowsItsFailingEffectAndCanBeCancelledOrTimeOut() {
    TestCluster three = cluster(false, this::callService);
    done(three, new Request.Start("w", 0, "limited", json('"' + LARGE + '"'), 700, Map.of()));
    startAll(three, LARGE);

    assertThat(three.describe(1, "w0").activities())
        .singleElement()
        .satisfies(retry -> assertThat(retry.error()).contains("the service is down"))
        .satisfies(retry -> assertThat(retry.node()).as("no node has threads for it").isEmpty());
    done(three, new Request.Cancel("w0", "cancel", "enough", false));
    three.advance(700);
    assertThat(three.describe(1, "w0").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.describe(1, "limited").summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertDrains(three);
  }

  @Test
  void evictedShadowsAreLoadedAgainWhenMemoryIsFree() {
    TestCluster three = cluster(false, (context, input) -> context.receive("go", String.class));
    startAll(three, LARGE);
    String last = ids().getLast();
    assertThat(three.engine(2).views().replica(last).state()).isEqualTo(RunReplica.State.COLD);

    ids().subList(0, RUNS - 1).forEach(id -> done(three, new Request.Cancel(id, "end", "", true)));
    assertThat(three.engine(2).views().replica(last).state()).isEqualTo(RunReplica.State.SHADOW);
  }

  @Test
  void aRunLargerThanTheBudgetFinishesAndKeepsItsInputAcrossRestartsAndContinuations() {
    serviceIsUp = true;
    TestCluster three =
        cluster(
            false,
            10_000,
            (context, input) -> {
              context.sleep(Duration.ofSeconds(1));
              return input.startsWith("again")
                  ? context.continueAsNew(LARGE)
                  : callService(context, input);
            });
    done(three, start("w", "again" + LARGE));
    done(three, new Request.Restart("w", 0, 0, "restart"));
    three.advance(1_500);
    done(three, start("w", "again" + LARGE));

    assertDrains(three);
    assertThat(three.describe(1, "w").result()).isEqualTo("\"" + LARGE.length() + "\"");
  }

  @ParameterizedTest(name = "every node owns runs: {0}")
  @ValueSource(booleans = {false, true})
  void startsAreRejectedAsRetryableOnlyWhenEvictionNoLongerHelps(boolean shared) {
    TestCluster three = cluster(shared, 100_000, this::callService);
    int accepted = 0;
    CompletableFuture<Answer> answer = ask(three, start("w0", LARGE));
    while (!answer.isCompletedExceptionally() && accepted < 1_000) {
      answer = ask(three, start("w" + ++accepted, LARGE));
    }

    assertThat(accepted).isBetween(30, 100);
    assertThat(answer.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED))
        .hasMessageContaining("maxRunMemoryBytes");
    assertDrains(three);
    assertThat(served).hasSize(accepted);
    done(three, start("w" + accepted, LARGE));
  }

  @Test
  void sleepingRunsAreWokenOnlyAsFastAsTheBudgetAllows() {
    int budgetBytes = 30_000;
    TestCluster three =
        cluster(
            false,
            budgetBytes,
            (context, input) -> {
              context.sleepUntil(Instant.ofEpochMilli(Long.parseLong(input)));
              return callService(context, input);
            });
    long dueMs = three.runtime.nowMs() + 300_000;
    for (int run = 0; run < RUNS; run++) {
      done(three, start("w" + run, "" + dueMs));
      three.advance(run % 10 == 9 ? 25_000 : 0);
    }
    assertThat(three.engine(1).status().asleepRuns()).isEqualTo(RUNS);

    three.advance(dueMs - three.runtime.nowMs() + 3_000);
    assertThat(three.engine(1).status().awakeRuns()).isBetween(10, 40);
    serviceIsUp = true;
    three.advance(5_000);
    assertDrains(three);
    assertThat(served).containsExactlyInAnyOrderElementsOf(ids());
  }
}
