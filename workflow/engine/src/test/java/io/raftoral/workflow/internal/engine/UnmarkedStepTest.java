package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests recovery from a deployment that added a step without a version marker. Once the code guards
 * the step with {@code nextEffectIs}, runs finish whether or not their journal contains the step.
 */
class UnmarkedStepTest {
  private final List<String> effectCalls = new ArrayList<>();

  private Effect<Boolean> effect(WorkflowContext context, String name) {
    return context
        .sideEffect(name, Boolean.class, call -> effectCalls.add(call.workflowId() + " " + name))
        .withTimeout(Duration.ofMinutes(10));
  }

  /**
   * Returns the workflow. It has a signal handler, so that an at-most-once effect is recorded in a
   * separate branch.
   */
  private WorkflowType<String, String> order(
      Delivery delivery, Consumer<WorkflowContext> beforeCharge) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) -> {
          context.onSignal("note", String.class, note -> {});
          context.receive("pay", String.class);
          beforeCharge.accept(context);
          effect(context, "charge").withDelivery(delivery).call();
          return context.receive("ship", String.class);
        });
  }

  private void screenUnlessCharged(WorkflowContext context) {
    if (!context.nextEffectIs("charge")) {
      effect(context, "screen").call();
    }
  }

  @ParameterizedTest
  @EnumSource
  void runsWithAndWithoutTheStepFinish(OwnersMode owners) {
    for (Delivery delivery : Delivery.values()) {
      effectCalls.clear();
      DeployedCluster cluster = new DeployedCluster(owners, order(delivery, context -> {}));
      cluster.startAll("''");
      cluster.signal("a", "pay", "''");
      cluster.deploy(order(delivery, context -> effect(context, "screen").call()));
      cluster.signal("b", "pay", "''");
      cluster.signal("a", "note", "''");
      assertThat(cluster.problems("a")).isNotEmpty();

      cluster.deploy(order(delivery, this::screenUnlessCharged));
      IDS.subList(2, 6).forEach(id -> cluster.signal(id, "pay", "''"));
      cluster.signalAll("ship", "'shipped'");
      cluster.assertAllCompleted("'shipped'");
      assertThat(effectCalls)
          .startsWith("a charge", "b screen", "b charge", "c screen", "c charge")
          .hasSize(11);
      assertThat(cluster.describe("c").divergences()).isEmpty();
    }
  }

  @Test
  void aShadowWaitsForTheOwnersChoice() {
    WorkflowType<String, String> older = order(Delivery.AT_LEAST_ONCE, context -> {});
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, older);
    cluster.deployTo(2, order(Delivery.AT_LEAST_ONCE, this::screenUnlessCharged));
    cluster.deployTo(1, older);
    cluster.start("a", "''");
    cluster.signal("a", "pay", "''");
    cluster.signal("a", "ship", "'shipped'");
    assertThat(effectCalls).containsExactly("a charge");
    cluster.assertNeverBlocked();
  }

  /** The end of a handler that has not waited names the main branch. */
  @Test
  @Tag("long")
  void aHandlerThatEndedDuringTheStepDoesNotHideIt() {
    World[] bank = new World[1];
    AtomicBoolean repaired = new AtomicBoolean();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.onSignal("note", String.class, _ -> context.commit());
              if (repaired.get() && !context.nextEffectIs("charge")) {
                effect(context, "screen").withTimeout(Duration.ofMinutes(1)).call();
              }
              context
                  .sideEffect(
                      "charge",
                      String.class,
                      call -> {
                        bank[0].call(call);
                        return "charged";
                      })
                  .withTimeout(Duration.ofMinutes(1))
                  .call();
              return context.receive("ship", String.class);
            });
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, type);
    bank[0] = cluster.three.world;
    bank[0].block();
    cluster.start("a", "''");
    cluster.signal("a", "note", "''");
    bank[0].unblock();
    cluster.three.settle();
    repaired.set(true);
    cluster.deploy(type);
    cluster.signal("a", "ship", "'shipped'");

    assertThat(cluster.problems("a")).isEmpty();
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(effectCalls).isEmpty();
    assertThat(bank[0].calls()).hasSize(1);
  }

  @Test
  @Tag("long")
  void anAtMostOnceEffectInFlightIsNotRepeated() {
    World[] bank = new World[1];
    AtomicBoolean repaired = new AtomicBoolean();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              if (repaired.get()) {
                screenUnlessCharged(context);
              }
              return context
                  .sideEffect(
                      "charge",
                      String.class,
                      call -> {
                        bank[0].call(call);
                        return "charged";
                      })
                  .withTimeout(Duration.ofMinutes(10))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call();
            });
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, type);
    bank[0] = cluster.three.world;
    bank[0].block();
    cluster.start("a", "''");
    repaired.set(true);
    cluster.deploy(type);
    assertThat(bank[0].calls()).hasSize(1);
    assertThat(cluster.describe("a").failureType()).endsWith("OutcomeUnknownException");
  }
}
