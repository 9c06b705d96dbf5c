package io.raftoral.examples.manual;

import static io.raftoral.workflow.Delivery.AT_MOST_ONCE;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The examples of docs/annotations.md. */
interface AnnotationsPage {
  record Order(String account, String card) {}

  record Receipt(String id) {}

  interface Bank {
    Receipt charge(Order order, String card, String key);

    Receipt charge(Order order, String key);

    Receipt transfer(Order order, String key);

    Optional<Receipt> find(String key);
  }

  interface Payments {
    @SideEffect(timeout = "10s")
    Receipt charge(Order order);
  }

  @DistributedWorkflow(edition = 2)
  public class Sale {
    private final Payments payments;

    public Sale(Payments payments) {
      this.payments = payments;
    }

    public Receipt run(Order order) {
      return payments.charge(order);
    }
  }

  @DistributedWorkflow(version = 2, edition = 2)
  public class Checkout {
    private final Bank bank;
    @Replicated private int attempts;
    @Replicated private String card = "";

    public Checkout(Bank bank) {
      this.bank = bank;
    }

    public Receipt run(Order order) {
      card = order.card();
      while (true) {
        attempts++;
        String tried = card;
        try {
          return charge(order, tried);
        } catch (CardDeclinedException e) {
          if (attempts == 5) throw e;
          Workflow.await(() -> !card.equals(tried), Duration.ofMinutes(10));
        }
      }
    }

    @SideEffect(timeout = "10s")
    private Receipt charge(Order order, String from) {
      return bank.charge(order, from, Workflow.operationKey());
    }

    @Signal
    public void useCard(String other) {
      card = other;
    }

    @Query
    public int attempts() {
      return attempts;
    }
  }

  default List<Object> call(NodeBuilder builder, RaftoralClient client, Bank bank, Order order) {
    builder.register(Checkout.class, bank);

    TypedRun<Checkout, Receipt> run = client.start(Checkout::run, "order-42", order);
    run.signal(Checkout::useCard, "another card");
    run.signal(Checkout::useCard, "event-17", "another card");
    int attempts = run.query(Checkout::attempts);
    Receipt receipt = run.result();

    client.find(Checkout.class, "order-42").signal(Checkout::useCard, "another card");
    return List.of(attempts, receipt);
  }

  @DistributedWorkflow(edition = 2)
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

    @SideEffect(limit = "bank", limitKey = "accountOf")
    private Receipt charge(Order order) {
      return bank.charge(order, Workflow.operationKey());
    }

    String accountOf(Order order) {
      return order.account();
    }
  }
}
