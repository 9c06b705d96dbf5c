package io.raftoral.examples.embed;

import io.raftoral.examples.embed.EmbeddingExample.Order;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

/** The README's workflow: charges an order once, and refunds it if the run is cancelled. */
@DistributedWorkflow(edition = 3)
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Checkout {
  private final Payments payments;
  @Replicated private String status = "NEW";

  public Checkout(Payments payments) {
    this.payments = payments;
  }

  public String run(Order order) {
    return Workflow.saga(
        saga -> {
          saga.compensateWith(
              () -> {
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
    payments.refundIfCharged(order);
  }

  @Query
  public String status() {
    return status;
  }
}
