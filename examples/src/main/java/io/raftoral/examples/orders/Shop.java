package io.raftoral.examples.orders;

import io.raftoral.examples.service.PaymentDeclinedException;

/**
 * The services of {@link OrderFulfilment}, which execute each idempotency key once. A call that
 * undoes a step does nothing if the step has not happened, and rejects it if it arrives later.
 */
public interface Shop {
  String reserveStock(Order order, String key);

  String releaseStock(Order order, String key);

  /** Returns the payment's reference. A declined request can be repeated with the same key. */
  String chargePayment(Order order, String key) throws PaymentDeclinedException;

  void refundPayment(Order order, String key);

  String shipParcel(Order order, String key);

  void recallParcel(Order order, String key);
}
