package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Queued runs under node failures.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class QueuesTest extends Scenarios {
  private static final String QUEUE = "q";

  /** The IDs of the runs whose code has started, in order. */
  private final Set<String> startedIds = Collections.synchronizedSet(new LinkedHashSet<>());

  private int nextRequestId;

  /** Returns a cluster whose runs either take a second or wait for a signal. */
  private TestCluster cluster() {
    startedIds.clear();
    TestCluster testCluster =
        three(
            type((context, input) -> {
              context
                  .sideEffect(
                      "begin", Boolean.class, effect -> startedIds.add(context.workflowId()))
                  .call();
              if (input.equals("limited")) {
                return context
                    .sideEffect("call", String.class, _ -> input)
                    .withLimit(QueueEntry.in("bank"))
                    .call();
              }
              if (input.equals("wait")) {
                return context.receive("go", String.class);
              }
              context.sleep(input.startsWith("PT") ? Duration.parse(input) : Duration.ofSeconds(1));
              return input.equals("again") ? context.continueAsNew("in") : input;
            }));
    testCluster.announceAll();
    return testCluster;
  }

  private TestCluster cluster(QueueLimits limits) {
    TestCluster testCluster = cluster();
    setLimits(testCluster, limits);
    return testCluster;
  }

  private CompletableFuture<Answer> execute(TestCluster testCluster, Request.Command command) {
    CompletableFuture<Answer> answer =
        testCluster.engine(testCluster.leader()).requests().execute(command);
    testCluster.settle();
    return answer;
  }

  private void assertAccepted(TestCluster testCluster, Request.Command command) {
    assertThat(execute(testCluster, command))
        .as(command.shown())
        .isCompletedWithValueMatching(any -> true);
  }

  private void setLimits(TestCluster testCluster, QueueLimits limits) {
    assertAccepted(testCluster, new Request.PutQueue(QUEUE, limits, false, "r" + nextRequestId++));
  }

  private void changeQueue(TestCluster testCluster, Kind kind) {
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, kind, "r" + nextRequestId++));
  }

  private Request.StartAgain start(String id, QueueEntry entry, String input, long timeoutMs) {
    return new Request.StartAgain(
        new Request.Start("w", 0, id, json("\"" + input + "\""), timeoutMs, Map.of()),
        "r" + nextRequestId++,
        IdReuse.NEVER,
        "",
        new byte[0],
        false,
        entry);
  }

  private void start(TestCluster testCluster, String id, QueueEntry entry) {
    assertAccepted(testCluster, start(id, entry, "in", Request.Start.NO_TIMEOUT));
  }

  private void startAll(TestCluster testCluster, List<String> ids) {
    startAll(testCluster, ids, _ -> QueueEntry.in(QUEUE));
  }

  private void startAll(
      TestCluster testCluster, List<String> ids, Function<String, QueueEntry> entry) {
    List<CompletableFuture<Answer>> answers =
        ids.stream()
            .map(id ->
                testCluster
                    .engine(testCluster.leader())
                    .requests()
                    .execute(start(id, entry.apply(id), "in", Request.Start.NO_TIMEOUT)))
            .toList();
    testCluster.settle();
    assertThat(answers).allSatisfy(answer -> assertThat(answer).isCompleted());
  }

  private static RunStatus status(TestCluster testCluster, String id) {
    return testCluster.describe(testCluster.leader(), id).summary().status();
  }

  private static QueueDescription queue(TestCluster testCluster) {
    Answer.Queues answer =
        (Answer.Queues)
            testCluster.engine(testCluster.leader()).views().answer(new Request.AskQueues(QUEUE));
    return answer.queues().getFirst();
  }

  private static void assertReplicasAgree(TestCluster testCluster) {
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  private static List<String> names(String prefix, int from, int to) {
    return IntStream.rangeClosed(from, to).mapToObj(each -> prefix + each).toList();
  }

  @Test
  void concurrencyLimitAndOrderHoldDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(QueueLimits.atMost(2));
      for (String id : names("w", 1, 7)) {
        start(testCluster, id, QueueEntry.in(QUEUE));
      }
      assertThat(startedIds).containsExactly("w1", "w2");
      assertThat(queue(testCluster))
          .extracting(QueueDescription::waiting, QueueDescription::running)
          .containsExactly(5L, 2L);
      assertThat(testCluster.describe(2, "w3").activities())
          .singleElement()
          .satisfies(activity -> assertThat(activity.brief()).isEqualTo("waits in queue q"));
      make(trouble, testCluster);
      assertThat(startedIds).as("%s", trouble).hasSize(2);
      for (int expectedStarts = 4; expectedStarts <= 8; expectedStarts += 2) {
        testCluster.advance(1_100);
        assertThat(startedIds)
            .as("%s", trouble)
            .containsExactlyElementsOf(names("w", 1, Math.min(7, expectedStarts)));
      }
      testCluster.advance(2_000);
      for (String id : names("w", 1, 7)) {
        assertThat(status(testCluster, id)).isEqualTo(RunStatus.COMPLETED);
      }
      assertThat(queue(testCluster))
          .satisfies(queue -> {
            assertThat(queue.waiting() + queue.running()).isZero();
            assertThat(queue.begun()).isEqualTo(7);
            assertThat(queue.oldest()).isNull();
          });
      assertReplicasAgree(testCluster);
    }
  }

  @Test
  @Tag("long")
  void theReportedStartRateSurvivesNodeFailuresAndDecaysWhenIdle() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(QueueLimits.NONE.withRate(4, Duration.ofSeconds(1)));
      startAll(testCluster, names("w", 1, 200));
      testCluster.advance(4_000);
      assertThat(queue(testCluster).begunPerSecond())
          .as("while the queue is younger than the measurement window")
          .isBetween(3.0, 5.0);
      make(trouble, testCluster);
      testCluster.advance(12_000);
      assertThat(queue(testCluster).begunPerSecond()).as("%s", trouble).isEqualTo(4.0);
      changeQueue(testCluster, Kind.PAUSE);
      testCluster.advance(5_000);
      assertThat(queue(testCluster).begunPerSecond()).isBetween(1.5, 2.5);
      testCluster.advance(6_000);
      assertThat(queue(testCluster).begunPerSecond()).isZero();
      assertReplicasAgree(testCluster);
    }
  }

  @Test
  void runsOfOneKeyAreSequentialAndKeysAreServedRoundRobin() {
    TestCluster testCluster = cluster(QueueLimits.atMost(2).withRunningPerKey(1));
    for (String id : names("a", 1, 5)) {
      start(testCluster, id, QueueEntry.in(QUEUE).withKey("a"));
    }
    for (String id : names("b", 1, 2)) {
      start(testCluster, id, QueueEntry.in(QUEUE).withKey("b"));
    }
    start(testCluster, "c1", QueueEntry.in(QUEUE).withKey("c"));
    assertThat(startedIds).containsExactly("a1", "b1");
    testCluster.advance(1_100);
    assertThat(startedIds).as("c has waited for longest").hasSize(4).contains("c1");
    testCluster.advance(10_000);
    assertThat(startedIds.stream().filter(id -> id.startsWith("a")))
        .containsExactlyElementsOf(names("a", 1, 5));
    assertThat(startedIds.stream().filter(id -> id.startsWith("b")))
        .containsExactlyElementsOf(names("b", 1, 2));
    assertReplicasAgree(testCluster);
  }

  @Test
  @Tag("long")
  void longQueuesWithManyKeysKeepTheirOrderDespiteRemovalsAndFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(QueueLimits.atMost(10).withRunningPerKey(1));
      changeQueue(testCluster, Kind.PAUSE);
      startAll(testCluster, names("k", 1, 90), id -> QueueEntry.in(QUEUE).withKey(id));
      startAll(testCluster, names("a", 1, 90), id -> QueueEntry.in(QUEUE).withKey("a"));
      List<String> remainingIds = new ArrayList<>(names("a", 1, 90));
      for (int index = 1; index <= 88; index += index < 40 ? 1 : 7) {
        assertAccepted(testCluster, new Request.Cancel("a" + index, "c" + index, "enough", false));
        remainingIds.remove("a" + index);
      }
      changeQueue(testCluster, Kind.RESUME);
      testCluster.advance(3_500);
      make(trouble, testCluster);
      testCluster.advance(60_000);
      assertThat(startedIds.stream().filter(id -> id.startsWith("a")))
          .as("%s", trouble)
          .containsExactlyElementsOf(remainingIds);
      assertThat(startedIds.stream().filter(id -> id.startsWith("k")))
          .as("%s", trouble)
          .containsExactlyElementsOf(names("k", 1, 90));
      assertReplicasAgree(testCluster);
    }
  }

  @Test
  void highPriorityRunsGoFirstWithoutStarvingOthers() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    start(testCluster, "first", QueueEntry.in(QUEUE));
    start(testCluster, "late", QueueEntry.in(QUEUE).withPriority(9));
    for (String id : names("u", 1, 20)) {
      start(testCluster, id, QueueEntry.in(QUEUE).withPriority(1));
    }
    testCluster.advance(30_000);
    List<String> order = new ArrayList<>(startedIds);
    assertThat(order.subList(0, 9))
        .containsExactly("first", "u1", "u2", "u3", "u4", "u5", "u6", "u7", "u8");
    assertThat(order.indexOf("late")).as("every tenth permit goes to the oldest run").isEqualTo(9);
    assertThat(order).hasSize(22);
  }

  @Test
  @Tag("long")
  void theRateLimitHoldsDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster =
          cluster(QueueLimits.NONE.withRate(10, Duration.ofSeconds(1)).withBurst(3));
      long fromMs = testCluster.runtime.nowMs();
      for (String id : names("w", 1, 40)) {
        start(testCluster, id, QueueEntry.in(QUEUE));
      }
      make(trouble, testCluster);
      for (int step = 0; step < 40; step++) {
        testCluster.advance(100);
        long maxStarts = 3 + 10 * (testCluster.runtime.nowMs() - fromMs) / 1_000;
        assertThat((long) startedIds.size())
            .as("%s", trouble)
            .isBetween(Math.min(40, maxStarts - 3), maxStarts);
      }
      testCluster.advance(5_000);
      assertThat(startedIds).as("%s", trouble).containsExactlyElementsOf(names("w", 1, 40));
      assertReplicasAgree(testCluster);
    }
  }

  /**
   * Exhausts a queue's rate limit, changes it, and returns the number of runs that start in the
   * next {@code ms}.
   */
  private int startsAfterLimitChange(QueueLimits before, QueueLimits after, long ms) {
    TestCluster testCluster = cluster(before);
    startAll(testCluster, names("w", 1, 40));
    int first = startedIds.size();
    setLimits(testCluster, after);
    testCluster.advance(ms);
    assertReplicasAgree(testCluster);
    return startedIds.size() - first;
  }

  private static QueueLimits rate(int runs, Duration period, int burst) {
    return QueueLimits.NONE.withRate(runs, period).withBurst(burst);
  }

  @Test
  void aRateChangeAppliesImmediatelyWithoutANewBurst() {
    Duration second = Duration.ofSeconds(1);
    Duration hour = Duration.ofHours(1);
    assertThat(startsAfterLimitChange(rate(1, hour, 2), rate(10, second, 2), 1_050))
        .as("a higher rate")
        .isEqualTo(10);
    assertThat(startsAfterLimitChange(rate(5, hour, 2), rate(5, second, 2), 1_050))
        .as("a shorter period")
        .isEqualTo(5);
    assertThat(startsAfterLimitChange(rate(1, hour, 2), QueueLimits.NONE, 0))
        .as("no rate limit")
        .isEqualTo(38);
    assertThat(startsAfterLimitChange(rate(100, second, 10), rate(1, second, 2), 2_500))
        .as("a lower rate")
        .isEqualTo(2);
    assertThat(startsAfterLimitChange(rate(1, second, 20), rate(1, second, 1), 2_500))
        .as("a smaller burst")
        .isEqualTo(2);
    assertThat(startsAfterLimitChange(rate(1, hour, 2), rate(1, hour, 5), 1_000))
        .as("a larger burst")
        .isEqualTo(3);
    assertThat(startsAfterLimitChange(rate(1, hour, 2), rate(1, hour, 2).withRunning(9), 1_000))
        .as("a change of the concurrency limit only")
        .isZero();
    QueueLimits maxRate = rate(QueueLimits.MAX_RATE, Duration.ofDays(1), 3);
    assertThat(startsAfterLimitChange(rate(1, Duration.ofDays(1), 3), maxRate, 900))
        .as("the maximum rate")
        .isEqualTo(10);
  }

  @Test
  void limitsAreChangedUnderLoad() {
    TestCluster testCluster = cluster(QueueLimits.atMost(5));
    for (String id : names("w", 1, 12)) {
      start(testCluster, id, QueueEntry.in(QUEUE));
    }
    assertThat(startedIds).hasSize(5);
    setLimits(testCluster, QueueLimits.atMost(1));
    testCluster.advance(1_100);
    assertThat(startedIds).as("five have ended, and one may run").hasSize(6);
    setLimits(testCluster, QueueLimits.atMost(3));
    assertThat(startedIds).hasSize(8);
    changeQueue(testCluster, Kind.PAUSE);
    testCluster.advance(5_000);
    assertThat(startedIds).hasSize(8);
    make(Trouble.ALL_RESTART, testCluster);
    testCluster.advance(5_000);
    assertThat(startedIds).as("the queue stays paused after a full restart").hasSize(8);
    changeQueue(testCluster, Kind.RESUME);
    assertThat(startedIds).hasSize(11);
    setLimits(testCluster, QueueLimits.NONE);
    assertThat(startedIds).hasSize(12);
    assertReplicasAgree(testCluster);
  }

  @Test
  void operatorSettingsPersistUntilADeploymentChangesTheDeclaration() {
    TestCluster testCluster = cluster();
    Request.PutQueue declared = new Request.PutQueue(QUEUE, QueueLimits.atMost(50), true, "a");
    assertAccepted(testCluster, declared);
    setLimits(testCluster, QueueLimits.atMost(5));
    assertAccepted(testCluster, new Request.PutQueue(QUEUE, QueueLimits.atMost(50), true, "b"));
    assertThat(queue(testCluster).limits().running()).isEqualTo(5);
    assertAccepted(testCluster, new Request.PutQueue(QUEUE, QueueLimits.atMost(40), true, "c"));
    assertThat(queue(testCluster).limits().running()).isEqualTo(40);
  }

  @Test
  void onlyOneOfTwoConflictingQueueUpdatesSucceeds() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    String revision = queue(testCluster).revision();
    // Both updates are proposed before either is applied.
    CompletableFuture<Answer> one =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.PutQueue(QUEUE, QueueLimits.atMost(2), false, "one", revision));
    CompletableFuture<Answer> other =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.PutQueue(QUEUE, QueueLimits.atMost(3), false, "other", revision));
    testCluster.settle();
    assertThat(one).isCompletedWithValueMatching(Answer.Accepted.class::isInstance);
    assertThat(other).isCompletedExceptionally();
    assertThat(queue(testCluster).limits().running()).isEqualTo(2);

    assertAccepted(
        testCluster, new Request.PutQueue(QUEUE, QueueLimits.atMost(2), false, "again", revision));
    for (Kind kind : List.of(Kind.PAUSE, Kind.DRAIN, Kind.PURGE, Kind.DELETE)) {
      assertRefused(
          testCluster,
          new Request.ChangeQueue(QUEUE, kind, "late", revision),
          RefusedException.Code.ID_IN_USE);
    }
    assertRefused(
        testCluster,
        new Request.PutQueue(QUEUE, QueueLimits.NONE, false, "new", Queues.NO_QUEUE),
        RefusedException.Code.ID_IN_USE);
    assertRefused(
        testCluster,
        new Request.PutQueue("gone", QueueLimits.NONE, false, "gone", revision),
        RefusedException.Code.ID_IN_USE);
    assertAccepted(
        testCluster, new Request.PutQueue("new", QueueLimits.NONE, false, "new", Queues.NO_QUEUE));
    assertReplicasAgree(testCluster);
  }

  @Test
  void onlyConfigurationChangesAlterTheRevision() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    String revision = queue(testCluster).revision();
    setLimits(testCluster, QueueLimits.atMost(1));
    changeQueue(testCluster, Kind.RESUME);
    start(testCluster, "w1", QueueEntry.in(QUEUE));
    start(testCluster, "w2", QueueEntry.in(QUEUE));
    testCluster.advance(3_000);
    assertThat(queue(testCluster).revision()).isEqualTo(revision);
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.PAUSE, "p", revision));
    changeQueue(testCluster, Kind.RESUME);
    assertThat(queue(testCluster).revision()).as("it was paused meanwhile").isNotEqualTo(revision);
    testCluster.advance(1);
    changeQueue(testCluster, Kind.DELETE);
    setLimits(testCluster, QueueLimits.atMost(1));
    assertRefused(
        testCluster,
        new Request.ChangeQueue(QUEUE, Kind.PAUSE, "q", revision),
        RefusedException.Code.ID_IN_USE);
  }

  @Test
  void aRetriedPurgeSparesRunsEnqueuedSince() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    start(testCluster, "first", QueueEntry.in(QUEUE));
    start(testCluster, "purged", QueueEntry.in(QUEUE));
    Request.ChangeQueue purge =
        new Request.ChangeQueue(QUEUE, Kind.PURGE, "purge", queue(testCluster).revision());
    assertAccepted(testCluster, purge);
    start(testCluster, "later", QueueEntry.in(QUEUE));
    assertAccepted(testCluster, purge);
    assertThat(status(testCluster, "purged")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(testCluster, "later")).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void aQueuedRunAcceptsRequestsAndItsTimeoutExcludesQueueTime() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    assertAccepted(
        testCluster, start("first", QueueEntry.in(QUEUE), "wait", Request.Start.NO_TIMEOUT));
    start(testCluster, "cancelled", QueueEntry.in(QUEUE).withDeduplicationKey("d"));
    start(testCluster, "ended", QueueEntry.in(QUEUE));
    assertAccepted(testCluster, start("w", QueueEntry.in(QUEUE), "wait", 10_000));
    assertAccepted(testCluster, new Request.Cancel("cancelled", "c", "paid", false));
    assertAccepted(testCluster, new Request.Cancel("ended", "t", "no more", true));
    assertThat(status(testCluster, "cancelled")).isEqualTo(RunStatus.CANCELLED);
    assertThat(status(testCluster, "ended")).isEqualTo(RunStatus.TERMINATED);
    start(testCluster, "after", QueueEntry.in(QUEUE).withDeduplicationKey("d"));
    testCluster.advance(60_000);
    send(testCluster, "go", "s", "now", false);
    assertThat(startedIds).as("a signal does not start a queued run").containsExactly("first");
    assertThat(status(testCluster, "w"))
        .as("the timeout does not count while the run is queued")
        .isEqualTo(RunStatus.RUNNING);

    assertAccepted(testCluster, new Request.Signal("first", "f", "go", json("\"x\""), false));
    testCluster.advance(2_000);
    assertThat(startedIds).containsExactly("first", "w", "after");
    assertThat(testCluster.describe(1, "w").result()).isEqualTo("\"now\"");
    assertThat(queue(testCluster).running() + queue(testCluster).waiting()).isZero();

    assertAccepted(testCluster, start("late", QueueEntry.in(QUEUE), "wait", 10_000));
    testCluster.advance(11_000);
    assertThat(status(testCluster, "late")).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(queue(testCluster).running()).isZero();
    assertReplicasAgree(testCluster);
  }

  @Test
  void onlyOneRunPerDeduplicationKeyCanBeQueued() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    start(testCluster, "w1", QueueEntry.in(QUEUE));
    start(testCluster, "w2", QueueEntry.in(QUEUE).withDeduplicationKey("cart"));
    assertRefused(
        testCluster,
        start("w3", QueueEntry.in(QUEUE).withDeduplicationKey("cart"), "in", 1),
        RefusedException.Code.ID_IN_USE);
    start(testCluster, "w2", QueueEntry.in(QUEUE).withDeduplicationKey("cart"));
    testCluster.advance(1_100);
    assertThat(startedIds).contains("w2");
    start(testCluster, "w3", QueueEntry.in(QUEUE).withDeduplicationKey("cart"));
  }

  private void assertRefused(
      TestCluster testCluster, Request.Command command, RefusedException.Code code) {
    CompletableFuture<Answer> answer = execute(testCluster, command);
    assertThat(answer).isCompletedExceptionally();
    assertThat(answer.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.code()).isEqualTo(code));
  }

  @Test
  void fullDrainingOrMissingQueuesRejectStartsAndAPurgeEmptiesTheQueue() {
    TestCluster testCluster = cluster();
    assertRefused(
        testCluster,
        start("w", QueueEntry.in("none"), "in", 1),
        RefusedException.Code.UNKNOWN_WORKFLOW);
    assertRefused(
        testCluster,
        new Request.ChangeQueue("none", Kind.PAUSE, "p"),
        RefusedException.Code.UNKNOWN_WORKFLOW);
    for (String name : List.of("", " ", "q".repeat(101))) {
      assertThat(execute(testCluster, new Request.PutQueue(name, QueueLimits.NONE, false, "n")))
          .isCompletedExceptionally();
    }
    setLimits(testCluster, QueueLimits.atMost(1).withWaiting(1_200));
    startAll(testCluster, names("w", 0, 1_200));
    assertRefused(
        testCluster,
        start("more", QueueEntry.in(QUEUE), "in", 1),
        RefusedException.Code.OVERLOADED);
    assertRefused(
        testCluster,
        new Request.ChangeQueue(QUEUE, Kind.DELETE, "d"),
        RefusedException.Code.BAD_REQUEST);
    changeQueue(testCluster, Kind.PURGE);
    testCluster.advance(100);
    assertThat(queue(testCluster).waiting()).isZero();
    assertThat(status(testCluster, "w1")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(testCluster, "w1200")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(testCluster, "w0")).isEqualTo(RunStatus.RUNNING);
    changeQueue(testCluster, Kind.DRAIN);
    assertRefused(
        testCluster,
        start("more", QueueEntry.in(QUEUE), "in", 1),
        RefusedException.Code.OVERLOADED);
    changeQueue(testCluster, Kind.DELETE);
    setLimits(testCluster, QueueLimits.atMost(1));
    start(testCluster, "more", QueueEntry.in(QUEUE));
    assertThat(startedIds)
        .as("the run of the deleted queue holds no permit in the recreated queue")
        .containsExactly("w0", "more");
    testCluster.advance(1_100);
    assertThat(queue(testCluster).running()).isZero();
    assertReplicasAgree(testCluster);
  }

  @Test
  void continueAsNewKeepsThePermitButARestartedRunIsRequeued() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1).withRunningPerKey(1));
    QueueEntry entry = QueueEntry.in(QUEUE).withKey("k");
    assertAccepted(testCluster, start("w1", entry, "again", Request.Start.NO_TIMEOUT));
    start(testCluster, "w2", entry);
    testCluster.advance(1_100);
    assertThat(startedIds).containsExactly("w1");
    assertThat(queue(testCluster).places())
        .singleElement()
        .satisfies(place -> assertThat(place.run()).isGreaterThan(2));
    testCluster.advance(1_100);
    assertThat(startedIds).containsExactly("w1", "w2");

    assertAccepted(testCluster, new Request.Restart("w1", 0, 0, "again"));
    assertThat(Objects.requireNonNull(testCluster.describe(1, "w1").summary().activity()).kind())
        .isEqualTo("queue");
    assertAccepted(testCluster, new Request.Restart("w2", 0, 0, "again"));
    assertThat(Objects.requireNonNull(testCluster.describe(1, "w2").summary().activity()).kind())
        .as("a run that held a permit keeps it when it is restarted")
        .isNotEqualTo("queue");
    testCluster.advance(5_000);
    assertThat(status(testCluster, "w1")).isEqualTo(RunStatus.COMPLETED);
    assertThat(queue(testCluster).running()).isZero();
    assertReplicasAgree(testCluster);
  }

  @Test
  void aLongSleepReleasesThePermitIfTheQueueIsSoConfigured() {
    for (boolean releasesPermit : new boolean[] {false, true}) {
      TestCluster testCluster =
          cluster(
              QueueLimits.atMost(1)
                  .withRunningPerKey(1)
                  .withLongSleep(releasesPermit ? Duration.ofMinutes(1) : Duration.ZERO));
      QueueEntry entry = QueueEntry.in(QUEUE).withKey("k");
      assertAccepted(testCluster, start("w1", entry, "wait", Request.Start.NO_TIMEOUT));
      start(testCluster, "w2", entry);
      start(testCluster, "w3", entry);
      testCluster.advance(60_000);
      assertThat(startedIds).containsExactlyElementsOf(names("w", 1, releasesPermit ? 3 : 1));
      assertAccepted(testCluster, new Request.Signal("w1", "f", "go", json("\"x\""), false));
      testCluster.advance(5_000);
      assertThat(status(testCluster, "w1")).isEqualTo(RunStatus.COMPLETED);
      assertThat(status(testCluster, "w3")).isEqualTo(RunStatus.COMPLETED);
      assertThat(queue(testCluster))
          .extracting(QueueDescription::waiting, QueueDescription::running, QueueDescription::begun)
          .containsExactly(0L, 0L, 3L);
      assertReplicasAgree(testCluster);
    }
  }

  @Test
  void theLongSleepThresholdUsesTheTotalDurationNotTheRemainder() {
    for (String sleep : List.of("PT59M59S", "PT1H", "PT1H1S")) {
      TestCluster testCluster = cluster(QueueLimits.atMost(1).withLongSleep(Duration.ofHours(1)));
      assertAccepted(
          testCluster, start("w1", QueueEntry.in(QUEUE), sleep, Request.Start.NO_TIMEOUT));
      start(testCluster, "w2", QueueEntry.in(QUEUE));
      testCluster.advance(60_000);
      assertThat(startedIds).as(sleep).hasSize(sleep.startsWith("PT1H") ? 2 : 1);
    }
  }

  @Test
  void aSuspendedRunKeepsItsPermitWhileItsEffectWaitsForAnother() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster =
          cluster(QueueLimits.NONE.withRunningPerKey(1).withLongSleep(Duration.ofDays(30)));
      assertAccepted(
          testCluster, new Request.PutQueue("bank", QueueLimits.atMost(1), false, "bank"));
      assertAccepted(testCluster, new Request.ChangeQueue("bank", Kind.PAUSE, "pause"));
      assertAccepted(
          testCluster,
          start("w1", QueueEntry.in(QUEUE).withKey("k"), "limited", Request.Start.NO_TIMEOUT));
      start(testCluster, "w2", QueueEntry.in(QUEUE).withKey("k"));
      testCluster.advance(60_000);
      make(trouble, testCluster);
      testCluster.advance(60_000);
      assertThat(startedIds).as("%s", trouble).containsExactly("w1");

      assertAccepted(testCluster, new Request.ChangeQueue("bank", Kind.RESUME, "resume"));
      testCluster.advance(120_000);
      assertThat(status(testCluster, "w2")).as("%s", trouble).isEqualTo(RunStatus.COMPLETED);
      assertReplicasAgree(testCluster);
    }
  }

  @Test
  void queuedRunsDoNotCountAsOpen() {
    TestCluster testCluster =
        TestCluster.of(
            3,
            config ->
                config.withLimits(
                    RunLimits.DEFAULT.withMaxOpenRuns(2).withMaxOutstandingStarts(1_000)),
            type((context, input) -> context.receive("go", String.class)));
    testCluster.elect(1);
    testCluster.settle();
    testCluster.announceAll();
    setLimits(testCluster, QueueLimits.atMost(1));
    for (String id : names("w", 1, 5)) {
      start(testCluster, id, QueueEntry.in(QUEUE));
    }
    Request.Start plain = new Request.Start("w", 0, "plain", json("\"in\""));
    assertAccepted(testCluster, plain);
    assertRefused(
        testCluster,
        new Request.Start("w", 0, "more", json("\"in\"")),
        RefusedException.Code.OVERLOADED);
    start(testCluster, "w6", QueueEntry.in(QUEUE));
  }

  @Test
  @Tag("long")
  void manyEligibleRunsStartInBatches() {
    TestCluster testCluster = cluster();
    setLimits(testCluster, QueueLimits.NONE);
    changeQueue(testCluster, Kind.PAUSE);
    startAll(testCluster, names("w", 1, 1_300));
    assertThat(queue(testCluster).oldest())
        .isBetween(Instant.EPOCH, Instant.ofEpochMilli(testCluster.runtime.nowMs()));
    changeQueue(testCluster, Kind.RESUME);
    testCluster.advance(3_000);
    assertThat(startedIds).hasSize(1_300);
    assertReplicasAgree(testCluster);
  }
}
