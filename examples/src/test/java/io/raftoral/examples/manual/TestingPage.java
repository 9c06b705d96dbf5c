package io.raftoral.examples.manual;

import static io.raftoral.examples.manual.ReminderTest.REMINDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The examples of docs/testing.md. */
abstract class TestingPage {
  interface Bank {
    List<String> charges();
  }

  @DistributedWorkflow(name = "Shipping", edition = 2)
  static class CheckoutBefore {
    public String run(String order) {
      return "sent";
    }
  }

  @DistributedWorkflow(name = "Shipping", version = 2, edition = 2)
  static class Checkout {
    public String run(String order) {
      return "sent";
    }
  }

  @DistributedWorkflow(edition = 2)
  static class Loyalty {
    public void run() {
      Workflow.await(() -> false);
    }
  }

  static final WorkflowType<String, String> CHECKOUT =
      WorkflowType.of(
              "checkout",
              1,
              String.class,
              String.class,
              (context, order) ->
                  context.sideEffect("charge", String.class, effect -> "receipt-1").call())
          .withEdition(2);

  private final String order = "a teapot";
  private final Bank bank;

  TestingPage(Bank bank) {
    this.bank = bank;
  }

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(CHECKOUT).build();

  @ParameterizedTest
  @EnumSource(EffectMoment.class)
  void chargesOnceDespiteALeaderCrash(EffectMoment moment) {
    cluster.killLeader(moment, "charge");
    assertThat(cluster.start(CHECKOUT, "order-42", order).result()).isEqualTo("receipt-1");
    assertThat(bank.charges()).hasSize(1);
  }

  void everyStep() {
    cluster
        .everyStepOf(Checkout::run, "order-42", order)
        .withCheck(run -> assertThat(bank.charges()).hasSize(1))
        .survives(Disaster.LEADER_CRASH);
  }

  void laterRequests() {
    cluster
        .everyStepOf(Loyalty::run, "ann")
        .withRequestsAfter(
            Duration.ofDays(90), client -> client.find(Loyalty.class, "ann").cancel("over"))
        .survives(Disaster.LEADER_CRASH);
  }

  void deploy() {
    var run = cluster.start(CheckoutBefore::run, "order-42", order);
    cluster.advance(Duration.ofDays(1));
    cluster.deploy(Checkout.class, bank);
    assertThat(run.result()).isEqualTo("sent");
  }

  void rollBack() {
    cluster.deployTo(List.of("n1"), Checkout.class, bank);
    var during = cluster.start(Checkout::run, "order-43", order);
    cluster.rollBack();
    assertThat(during.result()).isEqualTo("sent");
  }

  void withoutJUnit() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(REMINDER).open()) {
      SimulatedRun<String> run = cluster.start(REMINDER, "r1", "milk");
      cluster.killLeader();
      assertThat(run.result()).isEqualTo("remember: milk");
    }
  }
}
