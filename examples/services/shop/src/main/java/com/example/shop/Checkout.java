package com.example.shop;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

/** Charges an order and prints its label. Until it is paid, a cancellation refunds it. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Checkout {
  /** Implemented by {@link Carrier#label}. */
  static final TaskType<String, String> LABEL =
      TaskType.of("label", String.class, String.class).withRetry(RetryPolicy.NONE);

  private final Bank bank;
  @Replicated private String status = "NEW";

  public Checkout(Bank bank) {
    this.bank = bank;
  }

  public String run(String order, int cents) throws InterruptedException {
    String receipt = Workflow.saga(saga -> pay(order, cents, saga));
    status = "PAID";
    try {
      // A label cannot be taken back, so a cancellation no longer stops the order.
      String label = Workflow.shielded(() -> print(order));
      status = "SHIPPED";
      return receipt + " " + label;
    } catch (OutcomeUnknownException | SideEffectFailedException e) {
      status = "PAID, LOOK FOR A LABEL";
      return receipt;
    }
  }

  private String pay(String order, int cents, Saga saga) throws InterruptedException {
    saga.compensateWith(() -> {
      refund(order);
      status = "CANCELLED";
    });
    return charge(order, cents);
  }

  /** May be repeated after a failure. The bank deduplicates charges by their key. */
  @SideEffect
  private String charge(String order, int cents) throws InterruptedException {
    return bank.charge(order, cents, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund(String order) throws InterruptedException {
    bank.refundIfCharged(order, Workflow.idempotencyKey());
  }

  /**
   * Runs at most once, on a worker, because the carrier has no idempotency keys. If the call fails,
   * or that worker or the run's node dies meanwhile, the label may or may not exist.
   */
  private String print(String order) {
    return Workflow.task(LABEL, order)
        .withDelivery(Delivery.AT_MOST_ONCE)
        .withTimeout(Duration.ofMinutes(1))
        .call();
  }

  @Query
  public String status() {
    return status;
  }
}
