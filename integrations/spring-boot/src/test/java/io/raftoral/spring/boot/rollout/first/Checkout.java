package io.raftoral.spring.boot.rollout.first;

import io.raftoral.spring.boot.rollout.Ledger;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;

/**
 * The original checkout workflow, which {@code RolloutIT} deploys before the two changed builds.
 */
@DistributedWorkflow
public class Checkout {
  private final Ledger ledger;

  Checkout(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Charges an order, and waits for its delivery. */
  public String run(String order) {
    return Workflow.saga(saga -> {
      charge(order);
      saga.compensateWith(() -> refund(order));
      return Workflow.receive("delivered", String.class);
    });
  }

  @SideEffect(timeout = "1m")
  private void charge(String order) {
    ledger.record("charge", order);
  }

  @SideEffect(timeout = "1m")
  private void refund(String order) {
    ledger.record("refund", order);
  }
}
