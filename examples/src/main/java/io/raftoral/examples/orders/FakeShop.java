package io.raftoral.examples.orders;

import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.PaymentDeclinedException;
import io.raftoral.examples.service.PaymentRefusedException;
import io.raftoral.workflow.Workflow;
import java.time.Duration;
import java.util.Locale;

/**
 * Records each call in a ledger. A response depends only on the request and its attempt number, so
 * it is the same on every node.
 *
 * @param latency the duration of each call
 */
public record FakeShop(Ledger ledger, Duration latency) implements Shop {
  @Override
  public String reserveStock(Order order, String key) {
    return perform("R", key) + " " + order.quantity() + " × " + order.item();
  }

  @Override
  public String releaseStock(Order order, String key) {
    return perform("B", key) + " " + order.quantity() + " × " + order.item();
  }

  @Override
  public String chargePayment(Order order, String key) throws PaymentDeclinedException {
    String payment = perform("P", key);
    int attempt = Workflow.effect().attempt();
    if (attempt <= order.declines()) {
      throw new PaymentDeclinedException("payment declined, attempt " + attempt);
    }
    if (order.refused()) {
      throw new PaymentRefusedException("payment refused");
    }
    return payment;
  }

  @Override
  public void refundPayment(Order order, String key) {
    ledger.recordCurrentCall(latency);
  }

  @Override
  public String shipParcel(Order order, String key) {
    return perform("T", key) + " to " + order.customer();
  }

  @Override
  public void recallParcel(Order order, String key) {
    ledger.recordCurrentCall(latency);
  }

  private String perform(String prefix, String key) {
    ledger.recordCurrentCall(latency);
    return String.format(Locale.ROOT, "%s-%08x", prefix, key.hashCode());
  }
}
