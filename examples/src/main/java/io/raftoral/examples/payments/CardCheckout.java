package io.raftoral.examples.payments;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

/**
 * Charges an order once, and undoes the payment if the run fails or is cancelled. The payment is
 * created before it is confirmed, so that the compensation has an ID to act on.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s")
public class CardCheckout {
  private final Payments payments;
  @Replicated private String status = "UNPAID";

  public CardCheckout(Payments payments) {
    this.payments = payments;
  }

  public String run(Order order) {
    return Workflow.saga(saga -> {
      String payment = saga.step(() -> create(order), this::undo);
      saga.step(() -> confirm(payment));
      status = "PAID";
      Workflow.sleep(Duration.ofSeconds(2));
      return payment;
    });
  }

  private void undo(String payment) {
    cancelOrRefund(payment);
    status = "UNPAID";
  }

  @SideEffect(notOn = PaymentRejectedException.class)
  private String create(Order order) {
    return payments.create(order, Workflow.idempotencyKey());
  }

  @SideEffect(notOn = PaymentRejectedException.class)
  private void confirm(String payment) {
    payments.confirm(payment, Workflow.idempotencyKey());
  }

  /** Lists nothing in {@code notOn}: a refund that is refused must wait for an operator. */
  @SideEffect
  private void cancelOrRefund(String payment) {
    payments.cancelOrRefund(payment, Workflow.idempotencyKey());
  }

  @Query
  public String status() {
    return status;
  }
}
