package io.raftoral.examples.payments;

import static io.raftoral.examples.payments.PaymentServer.Fault.LOST_REPLY;
import static io.raftoral.examples.payments.PaymentServer.Fault.RATE_LIMITED;
import static io.raftoral.examples.payments.PaymentServer.Fault.STORED_500_WITHOUT_EFFECT;
import static io.raftoral.examples.payments.PaymentServer.Fault.STORED_500_WITH_EFFECT;
import static io.raftoral.examples.payments.PaymentServer.Fault.UNAVAILABLE;
import static io.raftoral.examples.payments.PaymentServer.Operation.CANCEL;
import static io.raftoral.examples.payments.PaymentServer.Operation.CONFIRM;
import static io.raftoral.examples.payments.PaymentServer.Operation.CREATE;
import static io.raftoral.examples.payments.PaymentServer.Operation.REFUND;
import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static io.raftoral.workflow.RunStatus.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.payments.PaymentServer.Fault;
import io.raftoral.examples.payments.PaymentServer.Operation;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedTypedRun;
import io.raftoral.workflow.RunStatus;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the workflow in virtual time, with real HTTP requests to the payment server. */
class CheckoutTest {
  private static final String ID = "order-42";
  private static final String PAYMENT = "pi_1";
  private static final int CENTS = 1999;

  // Without faults, the confirmation is in flight from 0.2 s to 2.2 s, and the run ends at 4.2 s.
  private static final Duration DURING_CONFIRMATION = Duration.ofSeconds(1);
  private static final Duration AFTER_CONFIRMATION = Duration.ofSeconds(3);

  @AutoClose private final PaymentServer server = new PaymentServer();
  private final PaymentLedger ledger = server.ledger;
  private final SimulatedPayments payments = new SimulatedPayments(server);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(CardCheckout.class, payments).build();

  @ParameterizedTest
  @CsvSource({"注文, 1", "'a b&c=d', 1", "注文, 40"})
  void anyWorkflowIdMakesAValidKey(String part, int times) {
    String id = part.repeat(times);

    assertPaid(cluster.start(CardCheckout::run, id, new Order(id, CENTS, "card")));
  }

  @ParameterizedTest
  @CsvSource({
    "CREATE, LOST_REPLY",
    "CREATE, UNAVAILABLE",
    "CREATE, RATE_LIMITED",
    "CREATE, UNAUTHORIZED",
    "READ, UNAVAILABLE",
    "CONFIRM, LOST_REPLY",
    "CONFIRM, UNAVAILABLE",
    "CONFIRM, STORED_500_WITH_EFFECT"
  })
  void aTemporaryFaultChargesOnce(Operation operation, Fault fault) {
    server.inject(operation, fault, fault);

    assertPaid(start("card"));
  }

  @Test
  void aRateLimitDelaysTheRetryAsRequested() {
    server.inject(CONFIRM, RATE_LIMITED);
    var run = start("card");

    cluster.advance(PaymentServer.RETRY_AFTER);
    assertThat(server.responses(CONFIRM)).containsExactly(429);

    assertPaid(run);
  }

  @Test
  void anOutageOfThreeHoursChargesOnce() {
    server.inject(CONFIRM, Collections.nCopies(29, UNAVAILABLE).toArray(Fault[]::new));
    var run = start("card");

    cluster.advance(Duration.ofHours(3));
    assertThat(run.query(CardCheckout::status)).isEqualTo("UNPAID");

    assertPaid(run);
  }

  @Test
  void anInvalidAmountFailsWithoutARetry() {
    var run = cluster.start(CardCheckout::run, ID, new Order("42", -5, "card"));

    assertUnpaid(run, FAILED);
    assertThat(server.responses(CREATE)).containsExactly(400);
    assertThat(run.describe().failureMessage()).contains("amount_too_small");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeclinedCardFailsWithoutAnotherConfirmation(boolean losesReply) {
    if (losesReply) server.inject(CONFIRM, LOST_REPLY);
    var run = start("declined");

    assertUnpaid(run, FAILED);
    assertThat(run.describe().failureType()).endsWith("PaymentRejectedException");
    assertThat(server.responses(CONFIRM)).containsExactly(402);
    assertThat(ledger.statuses()).containsExactly("canceled");
  }

  @Test
  void aPaymentThatRequiresActionIsNotPaid() {
    assertUnpaid(start("3ds"), FAILED);
    assertThat(server.responses(CONFIRM)).containsExactly(200);
    assertThat(ledger.statuses()).containsExactly("canceled");
  }

  @Test
  void aProcessingPaymentIsPaidOnlyOnceItHasSucceeded() {
    var run = start("debit");
    // Four business days, around a weekend and two holidays.
    cluster.advance(Duration.ofDays(8));
    assertThat(run.query(CardCheckout::status)).isEqualTo("UNPAID");

    ledger.settle(PAYMENT, "succeeded");

    assertPaid(run);
    assertThat(cluster.client().warnings(ID, run.describe().summary().run())).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"succeeded", "requires_payment_method"})
  void aCancellationWaitsForAProcessingPayment(String result) {
    var run = startAndCancel("debit", AFTER_CONFIRMATION);
    cluster.advance(Duration.ofDays(3));
    assertThat(run.describe().activities().getLast().brief())
        .isEqualTo("its cancellation waits for step confirm");

    ledger.settle(PAYMENT, result);

    assertUnpaid(run, result.equals("succeeded") ? CANCELLED : FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT1S", "PT3S"})
  void aCancellationDuringOrAfterTheConfirmationRefundsIt(Duration delay) {
    assertUnpaid(startAndCancel("card", delay), CANCELLED);
    assertThat(server.responses(REFUND)).containsExactly(200);
  }

  @Test
  void aCancellationWaitsForAConfirmationThatArrivesLate() {
    payments.confirmLatency = Duration.ofMinutes(1);

    assertUnpaid(startAndCancel("card", DURING_CONFIRMATION), CANCELLED);

    assertThat(server.responses(CANCEL)).isEmpty();
    assertThat(server.responses(REFUND)).containsExactly(200);
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST_REPLY", "UNAVAILABLE", "STORED_500_WITH_EFFECT"})
  void aCancellationWaitsForTheAnswerToAConfirmation(Fault fault) {
    server.inject(CONFIRM, fault);

    assertUnpaid(startAndCancel("card", DURING_CONFIRMATION), CANCELLED);

    assertThat(server.responses(REFUND)).containsExactly(200);
  }

  @Test
  void aConfirmationByHandBetweenTheReadAndTheCancelRequestIsRefunded() {
    server.before(CANCEL, () -> ledger.confirm(PAYMENT));

    assertUnpaid(startAndCancel("card", Duration.ofMillis(50)), CANCELLED);

    assertThat(server.responses(CANCEL)).containsExactly(400);
    assertThat(server.responses(REFUND)).containsExactly(200);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "STORED_500_WITHOUT_EFFECT")
  void aRefundIsSafeToRepeat(Fault fault) {
    server.inject(REFUND, fault);

    assertUnpaid(startAndCancel("card", AFTER_CONFIRMATION), CANCELLED);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "STORED_500_WITHOUT_EFFECT")
  void cancellingAPaymentIsSafeToRepeat(Fault fault) {
    server.inject(CANCEL, fault);

    assertUnpaid(start("declined"), FAILED);
    assertThat(ledger.statuses()).containsExactly("canceled");
  }

  @ParameterizedTest
  @ValueSource(ints = {500, CENTS})
  void aRefundBySupportIsNeitherRepeatedNorTakenForAFullOne(int cents) {
    server.before(Operation.LIST_REFUNDS, () -> ledger.refund(PAYMENT, cents));

    assertUnpaid(startAndCancel("card", AFTER_CONFIRMATION), CANCELLED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"pending", "failed"})
  void aRunStaysOpenUntilARefundHasSucceeded(String status) {
    ledger.setRefundStatus(status);
    var run = startAndCancel("card", AFTER_CONFIRMATION);
    cluster.advance(Duration.ofDays(2));
    assertThat(run.query(CardCheckout::status)).isEqualTo("PAID");

    ledger.setRefundStatus("succeeded");

    assertUnpaid(run, CANCELLED);
  }

  @Test
  void aConfirmationWithAStoredErrorWaitsForAnOperatorWhoCanFailIt() {
    server.inject(CONFIRM, STORED_500_WITHOUT_EFFECT);
    var run = start("card");
    assertWaitsForOperator("confirm");
    assertThat(server.responses(CONFIRM)).hasSize(30).containsOnly(500);

    cluster.client().failStep(ID, "confirm");

    assertUnpaid(run, FAILED);
    assertThat(ledger.statuses()).containsExactly("canceled");
  }

  @Test
  void anOperatorCanCompleteAConfirmationThatWasMadeByHand() {
    server.inject(CONFIRM, STORED_500_WITHOUT_EFFECT);
    var run = start("card");
    assertWaitsForOperator("confirm");

    ledger.confirm(PAYMENT);
    cluster.client().completeStep(ID, "confirm", null);

    assertPaid(run);
  }

  @Test
  void aRefundWithAStoredErrorWaitsForAnOperatorWhoRefundsByHand() {
    server.inject(REFUND, STORED_500_WITHOUT_EFFECT);
    var run = startAndCancel("card", AFTER_CONFIRMATION);
    assertWaitsForOperator("cancelOrRefund");
    assertThat(run.query(CardCheckout::status)).isEqualTo("PAID");

    ledger.refund(PAYMENT, CENTS);
    cluster.client().retryStep(ID, "cancelOrRefund");

    assertUnpaid(run, CANCELLED);
  }

  @Test
  void aCreationWithAStoredErrorWaitsForAnOperatorWhoSuppliesThePaymentId() {
    server.inject(CREATE, STORED_500_WITH_EFFECT);
    var run = start("card");
    assertWaitsForOperator("create");

    cluster.client().completeStep(ID, "create", PAYMENT);

    assertPaid(run);
  }

  @Test
  void aParameterThatIsAddedAfterALostConfirmationChangesNothing() {
    server.inject(CONFIRM, LOST_REPLY);
    server.before(CONFIRM, () -> payments.addedParameter = "&off_session=true");

    assertPaid(start("card"));
  }

  @Test
  void aParameterThatIsAddedAfterALostCreationWaitsForAnOperator() {
    server.inject(CREATE, LOST_REPLY);
    server.before(CREATE, () -> payments.addedParameter = "&description=book");
    var run = start("card");
    assertWaitsForOperator("create");
    assertThat(server.responses(CREATE)).startsWith(200, 400).endsWith(400);
    assertThat(ledger.chargedCents()).isZero();

    payments.addedParameter = "";
    cluster.client().retryStep(ID, "create");

    assertPaid(run);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT0.05S", "PT1S"})
  void aCrashDuringTheCreationOrTheConfirmationChargesOnce(Duration delay) {
    var run = start("card");
    cluster.advance(delay);

    cluster.killOwner(ID);

    assertPaid(run);
  }

  private SimulatedTypedRun<CardCheckout, String> start(String paymentMethod) {
    server.clock = cluster::now;
    return cluster.start(CardCheckout::run, ID, new Order("42", CENTS, paymentMethod));
  }

  private SimulatedTypedRun<CardCheckout, String> startAndCancel(
      String paymentMethod, Duration delay) {
    var run = start(paymentMethod);
    cluster.advance(delay);
    run.cancel("not needed");
    return run;
  }

  private void assertWaitsForOperator(String step) {
    cluster.advance(Duration.ofHours(5));
    assertThat(cluster.describe(ID).activities())
        .first()
        .satisfies(activity -> {
          assertThat(activity.kind() + " " + activity.name()).isEqualTo("retry " + step);
          assertThat(activity.until()).isNull();
        });
  }

  private void assertPaid(SimulatedTypedRun<CardCheckout, String> run) {
    assertThat(Runs.end(run::result)).isEqualTo(COMPLETED);
    assertThat(run.query(CardCheckout::status)).isEqualTo("PAID");
    assertThat(ledger.statuses()).containsExactly("succeeded");
    assertThat(ledger.chargedCents()).isEqualTo(CENTS);
  }

  private void assertUnpaid(SimulatedTypedRun<CardCheckout, String> run, RunStatus end) {
    assertThat(Runs.end(run::result)).isEqualTo(end);
    assertThat(run.query(CardCheckout::status)).isEqualTo("UNPAID");
    assertThat(ledger.statuses()).doesNotContain("processing");
    assertThat(ledger.chargedCents()).isZero();
  }
}
