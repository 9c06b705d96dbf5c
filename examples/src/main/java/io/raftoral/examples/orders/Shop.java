package io.raftoral.examples.orders;

import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.PaymentDeclinedException;
import io.raftoral.examples.service.PaymentRefusedException;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.EffectContext;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/**
 * Fake stock, payment and shipping services that record each call in a ledger. A response depends
 * only on its request, so a call with the same idempotency key gets the same response on every
 * node.
 */
public final class Shop {
  private final Ledger ledger;
  private final Duration latency;

  /**
   * Creates the services.
   *
   * @param latency the duration of each call
   */
  public Shop(Ledger ledger, Duration latency) {
    this.ledger = ledger;
    this.latency = latency;
  }

  /** Reserves stock, and returns the reservation's reference. */
  public String reserveStock(EffectContext call, Order order)
      throws IOException, InterruptedException {
    perform(call);
    return reference("R", call) + " " + order.quantity() + " × " + order.item();
  }

  /**
   * Charges the customer, and returns the payment's reference.
   *
   * @throws PaymentDeclinedException for the first {@link Order#declines} attempts
   * @throws PaymentRefusedException for later attempts, if {@link Order#refused} is set
   */
  public String chargePayment(EffectContext call, Order order)
      throws IOException, InterruptedException, PaymentDeclinedException, PaymentRefusedException {
    perform(call);
    if (call.attempt() <= order.declines()) {
      throw new PaymentDeclinedException("payment declined, attempt " + call.attempt());
    }
    if (order.refused()) {
      throw new PaymentRefusedException("payment refused");
    }
    return reference("P", call);
  }

  /** Releases reserved stock, and returns a reference. */
  public String releaseStock(EffectContext call, Order order)
      throws IOException, InterruptedException {
    perform(call);
    return reference("B", call) + " " + order.quantity() + " × " + order.item();
  }

  /** Sends the parcel, and returns its number. */
  public String shipParcel(EffectContext call, Order order)
      throws IOException, InterruptedException {
    perform(call);
    return reference("T", call) + " to " + order.customer();
  }

  private void perform(EffectContext call) throws IOException, InterruptedException {
    ledger.record(ServiceCall.of(call));
    Thread.sleep(latency);
  }

  private static String reference(String prefix, EffectContext call) {
    return String.format(Locale.ROOT, "%s-%08x", prefix, call.idempotencyKey().hashCode());
  }
}
