package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.wire.PauseQueues;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No step of a paused workflow type starts, and each starts once after the type is resumed. */
class TypePauseTest {
  private static final String ORDER = "order";
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class).withRetry(RetryPolicy.NONE);

  private record Call(String id, Instant at) {}

  private final List<Call> calls = new ArrayList<>();
  private final WorkflowType<String, String> other =
      type("other", (context, _) -> charge(context).withLimit("bank").call());
  private Duration callTime = Duration.ZERO;

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private RaftoralClient client;

  @SuppressWarnings("NullAway.Init")
  private WorkflowType<String, String> order;

  enum Step {
    PLAIN,
    AT_MOST_ONCE,
    LIMITED,
    TASK,
    LIMITED_TASK
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private void open(WorkflowCode<String, String> code) {
    order = type(ORDER, code);
    open(VirtualCluster.of(3).register(order));
  }

  private void open(SimulatedCluster.Builder builder) {
    cluster =
        builder
            .owners(Owners.EVERY_NODE)
            .register(other)
            .queue("bank", QueueLimits.atMost(1))
            .open();
    client = cluster.client();
  }

  private String serve(EffectContext effect) throws InterruptedException {
    calls.add(new Call(effect.workflowId(), cluster.now()));
    Objects.requireNonNull(SimRuntime.ofEffect()).sleep(callTime.toNanos());
    return "done";
  }

  private Effect<String> charge(WorkflowContext context) {
    return context.sideEffect("charge", String.class, this::serve).withTimeout(ofMinutes(1));
  }

  private Effect<String> step(WorkflowContext context, Step step) {
    return switch (step) {
      case PLAIN -> charge(context);
      case AT_MOST_ONCE -> charge(context).withDelivery(Delivery.AT_MOST_ONCE);
      case LIMITED -> charge(context).withLimit("bank");
      case TASK -> context.task(RENDER, "").withTimeout(ofMinutes(1));
      case LIMITED_TASK -> context.task(RENDER, "").withTimeout(ofMinutes(1)).withLimit("bank");
    };
  }

  private void startWorker() {
    var _ = client.worker().handle(RENDER, (_, effect) -> serve(effect)).start();
  }

  private List<String> start(int orders) {
    List<String> ids = IntStream.range(0, orders).mapToObj(i -> "w" + i).toList();
    ids.forEach(id -> cluster.start(order, id, ""));
    return ids;
  }

  private String result() {
    return client.handle("w0", String.class).result();
  }

  private List<String> calledIds() {
    return calls.stream().map(Call::id).toList();
  }

  /** Lets time pass without skipping it, so that waiting runs go to sleep as in a real cluster. */
  private void elapse(Duration time) {
    var _ = cluster.session().runFor(time, () -> false);
  }

  private boolean isAsleep(String id) {
    return cluster.describe(id).activities().getFirst().node().isEmpty();
  }

  private long heldSteps() {
    return client.pausedTypes().stream().mapToLong(PausedType::heldSteps).sum();
  }

  private void assertCompleted(List<String> ids) {
    assertThat(ids)
        .allSatisfy(id ->
            assertThat(cluster.describe(id).summary().status()).isEqualTo(RunStatus.COMPLETED));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aPauseHoldsEveryKindOfStepThroughRestartsAndBeyondItsTotalTimeout(Step step) {
    open((context, _) -> step(context, step).withTotalTimeout(ofSeconds(30)).call());
    startWorker();
    client.pauseType(ORDER);
    List<String> ids = start(4);
    cluster.restart(cluster.killOwner("w0"));
    elapse(ofSeconds(35));
    cluster.restartAll();
    elapse(ofSeconds(35));

    assertThat(calls).isEmpty();
    assertThat(heldSteps()).isEqualTo(4);
    assertThat(cluster.describe("w0").activities())
        .extracting(RunActivity::brief)
        .containsExactly(
            "paused before step " + (step.name().contains("TASK") ? "render" : "charge"));

    client.resumeType(ORDER);
    elapse(ofSeconds(10));
    assertThat(calledIds()).containsExactlyInAnyOrderElementsOf(ids);
    assertCompleted(ids);
    assertThat(client.pausedTypes()).isEmpty();
  }

  /** The stopped process's requests stay in the pause queue until its permits time out. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHeldStepCountsOnceAfterARestart(boolean everyNode) {
    Owners owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
    order =
        type(
            ORDER,
            (context, _) -> context.all(List.of(1, 2), _ -> charge(context).call()).toString());
    cluster = VirtualCluster.of(3).register(order).owners(owners).open();
    client = cluster.client();
    client.pauseType(ORDER);
    var _ = start(3);
    elapse(ofSeconds(1));
    assertThat(heldSteps()).isEqualTo(6);

    cluster.restart(cluster.killOwner("w0"));
    for (int seconds = 0; seconds < 120; seconds += 3) {
      elapse(ofSeconds(3));
      assertThat(heldSteps()).as("after %d s", seconds).isEqualTo(seconds <= 6 ? 6 : 4);
      if (seconds == 6) {
        client.terminate("w0", "no longer wanted");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void anAttemptInFlightFinishesAndTheNextStepIsHeld(Step step) {
    open((context, _) -> step(context, step).call() + step(context, step).call());
    startWorker();
    callTime = ofSeconds(10);
    List<String> ids = start(1);
    elapse(ofSeconds(3));
    client.pauseType(ORDER);
    elapse(ofSeconds(30));
    assertThat(calls).hasSize(1);

    client.resumeType(ORDER);
    elapse(ofSeconds(15));
    assertThat(calls).hasSize(2);
    assertCompleted(ids);
    assertThat(client.queues().describe(PauseQueues.nameOf(ORDER)).running()).isZero();
  }

  @Test
  void aTaskOnAWorkerIsAdoptedDuringAPause() {
    open((context, _) -> step(context, Step.TASK).call());
    startWorker();
    callTime = ofSeconds(20);
    List<String> ids = start(1);
    elapse(ofSeconds(10));
    client.pauseType(ORDER);
    cluster.killOwner("w0");
    elapse(ofSeconds(30));

    assertThat(calls).hasSize(1);
    assertCompleted(ids);
  }

  @Test
  void anInterruptedAtMostOnceAttemptIsVerifiedDuringAPause() {
    open((context, _) ->
        step(context, Step.AT_MOST_ONCE).withVerify(_ -> Verified.happened("verified")).call());
    callTime = ofSeconds(20);
    var run = cluster.start(order, "w", "");
    elapse(ofSeconds(1));
    client.pauseType(ORDER);
    cluster.killOwner("w");

    assertThat(run.result()).isEqualTo("verified");
  }

  /** After 30 s, the waiting runs are asleep. */
  @ParameterizedTest
  @ValueSource(ints = {1, 30})
  void stepsThatWaitForAPermitAreHeldAndLeaveTheirQueueToOtherTypes(int waitedSeconds) {
    open((context, _) -> step(context, Step.LIMITED).call());
    client.queues().pause("bank");
    List<String> ids = start(5);
    elapse(ofSeconds(waitedSeconds));
    assertThat(isAsleep("w4")).isEqualTo(waitedSeconds > 1);
    cluster.start(other, "other", "");
    client.pauseType(ORDER);
    client.queues().resume("bank");
    elapse(ofSeconds(3));

    assertThat(calledIds()).containsExactly("other");
    assertThat(heldSteps()).isEqualTo(5);
    client.resumeType(ORDER);
    elapse(ofSeconds(3));
    assertCompleted(ids);
  }

  @Test
  void aTaskThatWaitsForAWorkerIsWithdrawnAndDoesNotTimeOut() {
    open((context, _) -> step(context, Step.TASK).withTotalTimeout(ofSeconds(30)).call());
    List<String> ids = start(1);
    elapse(ofSeconds(5));
    client.pauseType(ORDER);
    elapse(ofSeconds(35));
    assertThat(client.tasks().status().tasks()).isEmpty();
    startWorker();
    elapse(ofSeconds(5));
    assertThat(calls).isEmpty();

    client.resumeType(ORDER);
    elapse(ofSeconds(5));
    assertCompleted(ids);
  }

  /** Leaves the second attempt of w0's step held, after a first one that may have succeeded. */
  private void holdRetry() {
    open((context, _) -> {
      try {
        return context
            .sideEffect(
                "charge",
                String.class,
                effect -> {
                  var _ = serve(effect);
                  throw new SocketTimeoutException("down");
                })
            .withTimeout(ofSeconds(1))
            .withRetry(RetryPolicy.exponential(10, ofSeconds(10)))
            .call();
      } catch (SideEffectFailedException failed) {
        return failed.failureType();
      }
    });
    var _ = start(1);
    elapse(ofSeconds(1));
    client.pauseType(ORDER);
    elapse(ofSeconds(35));
    assertThat(cluster.describe("w0").activities().getFirst().text())
        .contains("paused before step charge, attempt 2", "down");
  }

  @Test
  void aHeldRetryIsCompletedOnceAndItsDoubtIsReported() {
    holdRetry();

    assertThatThrownBy(() -> client.completeStep("w0", "charge", List.of(1)))
        .hasMessageContaining("was not completed");
    assertThatThrownBy(() -> client.retryStep("w0", "charge")).hasMessageContaining("has no step");
    String warning = client.completeStep("w0", "charge", "1", "by hand", "r1");

    assertThat(warning).isNotEmpty();
    assertThat(client.completeStep("w0", "charge", "1", "by hand", "r1")).isEqualTo(warning);
    assertThatThrownBy(() -> client.completeStep("w0", "charge", "1", "other", "r1"))
        .hasMessageContaining("different request");
    assertThat(result()).isEqualTo("by hand");
    assertThat(calls).hasSize(1);
  }

  @Test
  void aHeldRetryFailsWithItsLastFailure() {
    holdRetry();

    client.failStep("w0", "charge");

    assertThat(result()).isEqualTo(SocketTimeoutException.class.getName());
    assertThat(calls).hasSize(1);
  }

  static Stream<Arguments> decidedSteps() {
    return Stream.of(Step.values())
        .flatMap(step -> Stream.of(Arguments.of(step, 1, false), Arguments.of(step, 120, true)));
  }

  @ParameterizedTest
  @MethodSource("decidedSteps")
  @Tag("long")
  void anOperatorDecidesOnlyTheCallThatIsHeld(Step step, int heldSeconds, boolean failsOver) {
    open((context, _) -> {
      List<String> results = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        try {
          results.add(step(context, step).call());
        } catch (SideEffectFailedException failed) {
          results.add("failed");
        }
      }
      return String.join(", ", results);
    });
    startWorker();
    client.pauseType(ORDER);
    var _ = start(1);
    String name = step == Step.TASK || step == Step.LIMITED_TASK ? "render" : "charge";

    elapse(ofSeconds(heldSeconds));
    assertThat(client.completeStep("w0", name, "by hand")).isEmpty();
    elapse(ofSeconds(heldSeconds));
    client.failStep("w0", name);
    if (failsOver) {
      cluster.killOwner("w0");
    }
    elapse(ofSeconds(20));
    assertThat(calls).isEmpty();
    client.resumeType(ORDER);

    assertThat(result()).isEqualTo("by hand, failed, done");
    assertThat(calls).hasSize(1);
    assertThat(client.warnings("w0", cluster.describe("w0").summary().run())).isEmpty();
  }

  @Test
  void heldCallsOfOneNameAreToldApartByTheirBranches() {
    open(
        (context, _) -> String.join(", ", context.all(List.of(1, 2), _ -> charge(context).call())));
    client.pauseType(ORDER);
    var _ = start(1);
    elapse(ofSeconds(1));

    assertThatThrownBy(() -> client.completeStep("w0", "charge", "by hand"))
        .hasMessageContaining("charge at 1.0.0, charge at 1.1.0");
    var _ = client.completeStep("w0", "charge", "1.1.0", "by hand", "r1");
    client.resumeType(ORDER);

    assertThat(result()).isEqualTo("done, by hand");
    assertThat(calls).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30})
  void heldStepsResumeAtTheRateThroughAFailoverAndNewOnesAreNotLimited(int pausedSeconds) {
    open((context, _) -> charge(context).call());
    client.pauseType(ORDER);
    List<String> ids = start(20);
    elapse(ofSeconds(pausedSeconds));
    assertThat(isAsleep("w19")).isEqualTo(pausedSeconds > 1);
    client.resumeType(ORDER, 1, ofSeconds(2));
    elapse(ofSeconds(5));
    assertThat(calledIds()).containsExactly("w0", "w1", "w2");
    assertThat(client.pausedTypes()).singleElement().matches(PausedType::isResuming);

    cluster.start(order, "new", "");
    elapse(Duration.ofMillis(500));
    assertThat(calls.removeLast().id()).isEqualTo("new");

    cluster.killLeader();
    elapse(ofSeconds(20));
    assertThat(calls).hasSizeBetween(6, 14);
    elapse(ofSeconds(40));
    assertThat(calledIds()).containsExactlyInAnyOrderElementsOf(ids);
    assertThat(client.pausedTypes()).isEmpty();
  }

  @Test
  @Tag("long")
  void aStepThatSleepsInItsOwnQueueIsNotHeldASecondTime() {
    open((context, _) -> step(context, Step.LIMITED).call());
    callTime = ofSeconds(35);
    client.pauseType(ORDER);
    List<String> ids = start(10);
    client.resumeType(ORDER, 1, ofSeconds(12));
    elapse(callTime.plusSeconds(1).multipliedBy(10));

    assertThat(calledIds()).containsExactlyElementsOf(ids);
  }

  @Test
  void aResumingTypeCanBePausedAgainOrReleasedAtOnce() {
    open((context, _) -> charge(context).call());
    client.pauseType(ORDER);
    List<String> ids = start(5);
    client.resumeType(ORDER, 1, ofSeconds(10));
    elapse(ofSeconds(15));
    client.pauseType(ORDER);
    Instant since = client.pausedTypes().getFirst().since();
    elapse(ofSeconds(30));
    client.pauseType(ORDER);
    assertThat(calls).hasSize(2);
    assertThat(client.pausedTypes().getFirst().since())
        .isEqualTo(since)
        .isAfter(calls.getLast().at());

    client.resumeType(ORDER, 1, ofHours(1));
    client.resumeType(ORDER);
    elapse(ofSeconds(2));
    assertCompleted(ids);
  }

  @Test
  void aHeldRunCanBeCancelled() {
    open((context, _) -> charge(context).call());
    client.pauseType(ORDER);
    var _ = start(1);
    elapse(ofSeconds(30));
    client.cancel("w0", "no longer wanted");
    elapse(ofSeconds(1));

    assertThat(cluster.describe("w0").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(heldSteps()).isZero();
    assertThat(calls).isEmpty();
  }

  /** The fix for a bad deployment restarts every node during the pause. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverPutsOnlyAStepInDoubtThatWasDueBeforeThePause(boolean startsFirst) {
    callTime = ofSeconds(30);
    open((context, _) -> charge(context).call());
    if (!startsFirst) {
      client.pauseType(ORDER);
      elapse(ofSeconds(1));
    }
    var _ = start(1);
    elapse(ofSeconds(1));
    client.pauseType(ORDER);
    cluster.restart(cluster.killOwner("w0"));
    elapse(ofSeconds(5));

    assertThat(calls).hasSize(startsFirst ? 1 : 0);
    assertThat(cluster.describe("w0").activities()).hasSize(startsFirst ? 2 : 1);
    client.cancel("w0", "no longer wanted");
    elapse(ofSeconds(1));
    assertThat(cluster.describe("w0").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(client.warnings("w0", 0)).hasSize(startsFirst ? 1 : 0);
  }

  @DistributedWorkflow
  public static class Trip {
    private final List<String> refunds;

    public Trip(List<String> refunds) {
      this.refunds = refunds;
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.compensateWith(() -> refund());
        Workflow.sleep(ofSeconds(10));
        return Workflow.receive("go", String.class) + Workflow.receive("never", String.class);
      });
    }

    @SideEffect(timeout = "10s")
    void refund() {
      refunds.add("refund");
    }
  }

  @Test
  void timersAndMessagesContinueAndACompensationWaitsForHours() {
    List<String> refunds = new ArrayList<>();
    open(VirtualCluster.of(1).register(Trip.class, refunds));
    client.pauseType("Trip");
    var _ = client.with(StartOptions.DEFAULT.withTimeout(ofMinutes(1))).start(Trip::run, "w");
    client.signal("w", "go", "request", "\"now\"");
    elapse(ofSeconds(15));
    assertThat(cluster.describe("w").activities().getFirst().brief()).endsWith("signal never");
    client.cancel("w", "no longer needed");
    cluster.advance(ofHours(3));
    assertThat(cluster.describe("w").activities().getFirst().brief()).endsWith("step refund");
    assertThat(refunds).isEmpty();

    client.resumeType("Trip");
    elapse(ofSeconds(2));
    assertThat(refunds).hasSize(1);
    assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPauseDoesNotCountTowardRunTimeouts(boolean everyNode) {
    order =
        type(
            ORDER,
            (context, signal) -> {
              context.sleep(ofMinutes(20));
              return charge(context).call()
                  + (signal.isEmpty() ? "" : context.receive(signal, String.class));
            });
    cluster =
        VirtualCluster.of(3)
            .owners(everyNode ? Owners.EVERY_NODE : Owners.LEADER)
            .register(order)
            .open();
    client = cluster.client();
    StartOptions hour = StartOptions.DEFAULT.withTimeout(ofHours(1));
    client.start(order, "held", "", hour);
    client.start(order, "before", "never", hour);
    cluster.advance(ofMinutes(10));
    client.pauseType(ORDER);
    cluster.advance(ofHours(1));
    client.start(order, "during", "never", hour);
    cluster.restartAll();
    cluster.advance(ofHours(1));
    client.resumeType(ORDER);

    cluster.advance(ofMinutes(48));
    assertCompleted(List.of("held"));
    assertThat(statuses("before", "during")).containsOnly(RunStatus.RUNNING);
    cluster.advance(ofMinutes(4));
    assertThat(statuses("before", "during"))
        .containsExactly(RunStatus.TIMED_OUT, RunStatus.RUNNING);
    cluster.advance(ofMinutes(10));
    assertThat(statuses("during")).containsOnly(RunStatus.TIMED_OUT);
  }

  private List<RunStatus> statuses(String... ids) {
    return Stream.of(ids).map(id -> cluster.describe(id).summary().status()).toList();
  }

  @Test
  void theLongestTypeNameCanBePausedAndItsQueueIsHidden() {
    String name = "t".repeat(128);
    order = type(name, (context, _) -> charge(context).call());
    open(VirtualCluster.of(1).register(order));
    client.pauseType(name);
    var _ = start(1);
    elapse(ofSeconds(1));

    assertThat(client.pausedTypes()).extracting(PausedType::type).containsExactly(name);
    assertThat(client.queues().list()).extracting(queue -> queue.name()).containsExactly("bank");
    assertThatThrownBy(() -> client.queues().resume(PauseQueues.nameOf(name)))
        .hasMessageContaining("reserved");
    assertThat(calls).isEmpty();
  }

  @Test
  void aMistypedTypeOrAnInvalidRateChangesNothing() {
    open((context, _) -> charge(context).call());
    client.pauseType(ORDER);

    assertThatThrownBy(() -> client.pauseType("oder"))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("no node has workflow type oder");
    assertThatThrownBy(() -> client.resumeType("oder")).hasMessageContaining("type oder");
    assertThatThrownBy(() -> client.resumeType(ORDER, -1, ofSeconds(1)))
        .hasMessageContaining("rate");
    assertThatThrownBy(() -> client.resumeType(ORDER, 1, Duration.ZERO))
        .hasMessageContaining("period");
    client.resumeType("other");
    assertThat(client.pausedTypes()).singleElement().matches(type -> !type.isResuming());
  }
}
