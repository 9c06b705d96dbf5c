package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** The workflow of {@link FirstResult}: the README's saga, with steps that call no service. */
@DistributedWorkflow
public class StartupCheckout {
  @Replicated private String status = "NEW";

  /** The workflow's input. */
  public record Order(String id, int cents) {}

  public String run(Order order) {
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> refund(order));
      String receipt = charge(order);
      status = "PAID";
      Workflow.sleep(Duration.ofSeconds(2));
      return receipt;
    });
  }

  @SideEffect(timeout = "10s")
  private String charge(Order order) {
    return "charged " + order.cents() + " cents with key " + Workflow.idempotencyKey();
  }

  @SideEffect(timeout = "10s")
  private void refund(Order order) {
    System.out.println("refunded order " + order.id());
  }

  @Query
  public String status() {
    return status;
  }
}
