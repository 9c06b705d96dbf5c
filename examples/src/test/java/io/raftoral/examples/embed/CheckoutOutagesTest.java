package io.raftoral.examples.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the service's workflow against a slow and failing payment provider. */
class CheckoutOutagesTest {
  private final Order order = new Order("42", 1999);
  private final SlowPayments payments = new SlowPayments();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Checkout.class, payments)
          .reset(payments.charges::clear)
          .build();

  @Test
  @Tag("long")
  void aCancellationAtAnyStepLeavesNoCharge() {
    cluster
        .everyStepOf(Checkout::run, "order-42", order)
        .withCheck(run ->
            assertThat(payments.charges)
                .hasSize(run.summary().status() == RunStatus.COMPLETED ? 1 : 0))
        .survivesCancellation();
  }

  @ParameterizedTest
  @CsvSource({"PT0.5S, false", "PT2S, true", "PT3H, false"})
  void anOutageOfUpToThreeHoursChargesOnce(Duration outage, boolean losesReplies) {
    payments.chargesFail = !losesReplies;
    payments.losesReplies = losesReplies;
    var run = cluster.start(Checkout::run, "order-42", order);
    cluster.advance(outage);
    assertThat(run.query(Checkout::status)).isEqualTo("NEW");

    payments.chargesFail = false;
    payments.losesReplies = false;

    assertThat(run.result()).isEqualTo("receipt");
    assertThat(payments.charges).hasSize(1);
  }

  @Test
  void aCancellationDuringTheChargeLeavesNoChargeThoughTheRefundFailsOnce() {
    payments.refundsFail = true;
    var run = cluster.start(Checkout::run, "order-42", order);
    cluster.advance(Duration.ofMillis(500));
    cluster.client().cancel("order-42", "changed my mind");
    cluster.advance(Duration.ofMillis(1_500));
    assertThat(payments.charges).hasSize(1);

    payments.refundsFail = false;
    cluster.advance(Duration.ofSeconds(5));

    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(run.query(Checkout::status)).isEqualTo("CANCELLED");
    assertThat(payments.charges).isEmpty();
  }

  @Test
  void repliesThatAreLostBeyondTheRetriesChargeOnce() {
    payments.losesReplies = true;
    var run = cluster.start(Checkout::run, "order-42", order);
    cluster.advance(Duration.ofHours(5));
    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.RUNNING);

    payments.losesReplies = false;
    cluster.client().retryStep("order-42", "charge");

    assertThat(run.result()).isEqualTo("receipt");
    assertThat(payments.charges).hasSize(1);
  }

  @Test
  void aTimedOutRunIsRefundedAfterALongOutage() {
    payments.refundsFail = true;
    cluster
        .client()
        .with(StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(1)))
        .start(Checkout::run, "order-42", order);
    cluster.advance(Duration.ofMinutes(80));
    assertThat(payments.charges).hasSize(1);

    payments.refundsFail = false;
    cluster.advance(Duration.ofMinutes(11));

    assertThat(cluster.client().describe("order-42").summary().status())
        .isEqualTo(RunStatus.TIMED_OUT);
    assertThat(payments.charges).isEmpty();
  }

  @Test
  void aDeclinedCardFailsTheRunWithoutWaitingForAnOperator() {
    payments.declines = true;
    var run = cluster.start(Checkout::run, "order-42", order);

    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("declined");
    assertThat(run.query(Checkout::status)).isEqualTo("DECLINED");
  }

  private static final class SlowPayments implements Payments {
    final Set<String> charges = new HashSet<>();
    boolean chargesFail;
    boolean declines;
    boolean losesReplies;
    boolean refundsFail;

    @Override
    public String charge(Order order, String idempotencyKey) {
      if (chargesFail) throw new IllegalStateException("HTTP 503");
      if (declines) throw new CardDeclinedException("declined");
      SimulatedCall call = SimulatedCall.taking(Duration.ofMillis(1_500));
      (losesReplies ? call.withLostReply() : call).run(() -> charges.add(idempotencyKey));
      return "receipt";
    }

    @Override
    public void refundIfCharged(Order order, String key) {
      if (refundsFail) throw new IllegalStateException("HTTP 503");
      charges.clear();
    }
  }
}
