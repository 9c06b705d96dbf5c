package io.raftoral.spring.boot.books;

import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** Pays an order once, in the application's own database. */
@DistributedWorkflow
public class Checkout {
  private final Shop shop;
  private final Transactions transactions;

  Checkout(Shop shop, Transactions transactions) {
    this.shop = shop;
    this.transactions = transactions;
  }

  /** Records the payment and returns a confirmation with its amount. */
  public String run(String id, int cents) {
    return "paid " + book(id, cents);
  }

  @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
  private int book(String id, int cents) {
    return transactions.once(
        Integer.class,
        connection -> {
          try {
            return shop.pay(id, cents);
          } catch (IllegalStateException caught) {
            return 0;
          }
        });
  }
}
