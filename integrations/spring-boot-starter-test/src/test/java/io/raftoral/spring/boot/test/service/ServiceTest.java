package io.raftoral.spring.boot.test.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.spring.boot.test.service.Service.Checkout;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** Runs the first example of docs/spring.md. */
@SpringBootTest
@AutoConfigureRaftoral
class ServiceTest {
  @Autowired private RaftoralClient client;

  @Test
  void theWorkflowChargesThroughTheBean() {
    String order = "o-1";
    String receipt = client.start(Service.Checkout::run, "order-42", order).result();
    assertThat(receipt).isEqualTo("receipt of o-1");
  }

  @Test
  void aDeclinedCardFailsTheRunAtOnce() {
    assertThatThrownBy(() -> client.start(Checkout::run, "declined", "declined").result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("CardDeclinedException");
  }

  @Test
  void aLeaderCrashDuringTheChargeDoesNotChargeTwice() {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Checkout.class, bank)
        .run(cluster -> {
          cluster.killLeader(EffectMoment.DURING, "charge");
          cluster.start(Checkout::run, "order-42", "o-1").result();
          assertThat(bank.ordersByKey.values()).containsExactly("o-1");
        });
  }

  @Test
  void aCancellationAfterALostReplyLeavesNoChargeWithoutAReceipt() {
    checkCancellation(FaultPlan.parse("seed 1; lose-reply at call 1.1"));
  }

  @Test
  void aCancelledOrderHasOneChargeAndItsReceiptUnderFaults() {
    LongStream.range(0, 15).mapToObj(FaultPlan::fromSeed).forEach(ServiceTest::checkCancellation);
  }

  private static void checkCancellation(FaultPlan faults) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Checkout.class, bank)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "order-42", "o-1");
          cluster.advance(Duration.ofSeconds(1));
          try {
            run.cancel("the customer has left");
          } catch (RefusedException tooLate) {
            assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
          }
          assertThat(run.result()).isEqualTo("receipt of o-1");
          assertThat(bank.ordersByKey.values()).containsExactly("o-1");
        });
  }
}
