package io.raftoral.spring.ai.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.spring.ai.manual.AnnotationsPage.BankClient;
import io.raftoral.spring.ai.manual.AnnotationsPage.Order;
import io.raftoral.spring.ai.manual.AnnotationsPage.Receipt;
import io.raftoral.spring.ai.manual.AnnotationsPage.TranslatesTheException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.client.HttpClientErrorException;

/** Runs the translated exception of docs/values.md. */
class DeclinedChargeTest {
  private static Receipt chargeAfterResponses(Integer... statuses) {
    Queue<Integer> errors = new ArrayDeque<>(List.of(statuses));
    BankClient bank =
        (order, key) -> {
          if (errors.isEmpty()) return new Receipt(order.id());
          throw new HttpClientErrorException(HttpStatusCode.valueOf(errors.remove()));
        };
    try (VirtualCluster cluster =
        VirtualCluster.of(1).register(TranslatesTheException.class, bank).open()) {
      return cluster.start(TranslatesTheException::run, "order-42", new Order("42")).result();
    }
  }

  @Test
  void aChargeThatIsInProgressOrThrottledIsRetried() {
    assertThat(chargeAfterResponses(409, 429)).isEqualTo(new Receipt("42"));
  }

  @Test
  void aDeclinedChargeFailsAtOnce() {
    assertThatThrownBy(() -> chargeAfterResponses(402)).hasMessageContaining("Declined");
  }
}
