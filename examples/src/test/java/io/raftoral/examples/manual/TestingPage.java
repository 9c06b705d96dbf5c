package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The examples of docs/testing.md. */
abstract class TestingPage {
  interface Bank {}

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

  private final String order = "a teapot";
  private final Bank bank;

  TestingPage(Bank bank) {
    this.bank = bank;
  }

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(CheckoutBefore.class).build();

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
}
