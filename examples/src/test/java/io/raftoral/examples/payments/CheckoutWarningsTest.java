package io.raftoral.examples.payments;

import static io.raftoral.examples.payments.PaymentServer.Fault.LOST_REPLY;
import static io.raftoral.examples.payments.PaymentServer.Operation.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cancelled checkout needs attention only if it may have left something at the provider. */
class CheckoutWarningsTest {
  @AutoClose private final PaymentServer server = new PaymentServer();
  private final SimulatedPayments payments = new SimulatedPayments(server);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(CardCheckout.class, payments).build();

  /** Cancels during the creation, the read, the confirmation and the timer. */
  @ParameterizedTest
  @ValueSource(ints = {0, 50, 150, 1_000, 3_000})
  void noCancellationWithoutAFaultNeedsAttention(int delayMs) {
    assertThat(warningsAfterCancelling("card", delayMs)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"declined", "3ds"})
  void aCancellationDuringARejectionNeedsNoAttention(String paymentMethod) {
    assertThat(warningsAfterCancelling(paymentMethod, 1_000)).isEmpty();
  }

  @Test
  void aCancellationWhileThePaymentIsProcessingNeedsNoAttention() {
    var run = cluster.start(CardCheckout::run, "order-42", new Order("42", 1999, "debit"));
    cluster.advance(Duration.ofHours(1));
    run.cancel("not needed");
    cluster.advance(Duration.ofDays(2));

    server.ledger.settle("pi_1", "succeeded");

    assertThat(Runs.end(run::result)).isEqualTo(RunStatus.CANCELLED);
    assertThat(warnings()).isEmpty();
  }

  @Test
  void aLateConfirmationNeedsNoAttention() {
    payments.confirmLatency = Duration.ofMinutes(1);

    assertThat(warningsAfterCancelling("card", 1_000)).isEmpty();
  }

  @Test
  void aCreationWithoutAReplyIsResolvedAndCancelled() {
    server.inject(CREATE, LOST_REPLY);

    assertThat(warningsAfterCancelling("card", 500)).isEmpty();
    assertThat(server.ledger.statuses()).containsExactly("canceled");
  }

  private List<RunWarning> warningsAfterCancelling(String paymentMethod, int delayMs) {
    var run = cluster.start(CardCheckout::run, "order-42", new Order("42", 1999, paymentMethod));
    cluster.advance(Duration.ofMillis(delayMs));
    run.cancel("not needed");

    assertThat(Runs.end(run::result)).isIn(RunStatus.CANCELLED, RunStatus.FAILED);
    assertThat(server.ledger.chargedCents()).isZero();
    return warnings();
  }

  private List<RunWarning> warnings() {
    return cluster.client().warnings("order-42", cluster.describe("order-42").summary().run());
  }
}
