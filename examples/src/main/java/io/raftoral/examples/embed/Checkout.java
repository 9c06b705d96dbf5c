package io.raftoral.examples.embed;

import io.raftoral.examples.embed.EmbeddingExample.Bank;
import io.raftoral.examples.embed.EmbeddingExample.Order;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** The same workflow as an annotated class, for the README. */
// README begin
@DistributedWorkflow(edition = 2)
public class Checkout {
  @Replicated private String status = "NEW";

  public String run(Order order) {
    String receipt = charge(order); // runs on one node only; the outcome is checkpointed
    status = "PAID"; // a replicated checkpoint; does not wait
    Workflow.sleep(Duration.ofSeconds(2)); // durable: survives the death of every node
    return receipt;
  }

  // In an outage, retries for three hours, and then waits for an operator.
  @SideEffect(timeout = "10s", retry = @Retry(attempts = 30, maxBackoff = "10m", thenWait = true))
  private String charge(Order order) {
    return Bank.charge(order.cents(), Workflow.operationKey());
  }

  @Query
  public String status() {
    return status;
  }
}
// README end
