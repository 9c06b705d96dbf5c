package io.raftoral.examples.manual;

import static io.raftoral.workflow.Delivery.AT_MOST_ONCE;

import io.raftoral.examples.manual.Bank.Order;
import io.raftoral.examples.manual.Bank.Receipt;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;

/** The examples of docs/annotations.md. */
interface AnnotationsPage {
  class Payments {
    private final Bank bank;

    Payments(Bank bank) {
      this.bank = bank;
    }

    @SideEffect(timeout = "10s", notOn = CardDeclinedException.class)
    public Receipt charge(Order order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }
  }

  @DistributedWorkflow
  public class Sale {
    private final Payments payments;

    public Sale(Payments payments) {
      this.payments = payments;
    }

    public Receipt run(Order order) {
      return Workflow.shielded(() -> payments.charge(order));
    }
  }

  @DistributedWorkflow
  class Transfer {
    private final Bank bank;

    Transfer(Bank bank) {
      this.bank = bank;
    }

    public Receipt run(Order order) {
      return transfer(order);
    }

    @SideEffect(delivery = AT_MOST_ONCE, verify = "find", timeout = "10s")
    private Receipt transfer(Order order) {
      return bank.transfer(order, Workflow.idempotencyKey());
    }

    Verified<Receipt> find(Order order) {
      return bank.find(Workflow.idempotencyKey())
          .map(Verified::happened)
          .orElse(Verified.unknown());
    }
  }

  @DistributedWorkflow
  class Payment {
    private final Bank bank;

    Payment(Bank bank) {
      this.bank = bank;
    }

    public Receipt run(Order order) {
      return Workflow.shielded(() -> charge(order));
    }

    @SideEffect(
        timeout = "10s",
        notOn = CardDeclinedException.class,
        limit = "bank",
        limitKey = "accountOf")
    private Receipt charge(Order order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }

    String accountOf(Order order) {
      return order.account();
    }
  }
}
