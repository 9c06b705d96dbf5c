package io.raftoral.spring.boot.test.shop;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** Charges an order after a delay. */
@DistributedWorkflow
class Reminder {
  private final Bank bank;

  Reminder(Bank bank) {
    this.bank = bank;
  }

  /** Sleeps for the given number of days, then charges the order. */
  public String run(String order, int days) {
    Workflow.sleep(Duration.ofDays(days));
    return charge(order);
  }

  @SideEffect(timeout = "1m")
  private String charge(String order) {
    return bank.charge(order);
  }
}
