package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderFulfilment;
import io.raftoral.examples.orders.OrderReceipt;
import io.raftoral.examples.orders.OrderStatus;
import io.raftoral.examples.orders.Shop;
import io.raftoral.workflow.annotation.DistributedWorkflow;

/**
 * The demo's workflow. Unlike {@link OrderFulfilment}, it fails if the order cannot be paid, so
 * that the console lists the run as failed and offers to restart it.
 */
@DistributedWorkflow(name = "order", searchable = "customer")
class DemoOrder extends OrderFulfilment {
  DemoOrder(Shop shop) {
    super(shop);
  }

  @Override
  public OrderReceipt run(Order order) {
    OrderReceipt receipt = super.run(order);
    if (receipt.status() == OrderStatus.CANCELLED) {
      throw new NotPaidException(receipt.note() + " for " + receipt.orderId());
    }
    return receipt;
  }

  /** Thrown after the payment has failed and the reserved stock has been released. */
  static final class NotPaidException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotPaidException(String message) {
      super(message);
    }
  }
}
