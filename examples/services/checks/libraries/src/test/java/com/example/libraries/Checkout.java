package com.example.libraries;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

@DistributedWorkflow
public class Checkout {
  @Replicated private String status = "NEW";

  public String run(String order) {
    String receipt = charge(order);
    status = "PAID";
    Workflow.sleep(Duration.ofMillis(50));
    return receipt + " " + status;
  }

  @SideEffect(timeout = "1m")
  private String charge(String order) {
    return "charged " + order + " as " + Workflow.operationKey().length();
  }
}
