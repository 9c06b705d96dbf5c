package io.raftoral.workflow.internal.engine;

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
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Queued side effects never exceed their concurrency limit, even under node failures. The effects
 * call a fake bank, and each call needs a permit of the queue "bank".
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class EffectLimitsTest extends Scenarios {
  private static final String BANK = "bank";

  /** Every call that the bank has received. */
  private final List<EffectContext> calls = new ArrayList<>();

  private final Set<EffectContext> callsInFlight = new HashSet<>();
  private final Set<String> answeredWorkflowIds = new HashSet<>();
  private int maxConcurrentCalls;
  private int nextRequestId;

  /** Whether calls end when they are interrupted. */
  private boolean interruptible;

  private TestCluster cluster(
      boolean everyNodeOwns, int limit, UnaryOperator<Effect<String>> options) {
    calls.clear();
    callsInFlight.clear();
    answeredWorkflowIds.clear();
    maxConcurrentCalls = 0;
    interruptible = false;
    WorkflowType<String, String> type =
        type((context, input) ->
            options
                .apply(context.sideEffect("charge", String.class, this::charge).withLimit(BANK))
                .call());
    TestCluster testCluster = announced(everyNodeOwns, type);
    setConcurrencyLimit(testCluster, limit);
    return testCluster;
  }

  /**
   * Blocks until the test answers the call. Ignores interrupts unless {@link #interruptible} is
   * set.
   */
  private String charge(EffectContext effect) throws InterruptedException {
    calls.add(effect);
    callsInFlight.add(effect);
    maxConcurrentCalls = Math.max(maxConcurrentCalls, callsInFlight.size());
    while (!answeredWorkflowIds.contains(effect.workflowId())) {
      var _ = Thread.interrupted();
      try {
        cluster.get().runtime.block();
      } catch (InterruptedException interrupted) {
        if (interruptible) {
          throw interrupted;
        }
      }
    }
    callsInFlight.remove(effect);
    return effect.node();
  }

  private void answer(TestCluster testCluster, String id) {
    answeredWorkflowIds.add(id);
    testCluster.runtime.wakeAll();
    testCluster.advance(100);
  }

  private void answerAll(TestCluster testCluster, int runs) {
    for (int remaining = 3 * runs; remaining > 0 && !callsInFlight.isEmpty(); remaining--) {
      answer(testCluster, callsInFlight.iterator().next().workflowId());
    }
  }

  private void setConcurrencyLimit(TestCluster testCluster, int limit) {
    putLimits(testCluster, QueueLimits.atMost(limit));
  }

  private void putLimits(TestCluster testCluster, QueueLimits limits) {
    CompletableFuture<Answer> put =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.PutQueue(BANK, limits, false, "r" + nextRequestId++));
    testCluster.settle();
    assertThat(put).isCompletedWithValueMatching(any -> true);
  }

  private static QueueDescription bankQueue(TestCluster testCluster) {
    return ((Answer.Queues)
            testCluster.engine(testCluster.leader()).views().answer(new Request.AskQueues(BANK)))
        .queues()
        .getFirst();
  }

  private static void assertQueueIdle(TestCluster testCluster) {
    assertThat(bankQueue(testCluster))
        .extracting(QueueDescription::waiting, QueueDescription::running)
        .containsExactly(0L, 0L);
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  private void start(TestCluster testCluster, int runs) {
    for (int run = 1; run <= runs; run++) {
      Request.Start start = new Request.Start("w", 0, "w" + run, json("\"in\""));
      boolean started = false;
      for (int node = 1; node <= 3 && !started; node++) {
        CompletableFuture<Answer> answer = testCluster.engine(node).requests().execute(start);
        testCluster.advance(20);
        started = answer.isDone() && !answer.isCompletedExceptionally();
      }
      assertThat(started).as("w%s is started by its owner", run).isTrue();
    }
    testCluster.advance(200);
  }

  @Test
  void theConcurrencyLimitHoldsAcrossNodes() {
    for (boolean everyNodeOwns : new boolean[] {false, true}) {
      TestCluster testCluster = cluster(everyNodeOwns, 2, effect -> effect);
      start(testCluster, 9);
      assertThat(callsInFlight).as("shared: %s", everyNodeOwns).hasSize(2);
      assertThat(bankQueue(testCluster).waiting()).isEqualTo(7);
      assertThat(bankQueue(testCluster).places())
          .hasSize(2)
          .allSatisfy(place -> assertThat(place.effect()).isEqualTo("charge"));
      answerAll(testCluster, 9);
      assertThat(calls).hasSize(9);
      assertThat(maxConcurrentCalls).isEqualTo(2);
      if (everyNodeOwns) {
        assertThat(calls.stream().map(EffectContext::node).distinct().count())
            .as("nodes")
            .isGreaterThan(1);
      }
      assertQueueIdle(testCluster);
    }
  }

  @Test
  void allQueuedEffectsEventuallyRunDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(trouble == Trouble.LEADER_CRASHES, 1, effect -> effect);
      start(testCluster, 3);
      make(trouble, testCluster);
      // A dead process's permit is released after a minute.
      for (int round = 0; round < 3; round++) {
        answerAll(testCluster, 3);
        testCluster.advance(25_000);
      }
      answerAll(testCluster, 3);
      for (int run = 1; run <= 3; run++) {
        assertThat(testCluster.describe(testCluster.leader(), "w" + run).summary().status())
            .as("w%s after %s", run, trouble)
            .isEqualTo(RunStatus.COMPLETED);
      }
      assertQueueIdle(testCluster);
    }
  }

  @Test
  void aPermitIsHeldUntilTheEffectBodyReturns() {
    TestCluster testCluster =
        cluster(false, 1, effect -> effect.withTimeout(Duration.ofSeconds(5)));
    start(testCluster, 2);
    testCluster.advance(60_000);
    assertThat(testCluster.describe(1, "w1").summary().status())
        .as("the effect timed out and ignored the interrupt")
        .isEqualTo(RunStatus.FAILED);
    assertThat(calls).as("the first call still holds the permit").hasSize(1);
    assertThat(testCluster.describe(1, "w2").activities())
        .singleElement()
        .satisfies(activity -> assertThat(activity.brief()).isEqualTo("waits in queue bank"));

    answer(testCluster, "w1");
    assertThat(calls).as("the second call did not time out while it was queued").hasSize(2);
    answer(testCluster, "w2");
    assertThat(testCluster.describe(1, "w2").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertQueueIdle(testCluster);
  }

  @Test
  void aDeadNodesPermitIsReleasedAfterAMinute() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 1);
    testCluster.crash(1);
    callsInFlight.clear();
    testCluster.elect(2);
    testCluster.advance(50_000);
    assertThat(calls).as("the bank may still be processing the dead node's call").hasSize(1);
    testCluster.advance(15_000);
    assertThat(calls).hasSize(2);
    answer(testCluster, "w1");
    assertThat(testCluster.describe(2, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertQueueIdle(testCluster);
  }

  @Test
  void permitsGrantedToADeadNodeAreSoonReleased() {
    for (long waitedMs : new long[] {1_000, 100_000}) {
      TestCluster testCluster = cluster(true, 2, effect -> effect);
      start(testCluster, 18);
      testCluster.advance(waitedMs);
      int deadNode = callsInFlight.stream().noneMatch(call -> call.node().equals("n2")) ? 2 : 3;
      testCluster.crash(deadNode);
      callsInFlight.removeIf(call -> call.node().equals("n" + deadNode));
      int lostPermits = 2 - callsInFlight.size();
      assertThat(lostPermits).isLessThan(2);

      for (int round = 0; round < 6; round++) {
        testCluster.advance(3_000);
        answerAll(testCluster, 18);
      }

      assertThat(answeredWorkflowIds).as("after %s ms", waitedMs).hasSize(18 - lostPermits);
      assertThat(maxConcurrentCalls).isEqualTo(2);
    }
  }

  @Test
  void permitsGrantedToADeadLeaderAreSoonReleased() {
    TestCluster testCluster = cluster(false, 2, effect -> effect);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    start(testCluster, 5);
    testCluster.crash(1);
    testCluster.elect(2);
    testCluster.advance(1_000);
    var _ =
        testCluster
            .engine(2)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "resume"));
    testCluster.advance(3_000);

    assertThat(callsInFlight).hasSize(2);
    answerAll(testCluster, 5);
    assertQueueIdle(testCluster);
  }

  @Test
  void aProcessDoesNotUseAPermitGrantedLongAfterItsLastHeartbeat() {
    TestCluster testCluster = cluster(true, 1, effect -> effect);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    start(testCluster, 9);
    testCluster.advance(1_000);
    // Node 1's lease renewals succeed, but its commands are rejected.
    testCluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    testCluster.append(
        1,
        CommandCodec.encode(
            new Command.ChangeQueue(
                testCluster.runtime.nowMs(),
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r"))),
        new IgnoringListener());
    testCluster.advance(1_000);
    assertThat(bankQueue(testCluster).running()).isOne();
    assertThat(calls).isEmpty();

    testCluster.node(1).group.mode(TestGroup.Mode.APPEND);
    testCluster.advance(200);
    assertThat(calls).hasSize(1);
    answerAll(testCluster, 9);
    assertThat(maxConcurrentCalls).isOne();
    assertQueueIdle(testCluster);
  }

  @Test
  @Tag("long")
  void aProcessWhosePermitsAreRevokedInBatchesDoesNotResendAllRequestsPerBatch() {
    int runs = 1_200;
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    IntStream.range(0, runs).forEach(run -> testCluster.submit("w", "w" + run, "\"in\""));
    testCluster.advance(1_000);
    long nowMs = testCluster.runtime.nowMs();
    Command revocation = new Command.RevokePermits(nowMs + 2_000, List.of(new Holder(1, 1)));
    int before = testCluster.node(1).group.proposals();

    // Append these commands at once, as if node 1's process were paused while they were committed.
    for (Command command :
        List.of(
            new Command.ChangeQueue(
                nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r")),
            revocation,
            revocation,
            revocation)) {
      testCluster.append(1, CommandCodec.encode(command), new IgnoringListener());
    }
    testCluster.settle();

    assertThat(testCluster.node(1).group.proposals() - before)
        .as("proposals: at most two repeated requests per run, plus permit releases")
        .isBetween(runs, 5 * runs + 10);
    assertThat(callsInFlight).hasSize(1);
    assertThat(bankQueue(testCluster).waiting()).isEqualTo(runs - 1);
  }

  @Test
  void anEffectStartsAtTheNextHeartbeatIfARevocationTookNoPermit() {
    TestCluster testCluster =
        announced(
            false,
            type((context, input) ->
                context
                    .sideEffect(
                        "charge", String.class, input.equals("quick") ? _ -> "" : this::charge)
                    .withLimit(input)
                    .call()));
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(
                new Request.PutQueue(
                    "quick", QueueLimits.NONE.withKeptFor(Duration.ofSeconds(5)), false, "q"));
    setConcurrencyLimit(testCluster, 1);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause"));
    testCluster.submit("w", "w1", "\"bank\"");
    testCluster.submit("w", "w2", "\"quick\"");
    testCluster.advance(10);
    // The other queue allows 7.5 s without a heartbeat, which expire between the grant and its
    // confirmation.
    testCluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    testCluster.advance(7_000);
    testCluster.append(
        1,
        CommandCodec.encode(
            new Command.ChangeQueue(
                testCluster.runtime.nowMs(),
                new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r"))),
        new IgnoringListener());
    testCluster.advance(1_000);
    testCluster.append(
        1,
        CommandCodec.encode(
            new Command.RevokePermits(testCluster.runtime.nowMs(), List.of(new Holder(1, 1)))),
        new IgnoringListener());
    testCluster.settle();
    assertThat(calls).isEmpty();

    testCluster.node(1).group.mode(TestGroup.Mode.APPEND);
    testCluster.advance(200);

    assertThat(calls).hasSize(1);
  }

  @Test
  void aDeadNodesPermitIsHeldForTheQueuesPermitTimeout() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    putLimits(testCluster, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    start(testCluster, 1);
    testCluster.advance(30_000);
    testCluster.crash(1);
    callsInFlight.clear();
    testCluster.elect(2);
    testCluster.advance(8_000);
    assertThat(calls).as("the bank may still be processing the dead node's call").hasSize(1);
    testCluster.advance(5_000);
    assertThat(calls).hasSize(2);
    answer(testCluster, "w1");
    assertQueueIdle(testCluster);
  }

  @Test
  void permitReleaseIsDelayedAfterAnInterrupt() {
    for (boolean deposed : new boolean[] {false, true}) {
      TestCluster testCluster =
          cluster(false, 1, effect -> effect.withTimeout(Duration.ofSeconds(deposed ? 1_000 : 5)));
      putLimits(testCluster, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(30)));
      interruptible = true;
      start(testCluster, 2);
      assertThat(calls).hasSize(1);
      if (deposed) {
        testCluster.elect(2);
      }
      testCluster.advance(25_000);
      assertThat(calls).as("deposed: %s", deposed).hasSize(1);
      testCluster.advance(6_000);
      assertThat(calls).as("deposed: %s", deposed).hasSize(2);
    }
  }

  @Test
  void aLiveProcessKeepsItsPermitThroughALongLeaderlessPeriod() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    putLimits(testCluster, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    start(testCluster, 1);
    testCluster.elect(2);
    testCluster.advance(1_000);
    testCluster.crash(2);
    testCluster.advance(20_000);
    testCluster.elect(3);
    testCluster.advance(30_000);
    assertThat(calls).as("the first call is still in flight, so the retry waits").hasSize(1);
    answer(testCluster, "w1");
    testCluster.advance(1_000);
    assertThat(calls).hasSize(2);
  }

  @Test
  void aPermitReceivedInASnapshotIncludesItsTimeout() {
    TestCluster testCluster =
        announced(
            true,
            type((context, _) -> {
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
        testCluster
            .engine(1)
            .requests()
            .execute(
                new Request.PutQueue(
                    "patient", QueueLimits.NONE.withKeptFor(Duration.ofHours(1)), false, "p"));
    putLimits(testCluster, QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(5)));
    start(testCluster, 9);
    testCluster.advance(8_000);
    String id = ownedBy(testCluster, 3);
    var _ =
        testCluster
            .engine(3)
            .requests()
            .execute(new Request.Signal(id, "s", "go", json("\"x\""), false));
    while (bankQueue(testCluster).running() == 0) {
      testCluster.deliver(3);
      testCluster.runtime.runUntilIdle();
      testCluster.runLater();
      testCluster.commit();
      testCluster.deliver(1);
    }
    testCluster.sendSnapshot(1, 3);
    testCluster.advance(1_000);
    assertThat(callsInFlight).hasSize(1);

    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.Signal(ownedBy(testCluster, 1), "s", "go", json("\"x\""), false));
    testCluster.advance(30_000);
    assertThat(bankQueue(testCluster).waiting()).isEqualTo(1);
    assertThat(maxConcurrentCalls).isEqualTo(1);
  }

  private static String ownedBy(TestCluster testCluster, int node) {
    return IntStream.rangeClosed(1, 9)
        .mapToObj(run -> "w" + run)
        .filter(id ->
            Objects.requireNonNull(testCluster.engine(1).views().history(id, ""))
                .entries()
                .getFirst()
                .value()
                .contains("n" + node))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aProcessReleasesPermitsThatItNeverRequested() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 2);
    // Process generations are reused here, as in a cluster that is restored from a backup.
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.engine(node).makeDurable()).isPositive();
    }
    testCluster.crashAll();
    callsInFlight.clear();
    for (int node = 1; node <= 3; node++) {
      testCluster.restart(node);
    }
    testCluster.elect(1);
    testCluster.advance(5_000);
    assertThat(calls).hasSize(2);
    answerAll(testCluster, 2);
    testCluster.advance(1_000);
    answerAll(testCluster, 2);
    assertThat(testCluster.describe(1, "w2").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertQueueIdle(testCluster);
  }

  @Test
  void anEffectCancelledWhileQueuedDoesNotRun() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 3);
    var _ =
        testCluster.engine(1).requests().execute(new Request.Cancel("w2", "c", "enough", false));
    var _ = testCluster.engine(1).requests().execute(new Request.Cancel("w3", "t", "enough", true));
    testCluster.advance(100);
    assertThat(testCluster.describe(1, "w2").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.describe(1, "w3").summary().status()).isEqualTo(RunStatus.TERMINATED);
    answer(testCluster, "w1");
    assertThat(calls).hasSize(1);
    assertQueueIdle(testCluster);
  }

  @Test
  void anUnknownOutcomeIsVerifiedEvenIfTheRunIsCancelledWhileQueued() {
    List<String> verified = new ArrayList<>();
    EffectVerifier<String> verifier =
        effect -> {
          verified.add(effect.workflowId());
          return new Verified.Happened<>("charged");
        };
    TestCluster testCluster =
        cluster(
            false, 1, effect -> effect.withDelivery(Delivery.AT_MOST_ONCE).withVerify(verifier));
    start(testCluster, 1);
    testCluster.crash(1);
    testCluster.elect(2);
    testCluster.advance(1_000);

    var _ =
        testCluster.engine(2).requests().execute(new Request.Cancel("w1", "c", "enough", false));
    testCluster.advance(1_000);

    assertThat(verified).containsExactly("w1");
    assertThat(calls).hasSize(1);
  }

  @Test
  void aRequestRetriedWhileTheQueueDrainsLeaksNoPermit() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 2);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DRAIN, "drain"));
    Command retriedRequest =
        new Command.RequestPermit(
            testCluster.runtime.nowMs(),
            new Holder(1, 1),
            2,
            QueueEntry.in(BANK),
            new Command.RunRef(1, 1),
            "charge",
            List.of());
    testCluster.append(1, CommandCodec.encode(retriedRequest), new IgnoringListener());
    testCluster.settle();

    answer(testCluster, "w1");
    testCluster.advance(2_000);
    answer(testCluster, "w2");

    assertThat(calls).hasSize(2);
    assertQueueIdle(testCluster);
  }

  /** Runs two keyed effects, with {@code inBetween} between them. */
  private TestCluster twoInARow(Runnable inBetween) {
    WorkflowType<String, String> type =
        type((context, input) -> {
          Effect<String> effect =
              context
                  .sideEffect("charge", String.class, _ -> "")
                  .withLimit(QueueEntry.in(BANK).withKey("k"));
          effect.call();
          inBetween.run();
          return effect.call();
        });
    TestCluster testCluster = announced(false, type);
    putLimits(testCluster, QueueLimits.NONE.withRunningPerKey(1));
    return testCluster;
  }

  @Test
  void aPermitReleaseIsBatchedWithTheNextRequest() {
    TestCluster testCluster = twoInARow(() -> {});
    int before = testCluster.node(1).group.proposals();

    testCluster.submit("w", "w1", "\"in\"");
    testCluster.settle();

    assertThat(testCluster.describe(1, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(testCluster.node(1).group.proposals() - before)
        .as("a start, two permit requests, two outcomes and one unbatched permit release")
        .isEqualTo(6);
    assertQueueIdle(testCluster);
  }

  @Test
  void aPermitIsReleasedEvenIfALongComputationFollowsTheEffect() {
    TestCluster testCluster = twoInARow(this::simulateLongComputation);
    testCluster.submit("w", "w1", "\"in\"");
    testCluster.advance(10);

    assertThat(testCluster.describe(1, "w1").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(bankQueue(testCluster).begun()).isOne();
    assertQueueIdle(testCluster);
  }

  private void simulateLongComputation() {
    try {
      cluster.get().runtime.block();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aPermitIsReleasedEvenIfTheRequestCarryingTheReleaseIsRejected() {
    AtomicBoolean first = new AtomicBoolean(true);
    TestCluster testCluster =
        twoInARow(() -> {
          if (first.getAndSet(false)) {
            cluster.get().node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
          }
        });
    testCluster.submit("w", "w1", "\"in\"");
    testCluster.settle();
    testCluster.advance(200);
    assertThat(bankQueue(testCluster).running()).isOne();

    testCluster.node(1).group.mode(TestGroup.Mode.APPEND);
    testCluster.advance(1_000);

    assertThat(testCluster.describe(1, "w1").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertQueueIdle(testCluster);
  }

  private static final class IgnoringListener implements ProposalListener {
    @Override
    public void appended(long term, long index) {}

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {}
  }

  private static long sleepingRunCount(TestCluster testCluster) {
    return testCluster.engine(testCluster.leader()).status().asleepRuns();
  }

  @Test
  void aLongPermitWaitSuspendsTheRunWithoutLosingItsPositionOrTimingOut() {
    for (boolean everyNodeOwns : new boolean[] {false, true}) {
      TestCluster testCluster =
          cluster(
              everyNodeOwns,
              1,
              effect ->
                  effect
                      .withTimeout(Duration.ofMinutes(1))
                      .withTotalTimeout(Duration.ofMinutes(1)));
      start(testCluster, 4);
      testCluster.advance(150_000);
      assertThat(sleepingRunCount(testCluster)).as("shared: %s", everyNodeOwns).isEqualTo(3);
      String activity =
          testCluster
              .describe(
                  testCluster.leader(), calls.getFirst().workflowId().equals("w2") ? "w3" : "w2")
              .activities()
              .getFirst()
              .brief();
      assertThat(activity).isEqualTo("waits in queue bank");
      assertThat(bankQueue(testCluster).waits()).hasSize(3);
      List<String> order =
          bankQueue(testCluster).waits().stream().map(QueueWait::workflowId).toList();
      answerAll(testCluster, 4);
      assertThat(calls.stream().skip(1).map(EffectContext::workflowId))
          .as("calls start in the order of their permit requests")
          .isEqualTo(order);
      for (String id : order) {
        assertThat(testCluster.describe(testCluster.leader(), id).summary().status())
            .isEqualTo(RunStatus.COMPLETED);
      }
      assertQueueIdle(testCluster);
    }
  }

  @Test
  void aRunEndedWhileSuspendedLeavesTheQueue() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 4);
    testCluster.advance(100_000);
    assertThat(sleepingRunCount(testCluster)).isEqualTo(3);
    var _ =
        testCluster.engine(1).requests().execute(new Request.Cancel("w2", "c", "enough", false));
    var _ = testCluster.engine(1).requests().execute(new Request.Cancel("w3", "t", "enough", true));
    testCluster.advance(1_000);
    assertThat(testCluster.describe(1, "w2").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.describe(1, "w3").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(bankQueue(testCluster).waits())
        .extracting(QueueWait::workflowId)
        .containsExactly("w4");
    answerAll(testCluster, 2);
    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w4");
    assertQueueIdle(testCluster);
  }

  @Test
  void aSuspendedRunRequestsItsPermitAgainAfterAPurge() {
    TestCluster testCluster = cluster(false, 1, effect -> effect);
    start(testCluster, 3);
    testCluster.advance(100_000);
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PURGE, "purge"));
    testCluster.advance(100_000);
    assertThat(sleepingRunCount(testCluster)).isEqualTo(2);
    answerAll(testCluster, 3);
    assertThat(calls).hasSize(3);
    assertQueueIdle(testCluster);
  }

  @Test
  void suspendedRunsGetTheirPermitsAfterTheirOwnerDies() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(trouble == Trouble.LEADER_CRASHES, 1, effect -> effect);
      start(testCluster, 3);
      testCluster.advance(100_000);
      assertThat(sleepingRunCount(testCluster)).isEqualTo(2);
      make(trouble, testCluster);
      for (int round = 0; round < 4; round++) {
        testCluster.advance(50_000);
        answerAll(testCluster, 3);
      }
      for (int run = 1; run <= 3; run++) {
        assertThat(testCluster.describe(testCluster.leader(), "w" + run).summary().status())
            .as("w%s after %s", run, trouble)
            .isEqualTo(RunStatus.COMPLETED);
      }
      assertQueueIdle(testCluster);
    }
  }

  private void changeQueue(TestCluster testCluster, Request.ChangeQueue.Kind kind) {
    var _ =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.ChangeQueue(BANK, kind, "r" + nextRequestId++));
    testCluster.settle();
  }

  private static List<String> waitingWorkflowIds(TestCluster testCluster) {
    return bankQueue(testCluster).waits().stream().map(QueueWait::workflowId).toList();
  }

  /** Returns a cluster with suspended runs whose effects wait in a paused queue. */
  private TestCluster clusterWithSleepingRuns(boolean everyNodeOwns, int runs) {
    TestCluster testCluster = cluster(everyNodeOwns, 1, effect -> effect);
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    start(testCluster, runs);
    testCluster.advance(100_000);
    assertThat(sleepingRunCount(testCluster)).isEqualTo(runs);
    return testCluster;
  }

  @Test
  @Tag("long")
  void aSuspendedRunKeepsItsQueuePositionAndStaysSuspendedDespiteNodeFailures() {
    for (boolean everyNodeOwns : new boolean[] {false, true}) {
      for (Trouble trouble : Trouble.values()) {
        TestCluster testCluster = clusterWithSleepingRuns(everyNodeOwns, 9);
        List<QueueWait> before = bankQueue(testCluster).waits();
        List<String> order = waitingWorkflowIds(testCluster);
        make(trouble, testCluster);
        for (int round = 0; round < 20; round++) {
          testCluster.advance(5_000);
          assertThat(sleepingRunCount(testCluster))
              .as("after %s, shared: %s", trouble, everyNodeOwns)
              .isEqualTo(9);
        }
        assertThat(bankQueue(testCluster).waits()).isEqualTo(before);

        changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
        testCluster.advance(100);
        answerAll(testCluster, 9);

        assertThat(calls).extracting(EffectContext::workflowId).isEqualTo(order);
        assertThat(maxConcurrentCalls).isOne();
        assertQueueIdle(testCluster);
      }
    }
  }

  @Test
  void suspendedEffectsNeedNoHeartbeats() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 3);
    int before = testCluster.node(1).group.proposals();

    testCluster.advance(600_000);

    assertThat(testCluster.node(1).group.proposals() - before).as("permit heartbeats").isZero();
  }

  @Test
  void aRunWokenEarlyKeepsItsQueuePosition() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 3);
    List<QueueWait> before = bankQueue(testCluster).waits();
    for (int round = 0; round < 2; round++) {
      var _ =
          testCluster
              .engine(1)
              .requests()
              .execute(new Request.Signal("w1", "s" + round, "hello", json("\"x\""), false));
      testCluster.advance(100);
      assertThat(sleepingRunCount(testCluster)).isEqualTo(2);
      assertThat(bankQueue(testCluster).waits()).isEqualTo(before);
      assertThat(testCluster.describe(1, "w1").activities().getFirst().since())
          .isBeforeOrEqualTo(before.getFirst().since());
      testCluster.advance(100_000);
      assertThat(sleepingRunCount(testCluster)).isEqualTo(3);
    }

    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(100);
    answerAll(testCluster, 3);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w2", "w3");
    assertQueueIdle(testCluster);
  }

  @Test
  void aSuspendedRunGetsItsPermitWhileTheQueueDrains() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 3);
    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    changeQueue(testCluster, Request.ChangeQueue.Kind.DRAIN);
    testCluster.advance(100);
    answerAll(testCluster, 3);

    assertThat(calls).hasSize(3);
    assertQueueIdle(testCluster);
  }

  /**
   * Resumes the queue while the leader's own proposals are rejected, so the first run wakes but
   * cannot claim its permit.
   */
  private void resumeWhileProposalsFail(TestCluster testCluster) {
    testCluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    appendDirectly(
        testCluster,
        new Command.ChangeQueue(
            testCluster.runtime.nowMs(),
            new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.RESUME, "r")));
  }

  private static void appendDirectly(TestCluster testCluster, Command command) {
    testCluster.append(1, CommandCodec.encode(command), new IgnoringListener());
    testCluster.settle();
  }

  private static List<String> permitHolders(TestCluster testCluster) {
    return bankQueue(testCluster).places().stream().map(QueuePlace::workflowId).toList();
  }

  @Test
  void aPermitIsReservedForTenSecondsForTheRunItWoke() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 2);
    resumeWhileProposalsFail(testCluster);
    testCluster.advance(9_000);
    appendDirectly(
        testCluster,
        new Command.RevokePermits(testCluster.runtime.nowMs(), List.of(Holder.NOBODY)));
    assertThat(permitHolders(testCluster)).containsExactly("w1");
    testCluster.advance(2_000);
    appendDirectly(
        testCluster,
        new Command.RevokePermits(testCluster.runtime.nowMs(), List.of(Holder.NOBODY)));
    assertThat(permitHolders(testCluster)).containsExactly("w2");

    testCluster.node(1).group.mode(TestGroup.Mode.APPEND);
    testCluster.advance(200);
    answerAll(testCluster, 2);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w2", "w1");
    assertThat(maxConcurrentCalls).isOne();
    assertQueueIdle(testCluster);
  }

  @Test
  void aPermitIsReservedForTheNextOwnerOfTheRunItWoke() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 2);
    resumeWhileProposalsFail(testCluster);
    testCluster.crash(1);
    testCluster.elect(2);
    testCluster.advance(200);
    answerAll(testCluster, 2);

    assertThat(calls).extracting(EffectContext::workflowId).containsExactly("w1", "w2");
  }

  @Test
  void aPermitIsReleasedIfItsRunEndsBeforeClaimingIt() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 2);
    resumeWhileProposalsFail(testCluster);
    appendDirectly(
        testCluster, new Command.Cancel(testCluster.runtime.nowMs(), "w1", "t", "enough", true));

    assertThat(permitHolders(testCluster)).containsExactly("w2");
  }

  @Test
  void aRunCancelledWhileSuspendedLeavesTheQueueEvenIfItContinues() {
    TestCluster testCluster =
        announced(
            false,
            type((context, _) -> {
              try {
                return context
                    .sideEffect("charge", String.class, this::charge)
                    .withLimit(BANK)
                    .call();
              } catch (WorkflowCancelledException cancelled) {
                return context.shielded(() -> context.receive("never", String.class));
              }
            }));
    setConcurrencyLimit(testCluster, 1);
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    start(testCluster, 2);
    testCluster.advance(100_000);

    var _ =
        testCluster.engine(1).requests().execute(new Request.Cancel("w1", "c", "enough", false));
    testCluster.advance(100);

    assertThat(testCluster.describe(1, "w1").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(waitingWorkflowIds(testCluster)).containsExactly("w2");
  }

  @Test
  void aRunThatReplaysTooSlowlyToClaimItsPermitStaysAwake() {
    AtomicBoolean slow = new AtomicBoolean();
    TestCluster testCluster =
        cluster(
            false,
            1,
            effect -> {
              while (slow.get()) {
                simulateLongComputation();
              }
              return effect;
            });
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    start(testCluster, 1);
    testCluster.advance(100_000);
    slow.set(true);
    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(15_000);
    assertThat(permitHolders(testCluster)).isEmpty();
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    slow.set(false);
    testCluster.runtime.wakeAll();
    testCluster.advance(100_000);

    slow.set(true);
    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(100);

    assertThat(calls).hasSize(1);
    answer(testCluster, "w1");
    assertQueueIdle(testCluster);
  }

  @Test
  void aRunIsNotSuspendedWhileOverAHundredBranchesWaitForPermits() {
    TestCluster testCluster =
        announced(
            false,
            type((context, _) -> {
              Callable<String> charge =
                  () -> context.sideEffect("charge", String.class, _ -> "").withLimit(BANK).call();
              return context
                  .all(Collections.nCopies(context.workflowId().equals("w1") ? 100 : 101, charge))
                  .getFirst();
            }));
    setConcurrencyLimit(testCluster, 1);
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    start(testCluster, 2);
    testCluster.advance(100_000);
    assertThat(sleepingRunCount(testCluster)).isOne();

    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(5_000);

    assertThat(bankQueue(testCluster).begun()).isEqualTo(201);
    assertQueueIdle(testCluster);
  }

  @Test
  void aQueuePositionIsReleasedIfNewCodeUsesAnotherQueue() {
    for (boolean paused : new boolean[] {false, true}) {
      AtomicReference<String> queue = new AtomicReference<>(BANK);
      TestCluster testCluster = cluster(false, 1, effect -> effect.withLimit(queue.get()));
      changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
      start(testCluster, 1);
      testCluster.advance(100_000);
      queue.set("another");
      var _ =
          testCluster
              .engine(1)
              .requests()
              .execute(new Request.PutQueue("another", QueueLimits.NONE, false, "another"));
      if (paused) {
        var _ =
            testCluster
                .engine(1)
                .requests()
                .execute(
                    new Request.ChangeQueue("another", Request.ChangeQueue.Kind.PAUSE, "pause"));
        var _ =
            testCluster
                .engine(1)
                .requests()
                .execute(new Request.Signal("w1", "s", "hello", json("\"x\""), false));
        testCluster.advance(100_000);
      } else {
        changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
        testCluster.advance(13_000);
        assertThat(callsInFlight).hasSize(1);
      }
      assertQueueIdle(testCluster);
    }
  }

  @Test
  void aPermitOfADeletedQueueIsInvalidInTheRecreatedQueue() {
    TestCluster testCluster = clusterWithSleepingRuns(false, 1);
    resumeWhileProposalsFail(testCluster);
    long nowMs = testCluster.runtime.nowMs();
    appendDirectly(
        testCluster,
        new Command.ChangeQueue(
            nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.DELETE, "delete")));
    appendDirectly(
        testCluster,
        new Command.PutQueue(
            nowMs, new Request.PutQueue(BANK, QueueLimits.atMost(1), false, "again")));
    appendDirectly(
        testCluster,
        new Command.ChangeQueue(
            nowMs, new Request.ChangeQueue(BANK, Request.ChangeQueue.Kind.PAUSE, "pause")));
    testCluster.node(1).group.mode(TestGroup.Mode.APPEND);
    testCluster.advance(200);
    assertThat(waitingWorkflowIds(testCluster)).containsExactly("w1");
    assertThat(calls).isEmpty();

    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(200);
    answerAll(testCluster, 1);
    assertQueueIdle(testCluster);
  }

  @Test
  void eachBranchOfASuspendedRunKeepsItsQueuePosition() {
    TestCluster testCluster =
        announced(
            false,
            type((context, _) -> {
              Callable<String> charge =
                  () ->
                      context
                          .sideEffect("charge", String.class, this::charge)
                          .withLimit(BANK)
                          .call();
              return context.all(List.of(charge, charge, charge)).getFirst();
            }));
    setConcurrencyLimit(testCluster, 1);
    changeQueue(testCluster, Request.ChangeQueue.Kind.PAUSE);
    start(testCluster, 2);
    testCluster.advance(100_000);
    assertThat(sleepingRunCount(testCluster)).isEqualTo(2);
    make(Trouble.ALL_RESTART, testCluster);

    changeQueue(testCluster, Request.ChangeQueue.Kind.RESUME);
    testCluster.advance(100);
    answerAll(testCluster, 6);

    assertThat(calls)
        .extracting(EffectContext::workflowId)
        .containsExactly("w1", "w1", "w1", "w2", "w2", "w2");
    assertQueueIdle(testCluster);
  }

  @Test
  void anEffectWaitsForAQueueThatIsNotThereYet() {
    TestCluster testCluster = cluster(false, 1, effect -> effect.withLimit("later"));
    start(testCluster, 1);
    testCluster.advance(10_000);
    assertThat(calls).isEmpty();
    long putMs = testCluster.runtime.nowMs();
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.PutQueue("later", QueueLimits.NONE, false, "later"));
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue("later", Request.ChangeQueue.Kind.PAUSE, "pause"));
    testCluster.advance(2_000);
    QueueDescription paused =
        ((Answer.Queues) testCluster.engine(1).views().answer(new Request.AskQueues("later")))
            .queues()
            .getFirst();
    assertThat(paused.waits())
        .singleElement()
        .satisfies(wait -> {
          assertThat(wait.workflowId()).isEqualTo("w1");
          assertThat(wait.effect()).isEqualTo("charge");
          assertThat(wait.since())
              .as("the wait counts from the permit request, not from the run's start")
              .isAfterOrEqualTo(Instant.ofEpochMilli(putMs));
        });
    assertThat(paused.oldest()).isEqualTo(paused.waits().getFirst().since());
    var _ =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.ChangeQueue("later", Request.ChangeQueue.Kind.RESUME, "resume"));
    testCluster.advance(100);
    assertThat(calls).hasSize(1);
    answer(testCluster, "w1");
    assertQueueIdle(testCluster);
  }
}
