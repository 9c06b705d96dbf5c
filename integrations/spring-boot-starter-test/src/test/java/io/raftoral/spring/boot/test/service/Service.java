package io.raftoral.spring.boot.test.service;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The service that the manual shows. */
@SpringBootApplication
public class Service {

  @DistributedWorkflow
  public static class Checkout {
    private final Bank bank;

    public Checkout(Bank bank) {
      this.bank = bank;
    }

    public String run(String order) {
      return Workflow.shielded(() -> charge(order));
    }

    @SideEffect(timeout = "10s", notOn = CardDeclinedException.class)
    private String charge(String order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }
  }
}
