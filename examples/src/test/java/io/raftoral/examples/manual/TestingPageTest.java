package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.manual.Bank.Order;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.TestEffect;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the examples of docs/testing.md that do not use {@code Checkout}. */
class TestingPageTest {
  @DistributedWorkflow
  static class Loyalty {
    public void run() {
      Workflow.await(() -> false);
    }
  }

  private final Order order = new Order("ann", "visa");
  private final Bank bank = new Bank();

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Loyalty.class).build();

  @Test
  void aLaterRequestEndsAnEndlessRun() {
    cluster
        .everyStepOf(Loyalty::run, "ann")
        .withRequestsAfter(
            Duration.ofDays(90), client -> client.find(Loyalty.class, "ann").cancel("over"))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void aRepeatedSideEffectChargesOnce() {
    var payments = new AnnotationsPage.Payments(bank);
    TestEffect effect = TestEffect.of("order-42");
    effect.run(() -> payments.charge(order));
    effect.run(() -> payments.charge(order));
    assertThat(bank.bookedAccounts()).hasSize(1);
  }
}
