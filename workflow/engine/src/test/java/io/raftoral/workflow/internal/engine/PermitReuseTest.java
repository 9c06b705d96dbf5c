package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Under load, a node passes a queue's permit from one side effect to the next without releasing it.
 * This saves log commands and still enforces the limit. A deferred effect waits for such a permit
 * instead of requesting its own, and a spare permit is one that the node holds but does not use.
 */
class PermitReuseTest extends Scenarios {
  private static final String BANK = "bank";

  /** Long enough for a process to detect whether it is busy, and to report its permit holders. */
  private static final long SETTLE_MS = 300;

  /** How long a permit may be reused while others wait, plus the duration of one call. */
  private static final long MAX_REUSE_MS = 40;

  /** How long the bank takes for a call. */
  private static final long CALL_MS = 10;

  /** Enough workflows to saturate the queue. */
  private static final int WORKFLOWS = 36;

  private final List<EffectContext> calls = new ArrayList<>();
  private final Set<EffectContext> callsInFlight = new HashSet<>();
  private int maxConcurrentCalls;
  private int requests;

  /** Whether workflows keep making calls. */
  private boolean keepCalling;

  private LongSupplier callMs = () -> CALL_MS;

  /** Whether calls to the bank hang. */
  private boolean hangs;

  /**
   * Returns a cluster whose workflows call the bank in a loop. The input selects the kind of call:
   * {@code free}, {@code urgent}, {@code key} or plain.
   */
  private TestCluster cluster(boolean everyNodeOwns, QueueLimits limits) {
    calls.clear();
    callsInFlight.clear();
    maxConcurrentCalls = 0;
    keepCalling = true;
    WorkflowType<String, String> type =
        type((context, callKind) -> {
          var free = context.sideEffect("charge", Boolean.class, this::charge);
          var effect =
              switch (callKind) {
                case "free" -> free;
                case "urgent" -> free.withLimit(QueueEntry.in(BANK).withPriority(1));
                case "key" -> free.withLimit(QueueEntry.in(BANK).withKey("account"));
                default -> free.withLimit(BANK);
              };
          int callCount = 1;
          while (effect.call()) {
            callCount++;
          }
          return callCount + " calls";
        });
    TestCluster testCluster = announced(everyNodeOwns, type);
    setLimits(testCluster, limits);
    return testCluster;
  }

  private boolean charge(EffectContext effect) throws InterruptedException {
    SteppedRuntime runtime = cluster.get().runtime;
    calls.add(effect);
    callsInFlight.add(effect);
    maxConcurrentCalls = Math.max(maxConcurrentCalls, callsInFlight.size());
    long takesMs = callMs.getAsLong();
    long untilMs = runtime.nowMs() + takesMs;
    runtime.schedule(takesMs, runtime.current()::wake);
    while (hangs || runtime.nowMs() < untilMs) {
      runtime.block();
    }
    callsInFlight.remove(effect);
    return keepCalling;
  }

  private void execute(TestCluster testCluster, Request.Command request) {
    CompletableFuture<Answer> answer =
        testCluster.engine(testCluster.leader()).requests().execute(request);
    testCluster.settle();
    assertThat(answer).isCompletedWithValueMatching(any -> true);
  }

  private void setLimits(TestCluster testCluster, QueueLimits limits) {
    execute(testCluster, new Request.PutQueue(BANK, limits, false, "r" + requests++));
  }

  private void start(TestCluster testCluster, String callKind, int runs) {
    for (int run = 1; run <= runs; run++) {
      Request.Start start = new Request.Start("w", 0, callKind + run, json("\"" + callKind + "\""));
      boolean started = false;
      for (int node = 1; node <= 3 && !started; node++) {
        CompletableFuture<Answer> answer = testCluster.engine(node).requests().execute(start);
        testCluster.settle();
        started = answer.isDone() && !answer.isCompletedExceptionally();
      }
      assertThat(started).as("%s is started by its owner", start.workflowId()).isTrue();
    }
  }

  private static QueueDescription bankQueue(TestCluster testCluster) {
    return ((Answer.Queues)
            testCluster.engine(testCluster.leader()).views().answer(new Request.AskQueues(BANK)))
        .queues()
        .getFirst();
  }

  /** Advances the clock, and returns the calls that started meanwhile. */
  private List<EffectContext> callsIn(TestCluster testCluster, long ms) {
    int before = calls.size();
    testCluster.advance(ms);
    return List.copyOf(calls.subList(before, calls.size()));
  }

  private void assertEndsIdle(TestCluster testCluster) {
    keepCalling = false;
    testCluster.advance(SETTLE_MS);
    assertThat(bankQueue(testCluster))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly(0L, 0L);
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  private double commandsPerCall(String callKind, QueueLimits limits) {
    TestCluster testCluster = cluster(false, limits);
    start(testCluster, callKind, 6);
    testCluster.advance(SETTLE_MS);
    return commandsPerCall(testCluster);
  }

  private double commandsPerCall(TestCluster testCluster) {
    long before = testCluster.committedIndex();
    int callCount = callsIn(testCluster, 500).size();
    return (double) (testCluster.committedIndex() - before) / callCount;
  }

  @Test
  void anUnsaturatedLimitNeedsFewCommands() {
    double free = commandsPerCall("free", QueueLimits.atMost(10));
    assertThat(commandsPerCall("plain", QueueLimits.atMost(10))).isBetween(free, free + 0.1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSaturatedLimitNeedsFewCommandsAndUsesAllPermits(boolean everyNodeOwns) {
    TestCluster testCluster = saturatedCluster(everyNodeOwns);
    calls.clear();

    assertThat(commandsPerCall(testCluster)).isBetween(1.0, 1.5);
    assertThat(calls).hasSize(maxConcurrentCalls * (int) (500 / CALL_MS));
    assertThat(maxConcurrentCalls).isEqualTo(everyNodeOwns ? 9 : 3);
    Map<String, Long> byWorkflow =
        calls.stream()
            .collect(Collectors.groupingBy(EffectContext::workflowId, Collectors.counting()));
    assertThat(byWorkflow.values())
        .hasSize(WORKFLOWS)
        .allMatch(callCount -> callCount >= calls.size() / WORKFLOWS / 2);
  }

  /**
   * Returns a saturated queue with three permits per owner. Most waiting effects have deferred
   * their permit requests.
   */
  private TestCluster saturatedCluster(boolean everyNodeOwns) {
    TestCluster testCluster = cluster(everyNodeOwns, QueueLimits.atMost(everyNodeOwns ? 9 : 3));
    start(testCluster, "plain", WORKFLOWS);
    testCluster.advance(SETTLE_MS);
    assertThat(bankQueue(testCluster).waiting()).isBetween(1L, WORKFLOWS / 3L);
    return testCluster;
  }

  @Test
  void deferredEffectsAreListedWhenCallsHangAndResumeAfterSuspension() {
    TestCluster testCluster = saturatedCluster(false);
    hangs = true;
    testCluster.advance(SETTLE_MS);
    List<String> running = callsInFlight.stream().map(EffectContext::workflowId).toList();
    assertThat(bankQueue(testCluster).places())
        .extracting(QueuePlace::workflowId)
        .containsExactlyInAnyOrderElementsOf(running);
    assertThat(bankQueue(testCluster).waiting()).isEqualTo(WORKFLOWS - 3);
    assertThat(bankQueue(testCluster).waits())
        .extracting(QueueWait::workflowId)
        .doesNotHaveDuplicates()
        .doesNotContainAnyElementsOf(running);

    testCluster.advance(100_000);
    assertThat(testCluster.engine(1).status().asleepRuns()).isEqualTo(WORKFLOWS - 3);
    hangs = false;
    testCluster.runtime.wakeAll();
    assertThat(callsIn(testCluster, SETTLE_MS).stream().map(EffectContext::workflowId).distinct())
        .hasSize(WORKFLOWS);
    assertEndsIdle(testCluster);
  }

  @Test
  void deferredEffectsStartImmediatelyWhenTheLimitIsRaised() {
    TestCluster testCluster = saturatedCluster(false);
    setLimits(testCluster, QueueLimits.atMost(100));

    assertThat(callsInFlight).hasSize(WORKFLOWS);
    assertEndsIdle(testCluster);
  }

  @Test
  void deferredEffectsWaitWhileTheQueueIsPaused() {
    TestCluster testCluster = saturatedCluster(false);
    execute(testCluster, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    assertThat(callsIn(testCluster, 2 * CALL_MS)).isEmpty();
    assertThat(bankQueue(testCluster))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly((long) WORKFLOWS, 0L);

    execute(testCluster, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume"));
    assertThat(callsInFlight).hasSize(3);
    assertEndsIdle(testCluster);
  }

  @Test
  void allEffectsListedAsWaitingStartWhenTheQueueDrains() {
    TestCluster testCluster = saturatedCluster(false);
    long listedAsWaiting = bankQueue(testCluster).waiting();
    hangs = true;
    execute(testCluster, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DRAIN, "drain"));
    testCluster.advance(SETTLE_MS);
    assertThat(bankQueue(testCluster).waits())
        .extracting(QueueWait::workflowId)
        .doesNotContainAnyElementsOf(
            callsInFlight.stream().map(EffectContext::workflowId).toList());
    hangs = false;
    testCluster.runtime.wakeAll();

    assertThat(callsIn(testCluster, SETTLE_MS)).hasSize((int) listedAsWaiting);
  }

  @Test
  void cancelledDeferredEffectsNeitherRunNorBlockOthers() {
    TestCluster testCluster = saturatedCluster(false);
    List<String> running = callsInFlight.stream().map(EffectContext::workflowId).toList();
    for (int run = 1; run <= WORKFLOWS; run++) {
      if (!running.contains("plain" + run)) {
        execute(testCluster, new Request.Cancel("plain" + run, "c" + run, "enough", false));
      }
    }

    assertThat(callsIn(testCluster, 10 * CALL_MS))
        .extracting(EffectContext::workflowId)
        .hasSize(30)
        .isSubsetOf(running);
    assertEndsIdle(testCluster);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  @Tag("long")
  void operatorActionsNeverExceedTheLimitWastePermitsOrStarveEffects(long seed) {
    Random random = new Random(seed);
    callMs = () -> 1 + random.nextInt(random.nextInt(20) == 0 ? 40 : 12);
    TestCluster testCluster = cluster(seed % 2 == 0, QueueLimits.atMost(4));
    start(testCluster, "plain", WORKFLOWS);
    for (int round = 0; round < 8; round++) {
      int limit = 1 + random.nextInt(8);
      switch (random.nextInt(4)) {
        case 0 ->
            execute(
                testCluster,
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause" + round));
        case 1 ->
            setLimits(testCluster, QueueLimits.atMost(limit).withRate(100, Duration.ofSeconds(1)));
        default -> {}
      }
      testCluster.advance(random.nextInt(30));
      setLimits(testCluster, QueueLimits.atMost(limit));
      execute(
          testCluster,
          new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume" + round));
      testCluster.advance(MAX_REUSE_MS);
      maxConcurrentCalls = 0;
      for (int sample = 0; sample < 10; sample++) {
        testCluster.advance(1 + random.nextInt(20));
        assertThat(callsInFlight).hasSize(limit);
      }
      assertThat(maxConcurrentCalls).isLessThanOrEqualTo(limit);
    }
    assertThat(calls.stream().map(EffectContext::workflowId).distinct()).hasSize(WORKFLOWS);
    setLimits(testCluster, QueueLimits.atMost(WORKFLOWS));
    assertEndsIdle(testCluster);
  }

  @Test
  void anUrgentEffectDoesNotWaitForAWholeBatch() {
    TestCluster testCluster = saturatedCluster(false);
    start(testCluster, "urgent", 1);

    assertThat(callsIn(testCluster, MAX_REUSE_MS))
        .anyMatch(call -> call.workflowId().equals("urgent1"));
  }

  @Test
  void rateLimitedOrKeyedCallsEachRequestAPermit() {
    assertThat(
            commandsPerCall(
                "plain", QueueLimits.atMost(10).withRate(10_000, Duration.ofSeconds(1))))
        .isGreaterThanOrEqualTo(2);
    assertThat(commandsPerCall("key", QueueLimits.atMost(10))).isGreaterThanOrEqualTo(2);
  }

  @Test
  void everyCallIsCountedAndNoPermitLeaks() {
    for (int limit : new int[] {3, 30}) {
      TestCluster testCluster = cluster(true, QueueLimits.atMost(limit));
      start(testCluster, "plain", 12);
      testCluster.advance(SETTLE_MS);
      assertEndsIdle(testCluster);

      assertThat(maxConcurrentCalls).isEqualTo(Math.min(limit, 12));
      assertThat(bankQueue(testCluster).begun())
          .isGreaterThanOrEqualTo(calls.size())
          .isLessThan(calls.size() * 11L / 10);
    }
  }

  @Test
  void theWorkflowsOfOneProcessTakeTurns() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(3));
    start(testCluster, "plain", 9);
    testCluster.advance(SETTLE_MS);

    List<String> ids = callsIn(testCluster, 900).stream().map(EffectContext::workflowId).toList();
    assertThat(Set.copyOf(ids))
        .hasSize(9)
        .allSatisfy(id -> assertThat(ids).filteredOn(id::equals).hasSizeBetween(29, 31));
  }

  @Test
  void otherProcessesAreNotStarved() {
    TestCluster testCluster = cluster(true, QueueLimits.atMost(3));
    start(testCluster, "plain", 12);
    for (int round = 0; round < 10; round++) {
      assertThat(
              callsIn(testCluster, 5 * MAX_REUSE_MS).stream()
                  .map(EffectContext::workflowId)
                  .distinct())
          .hasSize(12);
    }
    assertThat(maxConcurrentCalls).isEqualTo(3);
  }

  @Test
  void anUrgentEffectIsOvertakenOnlyBriefly() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(3));
    start(testCluster, "plain", 9);
    testCluster.advance(SETTLE_MS);
    start(testCluster, "urgent", 3);
    assertThat(callsIn(testCluster, MAX_REUSE_MS))
        .anyMatch(call -> call.workflowId().startsWith("urgent"));

    List<EffectContext> later = callsIn(testCluster, 500);
    assertThat(later)
        .filteredOn(call -> call.workflowId().startsWith("urgent"))
        .hasSizeGreaterThan(later.size() / 2);
  }

  @Test
  void aLoweredLimitAppliesOnceInFlightCallsHaveEnded() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(10));
    start(testCluster, "plain", 8);
    testCluster.advance(SETTLE_MS);
    setLimits(testCluster, QueueLimits.atMost(2));
    testCluster.advance(CALL_MS);
    maxConcurrentCalls = 0;

    assertThat(callsIn(testCluster, 1_000)).isNotEmpty();
    assertThat(maxConcurrentCalls).isEqualTo(2);
    assertEndsIdle(testCluster);
  }

  @Test
  void nothingStartsInAPausedDrainingOrDeletedQueue() {
    for (Request.ChangeQueue.Kind kind :
        List.of(
            Request.ChangeQueue.Kind.PAUSE,
            Request.ChangeQueue.Kind.DRAIN,
            Request.ChangeQueue.Kind.DELETE)) {
      TestCluster testCluster = cluster(false, QueueLimits.atMost(10));
      start(testCluster, "plain", 6);
      testCluster.advance(SETTLE_MS);
      execute(testCluster, new Request.ChangeQueue(BANK, kind, "change"));

      assertThat(callsIn(testCluster, 2_000)).as("%s", kind).isEmpty();
    }
  }

  @Test
  void aNewRateLimitAppliesImmediately() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(10));
    start(testCluster, "plain", 6);
    testCluster.advance(SETTLE_MS);
    setLimits(testCluster, QueueLimits.atMost(10).withRate(10, Duration.ofSeconds(1)).withBurst(1));

    assertThat(callsIn(testCluster, 1_000)).hasSizeBetween(9, 11);
  }

  @Test
  void aQueueListsItsPermitHoldersWhenCallsHang() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(4));
    start(testCluster, "plain", 7);
    testCluster.advance(1_111);
    hangs = true;
    testCluster.advance(SETTLE_MS);

    assertThat(bankQueue(testCluster).places())
        .extracting(QueuePlace::workflowId)
        .hasSize(4)
        .containsExactlyInAnyOrderElementsOf(
            callsInFlight.stream().map(EffectContext::workflowId).toList());
  }

  @Test
  void aWaiterGetsASparePermitImmediately() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(6));
    start(testCluster, "plain", 6);
    testCluster.advance(SETTLE_MS);
    keepCalling = false;
    testCluster.advance(CALL_MS);
    assertThat(bankQueue(testCluster).running()).as("spare permits").isEqualTo(6);

    start(testCluster, "key", 1);

    assertThat(callsInFlight).extracting(EffectContext::workflowId).containsExactly("key1");
  }

  @Test
  void aRunCancelledWhileItsLastCallCommitsMakesNoFurtherCall() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(10));
    start(testCluster, "plain", 6);
    testCluster.advance(SETTLE_MS);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.Cancel("plain1", "c", "enough", false));
    testCluster.runtime.pass(CALL_MS);
    testCluster.runtime.runUntilIdle();
    assertThat(callsInFlight)
        .as("all calls have returned, and their outcomes follow the cancellation in the log")
        .isEmpty();

    assertThat(callsIn(testCluster, SETTLE_MS))
        .isNotEmpty()
        .noneMatch(call -> call.workflowId().equals("plain1"));
  }

  @Test
  void reusedPermitsFollowTheQueuesCurrentTimeout() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(6));
    start(testCluster, "plain", 6);
    testCluster.advance(SETTLE_MS);
    setLimits(testCluster, QueueLimits.atMost(6).withKeptFor(Duration.ofSeconds(6)));
    testCluster.advance(SETTLE_MS);
    testCluster.crash(1);
    testCluster.elect(2);

    assertThat(callsIn(testCluster, 6_000)).isEmpty();
    assertThat(callsIn(testCluster, 4_000)).isNotEmpty();
  }

  @Test
  void aClosingNodeKeepsNoSparePermit() {
    TestCluster testCluster = cluster(false, QueueLimits.atMost(10));
    start(testCluster, "plain", 6);
    testCluster.advance(SETTLE_MS);
    keepCalling = false;
    testCluster.advance(CALL_MS);
    assertThat(callsInFlight).isEmpty();
    assertThat(bankQueue(testCluster).running()).as("spare permits").isPositive();

    var _ = testCluster.engine(1).tryDrain();
    testCluster.settle();

    assertThat(bankQueue(testCluster).running()).isZero();
  }
}
