package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Under load, side effects reuse permits locally. This saves commands and still enforces the limit.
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
  private static final int MANY = 36;

  private final List<EffectContext> calls = new ArrayList<>();
  private final Set<EffectContext> open = new HashSet<>();
  private int most;
  private int requests;

  /** Whether workflows keep making calls. */
  private boolean busy;

  private LongSupplier callMs = () -> CALL_MS;

  /** Whether calls to the bank hang. */
  private boolean hangs;

  /**
   * Returns a cluster whose workflows call the bank in a loop. The input selects the kind of call:
   * {@code free}, {@code urgent}, {@code key} or plain.
   */
  private TestCluster cluster(boolean shared, QueueLimits limits) {
    calls.clear();
    open.clear();
    most = 0;
    busy = true;
    WorkflowType<String, String> type =
        type(
            (context, how) -> {
              var free = context.sideEffect("charge", Boolean.class, this::charge);
              var effect =
                  switch (how) {
                    case "free" -> free;
                    case "urgent" -> free.withLimit(QueueEntry.in(BANK).withPriority(1));
                    case "key" -> free.withLimit(QueueEntry.in(BANK).withKey("account"));
                    default -> free.withLimit(BANK);
                  };
              int made = 1;
              while (effect.call()) {
                made++;
              }
              return made + " calls";
            });
    TestCluster three = announced(shared, type);
    put(three, limits);
    return three;
  }

  private boolean charge(EffectContext effect) throws InterruptedException {
    SteppedRuntime runtime = cluster.get().runtime;
    calls.add(effect);
    open.add(effect);
    most = Math.max(most, open.size());
    long takesMs = callMs.getAsLong();
    long untilMs = runtime.nowMs() + takesMs;
    runtime.schedule(takesMs, runtime.current()::wake);
    while (hangs || runtime.nowMs() < untilMs) {
      runtime.block();
    }
    open.remove(effect);
    return busy;
  }

  private void ask(TestCluster three, Request.Command request) {
    CompletableFuture<Answer> answer = three.engine(three.leader()).requests().execute(request);
    three.settle();
    assertThat(answer).isCompletedWithValueMatching(any -> true);
  }

  private void put(TestCluster three, QueueLimits limits) {
    ask(three, new Request.PutQueue(BANK, limits, false, "r" + requests++));
  }

  private void start(TestCluster three, String how, int runs) {
    for (int run = 1; run <= runs; run++) {
      Request.Start start = new Request.Start("w", 0, how + run, json("\"" + how + "\""));
      boolean started = false;
      for (int node = 1; node <= 3 && !started; node++) {
        CompletableFuture<Answer> answer = three.engine(node).requests().execute(start);
        three.settle();
        started = answer.isDone() && !answer.isCompletedExceptionally();
      }
      assertThat(started).as("%s is started by its owner", start.workflowId()).isTrue();
    }
  }

  private static QueueDescription bank(TestCluster three) {
    return ((Answer.Queues)
            three.engine(three.leader()).views().answer(new Request.AskQueues(BANK)))
        .queues()
        .getFirst();
  }

  /** Advances the clock, and returns the calls that started meanwhile. */
  private List<EffectContext> callsIn(TestCluster three, long ms) {
    int before = calls.size();
    three.advance(ms);
    return List.copyOf(calls.subList(before, calls.size()));
  }

  private void assertEndsIdle(TestCluster three) {
    busy = false;
    three.advance(SETTLE_MS);
    assertThat(bank(three))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly(0L, 0L);
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  private double commandsOfACall(String how, QueueLimits limits) {
    TestCluster three = cluster(false, limits);
    start(three, how, 6);
    three.advance(SETTLE_MS);
    return commandsOfACall(three);
  }

  private double commandsOfACall(TestCluster three) {
    long before = three.committedIndex();
    int made = callsIn(three, 500).size();
    return (double) (three.committedIndex() - before) / made;
  }

  @Test
  void anUnsaturatedLimitNeedsFewCommands() {
    double free = commandsOfACall("free", QueueLimits.atMost(10));
    assertThat(commandsOfACall("plain", QueueLimits.atMost(10))).isBetween(free, free + 0.1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSaturatedLimitNeedsFewCommandsAndUsesAllPermits(boolean shared) {
    TestCluster three = full(shared);
    calls.clear();

    assertThat(commandsOfACall(three)).isBetween(1.0, 1.5);
    assertThat(calls).hasSize(most * (int) (500 / CALL_MS));
    assertThat(most).isEqualTo(shared ? 9 : 3);
    Map<String, Long> byWorkflow =
        calls.stream()
            .collect(Collectors.groupingBy(EffectContext::workflowId, Collectors.counting()));
    assertThat(byWorkflow.values()).hasSize(MANY).allMatch(made -> made >= calls.size() / MANY / 2);
  }

  /**
   * Returns a saturated queue with three permits per owner. Most waiting effects have deferred
   * their permit requests.
   */
  private TestCluster full(boolean shared) {
    TestCluster three = cluster(shared, QueueLimits.atMost(shared ? 9 : 3));
    start(three, "plain", MANY);
    three.advance(SETTLE_MS);
    assertThat(bank(three).waiting()).isBetween(1L, MANY / 3L);
    return three;
  }

  @Test
  void deferredEffectsAreListedWhenCallsHangAndResumeAfterSuspension() {
    TestCluster three = full(false);
    hangs = true;
    three.advance(SETTLE_MS);
    List<String> running = open.stream().map(EffectContext::workflowId).toList();
    assertThat(bank(three).places())
        .extracting(QueuePlace::workflowId)
        .containsExactlyInAnyOrderElementsOf(running);
    assertThat(bank(three).waiting()).isEqualTo(MANY - 3);
    assertThat(bank(three).waits())
        .extracting(QueueWait::workflowId)
        .doesNotHaveDuplicates()
        .doesNotContainAnyElementsOf(running);

    three.advance(100_000);
    assertThat(three.engine(1).status().asleepRuns()).isEqualTo(MANY - 3);
    hangs = false;
    three.runtime.wakeAll();
    assertThat(callsIn(three, SETTLE_MS).stream().map(EffectContext::workflowId).distinct())
        .hasSize(MANY);
    assertEndsIdle(three);
  }

  @Test
  void deferredEffectsStartImmediatelyWhenTheLimitIsRaised() {
    TestCluster three = full(false);
    put(three, QueueLimits.atMost(100));

    assertThat(open).hasSize(MANY);
    assertEndsIdle(three);
  }

  @Test
  void deferredEffectsWaitWhileTheQueueIsPaused() {
    TestCluster three = full(false);
    ask(three, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    assertThat(callsIn(three, 2 * CALL_MS)).isEmpty();
    assertThat(bank(three))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly((long) MANY, 0L);

    ask(three, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume"));
    assertThat(open).hasSize(3);
    assertEndsIdle(three);
  }

  @Test
  void allEffectsListedAsWaitingStartWhenTheQueueDrains() {
    TestCluster three = full(false);
    long shown = bank(three).waiting();
    hangs = true;
    ask(three, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DRAIN, "drain"));
    three.advance(SETTLE_MS);
    assertThat(bank(three).waits())
        .extracting(QueueWait::workflowId)
        .doesNotContainAnyElementsOf(open.stream().map(EffectContext::workflowId).toList());
    hangs = false;
    three.runtime.wakeAll();

    assertThat(callsIn(three, SETTLE_MS)).hasSize((int) shown);
  }

  @Test
  void cancelledDeferredEffectsNeitherRunNorBlockOthers() {
    TestCluster three = full(false);
    List<String> running = open.stream().map(EffectContext::workflowId).toList();
    for (int run = 1; run <= MANY; run++) {
      if (!running.contains("plain" + run)) {
        ask(three, new Request.Cancel("plain" + run, "c" + run, "enough", false));
      }
    }

    assertThat(callsIn(three, 10 * CALL_MS))
        .extracting(EffectContext::workflowId)
        .hasSize(30)
        .isSubsetOf(running);
    assertEndsIdle(three);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void operatorActionsNeverExceedTheLimitWastePermitsOrStarveEffects(long seed) {
    Random random = new Random(seed);
    callMs = () -> 1 + random.nextInt(random.nextInt(20) == 0 ? 40 : 12);
    TestCluster three = cluster(seed % 2 == 0, QueueLimits.atMost(4));
    start(three, "plain", MANY);
    for (int times = 0; times < 8; times++) {
      int limit = 1 + random.nextInt(8);
      switch (random.nextInt(4)) {
        case 0 ->
            ask(
                three,
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause" + times));
        case 1 -> put(three, QueueLimits.atMost(limit).withRate(100, Duration.ofSeconds(1)));
        default -> {}
      }
      three.advance(random.nextInt(30));
      put(three, QueueLimits.atMost(limit));
      ask(three, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume" + times));
      three.advance(MAX_REUSE_MS);
      most = 0;
      for (int looks = 0; looks < 10; looks++) {
        three.advance(1 + random.nextInt(20));
        assertThat(open).hasSize(limit);
      }
      assertThat(most).isLessThanOrEqualTo(limit);
    }
    assertThat(calls.stream().map(EffectContext::workflowId).distinct()).hasSize(MANY);
    put(three, QueueLimits.atMost(MANY));
    assertEndsIdle(three);
  }

  @Test
  void anUrgentEffectDoesNotWaitForAWholeBatch() {
    TestCluster three = full(false);
    start(three, "urgent", 1);

    assertThat(callsIn(three, MAX_REUSE_MS)).anyMatch(call -> call.workflowId().equals("urgent1"));
  }

  @Test
  void rateLimitedOrKeyedCallsEachRequestAPermit() {
    assertThat(
            commandsOfACall(
                "plain", QueueLimits.atMost(10).withRate(10_000, Duration.ofSeconds(1))))
        .isGreaterThanOrEqualTo(2);
    assertThat(commandsOfACall("key", QueueLimits.atMost(10))).isGreaterThanOrEqualTo(2);
  }

  @Test
  void everyCallIsCountedAndNoPermitLeaks() {
    for (int limit : new int[] {3, 30}) {
      TestCluster three = cluster(true, QueueLimits.atMost(limit));
      start(three, "plain", 12);
      three.advance(SETTLE_MS);
      assertEndsIdle(three);

      assertThat(most).isEqualTo(Math.min(limit, 12));
      assertThat(bank(three).begun())
          .isGreaterThanOrEqualTo(calls.size())
          .isLessThan(calls.size() * 11L / 10);
    }
  }

  @Test
  void theWorkflowsOfOneProcessTakeTurns() {
    TestCluster three = cluster(false, QueueLimits.atMost(3));
    start(three, "plain", 9);
    three.advance(SETTLE_MS);

    List<String> ids = callsIn(three, 900).stream().map(EffectContext::workflowId).toList();
    assertThat(Set.copyOf(ids))
        .hasSize(9)
        .allSatisfy(id -> assertThat(ids).filteredOn(id::equals).hasSizeBetween(29, 31));
  }

  @Test
  void otherProcessesAreNotStarved() {
    TestCluster three = cluster(true, QueueLimits.atMost(3));
    start(three, "plain", 12);
    for (int times = 0; times < 10; times++) {
      assertThat(
              callsIn(three, 5 * MAX_REUSE_MS).stream().map(EffectContext::workflowId).distinct())
          .hasSize(12);
    }
    assertThat(most).isEqualTo(3);
  }

  @Test
  void anUrgentEffectIsOvertakenOnlyBriefly() {
    TestCluster three = cluster(false, QueueLimits.atMost(3));
    start(three, "plain", 9);
    three.advance(SETTLE_MS);
    start(three, "urgent", 3);
    assertThat(callsIn(three, MAX_REUSE_MS))
        .anyMatch(call -> call.workflowId().startsWith("urgent"));

    List<EffectContext> later = callsIn(three, 500);
    assertThat(later)
        .filteredOn(call -> call.workflowId().startsWith("urgent"))
        .hasSizeGreaterThan(later.size() / 2);
  }

  @Test
  void aLoweredLimitAppliesOnceInFlightCallsHaveEnded() {
    TestCluster three = cluster(false, QueueLimits.atMost(10));
    start(three, "plain", 8);
    three.advance(SETTLE_MS);
    put(three, QueueLimits.atMost(2));
    three.advance(CALL_MS);
    most = 0;

    assertThat(callsIn(three, 1_000)).isNotEmpty();
    assertThat(most).isEqualTo(2);
    assertEndsIdle(three);
  }

  @Test
  void nothingStartsInAPausedDrainingOrDeletedQueue() {
    for (Request.ChangeQueue.Kind kind :
        List.of(
            Request.ChangeQueue.Kind.PAUSE,
            Request.ChangeQueue.Kind.DRAIN,
            Request.ChangeQueue.Kind.DELETE)) {
      TestCluster three = cluster(false, QueueLimits.atMost(10));
      start(three, "plain", 6);
      three.advance(SETTLE_MS);
      ask(three, new Request.ChangeQueue(BANK, kind, "change"));

      assertThat(callsIn(three, 2_000)).as("%s", kind).isEmpty();
    }
  }

  @Test
  void aNewRateLimitAppliesImmediately() {
    TestCluster three = cluster(false, QueueLimits.atMost(10));
    start(three, "plain", 6);
    three.advance(SETTLE_MS);
    put(three, QueueLimits.atMost(10).withRate(10, Duration.ofSeconds(1)).withBurst(1));

    assertThat(callsIn(three, 1_000)).hasSizeBetween(9, 11);
  }

  @Test
  void aQueueListsItsPermitHoldersWhenCallsHang() {
    TestCluster three = cluster(false, QueueLimits.atMost(4));
    start(three, "plain", 7);
    three.advance(1_111);
    hangs = true;
    three.advance(SETTLE_MS);

    assertThat(bank(three).places())
        .extracting(QueuePlace::workflowId)
        .hasSize(4)
        .containsExactlyInAnyOrderElementsOf(open.stream().map(EffectContext::workflowId).toList());
  }

  @Test
  void aWaiterGetsASparePermitImmediately() {
    TestCluster three = cluster(false, QueueLimits.atMost(6));
    start(three, "plain", 6);
    three.advance(SETTLE_MS);
    busy = false;
    three.advance(CALL_MS);
    assertThat(bank(three).running()).as("spare").isEqualTo(6);

    start(three, "key", 1);

    assertThat(open).extracting(EffectContext::workflowId).containsExactly("key1");
  }

  @Test
  void aRunCancelledWhileItsLastCallCommitsMakesNoFurtherCall() {
    TestCluster three = cluster(false, QueueLimits.atMost(10));
    start(three, "plain", 6);
    three.advance(SETTLE_MS);
    var _ = three.engine(1).requests().execute(new Request.Cancel("plain1", "c", "enough", false));
    three.runtime.pass(CALL_MS);
    three.runtime.runUntilIdle();
    assertThat(open).as("all wait for their outcomes, behind the cancellation").isEmpty();

    assertThat(callsIn(three, SETTLE_MS))
        .isNotEmpty()
        .noneMatch(call -> call.workflowId().equals("plain1"));
  }

  @Test
  void reusedPermitsFollowTheQueuesCurrentTimeout() {
    TestCluster three = cluster(false, QueueLimits.atMost(6));
    start(three, "plain", 6);
    three.advance(SETTLE_MS);
    put(three, QueueLimits.atMost(6).withKeptFor(Duration.ofSeconds(6)));
    three.advance(SETTLE_MS);
    three.crash(1);
    three.elect(2);

    assertThat(callsIn(three, 6_000)).isEmpty();
    assertThat(callsIn(three, 4_000)).isNotEmpty();
  }

  @Test
  void aClosingNodeKeepsNoSparePermit() {
    TestCluster three = cluster(false, QueueLimits.atMost(10));
    start(three, "plain", 6);
    three.advance(SETTLE_MS);
    busy = false;
    three.advance(CALL_MS);
    assertThat(open).isEmpty();
    assertThat(bank(three).running()).as("spare").isPositive();

    var _ = three.engine(1).tryDrain();
    three.settle();

    assertThat(bank(three).running()).isZero();
  }
}
