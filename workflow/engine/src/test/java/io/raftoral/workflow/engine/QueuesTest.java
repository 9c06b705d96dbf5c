package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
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
import org.junit.jupiter.api.Test;

/** Queued runs under node failures. */
class QueuesTest extends Scenarios {
  private static final String Q = "q";

  /** The IDs of the runs whose code has started, in order. */
  private final Set<String> begun = Collections.synchronizedSet(new LinkedHashSet<>());

  private int request;

  /** Returns a cluster whose runs either take a second or wait for a signal. */
  private TestCluster cluster() {
    begun.clear();
    TestCluster three =
        three(
            type(
                (context, input) -> {
                  context
                      .sideEffect("begin", Boolean.class, effect -> begun.add(context.workflowId()))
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
                  context.sleep(
                      input.startsWith("PT") ? Duration.parse(input) : Duration.ofSeconds(1));
                  return input.equals("again") ? context.continueAsNew("in") : input;
                }));
    three.announceAll();
    return three;
  }

  private TestCluster cluster(QueueLimits limits) {
    TestCluster three = cluster();
    put(three, limits);
    return three;
  }

  private CompletableFuture<Answer> ask(TestCluster three, Request.Command command) {
    CompletableFuture<Answer> answer = three.engine(three.leader()).requests().execute(command);
    three.settle();
    return answer;
  }

  private void done(TestCluster three, Request.Command command) {
    assertThat(ask(three, command)).as(command.shown()).isCompletedWithValueMatching(any -> true);
  }

  private void put(TestCluster three, QueueLimits limits) {
    done(three, new Request.PutQueue(Q, limits, false, "r" + request++));
  }

  private void change(TestCluster three, Kind kind) {
    done(three, new Request.ChangeQueue(Q, kind, "r" + request++));
  }

  private Request.StartAgain start(String id, QueueEntry entry, String input, long timeoutMs) {
    return new Request.StartAgain(
        new Request.Start("w", 0, id, json("\"" + input + "\""), timeoutMs, Map.of()),
        "r" + request++,
        IdReuse.NEVER,
        "",
        new byte[0],
        false,
        entry);
  }

  private void start(TestCluster three, String id, QueueEntry entry) {
    done(three, start(id, entry, "in", Request.Start.NO_TIMEOUT));
  }

  private void startAll(TestCluster three, List<String> ids) {
    startAll(three, ids, _ -> QueueEntry.in(Q));
  }

  private void startAll(TestCluster three, List<String> ids, Function<String, QueueEntry> entry) {
    List<CompletableFuture<Answer>> answers =
        ids.stream()
            .map(
                id ->
                    three
                        .engine(three.leader())
                        .requests()
                        .execute(start(id, entry.apply(id), "in", Request.Start.NO_TIMEOUT)))
            .toList();
    three.settle();
    assertThat(answers).allSatisfy(answer -> assertThat(answer).isCompleted());
  }

  private static RunStatus status(TestCluster three, String id) {
    return three.describe(three.leader(), id).summary().status();
  }

  private static QueueDescription queue(TestCluster three) {
    Answer.Queues answer =
        (Answer.Queues) three.engine(three.leader()).views().answer(new Request.AskQueues(Q));
    return answer.queues().getFirst();
  }

  private static void assertReplicasAgree(TestCluster three) {
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  private static List<String> names(String prefix, int from, int to) {
    return IntStream.rangeClosed(from, to).mapToObj(each -> prefix + each).toList();
  }

  @Test
  void concurrencyLimitAndOrderHoldDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(QueueLimits.atMost(2));
      for (String id : names("w", 1, 7)) {
        start(three, id, QueueEntry.in(Q));
      }
      assertThat(begun).containsExactly("w1", "w2");
      assertThat(queue(three))
          .extracting(QueueDescription::waiting, QueueDescription::running)
          .containsExactly(5L, 2L);
      assertThat(three.describe(2, "w3").activities())
          .singleElement()
          .satisfies(activity -> assertThat(activity.brief()).isEqualTo("waits in queue q"));
      make(trouble, three);
      assertThat(begun).as("%s", trouble).hasSize(2);
      for (int more = 4; more <= 8; more += 2) {
        three.advance(1_100);
        assertThat(begun)
            .as("%s", trouble)
            .containsExactlyElementsOf(names("w", 1, Math.min(7, more)));
      }
      three.advance(2_000);
      for (String id : names("w", 1, 7)) {
        assertThat(status(three, id)).isEqualTo(RunStatus.COMPLETED);
      }
      assertThat(queue(three))
          .satisfies(
              queue -> {
                assertThat(queue.waiting() + queue.running()).isZero();
                assertThat(queue.begun()).isEqualTo(7);
                assertThat(queue.oldest()).isNull();
              });
      assertReplicasAgree(three);
    }
  }

  @Test
  void theReportedStartRateSurvivesNodeFailuresAndDecaysWhenIdle() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(QueueLimits.NONE.withRate(4, Duration.ofSeconds(1)));
      startAll(three, names("w", 1, 200));
      three.advance(4_000);
      assertThat(queue(three).begunPerSecond())
          .as("while it is younger than the window")
          .isBetween(3.0, 5.0);
      make(trouble, three);
      three.advance(12_000);
      assertThat(queue(three).begunPerSecond()).as("%s", trouble).isEqualTo(4.0);
      change(three, Kind.PAUSE);
      three.advance(5_000);
      assertThat(queue(three).begunPerSecond()).isBetween(1.5, 2.5);
      three.advance(6_000);
      assertThat(queue(three).begunPerSecond()).isZero();
      assertReplicasAgree(three);
    }
  }

  @Test
  void runsOfOneKeyAreSequentialAndKeysAreServedRoundRobin() {
    TestCluster three = cluster(QueueLimits.atMost(2).withRunningPerKey(1));
    for (String id : names("a", 1, 5)) {
      start(three, id, QueueEntry.in(Q).withKey("a"));
    }
    for (String id : names("b", 1, 2)) {
      start(three, id, QueueEntry.in(Q).withKey("b"));
    }
    start(three, "c1", QueueEntry.in(Q).withKey("c"));
    assertThat(begun).containsExactly("a1", "b1");
    three.advance(1_100);
    assertThat(begun).as("c has waited for longest").hasSize(4).contains("c1");
    three.advance(10_000);
    assertThat(begun.stream().filter(id -> id.startsWith("a")))
        .containsExactlyElementsOf(names("a", 1, 5));
    assertThat(begun.stream().filter(id -> id.startsWith("b")))
        .containsExactlyElementsOf(names("b", 1, 2));
    assertReplicasAgree(three);
  }

  @Test
  void longQueuesWithManyKeysKeepTheirOrderDespiteRemovalsAndFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(QueueLimits.atMost(10).withRunningPerKey(1));
      change(three, Kind.PAUSE);
      startAll(three, names("k", 1, 90), id -> QueueEntry.in(Q).withKey(id));
      startAll(three, names("a", 1, 90), id -> QueueEntry.in(Q).withKey("a"));
      List<String> stay = new ArrayList<>(names("a", 1, 90));
      for (int left = 1; left <= 88; left += left < 40 ? 1 : 7) {
        done(three, new Request.Cancel("a" + left, "c" + left, "enough", false));
        stay.remove("a" + left);
      }
      change(three, Kind.RESUME);
      three.advance(3_500);
      make(trouble, three);
      three.advance(60_000);
      assertThat(begun.stream().filter(id -> id.startsWith("a")))
          .as("%s", trouble)
          .containsExactlyElementsOf(stay);
      assertThat(begun.stream().filter(id -> id.startsWith("k")))
          .as("%s", trouble)
          .containsExactlyElementsOf(names("k", 1, 90));
      assertReplicasAgree(three);
    }
  }

  @Test
  void highPriorityRunsGoFirstWithoutStarvingOthers() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    start(three, "first", QueueEntry.in(Q));
    start(three, "late", QueueEntry.in(Q).withPriority(9));
    for (String id : names("u", 1, 20)) {
      start(three, id, QueueEntry.in(Q).withPriority(1));
    }
    three.advance(30_000);
    List<String> order = new ArrayList<>(begun);
    assertThat(order.subList(0, 9))
        .containsExactly("first", "u1", "u2", "u3", "u4", "u5", "u6", "u7", "u8");
    assertThat(order.indexOf("late")).as("each tenth place is for the eldest").isEqualTo(9);
    assertThat(order).hasSize(22);
  }

  @Test
  void theRateLimitHoldsDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three =
          cluster(QueueLimits.NONE.withRate(10, Duration.ofSeconds(1)).withBurst(3));
      long fromMs = three.runtime.nowMs();
      for (String id : names("w", 1, 40)) {
        start(three, id, QueueEntry.in(Q));
      }
      make(trouble, three);
      for (int step = 0; step < 40; step++) {
        three.advance(100);
        long most = 3 + 10 * (three.runtime.nowMs() - fromMs) / 1_000;
        assertThat((long) begun.size()).as("%s", trouble).isBetween(Math.min(40, most - 3), most);
      }
      three.advance(5_000);
      assertThat(begun).as("%s", trouble).containsExactlyElementsOf(names("w", 1, 40));
      assertReplicasAgree(three);
    }
  }

  /**
   * Exhausts a queue's rate limit, changes it, and returns the number of runs that start in the
   * next {@code ms}.
   */
  private int begunAfterAChange(QueueLimits before, QueueLimits after, long ms) {
    TestCluster three = cluster(before);
    startAll(three, names("w", 1, 40));
    int first = begun.size();
    put(three, after);
    three.advance(ms);
    assertReplicasAgree(three);
    return begun.size() - first;
  }

  private static QueueLimits rate(int runs, Duration period, int burst) {
    return QueueLimits.NONE.withRate(runs, period).withBurst(burst);
  }

  @Test
  void aRateChangeAppliesImmediatelyWithoutANewBurst() {
    Duration second = Duration.ofSeconds(1);
    Duration hour = Duration.ofHours(1);
    assertThat(begunAfterAChange(rate(1, hour, 2), rate(10, second, 2), 1_050))
        .as("raised")
        .isEqualTo(10);
    assertThat(begunAfterAChange(rate(5, hour, 2), rate(5, second, 2), 1_050))
        .as("by its period")
        .isEqualTo(5);
    assertThat(begunAfterAChange(rate(1, hour, 2), QueueLimits.NONE, 0)).as("gone").isEqualTo(38);
    assertThat(begunAfterAChange(rate(100, second, 10), rate(1, second, 2), 2_500))
        .as("lowered")
        .isEqualTo(2);
    assertThat(begunAfterAChange(rate(1, second, 20), rate(1, second, 1), 2_500))
        .as("a smaller burst")
        .isEqualTo(2);
    assertThat(begunAfterAChange(rate(1, hour, 2), rate(1, hour, 5), 1_000))
        .as("a larger burst")
        .isEqualTo(3);
    assertThat(begunAfterAChange(rate(1, hour, 2), rate(1, hour, 2).withRunning(9), 1_000))
        .as("another limit")
        .isZero();
    QueueLimits most = rate(QueueLimits.MAX_RATE, Duration.ofDays(1), 3);
    assertThat(begunAfterAChange(rate(1, Duration.ofDays(1), 3), most, 900))
        .as("the largest numbers")
        .isEqualTo(10);
  }

  @Test
  void limitsAreChangedUnderLoad() {
    TestCluster three = cluster(QueueLimits.atMost(5));
    for (String id : names("w", 1, 12)) {
      start(three, id, QueueEntry.in(Q));
    }
    assertThat(begun).hasSize(5);
    put(three, QueueLimits.atMost(1));
    three.advance(1_100);
    assertThat(begun).as("five have ended, and one may run").hasSize(6);
    put(three, QueueLimits.atMost(3));
    assertThat(begun).hasSize(8);
    change(three, Kind.PAUSE);
    three.advance(5_000);
    assertThat(begun).hasSize(8);
    make(Trouble.ALL_RESTART, three);
    three.advance(5_000);
    assertThat(begun).as("also after all have died").hasSize(8);
    change(three, Kind.RESUME);
    assertThat(begun).hasSize(11);
    put(three, QueueLimits.NONE);
    assertThat(begun).hasSize(12);
    assertReplicasAgree(three);
  }

  @Test
  void operatorSettingsPersistUntilADeploymentChangesTheDeclaration() {
    TestCluster three = cluster();
    Request.PutQueue declared = new Request.PutQueue(Q, QueueLimits.atMost(50), true, "a");
    done(three, declared);
    put(three, QueueLimits.atMost(5));
    done(three, new Request.PutQueue(Q, QueueLimits.atMost(50), true, "b"));
    assertThat(queue(three).limits().running()).isEqualTo(5);
    done(three, new Request.PutQueue(Q, QueueLimits.atMost(40), true, "c"));
    assertThat(queue(three).limits().running()).isEqualTo(40);
  }

  @Test
  void onlyOneOfTwoConflictingQueueUpdatesSucceeds() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    String seen = queue(three).revision();
    // Both updates are proposed before either is applied.
    CompletableFuture<Answer> one =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.PutQueue(Q, QueueLimits.atMost(2), false, "one", seen));
    CompletableFuture<Answer> other =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.PutQueue(Q, QueueLimits.atMost(3), false, "other", seen));
    three.settle();
    assertThat(one).isCompletedWithValueMatching(Answer.Accepted.class::isInstance);
    assertThat(other).isCompletedExceptionally();
    assertThat(queue(three).limits().running()).isEqualTo(2);

    done(three, new Request.PutQueue(Q, QueueLimits.atMost(2), false, "again", seen));
    for (Kind kind : List.of(Kind.PAUSE, Kind.DRAIN, Kind.PURGE, Kind.DELETE)) {
      refused(
          three, new Request.ChangeQueue(Q, kind, "late", seen), RefusedException.Code.ID_IN_USE);
    }
    refused(
        three,
        new Request.PutQueue(Q, QueueLimits.NONE, false, "new", Queues.NO_QUEUE),
        RefusedException.Code.ID_IN_USE);
    refused(
        three,
        new Request.PutQueue("gone", QueueLimits.NONE, false, "gone", seen),
        RefusedException.Code.ID_IN_USE);
    done(three, new Request.PutQueue("new", QueueLimits.NONE, false, "new", Queues.NO_QUEUE));
    assertReplicasAgree(three);
  }

  @Test
  void onlyConfigurationChangesAlterTheRevision() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    String seen = queue(three).revision();
    put(three, QueueLimits.atMost(1));
    change(three, Kind.RESUME);
    start(three, "w1", QueueEntry.in(Q));
    start(three, "w2", QueueEntry.in(Q));
    three.advance(3_000);
    assertThat(queue(three).revision()).isEqualTo(seen);
    done(three, new Request.ChangeQueue(Q, Kind.PAUSE, "p", seen));
    change(three, Kind.RESUME);
    assertThat(queue(three).revision()).as("it was paused meanwhile").isNotEqualTo(seen);
    three.advance(1);
    change(three, Kind.DELETE);
    put(three, QueueLimits.atMost(1));
    refused(
        three, new Request.ChangeQueue(Q, Kind.PAUSE, "q", seen), RefusedException.Code.ID_IN_USE);
  }

  @Test
  void aRetriedPurgeSparesRunsEnqueuedSince() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    start(three, "first", QueueEntry.in(Q));
    start(three, "purged", QueueEntry.in(Q));
    Request.ChangeQueue purge =
        new Request.ChangeQueue(Q, Kind.PURGE, "purge", queue(three).revision());
    done(three, purge);
    start(three, "later", QueueEntry.in(Q));
    done(three, purge);
    assertThat(status(three, "purged")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(three, "later")).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void aQueuedRunAcceptsRequestsAndItsTimeoutExcludesQueueTime() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    done(three, start("first", QueueEntry.in(Q), "wait", Request.Start.NO_TIMEOUT));
    start(three, "cancelled", QueueEntry.in(Q).withDeduplicationKey("d"));
    start(three, "ended", QueueEntry.in(Q));
    done(three, start("w", QueueEntry.in(Q), "wait", 10_000));
    done(three, new Request.Cancel("cancelled", "c", "paid", false));
    done(three, new Request.Cancel("ended", "t", "no more", true));
    assertThat(status(three, "cancelled")).isEqualTo(RunStatus.CANCELLED);
    assertThat(status(three, "ended")).isEqualTo(RunStatus.TERMINATED);
    start(three, "after", QueueEntry.in(Q).withDeduplicationKey("d"));
    three.advance(60_000);
    send(three, "go", "s", "now", false);
    assertThat(begun).as("a signal does not let it begin").containsExactly("first");
    assertThat(status(three, "w")).as("its time has not begun").isEqualTo(RunStatus.RUNNING);

    done(three, new Request.Signal("first", "f", "go", json("\"x\""), false));
    three.advance(2_000);
    assertThat(begun).containsExactly("first", "w", "after");
    assertThat(three.describe(1, "w").result()).isEqualTo("\"now\"");
    assertThat(queue(three).running() + queue(three).waiting()).isZero();

    done(three, start("late", QueueEntry.in(Q), "wait", 10_000));
    three.advance(11_000);
    assertThat(status(three, "late")).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(queue(three).running()).isZero();
    assertReplicasAgree(three);
  }

  @Test
  void onlyOneRunPerDeduplicationKeyCanBeQueued() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    start(three, "w1", QueueEntry.in(Q));
    start(three, "w2", QueueEntry.in(Q).withDeduplicationKey("cart"));
    refused(
        three,
        start("w3", QueueEntry.in(Q).withDeduplicationKey("cart"), "in", 1),
        RefusedException.Code.ID_IN_USE);
    start(three, "w2", QueueEntry.in(Q).withDeduplicationKey("cart"));
    three.advance(1_100);
    assertThat(begun).contains("w2");
    start(three, "w3", QueueEntry.in(Q).withDeduplicationKey("cart"));
  }

  private void refused(TestCluster three, Request.Command command, RefusedException.Code code) {
    CompletableFuture<Answer> answer = ask(three, command);
    assertThat(answer).isCompletedExceptionally();
    assertThat(answer.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.code()).isEqualTo(code));
  }

  @Test
  void fullDrainingOrMissingQueuesRejectStartsAndAPurgeEmptiesTheQueue() {
    TestCluster three = cluster();
    refused(
        three, start("w", QueueEntry.in("none"), "in", 1), RefusedException.Code.UNKNOWN_WORKFLOW);
    refused(
        three,
        new Request.ChangeQueue("none", Kind.PAUSE, "p"),
        RefusedException.Code.UNKNOWN_WORKFLOW);
    for (String name : List.of("", " ", "q".repeat(101))) {
      assertThat(ask(three, new Request.PutQueue(name, QueueLimits.NONE, false, "n")))
          .isCompletedExceptionally();
    }
    put(three, QueueLimits.atMost(1).withWaiting(1_200));
    startAll(three, names("w", 0, 1_200));
    refused(three, start("more", QueueEntry.in(Q), "in", 1), RefusedException.Code.OVERLOADED);
    refused(three, new Request.ChangeQueue(Q, Kind.DELETE, "d"), RefusedException.Code.BAD_REQUEST);
    change(three, Kind.PURGE);
    three.advance(100);
    assertThat(queue(three).waiting()).isZero();
    assertThat(status(three, "w1")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(three, "w1200")).isEqualTo(RunStatus.TERMINATED);
    assertThat(status(three, "w0")).isEqualTo(RunStatus.RUNNING);
    change(three, Kind.DRAIN);
    refused(three, start("more", QueueEntry.in(Q), "in", 1), RefusedException.Code.OVERLOADED);
    change(three, Kind.DELETE);
    put(three, QueueLimits.atMost(1));
    start(three, "more", QueueEntry.in(Q));
    assertThat(begun)
        .as("the one of the old queue has no place in the new one")
        .containsExactly("w0", "more");
    three.advance(1_100);
    assertThat(queue(three).running()).isZero();
    assertReplicasAgree(three);
  }

  @Test
  void continueAsNewKeepsThePermitButARestartedRunIsRequeued() {
    TestCluster three = cluster(QueueLimits.atMost(1).withRunningPerKey(1));
    QueueEntry entry = QueueEntry.in(Q).withKey("k");
    done(three, start("w1", entry, "again", Request.Start.NO_TIMEOUT));
    start(three, "w2", entry);
    three.advance(1_100);
    assertThat(begun).containsExactly("w1");
    assertThat(queue(three).places())
        .singleElement()
        .satisfies(place -> assertThat(place.run()).isGreaterThan(2));
    three.advance(1_100);
    assertThat(begun).containsExactly("w1", "w2");

    done(three, new Request.Restart("w1", 0, 0, "again"));
    assertThat(Objects.requireNonNull(three.describe(1, "w1").summary().activity()).kind())
        .isEqualTo("queue");
    done(three, new Request.Restart("w2", 0, 0, "again"));
    assertThat(Objects.requireNonNull(three.describe(1, "w2").summary().activity()).kind())
        .as("it had the place")
        .isNotEqualTo("queue");
    three.advance(5_000);
    assertThat(status(three, "w1")).isEqualTo(RunStatus.COMPLETED);
    assertThat(queue(three).running()).isZero();
    assertReplicasAgree(three);
  }

  @Test
  void aLongSleepReleasesThePermitIfTheQueueIsSoConfigured() {
    for (boolean givesBack : new boolean[] {false, true}) {
      TestCluster three =
          cluster(
              QueueLimits.atMost(1)
                  .withRunningPerKey(1)
                  .withLongSleep(givesBack ? Duration.ofMinutes(1) : Duration.ZERO));
      QueueEntry entry = QueueEntry.in(Q).withKey("k");
      done(three, start("w1", entry, "wait", Request.Start.NO_TIMEOUT));
      start(three, "w2", entry);
      start(three, "w3", entry);
      three.advance(60_000);
      assertThat(begun).containsExactlyElementsOf(names("w", 1, givesBack ? 3 : 1));
      done(three, new Request.Signal("w1", "f", "go", json("\"x\""), false));
      three.advance(5_000);
      assertThat(status(three, "w1")).isEqualTo(RunStatus.COMPLETED);
      assertThat(status(three, "w3")).isEqualTo(RunStatus.COMPLETED);
      assertThat(queue(three))
          .extracting(QueueDescription::waiting, QueueDescription::running, QueueDescription::begun)
          .containsExactly(0L, 0L, 3L);
      assertReplicasAgree(three);
    }
  }

  @Test
  void theLongSleepThresholdUsesTheTotalDurationNotTheRemainder() {
    for (String sleep : List.of("PT59M59S", "PT1H", "PT1H1S")) {
      TestCluster three = cluster(QueueLimits.atMost(1).withLongSleep(Duration.ofHours(1)));
      done(three, start("w1", QueueEntry.in(Q), sleep, Request.Start.NO_TIMEOUT));
      start(three, "w2", QueueEntry.in(Q));
      three.advance(60_000);
      assertThat(begun).as(sleep).hasSize(sleep.startsWith("PT1H") ? 2 : 1);
    }
  }

  @Test
  void aSuspendedRunKeepsItsPermitWhileItsEffectWaitsForAnother() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three =
          cluster(QueueLimits.NONE.withRunningPerKey(1).withLongSleep(Duration.ofDays(30)));
      done(three, new Request.PutQueue("bank", QueueLimits.atMost(1), false, "bank"));
      done(three, new Request.ChangeQueue("bank", Kind.PAUSE, "pause"));
      done(three, start("w1", QueueEntry.in(Q).withKey("k"), "limited", Request.Start.NO_TIMEOUT));
      start(three, "w2", QueueEntry.in(Q).withKey("k"));
      three.advance(60_000);
      make(trouble, three);
      three.advance(60_000);
      assertThat(begun).as("%s", trouble).containsExactly("w1");

      done(three, new Request.ChangeQueue("bank", Kind.RESUME, "resume"));
      three.advance(120_000);
      assertThat(status(three, "w2")).as("%s", trouble).isEqualTo(RunStatus.COMPLETED);
      assertReplicasAgree(three);
    }
  }

  @Test
  void queuedRunsDoNotCountAsOpen() {
    TestCluster three =
        TestCluster.of(
            3,
            config -> config.withLimits(new RunLimits(1 << 20, 50_000, 2, 1_000)),
            type((context, input) -> context.receive("go", String.class)));
    three.elect(1);
    three.settle();
    three.announceAll();
    put(three, QueueLimits.atMost(1));
    for (String id : names("w", 1, 5)) {
      start(three, id, QueueEntry.in(Q));
    }
    Request.Start plain = new Request.Start("w", 0, "plain", json("\"in\""));
    done(three, plain);
    refused(
        three, new Request.Start("w", 0, "more", json("\"in\"")), RefusedException.Code.OVERLOADED);
    start(three, "w6", QueueEntry.in(Q));
  }

  @Test
  void manyEligibleRunsStartInBatches() {
    TestCluster three = cluster();
    put(three, QueueLimits.NONE);
    change(three, Kind.PAUSE);
    startAll(three, names("w", 1, 1_300));
    assertThat(queue(three).oldest())
        .isBetween(Instant.EPOCH, Instant.ofEpochMilli(three.runtime.nowMs()));
    change(three, Kind.RESUME);
    three.advance(3_000);
    assertThat(begun).hasSize(1_300);
    assertReplicasAgree(three);
  }

  @Test
  void queuesAreRefusedWhileAMemberRunsAnOlderRelease() {
    TestCluster three = three(type((context, input) -> input));
    refused(
        three,
        new Request.PutQueue(Q, QueueLimits.NONE, false, "r"),
        RefusedException.Code.UNAVAILABLE);
    refused(three, start("w", QueueEntry.in(Q), "in", 1), RefusedException.Code.UNAVAILABLE);
    for (Kind kind : Kind.values()) {
      refused(three, new Request.ChangeQueue(Q, kind, "r"), RefusedException.Code.UNAVAILABLE);
    }
  }
}
