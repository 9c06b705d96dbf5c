package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests crashing the leader at each {@link EffectMoment} of a side effect. */
class EffectCrashesTest {
  /** Which node charged, and under which key. */
  private record Charge(String node, String key) {}

  private final List<Charge> charges = new ArrayList<>();

  private final WorkflowType<Integer, String> payment =
      WorkflowType.of(
          "paying",
          1,
          Integer.class,
          String.class,
          (context, cents) -> {
            String receipt =
                context
                    .<String>sideEffect(
                        "charge",
                        String.class,
                        effect -> {
                          charges.add(new Charge(effect.node(), effect.operationKey()));
                          return "paid by " + effect.node();
                        })
                    .withTimeout(Duration.ofHours(1))
                    .call();
            context.replicated("receipt", String.class, receipt);
            return receipt;
          });

  private final WorkflowType<Integer, String> atMostOncePayment =
      WorkflowType.of(
          "once",
          1,
          Integer.class,
          String.class,
          (context, cents) -> {
            try {
              return context
                  .<String>sideEffect(
                      "charge",
                      String.class,
                      effect -> {
                        charges.add(new Charge(effect.node(), effect.operationKey()));
                        return "paid";
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call();
            } catch (OutcomeUnknownException unknown) {
              return "unknown";
            }
          });

  @DistributedWorkflow(name = "shop", version = 1)
  static class Shop {
    String buy(String what) {
      return order(what);
    }

    @SideEffect(timeout = "1h")
    String order(String what) {
      return what + " ordered";
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(payment, atMostOncePayment).register(Shop.class).build();

  @Test
  void aCrashBeforeTheEffectMakesNoExternalCall() {
    String firstLeader = cluster.leader();
    cluster.killLeader(EffectMoment.BEFORE, "charge");
    assertThat(cluster.start(payment, "p", 5).result()).isNotEqualTo("paid by " + firstLeader);
    assertThat(charges).hasSize(1);
  }

  @Test
  void aCrashDuringTheEffectLosesItsOutcome() {
    String firstLeader = cluster.leader();
    cluster.killLeader(EffectMoment.DURING, "charge");
    assertThat(cluster.start(payment, "p", 5).result()).isNotEqualTo("paid by " + firstLeader);
    assertThat(charges).hasSize(2);
    assertThat(charges.getFirst().node()).isEqualTo(firstLeader);
    assertThat(charges.getFirst().key()).isEqualTo(charges.getLast().key());
  }

  @Test
  void aCrashAfterTheEffectKeepsItsOutcome() {
    String firstLeader = cluster.leader();
    cluster.killLeader(EffectMoment.AFTER, "charge");
    assertThat(cluster.start(payment, "p", 5).result()).isEqualTo("paid by " + firstLeader);
    assertThat(charges).hasSize(1);
    assertThat(cluster.leader()).isNotEqualTo(firstLeader);
  }

  @Test
  void outcomeOfAnEffectThatRunsAtMostOnceIsUnknownUnlessItWasRecorded() {
    for (EffectMoment moment : EffectMoment.values()) {
      charges.clear();
      cluster.killLeader(moment, "charge");
      assertThat(cluster.start(atMostOncePayment, "once-" + moment, 5).result())
          .isEqualTo(moment == EffectMoment.AFTER ? "paid" : "unknown");
      assertThat(charges).hasSize(moment == EffectMoment.BEFORE ? 0 : 1);
    }
  }

  @Test
  void successiveLeadersCanBeCrashed() {
    for (EffectMoment moment : EffectMoment.values()) {
      cluster.killLeader(moment, "charge");
    }
    assertThat(cluster.start(payment, "p", 5).result())
        .isEqualTo("paid by " + charges.getLast().node());
    assertThat(charges).hasSize(2);
  }

  @Test
  void effectsOfWorkflowClassesHaveTheirMethodsNames() {
    cluster.killLeader(EffectMoment.DURING, "order");
    assertThat(cluster.client().start(Shop::buy, "s", "tea").result()).isEqualTo("tea ordered");
  }

  @Test
  void anExpectedEffectThatNeverRunsFailsTheTest() {
    SimulatedCluster other = SimulatedCluster.of(1).register(payment).build().open();
    other.killLeader(EffectMoment.BEFORE, "chrage");
    other.start(payment, "p", 5).result();
    assertThatThrownBy(other::close)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("BEFORE effect chrage");
  }
}
