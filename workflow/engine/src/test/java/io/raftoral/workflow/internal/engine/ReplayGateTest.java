package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the replay check, in which a starting node replays the open runs before it takes work. A
 * run that fails to replay is a regression if another node, the witness, can replay it. A node with
 * a regression is gated: it takes no work. The canary is the first node to get a new build.
 *
 * <p>Time is virtual. Tests with the parameter {@code everyNode} run without and with {@code
 * Owners.EVERY_NODE}.
 */
class ReplayGateTest {
  private static final int RUNS = 18;

  /** Enough for a check, and less than the time after which an unresponsive witness is given up. */
  private static final long CHECK_MS = 3_000;

  private static final long WITNESS_LOST_MS = 12_000;

  /** The names of the builds that executed side effects, in order. */
  private final List<String> executingBuilds = new ArrayList<>();

  private final WorkflowType<String, String> old = order("old", () -> "charge");
  private final WorkflowType<String, String> compatible = order("compatible", () -> "charge");
  private final WorkflowType<String, String> incompatible = order("incompatible", () -> "debit");
  private final TestCluster cluster = TestCluster.unopened(3, config -> config, old);

  /**
   * Returns a workflow type that counts as a separate build, because it has its own fingerprint.
   */
  private WorkflowType<String, String> order(String build, Supplier<String> firstStep) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) -> {
          context
              .sideEffect(firstStep.get(), Boolean.class, _ -> executingBuilds.add(build))
              .withTimeout(Duration.ofMinutes(10))
              .call();
          return context.receive("paid", String.class);
        });
  }

  /** Starts the old build on all nodes, and leaves orders sleeping. */
  private void startWithSleepingOrders(boolean everyNode) {
    if (everyNode) {
      cluster.share();
    }
    cluster.fingerprints = System::identityHashCode;
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(CHECK_MS);
    IntStream.range(0, RUNS).forEach(i -> start("order-" + i));
    cluster.advance(30_000);
    assertThat(cluster.engine(3).status().asleepRuns()).isEqualTo(RUNS);
    executingBuilds.clear();
  }

  private void start(String id) {
    execute(new Request.Start("order", 0, id, "\"\"".getBytes(StandardCharsets.UTF_8)));
  }

  private void pay(String id) {
    execute(
        new Request.Signal(id, "pay", "paid", "\"yes\"".getBytes(StandardCharsets.UTF_8), false));
  }

  private void execute(Request.Command command) {
    WorkflowEngine leader = cluster.engine(cluster.leader());
    var owner = leader.ownership().owners().owner(leader.requests().ownerSlot(command));
    var response =
        cluster
            .engine(owner == null ? cluster.leader() : (int) owner.node())
            .requests()
            .execute(command);
    cluster.advance(10);
    assertThat(response).isCompleted();
  }

  private void restartWith(int node, ReplayCheck mode, WorkflowType<?, ?>... types) {
    cluster.crash(node);
    cluster.node(node).registered = List.of(types);
    cluster.node(node).replayCheck = mode;
    cluster.restart(node);
  }

  private void deploy(int node, WorkflowType<?, ?> type) {
    deploy(node, ReplayCheck.ENFORCE, type);
  }

  private void deploy(int node, ReplayCheck mode, WorkflowType<?, ?>... types) {
    restartWith(node, mode, types);
    if (cluster.leader() == 0) {
      cluster.elect(node % 3 + 1);
    }
    cluster.settle();
    cluster.announce(node);
    cluster.advance(CHECK_MS);
  }

  private BuildStatus build(int node) {
    return cluster.engine(node).replayGate().status();
  }

  private boolean isReady(int node) {
    return !cluster.engine(node).replayGate().withholdsReadiness();
  }

  private void assertGateOpen(int node) {
    assertThat(build(node).gated()).as("n%s is gated", node).isFalse();
    assertThat(isReady(node)).isTrue();
  }

  private void assertNewOrdersComplete() {
    for (int i = 0; i < 6; i++) {
      start("new-" + i);
      pay("new-" + i);
      cluster.advance(100);
      assertThat(cluster.describe(cluster.leader(), "new-" + i).summary().status())
          .isEqualTo(RunStatus.COMPLETED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIncompatibleCanaryFindsSleepingRunsAndGetsNoWork(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    deploy(3, incompatible);

    assertThat(build(3))
        .isEqualTo(
            new BuildStatus(
                build(3).id(), BuildStatus.FAILED, true, RUNS, RUNS, 0, RUNS, RUNS, List.of()));
    assertThat(isReady(3)).isFalse();
    assertThat(cluster.engine(3).healthChecks().problems())
        .singleElement()
        .satisfies(problem ->
            assertThat(problem.message())
                .contains("18 runs", "order-0", "debit", "accept-build n3"));
    assertNewOrdersComplete();
    assertThat(executingBuilds).containsOnly("old");
    assertThat(cluster.engine(3).status().share()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCheckExecutesNothingAndChangesNoRun(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    var before = cluster.describe(1, "order-0");
    deploy(3, incompatible);

    assertThat(executingBuilds).isEmpty();
    assertThat(cluster.describe(1, "order-0")).isEqualTo(before);
    assertThat(cluster.engine(3).status().asleepRuns()).isEqualTo(RUNS);
    assertThat(cluster.engine(3).status().divergences()).isZero();
    assertThat(cluster.node(3).blocked).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCompatibleBuildRollsThrough(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    for (int node = 3; node >= 1; node--) {
      deploy(node, compatible);
      assertGateOpen(node);
      assertThat(build(node).replayCheck()).isEqualTo(BuildStatus.PASSED);
      assertThat(build(node).checkedRuns()).isEqualTo(RUNS);
      assertThat(cluster.engine(node).healthChecks().problems()).isEmpty();
    }
    assertNewOrdersComplete();
  }

  @Test
  void reportModeFindsTheSameRegressionsButDoesNotGate() {
    startWithSleepingOrders(true);
    deploy(3, ReplayCheck.REPORT, incompatible);
    assertGateOpen(3);
    assertThat(build(3).regressions()).isEqualTo(RUNS);
    assertThat(cluster.engine(3).status().share()).isPositive();
  }

  @Test
  void aRemovedTypeIsARegression() {
    startWithSleepingOrders(false);
    deploy(3, ReplayCheck.ENFORCE);
    assertThat(build(3).regressions()).isEqualTo(RUNS);
  }

  @Test
  void aRestartWithTheSameBuildPasses() {
    startWithSleepingOrders(false);
    deploy(3, old);
    assertGateOpen(3);
    assertThat(build(3).replayCheck()).isEqualTo(BuildStatus.PASSED);
  }

  @Test
  void aGatedLeaderExecutesNothingAndTransfersLeadership() {
    startWithSleepingOrders(false);
    deploy(3, incompatible);
    cluster.elect(3);
    cluster.advance(500);

    assertThat(cluster.start("order", "during", "\"\"")).isCompletedExceptionally();
    assertThat(cluster.engine(3).status().share()).isZero();
    assertThat(cluster.node(3).group.transferredTo()).isEqualTo(1);
    cluster.elect(1);
    cluster.advance(100);
    start("during");
    assertThat(executingBuilds).containsExactly("old");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColdStartWithAnIncompatibleBuildReportsAndWorks(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    IntStream.rangeClosed(1, 3)
        .forEach(node -> restartWith(node, ReplayCheck.ENFORCE, incompatible));
    cluster.elect(2);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(CHECK_MS);

    IntStream.rangeClosed(1, 3).forEach(this::assertGateOpen);
    assertThat(build(2).blockedRuns()).isEqualTo(RUNS);
    assertNewOrdersComplete();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theGateOpensWhenTheLastOldNodeIsLost(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    deploy(3, incompatible);
    deploy(2, incompatible);
    cluster.crash(1);
    cluster.elect(2);
    cluster.advance(CHECK_MS);
    assertThat(build(2).gated()).as("gated during a short outage").isTrue();
    if (cluster.node(2).group.transferredTo() != 0) {
      // The transfer that began for the lost node has moved on to the next voter.
      cluster.elect(3);
    }

    cluster.advance(WITNESS_LOST_MS);
    assertGateOpen(2);
    assertGateOpen(3);
    assertNewOrdersComplete();
  }

  @Test
  void aColdStartWithoutTheOldNodeOpensTheGate() {
    startWithSleepingOrders(false);
    cluster.crash(1);
    restartWith(2, ReplayCheck.ENFORCE, incompatible);
    restartWith(3, ReplayCheck.ENFORCE, incompatible);
    cluster.elect(2);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(WITNESS_LOST_MS);
    assertGateOpen(2);
    assertNewOrdersComplete();
  }

  @Test
  void aCanaryWithoutALeaderDoesNotConcludeThatItHasPassed() {
    startWithSleepingOrders(false);
    deploy(3, incompatible);
    cluster.crash(1);
    cluster.crash(2);
    cluster.tellNoLeader(3);
    cluster.advance(10 * WITNESS_LOST_MS);
    assertThat(isReady(3)).isFalse();
  }

  @Test
  void aLearnerCannotGateTheVoters() {
    startWithSleepingOrders(false);
    cluster.configure(new ConfState(List.of(2L, 3L), List.of(1L), List.of(), List.of(), false));
    cluster.elect(2);
    deploy(3, incompatible);
    deploy(2, incompatible);
    cluster.advance(WITNESS_LOST_MS);
    assertGateOpen(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRollbackPassesAlthoughItCannotReplayNewerRuns(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    IntStream.rangeClosed(1, 3).forEach(node -> deploy(node, ReplayCheck.OFF, incompatible));
    start("newer");
    deploy(3, old);
    assertThat(build(3).regressions()).isEqualTo(1);
    assertGateOpen(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFixPassesAlthoughSomeRunsAreBrokenEverywhere(boolean everyNode) {
    startWithSleepingOrders(everyNode);
    IntStream.rangeClosed(1, 3).forEach(node -> deploy(node, ReplayCheck.OFF, incompatible));
    start("newer");
    deploy(3, order("fix", () -> "debit"));
    assertThat(build(3).blockedRuns()).isEqualTo(RUNS);
    assertThat(build(3).regressions()).isZero();
    assertGateOpen(3);
  }

  @Test
  void anAcceptedBuildPassesOnTheNextNodeToo() {
    startWithSleepingOrders(true);
    deploy(3, incompatible);
    cluster.engine(3).replayGate().accept();
    deploy(2, incompatible);
    for (int node : List.of(2, 3)) {
      assertGateOpen(node);
      assertThat(build(node).replayCheck()).isEqualTo(BuildStatus.ACCEPTED);
    }
  }

  /** An order that refunds its price if it is not paid. The price also stands for its code. */
  private WorkflowType<String, String> priced(int cents) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> executingBuilds.add("refund " + cents));
              ((ArgumentFingerprints.Recorder<Boolean>)
                      context.sideEffect("charge", Boolean.class, _ -> true))
                  .withArguments(_ -> ArgumentFingerprints.ofValue(cents, cents))
                  .withTimeout(Duration.ofMinutes(10))
                  .call();
              return context.receive("paid", String.class);
            }));
  }

  private void startWith(WorkflowType<String, String> type, boolean everyNode) {
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).registered = List.of(type));
    startWithSleepingOrders(everyNode);
  }

  private void acceptCharge() {
    var request = new Request.AcceptChange("order", "charge", "r");
    var response = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.advance(CHECK_MS);
    assertThat(response).isCompleted();
  }

  private RunStatus status(String id) {
    return cluster.describe(cluster.leader(), id).summary().status();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChangedPriceIsARegressionUntilItsStepIsAccepted(boolean everyNode) {
    startWith(priced(1_000), everyNode);
    WorkflowType<String, String> dear = priced(1_500);
    deploy(3, dear);
    assertThat(build(3).regressions()).isEqualTo(RUNS);
    assertThat(cluster.engine(3).replayGate().problem()).contains("accept-change order charge");

    acceptCharge();
    assertGateOpen(3);
    assertThat(build(3).replayCheck()).isEqualTo(BuildStatus.PASSED);
    IntStream.range(0, 6).forEach(i -> start("during-" + i));
    for (int node = 2; node >= 1; node--) {
      deploy(node, dear);
      assertGateOpen(node);
    }
    pay("order-0");
    cluster.advance(CHECK_MS);
    assertThat(status("order-0")).isEqualTo(RunStatus.COMPLETED);

    IntStream.range(0, 4).forEach(i -> start("later-" + i));
    deploy(3, priced(2_000));
    assertThat(build(3).regressions()).as("the acceptance covers no later run").isEqualTo(4);
  }

  @Test
  void withoutAWitnessAChangedPriceBlocksItsRunUntilItIsAccepted() {
    startWith(priced(1_000), false);
    WorkflowType<String, String> dear = priced(1_500);
    IntStream.rangeClosed(1, 3).forEach(node -> deploy(node, ReplayCheck.OFF, dear));
    pay("order-0");
    cluster.advance(CHECK_MS);
    assertThat(status("order-0")).isEqualTo(RunStatus.RUNNING);

    acceptCharge();
    assertThat(status("order-0")).isEqualTo(RunStatus.COMPLETED);
  }

  /** Each call is a task, given as its name and input, which no worker finishes. */
  private static WorkflowType<String, String> calling(String calls) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) -> {
          for (String call : calls.split(" ", -1)) {
            var task = TaskType.of(call.substring(0, 1), String.class, String.class);
            ((ArgumentFingerprints.Recorder<String>) context.task(task, call))
                .withArguments(_ -> ArgumentFingerprints.ofValue(calls.hashCode(), call))
                .withTimeout(Duration.ofHours(1))
                .call();
          }
          return "";
        });
  }

  @ParameterizedTest
  @CsvSource({"b1 a1, 1", "a2 a1, 1", "a1 b1, 0"})
  void aCallThatWouldTakeTheKeyOfOneInFlightIsARegression(String calls, int regressions) {
    WorkflowType<String, String> before = calling("a1");
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).registered = List.of(before));
    cluster.fingerprints = System::identityHashCode;
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(CHECK_MS);
    start("order");

    deploy(3, calling(calls));

    assertThat(build(3).regressions()).isEqualTo(regressions);
    assertThat(build(3).gated()).isEqualTo(regressions > 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenRunScan", "JournalReplays", "DefinitionCheck"})
  void anErrorRepeatsTheCheck(String failingClass) {
    startWithSleepingOrders(false);
    AtomicBoolean failed = new AtomicBoolean();
    cluster.node(3).storeWrapper =
        store ->
            (StateStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {StateStore.class},
                    (_, method, arguments) -> {
                      if (!failed.get() && isCalledBy(failingClass)) {
                        failed.set(true);
                        throw new OutOfMemoryError("planted");
                      }
                      return method.invoke(store, arguments);
                    });
    deploy(3, compatible);
    cluster.advance(2 * CHECK_MS);
    assertThat(failed).isTrue();
    assertGateOpen(3);
    assertThat(build(3).replayCheck()).isEqualTo(BuildStatus.PASSED);
    assertThat(build(3).checkedRuns()).isEqualTo(RUNS);
  }

  private static boolean isCalledBy(String className) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().contains(className)));
  }

  @Test
  void theGateOpensSomeTimeAfterTheRegressionsHaveFinished() {
    startWithSleepingOrders(false);
    deploy(3, incompatible);
    IntStream.range(0, RUNS).forEach(i -> pay("order-" + i));
    cluster.advance(WITNESS_LOST_MS);
    assertThat(build(3).gated()).isTrue();
    cluster.advance(30_000);
    assertGateOpen(3);
    assertThat(cluster.engine(3).healthChecks().problems()).isEmpty();
  }

  @Test
  void aReplayThatFailedOnlyBrieflyIsRepeated() {
    startWithSleepingOrders(false);
    AtomicBoolean down = new AtomicBoolean(true);
    deploy(3, order("flaky", () -> down.get() ? "unknown" : "charge"));
    assertThat(build(3).gated()).isTrue();
    down.set(false);
    cluster.advance(WITNESS_LOST_MS);
    assertGateOpen(3);
  }

  @Test
  void aLaterRegressionMovesWorkAwayWithoutRevokingReadiness() {
    startWithSleepingOrders(true);
    IntStream.range(0, RUNS).forEach(i -> pay("order-" + i));
    deploy(3, incompatible);
    assertGateOpen(3);
    assertThat(cluster.engine(3).status().share()).isPositive();

    IntStream.range(0, 6).forEach(i -> start("later-" + i));
    cluster.advance(2 * CHECK_MS);
    assertThat(build(3).gated()).isTrue();
    assertThat(isReady(3)).isTrue();
    assertThat(cluster.engine(3).status().share()).isZero();
  }

  @Test
  void aChangeOutsideTheBuildIdIsARegression() {
    startWithSleepingOrders(false);
    cluster.fingerprints = _ -> System.identityHashCode(old);

    deploy(3, incompatible);

    assertThat(build(3).id()).isEqualTo(build(1).id());
    assertThat(build(3).regressions()).isEqualTo(RUNS);
    assertThat(isReady(3)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCanaryThatLacksATypeDoesNotPreventItsStarts(boolean everyNode) {
    startWithSleepingOrders(everyNode);

    deploy(3, ReplayCheck.ENFORCE);

    assertNewOrdersComplete();
    assertThat(isReady(3)).isFalse();
  }

  @Test
  void aReplayThatNeverFinishesIsARegression() {
    startWithSleepingOrders(false);

    deploy(
        3,
        order(
            "stuck",
            () -> {
              cluster.runtime.park();
              return "charge";
            }));
    cluster.advance(40_000);
    IntStream.range(1, RUNS).forEach(i -> pay("order-" + i));
    cluster.advance(40_000);

    assertThat(isReady(3)).isFalse();
    assertThat(cluster.engine(3).replayGate().problem()).contains("may loop or block");
  }

  @Test
  void aRunThatIsSuspendedOnTheRunningBuildDoesNotStopItsFix() {
    startWithSleepingOrders(false);
    WorkflowType<String, String> buggy =
        WorkflowType.of(
                "locking",
                1,
                String.class,
                String.class,
                (context, _) -> {
                  context
                      .sideEffect("unlock", String.class, _ -> "")
                      .withTimeout(Duration.ofMinutes(10))
                      .call();
                  throw new NullPointerException();
                })
            .withSuspendOn(List.of(NullPointerException.class));
    IntStream.rangeClosed(1, 3).forEach(node -> deploy(node, ReplayCheck.OFF, old, buggy));
    cluster.submit("locking", "suspended", "\"\"");
    cluster.advance(100);

    deploy(
        3,
        ReplayCheck.ENFORCE,
        old,
        WorkflowType.of("locking", 1, String.class, String.class, (_, _) -> ""));

    assertThat(build(3).blockedRuns()).isEqualTo(1);
    assertGateOpen(3);
  }

  @Test
  void aBusyTypeGetsTheUnusedSampleShareOfOtherTypes() {
    startWithSleepingOrders(false);
    IntStream.range(0, 100).forEach(i -> cluster.submit("order", "more-" + i, "\"\""));
    cluster.advance(100);
    // With 200 types, an equal share would be 50 runs.
    WorkflowType<?, ?>[] types =
        Stream.concat(
                Stream.of(old),
                IntStream.range(1, 200)
                    .mapToObj(i ->
                        WorkflowType.of("idle-" + i, 1, String.class, String.class, old.code())))
            .toArray(WorkflowType<?, ?>[]::new);

    restartWith(3, ReplayCheck.ENFORCE, types);
    cluster.settle();
    cluster.announce(3);
    for (int step = 0; step < 1_000 && !isReady(3); step++) {
      cluster.advance(20);
    }

    assertGateOpen(3);
    assertThat(build(3).checkedRuns()).isEqualTo(RUNS + 100);
  }

  record Price(@Nullable Long cents) {}

  record RenamedPrice(@Nullable Long amount) {}

  /** A parent that waits for a signal before it reads its child's result. */
  private <T> WorkflowType<?, ?>[] withChild(Class<T> type, T result) {
    WorkflowType<String, T> child =
        WorkflowType.of("child", 1, String.class, type, (_, _) -> result);
    WorkflowType<String, String> parent =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, _) -> {
              var started = context.startChild(child, "child", "");
              return context.receive("go", String.class) + started.result();
            });
    return new WorkflowType<?, ?>[] {old, parent, child};
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChangedResultThatTheParentHasNotReadIsARegression(boolean renamed) {
    startWithSleepingOrders(false);
    var before = renamed ? withChild(Price.class, new Price(5L)) : withChild(Boolean.class, true);
    IntStream.rangeClosed(1, 3).forEach(node -> deploy(node, ReplayCheck.OFF, before));
    cluster.submit("parent", "parent", "\"\"");
    cluster.advance(100);

    deploy(
        3,
        ReplayCheck.ENFORCE,
        renamed
            ? withChild(RenamedPrice.class, new RenamedPrice(5L))
            : withChild(String.class, "yes"));

    assertThat(isReady(3)).isFalse();
    assertThat(cluster.engine(3).replayGate().problem())
        .contains("the result of child", renamed ? "cents" : "boolean");
  }

  private final class FaultyStore implements ObjectStore {
    final Map<String, byte[]> objects = new HashMap<>();
    String fault = "";

    Envelopes envelopes() {
      return Envelopes.NONE.withStore(PayloadStore.of(this).withThresholdBytes(1024));
    }

    @Override
    public void put(String name, byte[] content) {
      objects.put(name, content);
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
      if (fault.equals("fails")) {
        throw new IOException("the bucket is down");
      }
      while (fault.equals("hangs")) {
        cluster.runtime.park();
      }
      return Optional.ofNullable(objects.get(name));
    }

    @Override
    public List<String> list(String prefix, String after, int limit) {
      return List.of();
    }

    @Override
    public void delete(String name) {
      objects.remove(name);
    }
  }

  private FaultyStore startWithALargeOrder() {
    FaultyStore store = new FaultyStore();
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).envelopes = store.envelopes());
    startWithSleepingOrders(false);
    IntStream.range(0, RUNS).forEach(i -> pay("order-" + i));
    cluster.submit("order", "large", "\"" + "x".repeat(2_000) + "\"");
    cluster.advance(30_000);
    return store;
  }

  private void assertWaitsForTheStore() {
    cluster.advance(65_000);
    assertThat(build(3).replayCheck()).isEqualTo(BuildStatus.CHECKING);
    assertThat(isReady(3)).isFalse();
    assertThat(cluster.engine(3).replayGate().problem()).contains("waits for the payload store");
  }

  @ParameterizedTest
  @ValueSource(strings = {"compatible", "incompatible", "without the type"})
  @Tag("long")
  void theCheckOutlastsAnOutageOfThePayloadStore(String build) {
    FaultyStore store = startWithALargeOrder();
    store.fault = "fails";
    switch (build) {
      case "compatible" -> deploy(3, compatible);
      case "incompatible" -> deploy(3, incompatible);
      // Only the witnesses need the store.
      default -> deploy(3, ReplayCheck.ENFORCE);
    }
    assertWaitsForTheStore();

    store.fault = "";
    cluster.advance(WITNESS_LOST_MS);
    boolean passes = build.equals("compatible");
    assertThat(build(3).replayCheck()).isEqualTo(passes ? BuildStatus.PASSED : BuildStatus.FAILED);
    assertThat(build(3).inconclusiveRuns()).isZero();
    assertThat(isReady(3)).isEqualTo(passes);
  }

  @Test
  void anExceptionThatQuotesAnOutageIsARegression() {
    startWithSleepingOrders(false);
    Supplier<String> bug =
        () -> {
          throw new IllegalStateException(
              "a value cannot be read from the payload store: s3 is unavailable: timeout");
        };
    deploy(3, order("throwing", bug).withSuspendOn(List.of(IllegalStateException.class)));

    assertThat(build(3).replayCheck()).isEqualTo(BuildStatus.FAILED);
  }

  @Test
  void aPayloadStoreThatHangsKeepsTheGateClosedUntilTheBuildIsAccepted() {
    startWithALargeOrder().fault = "hangs";
    deploy(3, compatible);
    assertWaitsForTheStore();

    cluster.engine(3).replayGate().accept();
    cluster.advance(100);
    assertGateOpen(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingOrWrongPayloadStoreIsARegression(boolean hasStore) {
    var _ = startWithALargeOrder();
    cluster.node(3).envelopes = hasStore ? new FaultyStore().envelopes() : Envelopes.NONE;

    deploy(3, compatible);

    assertThat(build(3).regressions()).isOne();
    assertThat(isReady(3)).isFalse();
  }
}
