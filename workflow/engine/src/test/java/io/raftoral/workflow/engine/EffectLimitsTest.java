package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Queued side effects never exceed their concurrency limit, even under node failures. */
class EffectLimitsTest extends Scenarios {
  private static final String BANK = "bank";

  /** Every call that the bank has received. */
  private final List<EffectContext> calls = new ArrayList<>();

  private final Set<EffectContext> open = new HashSet<>();
  private final Set<String> answered = new HashSet<>();
  private int most;
  private int request;

  /** Whether calls end when they are interrupted. */
  private boolean interruptible;

  private TestCluster cluster(boolean shared, int limit, UnaryOperator<Effect<String>> options) {
    calls.clear();
    open.clear();
    answered.clear();
    most = 0;
    interruptible = false;
    WorkflowType<String, String> type =
        type(
            (context, input) ->
                options
                    .apply(context.sideEffect("charge", String.class, this::charge).withLimit(BANK))
                    .call());
    TestCluster three = announced(shared, type);
    put(three, limit);
    return three;
  }

  /**
   * Blocks until the test answers the call. Ignores interrupts unless {@link #interruptible} is
   * set.
   */
  private String charge(EffectContext effect) throws InterruptedException {
    calls.add(effect);
    open.add(effect);
    most = Math.max(most, open.size());
    while (!answered.contains(effect.workflowId())) {
      var _ = Thread.interrupted();
      try {
        cluster.get().runtime.block();
      } catch (InterruptedException interrupted) {
        if (interruptible) {
          throw interrupted;
        }
      }
    }
    open.remove(effect);
    return effect.node();
  }

  private void answer(TestCluster three, String id) {
    answered.add(id);
    three.runtime.wakeAll();
    three.advance(100);
  }

  private void answerAll(TestCluster three, int runs) {
    for (int left = 3 * runs; left > 0 && !open.isEmpty(); left--) {
      answer(three, open.iterator().next().workflowId());
    }
  }

  private void put(TestCluster three, int limit) {
    putLimits(three, QueueLimits.atMost(limit));
  }

  private void putLimits(TestCluster three, QueueLimits limits) {
    CompletableFuture<Answer> put =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.PutQueue(BANK, limits, false, "r" + request++));
    three.settle();
    assertThat(put).isCompletedWithValueMatching(any -> true);
  }

  private static QueueDescription bank(TestCluster three) {
    return ((Answer.Queues)
            three.engine(three.leader()).views().answer(new Request.AskQueues(BANK)))
        .queues()
        .getFirst();
  }

  private static void idle(TestCluster three) {
    assertThat(bank(three))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly(0L, 0L);
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  private void start(TestCluster three, int runs) {
    for (int run = 1; run <= runs; run++) {
      Request.Start start = new Request.Start("w", 0, "w" + run, json("\"in\""));
      boolean started = false;
      for (int node = 1; node <= 3 && !started; node++) {
        CompletableFuture<Answer> answer = three.engine(node).requests().execute(start);
        three.advance(20);
        started = answer.isDone() && !answer.isCompletedExceptionally();
      }
      assertThat(started).as("w%s is started by its owner", run).isTrue();
    }
    three.advance(200);
  }

  @Test
  void theConcurrencyLimitHoldsAcrossNodes() {
    for (boolean shared : new boolean[] {false, true}) {
      TestCluster three = cluster(shared, 2, effect -> effect);
      start(three, 9);
      assertThat(open).as("shared: %s", shared).hasSize(2);
      assertThat(bank(three).waiting()).isEqualTo(7);
      assertThat(bank(three).places())
          .hasSize(2)
          .allSatisfy(place -> assertThat(place.effect()).isEqualTo("charge"));
      answerAll(three, 9);
      assertThat(calls).hasSize(9);
      assertThat(most).isEqualTo(2);
      if (shared) {
        assertThat(calls.stream().map(EffectContext::node).distinct().count())
            .as("nodes")
            .isGreaterThan(1);
      }
      idle(three);
    }
  }

  @Test
  void allQueuedEffectsEventuallyRunDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(trouble == Trouble.LEADER_CRASHES, 1, effect -> effect);
      start(three, 3);
      make(trouble, three);
      // A dead process's permit is released after a minute.
      for (int half = 0; half < 3; half++) {
        answerAll(three, 3);
        three.advance(25_000);
      }
      answerAll(three, 3);
      for (int run = 1; run <= 3; run++) {
        assertThat(three.describe(three.leader(), "w" + run).summary().status())
            .as("w%s after %s", run, trouble)
            .isEqualTo(RunStatus.COMPLETED);
      }
      idle(three);
    }
  }

  @Test
  void aPermitIsHeldUntilTheEffectBodyReturns() {
    TestCluster three = cluster(false, 1, effect -> effect.withTimeout(Duration.ofSeconds(5)));
    start(three, 2);
    three.advance(60_000);
    assertThat(three.describe(1, "w1").summary().status())
        .as("it was interrupted, and did not listen")
        .isEqualTo(RunStatus.FAILED);
    assertThat(calls).as("the bank still works for the first one").hasSize(1);
    assertThat(three.describe(1, "w2").activities())
        .singleElement()
        .satisfies(activity -> assertThat(activity.brief()).isEqualTo("waits in queue bank"));

    answer(three, "w1");
    assertThat(calls).as("the time of the second one has only begun").hasSize(2);
    answer(three, "w2");
    assertThat(three.describe(1, "w2").summary().status()).isEqualTo(RunStatus.COMPLETED);
    idle(three);
  }

  @Test
  void aDeadNodesPermitIsReleasedAfterAMinute() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 1);
    three.crash(1);
    open.clear();
    three.elect(2);
    three.advance(50_000);
    assertThat(calls).as("the bank may still be at it").hasSize(1);
    three.advance(15_000);
    assertThat(calls).hasSize(2);
    answer(three, "w1");
    assertThat(three.describe(2, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    idle(three);
  }

  @Test
  void permitsGrantedToADeadNodeAreSoonReleased() {
    for (long waitedMs : new long[] {1_000, 100_000}) {
      TestCluster three = cluster(true, 2, effect -> effect);
      start(three, 18);
      three.advance(waitedMs);
      int dead = open.stream().noneMatch(call -> call.node().equals("n2")) ? 2 : 3;
      three.crash(dead);
      open.removeIf(call -> call.node().equals("n" + dead));
      int kept = 2 - open.size();
      assertThat(kept).isLessThan(2);

      for (int round = 0; round < 6; round++) {
        three.advance(3_000);
        answerAll(three, 18);
      }

      assertThat(answered).as("after %s ms", waitedMs).hasSize(18 - kept);
      assertThat(most).isEqualTo(2);
    }
  }

  @Test
  void permitsGrantedToADeadLeaderAreSoonReleased() {
    TestCluster three = cluster(false, 2, effect -> effect);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    start(three, 5);
    three.crash(1);
    three.elect(2);
    three.advance(1_000);
    var _ =
        three
            .engine(2)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume"));
    three.advance(3_000);

    assertThat(open).hasSize(2);
    answerAll(three, 5);
    idle(three);
  }

  @Test
  void aProcessDoesNotUseAPermitGrantedLongAfterItsLastHeartbeat() {
    TestCluster three = cluster(true, 1, effect -> effect);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    start(three, 9);
    three.advance(1_000);
    // Node 1's lease renewals succeed, but its commands are rejected.
    three.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    three.append(
        1,
        CommandCodec.encode(
            new Command.ChangeQueue(
                three.runtime.nowMs(),
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r"))),
        new IgnoringListener());
    three.advance(1_000);
    assertThat(bank(three).running()).isOne();
    assertThat(calls).isEmpty();

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(200);
    assertThat(calls).hasSize(1);
    answerAll(three, 9);
    assertThat(most).isOne();
    idle(three);
  }

  @Test
  void aBatchedRevocationDoesNotRepeatAllRequestsAfterEachBatch() {
    int runs = 1_200;
    TestCluster three = cluster(false, 1, effect -> effect);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    IntStream.range(0, runs).forEach(run -> three.submit("w", "w" + run, "\"in\""));
    three.advance(1_000);
    long nowMs = three.runtime.nowMs();
    Command lose = new Command.RevokePermits(nowMs + 2_000, List.of(new Holder(1, 1)));
    int before = three.node(1).group.proposals();

    // The process was paused meanwhile.
    for (Command command :
        List.of(
            new Command.ChangeQueue(
                nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r")),
            lose,
            lose,
            lose)) {
      three.append(1, CommandCodec.encode(command), new IgnoringListener());
    }
    three.settle();

    assertThat(three.node(1).group.proposals() - before)
        .as("twice at most, each time with what goes back")
        .isBetween(runs, 5 * runs + 10);
    assertThat(open).hasSize(1);
    assertThat(bank(three).waiting()).isEqualTo(runs - 1);
  }

  @Test
  void anEffectStartsAfterAHeartbeatThatFollowsAnEmptyRevocation() {
    TestCluster three =
        announced(
            false,
            type(
                (context, input) ->
                    context
                        .sideEffect(
                            "charge", String.class, input.equals("quick") ? _ -> "" : this::charge)
                        .withLimit(input)
                        .call()));
    var _ =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.PutQueue(
                    "quick", QueueLimits.NONE.withKeptFor(Duration.ofSeconds(5)), false, "q"));
    put(three, 1);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    three.submit("w", "w1", "\"bank\"");
    three.submit("w", "w2", "\"quick\"");
    three.advance(10);
    // The other queue allows 7.5 s without a heartbeat, which expire between the grant and its
    // confirmation.
    three.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    three.advance(7_000);
    three.append(
        1,
        CommandCodec.encode(
            new Command.ChangeQueue(
                three.runtime.nowMs(),
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r"))),
        new IgnoringListener());
    three.advance(1_000);
    three.append(
        1,
        CommandCodec.encode(
            new Command.RevokePermits(three.runtime.nowMs(), List.of(new Holder(1, 1)))),
        new IgnoringListener());
    three.settle();
    assertThat(calls).isEmpty();

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(200);

    assertThat(calls).hasSize(1);
  }

  @Test
  void aDeadNodesPermitIsHeldForTheQueuesPermitTimeout() {
    TestCluster three = cluster(false, 1, effect -> effect);
    putLimits(three, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    start(three, 1);
    three.advance(30_000);
    three.crash(1);
    open.clear();
    three.elect(2);
    three.advance(8_000);
    assertThat(calls).as("the bank may still be at it").hasSize(1);
    three.advance(5_000);
    assertThat(calls).hasSize(2);
    answer(three, "w1");
    idle(three);
  }

  @Test
  void permitReleaseIsDelayedAfterAnInterrupt() {
    for (boolean deposed : new boolean[] {false, true}) {
      TestCluster three =
          cluster(false, 1, effect -> effect.withTimeout(Duration.ofSeconds(deposed ? 1_000 : 5)));
      putLimits(three, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(30)));
      interruptible = true;
      start(three, 2);
      assertThat(calls).hasSize(1);
      if (deposed) {
        three.elect(2);
      }
      three.advance(25_000);
      assertThat(calls).as("deposed: %s", deposed).hasSize(1);
      three.advance(6_000);
      assertThat(calls).as("deposed: %s", deposed).hasSize(2);
    }
  }

  @Test
  void aLiveProcessKeepsItsPermitThroughALongLeaderlessPeriod() {
    TestCluster three = cluster(false, 1, effect -> effect);
    putLimits(three, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    start(three, 1);
    three.elect(2);
    three.advance(1_000);
    three.crash(2);
    three.advance(20_000);
    three.elect(3);
    three.advance(30_000);
    assertThat(calls).as("the bank is still at it, and the next one waits").hasSize(1);
    answer(three, "w1");
    three.advance(1_000);
    assertThat(calls).hasSize(2);
  }

  @Test
  void aPermitReceivedInASnapshotIncludesItsTimeout() {
    TestCluster three =
        announced(
            true,
            type(
                (context, _) -> {
                  context
                      .sideEffect("before", String.class, EffectContext::node)
                      .withLimit("patient")
                      .call();
                  context.receive("go", String.class);
                  return context
                      .sideEffect("charge", String.class, this::charge)
                      .withLimit(BANK)
                      .call();
                }));
    var _ =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.PutQueue(
                    "patient", QueueLimits.NONE.withKeptFor(Duration.ofHours(1)), false, "p"));
    putLimits(three, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(5)));
    start(three, 9);
    three.advance(8_000);
    String id = ownedBy(three, 3);
    var _ =
        three.engine(3).requests().execute(new Request.Signal(id, "s", "go", json("\"x\""), false));
    while (bank(three).running() == 0) {
      three.deliver(3);
      three.runtime.runUntilIdle();
      three.runLater();
      three.commit();
      three.deliver(1);
    }
    three.sendSnapshot(1, 3);
    three.advance(1_000);
    assertThat(open).hasSize(1);

    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.Signal(ownedBy(three, 1), "s", "go", json("\"x\""), false));
    three.advance(30_000);
    assertThat(bank(three).waiting()).isEqualTo(1);
    assertThat(most).isEqualTo(1);
  }

  private static String ownedBy(TestCluster three, int node) {
    return IntStream.rangeClosed(1, 9)
        .mapToObj(run -> "w" + run)
        .filter(
            id ->
                Objects.requireNonNull(three.engine(1).views().history(id, ""))
                    .entries()
                    .getFirst()
                    .value()
                    .contains("n" + node))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aProcessReleasesPermitsThatItNeverRequested() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 2);
    // Process generations are reused here, as in a cluster that is restored from a backup.
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).makeDurable()).isPositive();
    }
    three.crashAll();
    open.clear();
    for (int node = 1; node <= 3; node++) {
      three.restart(node);
    }
    three.elect(1);
    three.advance(5_000);
    assertThat(calls).hasSize(2);
    answerAll(three, 2);
    three.advance(1_000);
    answerAll(three, 2);
    assertThat(three.describe(1, "w2").summary().status()).isEqualTo(RunStatus.COMPLETED);
    idle(three);
  }

  @Test
  void anEffectCancelledWhileQueuedDoesNotRun() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 3);
    var _ = three.engine(1).requests().execute(new Request.Cancel("w2", "c", "enough", false));
    var _ = three.engine(1).requests().execute(new Request.Cancel("w3", "t", "enough", true));
    three.advance(100);
    assertThat(three.describe(1, "w2").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.describe(1, "w3").summary().status()).isEqualTo(RunStatus.TERMINATED);
    answer(three, "w1");
    assertThat(calls).hasSize(1);
    idle(three);
  }

  @Test
  void anUnknownOutcomeIsVerifiedEvenIfTheRunIsCancelledWhileQueued() {
    List<String> verified = new ArrayList<>();
    EffectVerifier<String> verifier =
        effect -> {
          verified.add(effect.workflowId());
          return new Verified.Happened<>("charged");
        };
    TestCluster three =
        cluster(
            false, 1, effect -> effect.withDelivery(Delivery.AT_MOST_ONCE).withVerify(verifier));
    start(three, 1);
    three.crash(1);
    three.elect(2);
    three.advance(1_000);

    var _ = three.engine(2).requests().execute(new Request.Cancel("w1", "c", "enough", false));
    three.advance(1_000);

    assertThat(verified).containsExactly("w1");
    assertThat(calls).hasSize(1);
  }

  @Test
  void aRequestRetriedWhileTheQueueDrainsLeaksNoPermit() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 2);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DRAIN, "drain"));
    Command again =
        new Command.RequestPermit(
            three.runtime.nowMs(),
            new Holder(1, 1),
            2,
            QueueEntry.in(BANK),
            new Command.RunRef(1, 1),
            "charge",
            List.of());
    three.append(1, CommandCodec.encode(again), new IgnoringListener());
    three.settle();

    answer(three, "w1");
    three.advance(2_000);
    answer(three, "w2");

    assertThat(calls).hasSize(2);
    idle(three);
  }

  /** Runs two keyed effects, with {@code inBetween} between them. */
  private TestCluster twoInARow(Runnable inBetween) {
    WorkflowType<String, String> type =
        type(
            (context, input) -> {
              Effect<String> effect =
                  context
                      .sideEffect("charge", String.class, _ -> "")
                      .withLimit(QueueEntry.in(BANK).withKey("k"));
              effect.call();
              inBetween.run();
              return effect.call();
            });
    TestCluster three = announced(false, type);
    putLimits(three, QueueLimits.NONE.withRunningPerKey(1));
    return three;
  }

  @Test
  void aPermitReleaseIsBatchedWithTheNextRequest() {
    TestCluster three = twoInARow(() -> {});
    int before = three.node(1).group.proposals();

    three.submit("w", "w1", "\"in\"");
    three.settle();

    assertThat(three.describe(1, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(three.node(1).group.proposals() - before)
        .as("a start, two questions, two outcomes, one place that goes back alone")
        .isEqualTo(6);
    idle(three);
  }

  @Test
  void aPermitIsReleasedEvenIfALongComputationFollowsTheEffect() {
    TestCluster three = twoInARow(this::computes);
    three.submit("w", "w1", "\"in\"");
    three.advance(10);

    assertThat(three.describe(1, "w1").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(bank(three).begun()).isOne();
    idle(three);
  }

  private void computes() {
    try {
      cluster.get().runtime.block();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aPermitIsReleasedEvenIfTheRequestCarryingTheReleaseIsRejected() {
    AtomicBoolean first = new AtomicBoolean(true);
    TestCluster three =
        twoInARow(
            () -> {
              if (first.getAndSet(false)) {
                cluster.get().node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
              }
            });
    three.submit("w", "w1", "\"in\"");
    three.settle();
    three.advance(200);
    assertThat(bank(three).running()).isOne();

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(1_000);

    assertThat(three.describe(1, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    idle(three);
  }

  private static final class IgnoringListener implements ProposalListener {
    @Override
    public void appended(long term, long index) {}

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {}
  }

  private static long asleep(TestCluster three) {
    return three.engine(three.leader()).status().asleepRuns();
  }

  @Test
  void aLongPermitWaitSuspendsTheRunWithoutLosingItsPositionOrTimingOut() {
    for (boolean shared : new boolean[] {false, true}) {
      TestCluster three =
          cluster(
              shared,
              1,
              effect ->
                  effect
                      .withTimeout(Duration.ofMinutes(1))
                      .withTotalTimeout(Duration.ofMinutes(1)));
      start(three, 4);
      three.advance(150_000);
      assertThat(asleep(three)).as("shared: %s", shared).isEqualTo(3);
      String waits =
          three
              .describe(three.leader(), calls.getFirst().workflowId().equals("w2") ? "w3" : "w2")
              .activities()
              .getFirst()
              .brief();
      assertThat(waits).isEqualTo("waits in queue bank");
      assertThat(bank(three).waits()).hasSize(3);
      List<String> order = bank(three).waits().stream().map(QueueWait::workflowId).toList();
      answerAll(three, 4);
      assertThat(calls.stream().skip(1).map(EffectContext::workflowId))
          .as("in the order in which they have asked")
          .isEqualTo(order);
      for (String id : order) {
        assertThat(three.describe(three.leader(), id).summary().status())
            .isEqualTo(RunStatus.COMPLETED);
      }
      idle(three);
    }
  }

  @Test
  void aRunEndedWhileSuspendedLeavesTheQueue() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 4);
    three.advance(100_000);
    assertThat(asleep(three)).isEqualTo(3);
    var _ = three.engine(1).requests().execute(new Request.Cancel("w2", "c", "enough", false));
    var _ = three.engine(1).requests().execute(new Request.Cancel("w3", "t", "enough", true));
    three.advance(1_000);
    assertThat(three.describe(1, "w2").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.describe(1, "w3").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(bank(three).waits()).extracting(QueueWait::workflowId).containsExactly("w4");
    answerAll(three, 2);
    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w4");
    idle(three);
  }

  @Test
  void aSuspendedRunRequestsItsPermitAgainAfterAPurge() {
    TestCluster three = cluster(false, 1, effect -> effect);
    start(three, 3);
    three.advance(100_000);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PURGE, "purge"));
    three.advance(100_000);
    assertThat(asleep(three)).isEqualTo(2);
    answerAll(three, 3);
    assertThat(calls).hasSize(3);
    idle(three);
  }

  @Test
  void suspendedRunsGetTheirPermitsAfterTheirOwnerDies() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(trouble == Trouble.LEADER_CRASHES, 1, effect -> effect);
      start(three, 3);
      three.advance(100_000);
      assertThat(asleep(three)).isEqualTo(2);
      make(trouble, three);
      for (int half = 0; half < 4; half++) {
        three.advance(50_000);
        answerAll(three, 3);
      }
      for (int run = 1; run <= 3; run++) {
        assertThat(three.describe(three.leader(), "w" + run).summary().status())
            .as("w%s after %s", run, trouble)
            .isEqualTo(RunStatus.COMPLETED);
      }
      idle(three);
    }
  }

  private void change(TestCluster three, Request.ChangeQueue.Kind kind) {
    var _ =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.ChangeQueue(BANK, kind, "r" + request++));
    three.settle();
  }

  private static List<String> waiting(TestCluster three) {
    return bank(three).waits().stream().map(QueueWait::workflowId).toList();
  }

  /** Returns a cluster with suspended runs whose effects wait in a paused queue. */
  private TestCluster sleeping(boolean shared, int runs) {
    TestCluster three = cluster(shared, 1, effect -> effect);
    change(three, Request.ChangeQueue.Kind.PAUSE);
    start(three, runs);
    three.advance(100_000);
    assertThat(asleep(three)).isEqualTo(runs);
    return three;
  }

  @Test
  void aSuspendedRunKeepsItsQueuePositionAndStaysSuspendedDespiteNodeFailures() {
    for (boolean shared : new boolean[] {false, true}) {
      for (Trouble trouble : Trouble.values()) {
        TestCluster three = sleeping(shared, 9);
        List<QueueWait> before = bank(three).waits();
        List<String> order = waiting(three);
        make(trouble, three);
        for (int look = 0; look < 20; look++) {
          three.advance(5_000);
          assertThat(asleep(three)).as("after %s, shared: %s", trouble, shared).isEqualTo(9);
        }
        assertThat(bank(three).waits()).isEqualTo(before);

        change(three, Request.ChangeQueue.Kind.RESUME);
        three.advance(100);
        answerAll(three, 9);

        assertThat(calls).extracting(EffectContext::workflowId).isEqualTo(order);
        assertThat(most).isOne();
        idle(three);
      }
    }
  }

  @Test
  void suspendedEffectsNeedNoHeartbeats() {
    TestCluster three = sleeping(false, 3);
    int before = three.node(1).group.proposals();

    three.advance(600_000);

    assertThat(three.node(1).group.proposals() - before)
        .as("commands that keep a process's places")
        .isZero();
  }

  @Test
  void aRunWokenEarlyKeepsItsQueuePosition() {
    TestCluster three = sleeping(false, 3);
    List<QueueWait> before = bank(three).waits();
    for (int round = 0; round < 2; round++) {
      var _ =
          three
              .engine(1)
              .requests()
              .execute(new Request.Signal("w1", "s" + round, "hello", json("\"x\""), false));
      three.advance(100);
      assertThat(asleep(three)).isEqualTo(2);
      assertThat(bank(three).waits()).isEqualTo(before);
      assertThat(three.describe(1, "w1").activities().getFirst().since())
          .isBeforeOrEqualTo(before.getFirst().since());
      three.advance(100_000);
      assertThat(asleep(three)).isEqualTo(3);
    }

    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(100);
    answerAll(three, 3);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w2", "w3");
    idle(three);
  }

  @Test
  void aSuspendedRunGetsItsPermitWhileTheQueueDrains() {
    TestCluster three = sleeping(false, 3);
    change(three, Request.ChangeQueue.Kind.RESUME);
    change(three, Request.ChangeQueue.Kind.DRAIN);
    three.advance(100);
    answerAll(three, 3);

    assertThat(calls).hasSize(3);
    idle(three);
  }

  /**
   * Resumes the queue while the leader's own proposals are rejected, so the first run wakes but
   * cannot claim its permit.
   */
  private void resumeWhileProposalsFail(TestCluster three) {
    three.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    appendDirectly(
        three,
        new Command.ChangeQueue(
            three.runtime.nowMs(),
            new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r")));
  }

  private static void appendDirectly(TestCluster three, Command command) {
    three.append(1, CommandCodec.encode(command), new IgnoringListener());
    three.settle();
  }

  private static List<String> holding(TestCluster three) {
    return bank(three).places().stream().map(QueuePlace::workflowId).toList();
  }

  @Test
  void aPermitIsReservedForTenSecondsForTheRunItWoke() {
    TestCluster three = sleeping(false, 2);
    resumeWhileProposalsFail(three);
    three.advance(9_000);
    appendDirectly(three, new Command.RevokePermits(three.runtime.nowMs(), List.of(Holder.NOBODY)));
    assertThat(holding(three)).containsExactly("w1");
    three.advance(2_000);
    appendDirectly(three, new Command.RevokePermits(three.runtime.nowMs(), List.of(Holder.NOBODY)));
    assertThat(holding(three)).containsExactly("w2");

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(200);
    answerAll(three, 2);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w2", "w1");
    assertThat(most).isOne();
    idle(three);
  }

  @Test
  void aPermitIsReservedForTheNextOwnerOfTheRunItWoke() {
    TestCluster three = sleeping(false, 2);
    resumeWhileProposalsFail(three);
    three.crash(1);
    three.elect(2);
    three.advance(200);
    answerAll(three, 2);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w2");
  }

  @Test
  void aPermitIsReleasedIfItsRunEndsBeforeClaimingIt() {
    TestCluster three = sleeping(false, 2);
    resumeWhileProposalsFail(three);
    appendDirectly(three, new Command.Cancel(three.runtime.nowMs(), "w1", "t", "enough", true));

    assertThat(holding(three)).containsExactly("w2");
  }

  @Test
  void aRunCancelledWhileSuspendedLeavesTheQueueEvenIfItContinues() {
    TestCluster three =
        announced(
            false,
            type(
                (context, _) -> {
                  try {
                    return context
                        .sideEffect("charge", String.class, this::charge)
                        .withLimit(BANK)
                        .call();
                  } catch (WorkflowCancelledException cancelled) {
                    return context.receive("never", String.class);
                  }
                }));
    put(three, 1);
    change(three, Request.ChangeQueue.Kind.PAUSE);
    start(three, 2);
    three.advance(100_000);

    var _ = three.engine(1).requests().execute(new Request.Cancel("w1", "c", "enough", false));
    three.advance(100);

    assertThat(three.describe(1, "w1").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(waiting(three)).containsExactly("w2");
  }

  @Test
  void aRunThatReplaysTooSlowlyToClaimItsPermitStaysAwake() {
    AtomicBoolean slow = new AtomicBoolean();
    TestCluster three =
        cluster(
            false,
            1,
            effect -> {
              while (slow.get()) {
                computes();
              }
              return effect;
            });
    change(three, Request.ChangeQueue.Kind.PAUSE);
    start(three, 1);
    three.advance(100_000);
    slow.set(true);
    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(15_000);
    assertThat(holding(three)).isEmpty();
    change(three, Request.ChangeQueue.Kind.PAUSE);
    slow.set(false);
    three.runtime.wakeAll();
    three.advance(100_000);

    slow.set(true);
    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(100);

    assertThat(calls).hasSize(1);
    answer(three, "w1");
    idle(three);
  }

  @Test
  void aRunIsNotSuspendedWhileOverAHundredBranchesWaitForPermits() {
    TestCluster three =
        announced(
            false,
            type(
                (context, _) -> {
                  Callable<String> charge =
                      () ->
                          context
                              .sideEffect("charge", String.class, _ -> "")
                              .withLimit(BANK)
                              .call();
                  return context
                      .all(
                          Collections.nCopies(
                              context.workflowId().equals("w1") ? 100 : 101, charge))
                      .getFirst();
                }));
    put(three, 1);
    change(three, Request.ChangeQueue.Kind.PAUSE);
    start(three, 2);
    three.advance(100_000);
    assertThat(asleep(three)).isOne();

    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(5_000);

    assertThat(bank(three).begun()).isEqualTo(201);
    idle(three);
  }

  @Test
  void aQueuePositionIsReleasedIfNewCodeUsesAnotherQueue() {
    for (boolean paused : new boolean[] {false, true}) {
      AtomicReference<String> queue = new AtomicReference<>(BANK);
      TestCluster three = cluster(false, 1, effect -> effect.withLimit(queue.get()));
      change(three, Request.ChangeQueue.Kind.PAUSE);
      start(three, 1);
      three.advance(100_000);
      queue.set("another");
      var _ =
          three
              .engine(1)
              .requests()
              .execute(new Request.PutQueue("another", QueueLimits.NONE, false, "another"));
      if (paused) {
        var _ =
            three
                .engine(1)
                .requests()
                .execute(
                    new Request.ChangeQueue("another", Request.ChangeQueue.Kind.PAUSE, "pause"));
        var _ =
            three
                .engine(1)
                .requests()
                .execute(new Request.Signal("w1", "s", "hello", json("\"x\""), false));
        three.advance(100_000);
      } else {
        change(three, Request.ChangeQueue.Kind.RESUME);
        three.advance(13_000);
        assertThat(open).hasSize(1);
      }
      idle(three);
    }
  }

  @Test
  void aPermitOfADeletedQueueIsInvalidInTheRecreatedQueue() {
    TestCluster three = sleeping(false, 1);
    resumeWhileProposalsFail(three);
    long nowMs = three.runtime.nowMs();
    appendDirectly(
        three,
        new Command.ChangeQueue(
            nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DELETE, "delete")));
    appendDirectly(
        three,
        new Command.PutQueue(
            nowMs, new Request.PutQueue(BANK, QueueLimits.atMost(1), false, "again")));
    appendDirectly(
        three,
        new Command.ChangeQueue(
            nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause")));
    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(200);
    assertThat(waiting(three)).containsExactly("w1");
    assertThat(calls).isEmpty();

    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(200);
    answerAll(three, 1);
    idle(three);
  }

  @Test
  void eachBranchOfASuspendedRunKeepsItsQueuePosition() {
    TestCluster three =
        announced(
            false,
            type(
                (context, _) -> {
                  Callable<String> charge =
                      () ->
                          context
                              .sideEffect("charge", String.class, this::charge)
                              .withLimit(BANK)
                              .call();
                  return context.all(List.of(charge, charge, charge)).getFirst();
                }));
    put(three, 1);
    change(three, Request.ChangeQueue.Kind.PAUSE);
    start(three, 2);
    three.advance(100_000);
    assertThat(asleep(three)).isEqualTo(2);
    make(Trouble.ALL_RESTART, three);

    change(three, Request.ChangeQueue.Kind.RESUME);
    three.advance(100);
    answerAll(three, 6);

    assertThat(calls)
        .extracting(EffectContext::workflowId)
        .containsExactly("w1", "w1", "w1", "w2", "w2", "w2");
    idle(three);
  }

  @Test
  void anEffectWaitsForAQueueThatIsNotThereYet() {
    TestCluster three = cluster(false, 1, effect -> effect.withLimit("later"));
    start(three, 1);
    three.advance(10_000);
    assertThat(calls).isEmpty();
    long putMs = three.runtime.nowMs();
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.PutQueue("later", QueueLimits.NONE, false, "later"));
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue("later", Request.ChangeQueue.Kind.PAUSE, "pause"));
    three.advance(2_000);
    QueueDescription paused =
        ((Answer.Queues) three.engine(1).views().answer(new Request.AskQueues("later")))
            .queues()
            .getFirst();
    assertThat(paused.waits())
        .singleElement()
        .satisfies(
            wait -> {
              assertThat(wait.workflowId()).isEqualTo("w1");
              assertThat(wait.effect()).isEqualTo("charge");
              assertThat(wait.since())
                  .as("since it has asked, however old its run is")
                  .isAfterOrEqualTo(Instant.ofEpochMilli(putMs));
            });
    assertThat(paused.oldest()).isEqualTo(paused.waits().getFirst().since());
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue("later", Request.ChangeQueue.Kind.RESUME, "resume"));
    three.advance(100);
    assertThat(calls).hasSize(1);
    answer(three, "w1");
    idle(three);
  }
}
