package io.raftoral.examples.embed;

import io.raftoral.examples.embed.EmbeddingExample.Order;

/** The payment provider that {@link Checkout} calls. */
interface Payments {
  /** Charges the order once per key, and returns the receipt. */
  String charge(Order order, String idempotencyKey);

  /** Refunds the order, or does nothing if it was not charged. */
  void refundIfCharged(Order order);

  /** Accepts every charge, and moves no money. */
  final class Demo implements Payments {
    @Override
    public String charge(Order order, String idempotencyKey) {
      return EmbeddingExample.Bank.charge(order.cents(), idempotencyKey);
    }

    @Override
    public void refundIfCharged(Order order) {}
  }
}
