package io.raftoral.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * A process of the shop that {@link ShopStorm} kills: a node whose workflows write payments and
 * parcels.
 */
final class ShopNode {
  /** The number of running-total rows. Payments that update the same row contend for its lock. */
  static final int TILLS = 8;

  record Order(int number, int cents) {}

  private ShopNode() {}

  /** Runs a node. Arguments: name, address, peers, directory, database URL and database user. */
  public static void main(String[] arguments) throws InterruptedException {
    HikariDataSource pool = Pools.of(arguments[4], arguments[5], 20);
    Transactions transactions = Transactions.of(pool);
    RaftoralNode node =
        Raftoral.node(arguments[0])
            .cluster("shop")
            .listen(arguments[1])
            .peers(arguments[2])
            .dataDir(Path.of(arguments[3]))
            .owners(Owners.EVERY_NODE)
            .register(checkout(transactions))
            .start();
    try (StartDispatcher starts = transactions.dispatch(node.client())) {
      new CountDownLatch(1).await();
      starts.counts();
    }
  }

  /** Pays an order and sends its parcel, and returns the sum of its receipts. */
  static WorkflowType<Order, Integer> checkout(@Nullable Transactions transactions) {
    return WorkflowType.of(
        "checkout",
        1,
        Order.class,
        Integer.class,
        (context, order) -> {
          int paid = 0;
          for (String table : new String[] {"payments", "parcels"}) {
            paid +=
                context
                    .sideEffect(table, Integer.class, effect -> write(transactions, table, order))
                    .withTimeout(Duration.ofMinutes(1))
                    .withRetry(RetryPolicy.exponential(100, Duration.ofMillis(100)))
                    .call();
          }
          return paid;
        });
  }

  private static int write(@Nullable Transactions transactions, String table, Order order) {
    if (transactions == null) {
      throw new IllegalStateException("only nodes of the shop run its workflows");
    }
    return transactions.<Integer, RuntimeException>once(
        Integer.class,
        connection -> {
          update(
              connection,
              "INSERT INTO " + table + " (number, cents) VALUES (?, ?)",
              order.number(),
              order.cents());
          update(
              connection,
              "UPDATE tills SET cents = cents + ? WHERE id = ?",
              order.cents(),
              order.number() % TILLS);
          return order.cents();
        });
  }

  static void update(Connection connection, String sql, int first, int second) throws SQLException {
    try (PreparedStatement update = connection.prepareStatement(sql)) {
      update.setInt(1, first);
      update.setInt(2, second);
      update.executeUpdate();
    }
  }
}
