package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs 20 five-step orders per second while one node cannot reach the database. The seed selects
 * that node; {@code -Dretries.seeds=N} runs more seeds, with more orders.
 */
@SuppressWarnings("NullAway.Init")
class RetryElsewhereTest {
  private static final int SEEDS = Integer.getInteger("retries.seeds", 1);
  private static final int ORDERS = SEEDS == 1 ? 40 : 360;
  private static final long NANOS_PER_MS = 1_000_000;

  private final List<Attempt> attempts = new ArrayList<>();
  private final List<String> ids = new ArrayList<>();
  private RestorableCluster cluster;
  private int sick;
  private WorkflowType<String, String> order;
  private long initialVersion;
  private long startMs;

  // The scenario.
  private Predicate<EffectContext> fails = this::isOnSickNode;
  private UnaryOperator<Effect<String>> options = effect -> effect;
  private String runsOn = WorkflowType.EVERY_NODE;
  private long backoffMs = 1_000;
  private int maxEffectMs;
  private int nodesWithSwitch = 3;
  private boolean applyStalls = true;

  private record Attempt(EffectContext call, long startMs) {}

  static LongStream seeds() {
    return LongStream.rangeClosed(1, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void ordersSurviveWhenEffectsTakeTime(long seed) {
    maxEffectMs = 600;
    start(seed).place(ORDERS);

    assertThat(failedOrders()).isZero();
    assertThat(retries()).isNotEmpty();
    assertNoAttemptRanTwice();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void retriesWithoutABackoffWaitForTwoBatchesPerSecond(long seed) {
    backoffMs = 0;
    applyStalls = false;
    start(seed).place(ORDERS);

    assertThat(failedOrders()).isZero();
    assertThat(retries()).isNotEmpty().noneMatch(this::isOnSickNode);
    // Rebalancing may add a change.
    assertThat(tableChanges()).isBetween(1L, 2 + (nowMs() - startMs) / 500);
  }

  /** An owner that stalls while it applies one batch can be too late for the next. */
  @ParameterizedTest
  @MethodSource("seeds")
  void aRetryStaysOnAStallingOwnerOnlyAfterWaitingOneSecond(long seed) {
    backoffMs = 0;
    start(seed).place(ORDERS);

    assertThat(failedOrders()).isZero();
    assertThat(retries()).isNotEmpty();
    assertThat(attempts)
        .filteredOn(each -> each.call.attempt() > 1 && isOnSickNode(each.call))
        .allMatch(retry -> retry.startMs - previousAttempt(retry).startMs > 900);
    assertThat(tableChanges()).isBetween(1L, 2 + (nowMs() - startMs) / 500);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void atMostOnceEffectsMoveWithoutAnUnknownOutcome(long seed) {
    backoffMs = 0;
    maxEffectMs = 50;
    options =
        effect ->
            effect
                .withDelivery(Delivery.AT_MOST_ONCE)
                .withRetry(policy().notExecutedOn(List.of(ConnectException.class)));
    start(seed).place(ORDERS / 2);

    assertThat(failedOrders()).isZero();
    assertThat(retries()).isNotEmpty();
    assertNoAttemptRanTwice();
  }

  /** With only 16 slots, almost every move causes rebalancing. */
  @ParameterizedTest
  @MethodSource("seeds")
  void rebalancingReturnsNoRetry(long seed) {
    // A retry may stay on a node that stalls, which another test covers.
    applyStalls = false;
    runsOn = WorkflowType.SOME_NODES;
    start(seed).place(ORDERS);

    long failed = failedOrders();
    assertThat(retries()).as("returned retries").isNotEmpty().noneMatch(this::isOnSickNode);
    assertThat(failed).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void noSlotMovesWhileAnotherEffectRunsInIt(long seed) {
    runsOn = WorkflowType.SOME_NODES;
    maxEffectMs = 1_000;
    start(seed).place(ORDERS);

    var _ = failedOrders();
    assertThat(tableChanges()).isPositive();
    assertNoAttemptRanTwice();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aRetryThatCannotMoveWaitsOneSecond(long seed) {
    failInBusySlot(seed);

    assertThat(failedOrders()).isOne();
    assertThat(retryDelaysMs()).hasSize(2).allMatch(ms -> ms > 900 && ms < 1_200);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void waitingForAMoveDoesNotUseUpTheTotalTimeout(long seed) {
    options = effect -> effect.withTotalTimeout(Duration.ofMillis(1_900));
    failInBusySlot(seed);

    assertThat(failedOrders()).isOne();
    assertThat(retries()).hasSize(2);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aCancellationEndsTheWaitForAMove(long seed) {
    String id = failInBusySlot(seed);
    cluster.run(200);
    cluster.client.handle(id).cancel("withdrawn");
    cluster.run(300);

    assertThat(status(id)).isEqualTo(RunStatus.CANCELLED);
    assertThat(retries()).isEmpty();
  }

  /** If the only healthy node stalled after the crash, retries would run on the sick node. */
  @ParameterizedTest
  @MethodSource("seeds")
  void ordersSurviveTheCrashOfARecipient(long seed) {
    applyStalls = false;
    start(seed).place(ORDERS / 2);
    cluster.control.kill(1 + sick % 3);
    place(ORDERS / 2);

    assertThat(failedOrders()).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anOutageForAllStopsMovingSlots(long seed) {
    fails = _ -> true;
    start(seed).place(30);
    long changes = tableChanges();
    place(ORDERS / 2);

    assertThat(failedOrders()).isEqualTo(ids.size());
    assertThat(tableChanges()).isEqualTo(changes);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aSecondFailureMovesAlthoughOtherCallsSucceed(long seed) {
    fails = call -> isOnSickNode(call) && call.workflowId().hashCode() % 3 == 0;
    start(seed).place(ORDERS);

    // A succeeding run may keep the slot of a failing one busy.
    assertThat(100 * failedOrders()).isLessThan(ORDERS);
    assertThat(retries()).anyMatch(call -> call.attempt() == 2 && isOnSickNode(call));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nothingMovesUntilEveryMemberHasTheSwitch(long seed) {
    nodesWithSwitch = 2;
    start(seed).place(20);

    assertThat(failedOrders()).isPositive();
    assertThat(tableChanges()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"1, 1000", "2, 70000"})
  void anOperatorsRetryLeavesTheOnlyNodeThatIsStillBroken(long seed, long pauseMs) {
    backoffMs = 0;
    applyStalls = false;
    options = Effect::thenWait;
    fails = _ -> true;
    start(seed).place(1);
    cluster.run(6_000);
    String id = ids.getFirst();
    sick = cluster.control.ownerOf(id);
    fails = this::isOnSickNode;
    for (int peer : List.of(1 + sick % 3, 1 + (sick + 1) % 3)) {
      cluster.client.start(
          order, firstId("new-", each -> cluster.control.ownerOf(each) == peer), "");
    }
    cluster.run(pauseMs);
    int earlier = attempts.size();
    cluster.client.retryStep(id, "");
    cluster.run(6_000);

    assertThat(isOnSickNode(attempts.get(earlier).call)).isFalse();

    assertThat(status(id)).isEqualTo(RunStatus.COMPLETED);
    assertNoAttemptRanTwice();
  }

  @ParameterizedTest
  @CsvSource({"1, 100", "2, 40000"})
  void aFailedRunMovesBeforeItsStepIsRetried(long seed, long pauseMs) {
    String id = failOnlyAttempt(seed);
    // The longer pause outlasts the statistics of an idle effect.
    cluster.run(pauseMs);
    assertThat(tableChanges()).isZero();
    cluster.client.retryStep(id, "");

    assertThat(failedOrders()).isZero();
    assertNoAttemptRanTwice();
    assertThat(attempts.get(1).call.operationKey())
        .isEqualTo(attempts.getFirst().call.operationKey());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFailedRunIsRetriedOnItsOwnerOnceThatHasRecovered(long seed) {
    String id = failOnlyAttempt(seed);
    fails = _ -> false;
    cluster.client.start(order, firstId("new-", each -> cluster.control.ownerOf(each) == sick), "");
    cluster.run(1_000);
    cluster.client.retryStep(id, "");

    assertThat(failedOrders()).isZero();
    assertThat(tableChanges()).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFailedRunThatCannotMoveIsStillRetried(long seed) {
    options = effect -> effect.withRetry(RetryPolicy.NONE);
    String id = failInBusySlot(seed);
    cluster.run(1_000);
    fails = _ -> false;
    cluster.client.retryStep(id, "");

    assertThat(failedOrders()).isZero();
    assertThat(attempts).allMatch(each -> isOnSickNode(each.call));
  }

  private String failOnlyAttempt(long seed) {
    applyStalls = false;
    options = effect -> effect.withRetry(RetryPolicy.NONE);
    start(seed);
    ids.add(firstId("order-", each -> cluster.control.ownerOf(each) == sick));
    cluster.client.start(order, ids.getFirst(), "");
    assertThat(failedOrders()).isOne();
    return ids.getFirst();
  }

  /** Starts an order on the sick node, in a slot where another run has a long effect. */
  private String failInBusySlot(long seed) {
    backoffMs = 0;
    start(seed);
    String id = firstId("order-", each -> cluster.control.ownerOf(each) == sick);
    String neighbour =
        firstId("long-", each -> OwnerTable.hashSlot(each) == OwnerTable.hashSlot(id));
    cluster.client.start(longType(), neighbour, "");
    cluster.run(200);
    cluster.client.start(order, id, "");
    ids.add(id);
    return id;
  }

  private static String firstId(String prefix, Predicate<String> wanted) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + i)
        .filter(wanted)
        .findFirst()
        .orElseThrow();
  }

  private static WorkflowType<String, String> longType() {
    return WorkflowType.of(
        "long",
        1,
        String.class,
        String.class,
        (context, _) ->
            context
                .sideEffect("export", String.class, _ -> work(4_000))
                .withTimeout(Duration.ofHours(1))
                .call());
  }

  private WorkflowType<String, String> orderType(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, item) -> {
              for (int step = 1; step <= 5; step++) {
                Effect<String> effect =
                    context
                        .sideEffect("step" + step, String.class, call -> query(call, random))
                        .withTimeout(Duration.ofHours(1));
                options.apply(effect.withRetry(policy())).call();
              }
              return item;
            })
        .withRunsOn(runsOn);
  }

  private RetryPolicy policy() {
    return RetryPolicy.exponential(3, Duration.ofMillis(backoffMs));
  }

  private String query(EffectContext call, SplittableRandom random)
      throws ConnectException, InterruptedException {
    attempts.add(new Attempt(call, nowMs()));
    String result = work(random.nextInt(maxEffectMs + 1));
    if (fails.test(call)) {
      throw new ConnectException("the database is unreachable");
    }
    return result;
  }

  private static String work(long ms) throws InterruptedException {
    Objects.requireNonNull(SimRuntime.ofEffect()).sleep(ms * NANOS_PER_MS);
    return "done";
  }

  private RetryElsewhereTest start(long seed) {
    sick = 1 + (int) (seed % 3);
    order = orderType(seed);
    Profile profile = applyStalls ? Profile.SWARM : Profile.SLOW;
    cluster = new RestorableCluster(seed, profile, true, order, longType()).start();
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).setAvoidSlowNodes(node <= nodesWithSwitch);
      cluster.engine(node).startProbes();
      cluster.announce(node);
    }
    cluster.run(1_000);
    Ownership ownership = cluster.engine(sick).ownership();
    cluster.await(
        "the first probes",
        () -> ownership.owners().owners().stream().allMatch(ownership::isEligibleOwner));
    initialVersion = tableChanges();
    startMs = nowMs();
    return this;
  }

  private void place(int count) {
    long firstMs = nowMs();
    for (int i = 1; i <= count; i++) {
      ids.add("order-" + ids.size());
      cluster.client.start(order, ids.getLast(), "book");
      cluster.run(firstMs + 50L * i - nowMs());
    }
  }

  /** Waits for all runs to end. */
  private long failedOrders() {
    cluster.await(
        "the end of all runs", () -> cluster.engine(cluster.leader()).status().openRuns() == 0);
    return ids.stream().filter(id -> status(id) != RunStatus.COMPLETED).count();
  }

  private RunStatus status(String id) {
    return Objects.requireNonNull(cluster.engine(cluster.leader()).views().describe(id))
        .summary()
        .status();
  }

  private void assertNoAttemptRanTwice() {
    assertThat(attempts.stream().map(each -> each.call.attemptKey()))
        .as("repeated attempts")
        .doesNotHaveDuplicates();
  }

  private List<EffectContext> retries() {
    return attempts.stream().map(Attempt::call).filter(call -> call.attempt() > 1).toList();
  }

  private Attempt previousAttempt(Attempt retry) {
    return attempts.stream()
        .filter(each -> each.call.operationKey().equals(retry.call.operationKey()))
        .filter(each -> each.call.attempt() == retry.call.attempt() - 1)
        .findFirst()
        .orElseThrow();
  }

  private LongStream retryDelaysMs() {
    return IntStream.range(1, attempts.size())
        .mapToLong(i -> attempts.get(i).startMs - attempts.get(i - 1).startMs);
  }

  private boolean isOnSickNode(EffectContext call) {
    return call.node().equals("n" + sick);
  }

  private long tableChanges() {
    return cluster.engine(cluster.leader()).ownership().owners().version() - initialVersion;
  }

  private long nowMs() {
    return cluster.control.nowNanos() / NANOS_PER_MS;
  }
}
