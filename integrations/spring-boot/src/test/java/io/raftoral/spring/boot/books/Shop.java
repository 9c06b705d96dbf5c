package io.raftoral.spring.boot.books;

import io.raftoral.transactions.Transactions;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** A transactional service that stores orders and payments. */
@Service
public class Shop {
  private final JdbcClient jdbc;
  private final Payments payments;
  private final Transactions transactions;

  Shop(JdbcClient jdbc, Payments payments, Transactions transactions) {
    this.jdbc = jdbc;
    this.payments = payments;
    this.transactions = transactions;
  }

  /** Stores an order, and starts its workflow if that commits. */
  @Transactional
  public void order(String id, int cents) {
    jdbc.sql("INSERT INTO orders (id, cents) VALUES (?, ?)").params(id, cents).update();
    transactions.start(Checkout::run, id, id, cents);
    if (cents < 0) {
      throw new IllegalArgumentException("no order of " + cents + " cents");
    }
  }

  /**
   * Writes rows through both JPA and JDBC. It then throws if the amount is 13 cents, so that tests
   * can force a rollback.
   */
  @Transactional
  public int pay(String id, int cents) {
    payments.save(new Payment(id, cents));
    jdbc.sql("UPDATE orders SET paid = paid + 1 WHERE id = ?").params(id).update();
    if (cents == 13) {
      throw new IllegalStateException("unlucky");
    }
    return cents;
  }
}
