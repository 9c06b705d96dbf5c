package io.raftoral.spring.boot.rollout.incompatible;

import io.raftoral.spring.boot.rollout.Ledger;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;

/**
 * The incompatible build of {@code RolloutIT}. It adds a screening step without {@code
 * Workflow.changed}, so runs of the first build no longer replay.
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
      screen(order);
      charge(order);
      saga.compensateWith(() -> refund(order));
      return Workflow.receive("delivered", String.class);
    });
  }

  @SideEffect(timeout = "1m")
  private void screen(String order) {
    ledger.record("screen", order);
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
