package io.raftoral.spring.boot.service;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** A service whose workflow is given a bean. */
@SpringBootApplication
public class Service {

  @DistributedWorkflow
  public static class Checkout {
    private final Bank bank; // a Spring bean, which may itself use RaftoralClient
    @Replicated private String status = "NEW";

    public Checkout(Bank bank) {
      this.bank = bank;
    }

    public String run(String order) {
      String receipt = charge(order);
      status = "PAID";
      return receipt + " " + status;
    }

    @SideEffect(timeout = "10s")
    private String charge(String order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }
  }
}
