package io.raftoral.cli.storm;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.storm.PaymentService.Payment;
import io.raftoral.cli.storm.SaleAudit.Lowered;
import io.raftoral.workflow.QueueLimits;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the audit that checks the payment service's log against the queue's guarantees. */
class SaleAuditTest {
  private static final long MS = 1_000_000;
  private static final QueueLimits LIMITS =
      QueueLimits.atMost(2).withRate(10, Duration.ofSeconds(1)).withBurst(1);
  private static final Lowered LOWERED = new Lowered(1, 1_000 * MS, 2_000 * MS);

  /** A payment under the lowered limit. */
  private static final Payment WHILE_LOWERED = payment(0, 1, 1_500, 1_600);

  /** Concurrent payments of two more customers, which show that the limit was restored. */
  private static final List<Payment> AFTERWARDS =
      List.of(
          payment(2, 0, 3_000, 3_100),
          payment(3, 0, 3_050, 3_150),
          payment(2, 1, 3_200, 3_300),
          payment(3, 1, 3_300, 3_400));

  private static Payment payment(int customer, int number, long fromMs, long toMs) {
    return new Payment(SaleAudit.id(customer, number), 1, fromMs * MS, toMs * MS);
  }

  /** Returns a payment that the order's new owner repeats with a higher fencing token. */
  private static Payment repeated(int customer, int number, long fromMs, long toMs) {
    return new Payment(SaleAudit.id(customer, number), 2, fromMs * MS, toMs * MS);
  }

  private static List<String> faultsOfOneCustomer(Payment... payments) {
    return SaleAudit.of(1, 2, LIMITS, new Lowered(2, 0, 1_000 * MS), List.of(payments)).faults();
  }

  private static SaleAudit audit(Payment... payments) {
    return SaleAudit.of(
        4, 2, LIMITS, LOWERED, Stream.concat(Stream.of(payments), AFTERWARDS.stream()).toList());
  }

  @Test
  void sequentialPaymentsWithRetriesPass() {
    SaleAudit audit =
        audit(
            payment(1, 1, 300, 400),
            payment(0, 0, 0, 100),
            payment(1, 0, 50, 150),
            repeated(0, 0, 100, 200),
            WHILE_LOWERED);
    assertThat(audit.faults()).isEmpty();
    assertThat(audit).isEqualTo(new SaleAudit(8, 9, 2, 1, 2, 4, 9, List.of()));
  }

  @Test
  void theJsonOutcomeContainsTheAuditAndTheKills() {
    JsonNode json =
        JsonMapper.shared()
            .readTree(
                JsonMapper.shared()
                    .writeValueAsString(
                        new Sale.Outcome(7, new SaleKills(3, 0, 0, 0), audit(WHILE_LOWERED))));
    assertThat(
            Stream.of("/acceptedMs", "/kills/count", "/orders")
                .map(at -> json.requiredAt(at).asInt()))
        .containsExactly(7, 3, 8);
  }

  @Test
  void concurrentPaymentsOfOneCustomerAreDetected() {
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 100), payment(0, 1, 99, 200)))
        .containsExactly("sale-0-1 and sale-0-0 were paid concurrently");
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 100), payment(0, 1, 100, 200))).isEmpty();
  }

  @Test
  void theNextOrderMustWaitForARetriedPayment() {
    assertThat(
            faultsOfOneCustomer(
                payment(0, 0, 0, 100), repeated(0, 0, 200, 300), payment(0, 1, 250, 350)))
        .containsExactly("sale-0-1 and sale-0-0 were paid concurrently");
  }

  @Test
  void aDeadNodesCallMayOverlapItsRetryAndTheNextOrder() {
    assertThat(
            faultsOfOneCustomer(
                payment(0, 0, 0, 500), repeated(0, 0, 100, 200), payment(0, 1, 200, 300)))
        .isEmpty();
  }

  @Test
  void aLoweredLimitUnderWhichNoPaymentBeganDoesNotPass() {
    assertThat(
            audit(
                    payment(0, 0, 0, 100),
                    payment(1, 0, 999, 1_100),
                    payment(0, 1, 2_000, 2_100),
                    payment(1, 1, 2_100, 2_200))
                .faults())
        .singleElement()
        .asString()
        .startsWith("no payment started while the limit was 1");
  }

  @Test
  void eachViolatedGuaranteeIsReported() {
    assertThat(
            audit(
                    payment(0, 0, 0, 100),
                    repeated(0, 0, 10, 100),
                    payment(1, 0, 20, 100),
                    payment(1, 1, 100, 200),
                    WHILE_LOWERED)
                .faults())
        .containsExactly("3 concurrent payments exceed the limit of 2");
    assertThat(
            audit(
                    payment(0, 0, 990, 1_100),
                    payment(1, 0, 1_050, 1_100),
                    payment(0, 1, 2_000, 2_100),
                    payment(1, 1, 2_050, 2_100))
                .faults())
        .containsExactly("2 concurrent payments after the limit was lowered to 1");
    assertThat(
            audit(payment(0, 1, 0, 10), payment(0, 0, 20, 30), payment(1, 0, 1_040, 1_050))
                .faults())
        .containsExactly("sale-0-0 was paid after number 1", "7 orders were paid, of 8");
  }

  @Test
  void aLimitThatStaysLoweredDoesNotPass() {
    List<Payment> oneByOne =
        List.of(
            payment(0, 0, 1_000, 1_100),
            payment(1, 0, 1_100, 2_100),
            payment(0, 1, 2_100, 2_200),
            payment(1, 1, 2_200, 2_300));
    assertThat(SaleAudit.of(2, 2, LIMITS, LOWERED, oneByOne).faults())
        .singleElement()
        .asString()
        .startsWith("at most 1 concurrent payments after the limit was restored to 2");
  }

  private static List<String> faultsOfPayments(int count, long everyMs) {
    List<Payment> many =
        IntStream.range(0, count)
            .mapToObj(i -> payment(0, i, everyMs * i, everyMs * i + 10))
            .toList();
    return SaleAudit.of(1, count, LIMITS, new Lowered(2, 0, 1_000 * MS), many).faults();
  }

  @Test
  void theRateCheckAllowsBurstRateAndPermitHoldersOverOneAndTenSeconds() {
    assertThat(faultsOfPayments(13, 20)).isEmpty();
    assertThat(faultsOfPayments(14, 20))
        .containsExactly("14 payments started within 1 s, but the rate limit allows 13");
    assertThat(faultsOfPayments(103, 80)).isEmpty();
    assertThat(faultsOfPayments(104, 80))
        .containsExactly("104 payments started within 10 s, but the rate limit allows 103");
  }
}
