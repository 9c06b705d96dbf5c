package com.example.shop;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

@DistributedWorkflow(edition = 2)
public class Checkout {
  /** Implemented by {@link Carrier#label}. */
  private static final TaskType<String, String> LABEL =
      TaskType.of("label", String.class, String.class).withRetry(RetryPolicy.NONE);

  private final Bank bank;
  @Replicated private String status = "NEW";

  public Checkout(Bank bank) {
    this.bank = bank;
  }

  public String run(String order, int cents) throws InterruptedException {
    String receipt = charge(order, cents);
    status = "PAID";
    try {
      String label = print(order);
      status = "SHIPPED";
      return receipt + " " + label;
    } catch (OutcomeUnknownException e) {
      status = "PAID, LOOK FOR A LABEL";
      return receipt;
    }
  }

  /** May be repeated after a failure. The bank deduplicates charges by their key. */
  @SideEffect(retry = @Retry(attempts = 3, backoff = "1s"))
  private String charge(String order, int cents) throws InterruptedException {
    return bank.charge(order, cents, Workflow.operationKey());
  }

  /**
   * Runs at most once, on a worker. If that worker or the run's node dies meanwhile, the outcome is
   * unknown.
   */
  private String print(String order) {
    return Workflow.task(LABEL, order).withDelivery(Delivery.AT_MOST_ONCE).call();
  }

  @Query
  public String status() {
    return status;
  }
}
