package io.raftoral.cli.storm;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.storm.PaymentService.Payment;
import io.raftoral.cli.storm.SaleAudit.Lowered;
import io.raftoral.workflow.QueueLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The log of the payment service is held against what was promised. */
class SaleAuditTest {
  private static final long MS = 1_000_000;
  private static final QueueLimits LIMITS = QueueLimits.atMost(2).withRate(10, Duration.ofSeconds(1)).withBurst(1);
  private static final Lowered LOWERED = new Lowered(1, 1_000 * MS, 2_000 * MS);

  /** Made while the limit is lowered. */
  private static final Payment LAST = payment(0, 1, 1_500, 1_600);

  private static Payment payment(int customer, int number, long fromMs, long toMs) {
    return new Payment(SaleAudit.id(customer, number), 1, fromMs * MS, toMs * MS);
  }

  /** By the node that has taken the order over. */
  private static Payment repeated(int customer, int number, long fromMs, long toMs) {
    return new Payment(SaleAudit.id(customer, number), 2, fromMs * MS, toMs * MS);
  }

  private static List<String> faultsOfOneCustomer(Payment... payments) {
    return SaleAudit.of(1, 2, LIMITS, new Lowered(2, 0, 1_000 * MS), List.of(payments)).faults();
  }

  private static SaleAudit audit(Payment... payments) {
    return SaleAudit.of(2, 2, LIMITS, LOWERED, List.of(payments));
  }

  @Test
  void paymentsThatWereMadeAgainAndFollowOneAnotherAreRight() {
    SaleAudit audit =
        audit(payment(1, 1, 300, 400), payment(0, 0, 0, 100), payment(1, 0, 50, 150), repeated(0, 0, 100, 200), LAST);
    assertThat(audit.faults()).isEmpty();
    assertThat(audit).extracting(SaleAudit::orders, SaleAudit::payments, SaleAudit::mostAtATime, SaleAudit::mostWhileLowered).containsExactly(4, 5, 2, 1);
  }

  @Test
  void twoOrdersOfACustomerThatArePaidAtTheSameTimeAreFound() {
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 100), payment(0, 1, 99, 200)))
        .containsExactly("sale-0-1 and sale-0-0 were paid at the same time");
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 100), payment(0, 1, 100, 200))).isEmpty();
  }

  @Test
  void theNextOrderHasToWaitForAPaymentThatIsMadeAgain() {
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 100), repeated(0, 0, 200, 300), payment(0, 1, 250, 350)))
        .containsExactly("sale-0-1 and sale-0-0 were paid at the same time");
  }

  @Test
  void aCallOfADeadNodeMayStillBeAtTheServiceBesideItsRepetitionAndTheNextOrder() {
    assertThat(faultsOfOneCustomer(payment(0, 0, 0, 500), repeated(0, 0, 100, 200), payment(0, 1, 200, 300))).isEmpty();
  }

  @Test
  void aLoweredLimitUnderWhichNoPaymentBeganDoesNotPass() {
    assertThat(audit(payment(0, 0, 0, 100), payment(1, 0, 999, 1_100), payment(0, 1, 2_000, 2_100), payment(1, 1, 2_100, 2_200)).faults())
        .singleElement()
        .asString()
        .startsWith("no payment began while the limit was 1");
  }

  @Test
  void eachBrokenPromiseIsSaid() {
    assertThat(
            audit(payment(0, 0, 0, 100), repeated(0, 0, 10, 100), payment(1, 0, 20, 100), payment(1, 1, 100, 200), LAST)
                .faults())
        .containsExactly("3 payments at a time, where 2 may be");
    assertThat(audit(payment(0, 0, 990, 1_100), payment(1, 0, 1_050, 1_100), payment(0, 1, 2_000, 2_100), payment(1, 1, 2_050, 2_100)).faults())
        .containsExactly("2 payments at a time, after the limit was lowered to 1");
    assertThat(audit(payment(0, 1, 0, 10), payment(0, 0, 20, 30), payment(1, 0, 1_040, 1_050)).faults())
        .containsExactly("sale-0-0 was paid after number 1", "3 orders were paid, of 4");
    List<Payment> many = new ArrayList<>();
    for (int i = 0; i < 112; i++) {
      many.add(payment(0, i, 80L * i, 80L * i + 10));
    }
    assertThat(SaleAudit.of(1, 112, LIMITS, LOWERED, many).faults()).containsExactly("112 payments have begun within 10 s, where 111 may");
  }
}
