package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static io.raftoral.workflow.internal.engine.DeployedCluster.build;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that harmless changes to workflow code, such as an added field or a new timeout, block no
 * open run. If the same differences occur without a deployment, they are reported as
 * non-determinism.
 */
class ToleratedChangesTest {
  private final List<String> effectCalls = new ArrayList<>();

  /**
   * Returns one build of the workflow. {@link DeployedCluster} treats each lambda as different
   * code.
   */
  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("order", 1, String.class, String.class, code);
  }

  private static String ship(WorkflowContext context) {
    return context.receive("ship", String.class);
  }

  /**
   * Opens half of the runs with each build, so that both the rollout and the rollback replay
   * journal entries that the other build wrote.
   */
  private static DeployedCluster rollOutAndBack(
      OwnersMode owners, WorkflowType<?, ?> older, WorkflowType<?, ?> newer) {
    DeployedCluster cluster = new DeployedCluster(owners, older);
    IDS.subList(0, 3).forEach(id -> cluster.start(id, "''"));
    cluster.deployTo(1, newer);
    cluster.start(IDS.get(3), "''");
    cluster.deployTo(2, newer);
    cluster.deployTo(3, newer);
    IDS.subList(4, 6).forEach(id -> cluster.start(id, "''"));
    cluster.signal(IDS.getFirst(), "ship", "'shipped'");
    cluster.deploy(older);
    IDS.subList(1, 6).forEach(id -> cluster.signal(id, "ship", "'shipped'"));
    return cluster;
  }

  @DistributedWorkflow
  static class Configured {
    private final String sender;

    Configured(String sender) {
      this.sender = sender;
    }

    public String run(String input) {
      mail(sender);
      return Workflow.receive("ship", String.class);
    }

    @SideEffect(timeout = "10m")
    void mail(String from) {}
  }

  @ParameterizedTest
  @EnumSource
  void aChangedArgumentIsReportedAndTheRunContinues(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners, build(Configured.class, "old@shop"), build(Configured.class, "new@shop"));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNeverBlocked();
    assertThat(cluster.describe("a").divergences())
        .isNotEmpty()
        .allSatisfy(each -> assertThat(each.problem().message()).contains("argument"));
  }

  record Cart(String customer, Map<String, Integer> items) {}

  record CartWithPoints(String customer, Map<String, Integer> items, int points) {}

  record RenamedCart(String buyer, Map<String, Integer> items) {}

  private static <T> String assign(WorkflowContext context, Class<T> type, T value) {
    context.replicated("cart", type, value).set(value);
    return ship(context);
  }

  private static final WorkflowType<String, String> CART =
      type((context, input) -> assign(context, Cart.class, new Cart("c", Map.of("tea", 1))));

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aFieldAddedToAReplicatedRecordIsTolerated(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners,
            CART,
            type((context, input) ->
                assign(
                    context, CartWithPoints.class, new CartWithPoints("c", Map.of("tea", 1), 5))));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
    assertThat(cluster.three.engine(3).status().toleratedDifferences()).isPositive();
  }

  private static void assertBlocks(WorkflowType<?, ?> newer) {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, CART);
    cluster.startAll("''");
    cluster.deploy(newer);
    cluster.signalAll("ship", "''");
    cluster.assertAllBlocked("diverged at journal position 1");
  }

  @Test
  void aMissingMapKeyBlocks() {
    assertBlocks(
        type((context, input) ->
            assign(context, Cart.class, new Cart("c", Map.of("tea", 1, "milk", 1)))));
  }

  @Test
  void aRenamedFieldOrADifferentValueBlocksTheRun() {
    assertBlocks(
        type((context, input) ->
            assign(context, RenamedCart.class, new RenamedCart("c", Map.of("tea", 1)))));
    assertBlocks(
        type((context, input) ->
            assign(context, CartWithPoints.class, new CartWithPoints("d", Map.of("tea", 1), 5))));
  }

  private static <T> String startChild(
      WorkflowContext context, WorkflowType<T, String> child, T input) {
    return context.startChild(child, context.workflowId() + "-child", input).result()
        + ship(context);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aFieldAddedToAChildInputIsTolerated(OwnersMode owners) {
    WorkflowType<Cart, String> oldChild =
        WorkflowType.of("child", 1, Cart.class, String.class, (context, cart) -> cart.customer());
    WorkflowType<CartWithPoints, String> newChild =
        WorkflowType.of(
            "child", 1, CartWithPoints.class, String.class, (context, cart) -> cart.customer());
    WorkflowType<?, ?> older =
        type((context, input) -> startChild(context, oldChild, new Cart("c", Map.of())));
    DeployedCluster cluster = new DeployedCluster(owners, older, oldChild);
    IDS.subList(0, 3).forEach(id -> cluster.start(id, "''"));
    cluster.deploy(
        type((context, input) ->
            startChild(context, newChild, new CartWithPoints("c", Map.of(), 5))),
        newChild);
    IDS.subList(3, 6).forEach(id -> cluster.start(id, "''"));
    cluster.deploy(older, oldChild);
    cluster.signalAll("ship", "''");
    cluster.assertAllCompleted("'c'");
    cluster.assertNoAlert();
  }

  private static <T> String load(WorkflowContext context, Class<T> type, T value) {
    context.sideEffect("load", type, call -> value).withTimeout(Duration.ofMinutes(10)).call();
    return ship(context);
  }

  @ParameterizedTest
  @EnumSource
  void aFieldAddedToAnEffectResultIsTolerated(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners,
            type((context, input) -> load(context, Cart.class, new Cart("c", Map.of()))),
            type((context, input) ->
                load(context, CartWithPoints.class, new CartWithPoints("c", Map.of(), 5))));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
  }

  private static String awaitShipment(WorkflowContext context, long minutes) {
    return context.receive("ship", String.class, Duration.ofMinutes(minutes)).orElse("expired");
  }

  @ParameterizedTest
  @EnumSource
  void aChangedTimeoutIsTolerated(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners,
            type((context, input) -> awaitShipment(context, 3)),
            type((context, input) -> awaitShipment(context, 5)));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
  }

  @ParameterizedTest
  @EnumSource
  void theRecordedDeadlineStands(OwnersMode owners) {
    DeployedCluster cluster =
        new DeployedCluster(owners, type((context, input) -> awaitShipment(context, 1)));
    cluster.startAll("''");
    cluster.deploy(type((context, input) -> awaitShipment(context, 5)));
    cluster.start("young", "''");
    cluster.three.advance(50_000);
    cluster.assertAllCompleted("'expired'");
    assertThat(cluster.describe("young").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  /**
   * Calls an effect that always fails. The sleep in the catch block looks like a backoff in the
   * journal.
   */
  private String callFailingEffect(
      WorkflowContext context, int attempts, long backoffMs, long totalMs) {
    try {
      context
          .sideEffect(
              "call",
              String.class,
              call -> {
                effectCalls.add(call.workflowId());
                throw new IllegalStateException("down");
              })
          .withRetry(RetryPolicy.exponential(attempts, Duration.ofMillis(backoffMs)))
          .withTotalTimeout(Duration.ofMillis(totalMs))
          .call();
    } catch (SideEffectFailedException expected) {
      context.sleep(Duration.ofMillis(10));
    }
    return ship(context);
  }

  @ParameterizedTest
  @EnumSource
  void aNewRetryPolicyDoesNotChangeRecordedRetries(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners,
            type((context, input) -> callFailingEffect(context, 2, 10, 60_000)),
            type((context, input) -> callFailingEffect(context, 4, 20, 60_000)));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
    assertThat(effectCalls).filteredOn("a"::equals).hasSize(2);
    assertThat(effectCalls).filteredOn("f"::equals).hasSize(4);
  }

  @ParameterizedTest
  @EnumSource
  void aChangedTotalTimeoutIsTolerated(OwnersMode owners) {
    DeployedCluster cluster =
        rollOutAndBack(
            owners,
            type((context, input) -> callFailingEffect(context, 3, 100, 250)),
            type((context, input) -> callFailingEffect(context, 3, 100, 60_000)));
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
    assertThat(effectCalls).filteredOn("a"::equals).hasSize(2);
    assertThat(effectCalls).filteredOn("f"::equals).hasSize(3);
  }

  @ParameterizedTest
  @EnumSource
  void laterAttemptsFollowTheNewPolicy(OwnersMode owners) {
    DeployedCluster cluster =
        new DeployedCluster(
            owners, type((context, input) -> callFailingEffect(context, 2, 30_000, 600_000)));
    cluster.start("a", "''");
    cluster.deploy(type((context, input) -> callFailingEffect(context, 4, 10, 600_000)));
    assertThat(effectCalls).hasSize(1);
    cluster.three.advance(20_000);
    assertThat(effectCalls).hasSize(4);
  }

  private static void assertReported(OwnersMode owners, WorkflowType<?, ?> type, String expected) {
    DeployedCluster cluster = new DeployedCluster(owners, type);
    cluster.start("a", "''");
    cluster.signal("a", "ship", "'shipped'");
    cluster.assertNeverBlocked();
    assertThat(cluster.describe("a").result()).isEqualTo("\"shipped\"");
    assertThat(cluster.describe("a").divergences())
        .hasSize(2)
        .allSatisfy(each ->
            assertThat(each.problem().message())
                .contains(expected, "not deterministic", "ToleratedChangesTest.java:"));
  }

  @ParameterizedTest
  @EnumSource
  void aNonDeterministicDurationIsReported(OwnersMode owners) {
    AtomicInteger replicas = new AtomicInteger();
    assertReported(
        owners,
        type((context, input) -> awaitShipment(context, replicas.incrementAndGet())),
        "timer-set of");
  }

  @ParameterizedTest
  @EnumSource
  void aNonDeterministicRetryPolicyIsReported(OwnersMode owners) {
    AtomicInteger replicas = new AtomicInteger();
    assertReported(
        owners,
        type((context, input) -> callFailingEffect(context, 2, replicas.incrementAndGet(), 60_000)),
        "a retry of effect call");
  }

  @ParameterizedTest
  @EnumSource
  void nonDeterminismInADeployedBuildIsReported(OwnersMode owners) {
    AtomicInteger replicas = new AtomicInteger();
    DeployedCluster cluster =
        new DeployedCluster(owners, type((context, input) -> awaitShipment(context, 100)));
    cluster.start("old", "''");
    cluster.deploy(type((context, input) -> awaitShipment(context, replicas.incrementAndGet())));
    cluster.start("young", "''");
    assertThat(cluster.describe("old").divergences()).isEmpty();
    assertThat(cluster.describe("young").divergences()).hasSize(2);
  }

  @DistributedWorkflow(name = "Configured")
  static class Reworded {
    public String run(String input) {
      mail("support@shop");
      return Workflow.receive("ship", String.class);
    }

    @SideEffect(timeout = "10m")
    void mail(String from) {}
  }

  @ParameterizedTest
  @EnumSource
  void anAcceptedArgumentRaisesNoAlert(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, build(Configured.class, "old@shop"));
    IDS.subList(0, 3).forEach(id -> cluster.start(id, "''"));
    // The first acceptance covers the existing runs, and the second those of the rollout.
    cluster.acceptChange("mail");
    cluster.deployTo(1, build(Reworded.class));
    cluster.acceptChange("mail");
    cluster.start(IDS.get(3), "''");
    cluster.deployTo(2, build(Reworded.class));
    cluster.deployTo(3, build(Reworded.class));
    IDS.subList(4, 6).forEach(id -> cluster.start(id, "''"));
    cluster.signalAll("ship", "'shipped'");
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
  }
}
