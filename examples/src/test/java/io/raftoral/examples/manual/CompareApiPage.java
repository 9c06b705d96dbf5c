package io.raftoral.examples.manual;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** The examples of docs/compare-api.md. */
interface CompareApiPage {
  record Order(String id) {}

  interface Payments {
    String charge(Order order, String key);
  }

  @DistributedWorkflow(edition = 2)
  public class Checkout {
    private final Payments payments;
    @Replicated private String status = "NEW";

    public Checkout(Payments payments) {
      this.payments = payments;
    }

    public String run(Order order) {
      String receipt = charge(order);
      status = "PAID";
      return receipt;
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 10, backoff = "1s"))
    private String charge(Order order) {
      return payments.charge(order, Workflow.operationKey());
    }

    @Query
    public String status() {
      return status;
    }
  }
}
