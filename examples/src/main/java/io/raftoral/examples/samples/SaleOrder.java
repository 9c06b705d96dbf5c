package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;

/**
 * An order in a flash sale. The queue {@value #PAYMENTS} limits concurrent payments across the
 * cluster. If orders are started in a queue that allows one run per key, each customer's orders are
 * paid in sequence.
 */
@DistributedWorkflow(name = SaleOrder.TYPE, edition = 2)
public class SaleOrder {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "sale-order";

  /** The queue that limits payments. */
  public static final String PAYMENTS = "payments";

  private final Outside outside;

  SaleOrder(Outside outside) {
    this.outside = outside;
  }

  /** The workflow; returns the payment's reference. */
  public String run(String item) {
    return pay(item);
  }

  @SideEffect(limit = PAYMENTS)
  private String pay(String item) {
    return outside.ask("payment of " + item);
  }
}
