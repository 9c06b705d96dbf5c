package io.raftoral.examples.embed;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

/**
 * Charges an order once, and refunds it if the run is cancelled. This needs a service that can
 * refund by order, which few providers can: to call one, copy the package {@code payments} instead.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Checkout {
  private final Payments payments;
  @Replicated private String status = "NEW";

  public Checkout(Payments payments) {
    this.payments = payments;
  }

  public String run(Order order) {
    try {
      return pay(order);
    } catch (CardDeclinedException e) {
      status = "DECLINED";
      throw e;
    }
  }

  private String pay(Order order) {
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> {
        refund(order);
        status = "CANCELLED";
      });
      String receipt = charge(order);
      status = "PAID";
      Workflow.sleep(Duration.ofSeconds(2));
      return receipt;
    });
  }

  @SideEffect
  private String charge(Order order) {
    return payments.charge(order, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund(Order order) {
    payments.refundIfCharged(order, Workflow.idempotencyKey());
  }

  @Query
  public String status() {
    return status;
  }
}
