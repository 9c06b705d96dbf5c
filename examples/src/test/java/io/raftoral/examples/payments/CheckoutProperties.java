package io.raftoral.examples.payments;

import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static io.raftoral.workflow.RunStatus.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RunStatus;
import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * Calls the payment server under fault plans. The plan also chooses when a run is cancelled, which
 * may be after its end.
 */
@PropertyDefaults(tries = 15, shrinking = ShrinkingMode.FULL)
class CheckoutProperties {
  private static final Order ORDER = new Order("42", 1999, "card");

  @Property(seed = "1")
  @Tag("long")
  void anOrderIsChargedOnceOrNotAtAll(@ForAll FaultPlan faults) {
    try (PaymentServer server = new PaymentServer()) {
      VirtualCluster.of(3)
          .register(CardCheckout.class, new SimulatedPayments(server))
          .faults(faults.with("outage", "downtime"))
          .run(cluster -> {
            var run = cluster.start(CardCheckout::run, "order-42", ORDER);
            cluster.advanceUpTo(Duration.ofSeconds(8));
            Runs.sendAfter(cluster, 0, () -> run.cancel("not needed"));

            assertConsistent(Runs.end(run::result), run.query(CardCheckout::status), server);
          });
    }
  }

  @Property(seed = "1")
  @Tag("long")
  void anOrderOfThePlainApiIsChargedOnceOrNotAtAll(@ForAll FaultPlan faults) {
    try (PaymentServer server = new PaymentServer()) {
      var type = PlainCheckout.type(new SimulatedPayments(server));
      VirtualCluster.of(3)
          .register(type)
          .faults(faults.with("outage", "downtime"))
          .run(cluster -> {
            var run = cluster.start(type, "order-42", ORDER);
            cluster.advanceUpTo(Duration.ofSeconds(8));
            Runs.sendAfter(cluster, 0, () -> run.cancel("not needed"));

            RunStatus end = Runs.end(run::result);
            String json = run.describe().variables().getOrDefault("status", "UNPAID");
            assertConsistent(end, json.replace("\"", ""), server);
          });
    }
  }

  @Property(seed = "1")
  void aDeclinedCardFailsTheRunAndCancelsItsPayment(@ForAll FaultPlan faults) {
    try (PaymentServer server = new PaymentServer()) {
      VirtualCluster.of(3)
          .register(CardCheckout.class, new SimulatedPayments(server))
          .faults(faults.with("outage", "downtime"))
          .run(cluster -> {
            var run = cluster.start(CardCheckout::run, "order-42", new Order("42", 99, "declined"));

            assertThat(Runs.end(run::result)).isEqualTo(FAILED);
            assertThat(server.ledger.statuses()).containsExactly("canceled");
          });
    }
  }

  private static void assertConsistent(RunStatus end, String status, PaymentServer server) {
    assertThat(end).isIn(COMPLETED, CANCELLED);
    assertThat(server.ledger.chargedCents()).isEqualTo(end == COMPLETED ? 1999 : 0);
    assertThat(server.ledger.statuses()).hasSizeLessThan(2);
    assertThat(status).isEqualTo(end == COMPLETED ? "PAID" : "UNPAID");
  }
}
