package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Transactions of plain JDBC, each on a connection of its own. */
final class DataSourceScope implements TransactionScope {
  /** Keeps the connection's own isolation level. */
  static final int AS_CONFIGURED = -1;

  private final DataSource dataSource;
  private final int isolation;

  @SuppressWarnings("ThreadLocalUsage") // a thread may be in a transaction of each database
  private final ThreadLocal<@Nullable Open> open = new ThreadLocal<>();

  /** A transaction that a thread is in. */
  private record Open(Connection connection, List<Runnable> afterCommit) {}

  /** Creates a scope with a {@link Connection} isolation level, or {@link #AS_CONFIGURED}. */
  DataSourceScope(DataSource dataSource, int isolation) {
    this.dataSource = dataSource;
    this.isolation = isolation;
  }

  @Override
  public <T extends @Nullable Object, E extends Exception> T inTransaction(
      TransactionBody<T, E> body) throws SQLException, E {
    if (open.get() != null) {
      throw new IllegalStateException(
          "this thread is already in a transaction, and nested transactions are not supported: end the current one first");
    }
    Connection connection = dataSource.getConnection();
    Open transaction = new Open(connection, new ArrayList<>());
    T result;
    Settings before = null;
    try {
      // Behind PgBouncer, a session setting would miss this transaction and reach those of other
      // clients.
      boolean local = isolation != AS_CONFIGURED && Dialects.isPostgres(connection);
      before = Settings.replace(connection, local ? AS_CONFIGURED : isolation);
      if (local) {
        Dialects.setLocalIsolation(connection, isolation);
      }
      open.set(transaction);
      result = body.run(connection);
      connection.commit();
    } catch (Throwable failed) {
      open.remove();
      rollBack(connection, failed);
      giveBack(connection, before);
      throw failed;
    }
    open.remove();
    giveBack(connection, before);
    transaction.afterCommit().forEach(Runnable::run);
    return result;
  }

  /** A connection that cannot roll back must not get back to its pool with half a transaction. */
  private static void rollBack(Connection connection, Throwable failed) {
    try {
      connection.rollback();
    } catch (SQLException broken) {
      failed.addSuppressed(broken);
      try {
        connection.abort(Runnable::run);
      } catch (SQLException gone) {
        failed.addSuppressed(gone);
      }
    }
  }

  /** Resets and closes a connection. A failure here does not affect the transaction's outcome. */
  private static void giveBack(Connection connection, @Nullable Settings before) {
    try (connection) {
      if (before != null) {
        before.restore(connection);
      }
    } catch (SQLException broken) {
      Transactions.LOG.debug("a connection broke after its transaction had ended", broken);
    }
  }

  @Override
  public TransactionScope withIsolation(int level) {
    return new DataSourceScope(dataSource, level);
  }

  @Override
  public Connection current() {
    return transaction().connection();
  }

  @Override
  public void afterCommit(Runnable action) {
    transaction().afterCommit().add(action);
  }

  private Open transaction() {
    Open current = open.get();
    if (current == null) {
      throw new IllegalStateException(
          "thread "
              + Thread.currentThread().getName()
              + " is not in a transaction of this Transactions instance: use transactions.inTransaction(…) or"
              + " once(…), or joining(connection) for a transaction of your own");
    }
    return current;
  }

  /** A connection's original settings, which are restored before it returns to the pool. */
  private record Settings(boolean autoCommit, int isolation) {
    static Settings replace(Connection connection, int wanted) throws SQLException {
      Settings before =
          new Settings(
              connection.getAutoCommit(),
              wanted == AS_CONFIGURED ? AS_CONFIGURED : connection.getTransactionIsolation());
      if (wanted != before.isolation) {
        connection.setTransactionIsolation(wanted);
      }
      if (before.autoCommit) {
        connection.setAutoCommit(false);
      }
      return before;
    }

    void restore(Connection connection) throws SQLException {
      if (connection.isClosed()) {
        return;
      }
      if (autoCommit) {
        connection.setAutoCommit(true);
      }
      if (isolation != AS_CONFIGURED) {
        connection.setTransactionIsolation(isolation);
      }
    }
  }
}
