package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;

/**
 * An order in a flash sale. The queue {@value #PAYMENTS} limits concurrent payments across the
 * cluster. If orders are started in a queue that allows one run per key, each customer's orders are
 * paid in sequence.
 */
@DistributedWorkflow(name = SaleOrder.TYPE)
@SideEffectDefaults(timeout = "10s")
public class SaleOrder {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "sale-order";

  /** The queue that limits payments. */
  public static final String PAYMENTS = "payments";

  /** The payment provider, which executes each idempotency key once. */
  public interface Payments {
    /** Returns the payment's reference, or throws {@link CardDeclinedException}. */
    String pay(String orderId, String item, String key);

    /** Refunds the order if it was charged, and rejects a charge that arrives later. */
    void refundIfCharged(String orderId, String key);
  }

  private final Payments payments;

  SaleOrder(Payments payments) {
    this.payments = payments;
  }

  /** The workflow; returns the payment's reference. */
  public String run(String item) {
    return Workflow.saga(saga -> {
      saga.compensateWith(this::refund);
      return pay(item);
    });
  }

  @SideEffect(limit = PAYMENTS)
  private void refund() {
    payments.refundIfCharged(Workflow.id(), Workflow.idempotencyKey());
  }

  @SideEffect(limit = PAYMENTS, notOn = CardDeclinedException.class)
  private String pay(String item) {
    return payments.pay(Workflow.id(), item, Workflow.idempotencyKey());
  }
}
