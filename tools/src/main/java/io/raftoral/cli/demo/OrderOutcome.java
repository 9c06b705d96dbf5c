package io.raftoral.cli.demo;

import io.raftoral.examples.orders.OrderReceipt;

/** The outcome of an order's workflow. */
sealed interface OrderOutcome {
  /** The order was shipped or cancelled. */
  record Receipt(OrderReceipt receipt) implements OrderOutcome {}

  /** The workflow failed unexpectedly, did not finish in time, or could not be started. */
  record Problem(String what) implements OrderOutcome {}
}
