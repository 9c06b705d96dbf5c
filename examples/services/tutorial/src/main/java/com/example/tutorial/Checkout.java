package com.example.tutorial;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

@DistributedWorkflow(edition = 3)
public class Checkout {
  public String run(String order) {
    String receipt = charge(order);
    Workflow.sleep(Duration.ofSeconds(20));
    ship(order);
    return "shipped with " + receipt;
  }

  @SideEffect(timeout = "10s")
  private String charge(String order) {
    System.out.println("charging " + order);
    return "receipt-" + order;
  }

  @SideEffect(timeout = "10s")
  private void ship(String order) {
    System.out.println("shipping " + order);
  }
}
