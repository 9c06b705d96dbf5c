package io.raftoral.spring.boot.test.shop;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** Charges after a while. */
@DistributedWorkflow
class Reminder {
  private final Bank bank;

  Reminder(Bank bank) {
    this.bank = bank;
  }

  /** Waits for so many days. */
  public String run(String order, int days) {
    Workflow.sleep(Duration.ofDays(days));
    return charge(order);
  }

  @SideEffect
  private String charge(String order) {
    return bank.charge(order);
  }
}
