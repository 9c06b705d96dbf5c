package io.raftoral.spring.boot.manual;

import io.raftoral.transactions.StartDispatcher;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.transaction.annotation.Transactional;

/** The examples of docs/transactions.md. */
interface TransactionsPage {
  record Order(String id, int cents) {}

  record Receipt(String id, int cents) {}

  interface Payments {
    Receipt pay(Order order);
  }

  interface Orders {
    void save(Order order);
  }

  void insert(Connection connection, Order order) throws SQLException;

  default void register(NodeBuilder builder, DataSource dataSource) {
    Transactions transactions = Transactions.of(dataSource);
    transactions.createTables();
    builder.register(Checkout.class, transactions);
  }

  default void startFromTransaction(Transactions transactions, Order order) {
    transactions.inTransaction(connection -> {
      insert(connection, order);
      transactions.start(Checkout::run, "order-" + order.id(), order);
      return null;
    });
  }

  default StartDispatcher dispatch(Transactions transactions, RaftoralNode node) {
    StartDispatcher starts = transactions.dispatch(node.client());
    return starts;
  }

  @DistributedWorkflow
  class Checkout {
    private final Transactions transactions;
    private final Payments payments;

    Checkout(Transactions transactions, Payments payments) {
      this.transactions = transactions;
      this.payments = payments;
    }

    public Receipt run(Order order) {
      return Workflow.shielded(() -> book(order));
    }

    @SideEffect(timeout = "10s", notOn = DataIntegrityViolationException.class)
    private Receipt book(Order order) {
      return transactions.once(Receipt.class, connection -> payments.pay(order));
    }
  }

  class OrderService {
    private final Transactions transactions;
    private final Orders orders;

    OrderService(Transactions transactions, Orders orders) {
      this.transactions = transactions;
      this.orders = orders;
    }

    @Transactional
    public void order(Order order) {
      orders.save(order);
      transactions.start(Checkout::run, "order-" + order.id(), order);
    }
  }
}
