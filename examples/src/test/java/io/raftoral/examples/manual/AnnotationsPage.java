package io.raftoral.examples.manual;

import static io.raftoral.workflow.Delivery.AT_MOST_ONCE;

import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.List;
import java.util.Optional;

/** The examples of docs/annotations.md. */
interface AnnotationsPage {
  record Order(String account, String card) {}

  record Receipt(String id) {}

  interface Bank {

    Receipt charge(Order order, String key);

    Receipt transfer(Order order, String key);

    Optional<Receipt> find(String key);
  }

  interface Payments {
    @SideEffect(timeout = "10s")
    Receipt charge(Order order);
  }

  @DistributedWorkflow(edition = 3)
  public class Sale {
    private final Payments payments;

    public Sale(Payments payments) {
      this.payments = payments;
    }

    public Receipt run(Order order) {
      return payments.charge(order);
    }
  }

  @DistributedWorkflow(edition = 3)
  class Payment {
    private final Bank bank;

    Payment(Bank bank) {
      this.bank = bank;
    }

    public List<Receipt> run(Order order) {
      return List.of(transfer(order), charge(order));
    }

    @SideEffect(
        delivery = AT_MOST_ONCE,
        verify = "find",
        retry = @Retry(attempts = 3, backoff = "1s"),
        totalTimeout = "10m")
    private Receipt transfer(Order order) {
      return bank.transfer(order, Workflow.idempotencyKey());
    }

    Verified<Receipt> find(Order order) {
      return bank.find(Workflow.idempotencyKey())
          .map(Verified::happened)
          .orElse(Verified.unknown());
    }

    @SideEffect(timeout = "10s", limit = "bank", limitKey = "accountOf")
    private Receipt charge(Order order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }

    String accountOf(Order order) {
      return order.account();
    }
  }
}
