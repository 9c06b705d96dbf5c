package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Cancels the statement that an interrupt has left running in the database. Interrupting a virtual
 * thread closes its socket, but a server that waits for a lock does not notice. The pool replaces
 * the connection, so each timeout would add a waiting session.
 *
 * <p>{@link java.sql.Statement#cancel} does not work on a closed connection, and frameworks do not
 * reveal their statements. This class therefore calls the drivers' own methods, which need no
 * connection from the pool. See decision 0112.
 */
final class StatementCanceller {
  /** Prepares the cancellation of a physical connection's statement. */
  private interface Driver {
    Callable<?> prepare(Object connection) throws ReflectiveOperationException;
  }

  private static final long CLIENT_CHECK_NANOS = TimeUnit.HOURS.toNanos(1);

  /** The installed drivers, by connection type. */
  private static final Map<Class<?>, Driver> DRIVERS = new LinkedHashMap<>();

  static {
    register(
        "org.postgresql.core.BaseConnection",
        connection -> () -> call(call(connection, "getQueryExecutor"), "sendQueryCancel"));
    register(
        "org.mariadb.jdbc.Connection", connection -> () -> call(connection, "cancelCurrentQuery"));
    register("com.mysql.cj.jdbc.ConnectionImpl", StatementCanceller::prepareKill);
  }

  /** Until when each PostgreSQL database is asked to watch for closed sockets, by URL. */
  private static final Map<String, Long> CLIENT_CHECKS = new ConcurrentHashMap<>();

  private StatementCanceller() {}

  private static void register(String connectionType, Driver driver) {
    try {
      DRIVERS.put(
          Class.forName(connectionType, false, StatementCanceller.class.getClassLoader()), driver);
    } catch (ClassNotFoundException | LinkageError absent) {
      // The application uses another driver.
    }
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }

  /** Connector/J has no such method, and forgets its session when the socket closes. */
  private static Callable<?> prepareKill(Object connection) throws ReflectiveOperationException {
    Object id = call(connection, "getId");
    Object host = call(call(connection, "getSession"), "getHostInfo");
    return () -> {
      Method connect = connection.getClass().getMethod("getInstance", host.getClass());
      try (Connection other = (Connection) connect.invoke(null, host);
          Statement statement = other.createStatement()) {
        return statement.execute("KILL QUERY " + id);
      }
    };
  }

  /**
   * PgBouncer ignores the cancellation of a client that has disconnected, so the server must notice
   * the closed socket itself. That costs a round trip, and is requested only after an interrupt.
   */
  private static void requestClientCheck(Connection connection, String url) throws SQLException {
    CLIENT_CHECKS.values().removeIf(untilNanos -> untilNanos - System.nanoTime() < 0);
    if (!CLIENT_CHECKS.containsKey(url)) {
      return;
    }
    try (Statement statement = connection.createStatement()) {
      try {
        statement.execute(
            "SAVEPOINT raftoral; SET LOCAL client_connection_check_interval = 500; RELEASE SAVEPOINT raftoral");
      } catch (SQLException failed) {
        if (connection.isClosed()) {
          throw failed;
        }
        // Older servers and those on Windows lack the setting.
        CLIENT_CHECKS.remove(url);
        statement.execute("ROLLBACK TO SAVEPOINT raftoral; RELEASE SAVEPOINT raftoral");
      }
    }
  }

  /** Returns a body that cancels its statement if an interrupt closes the connection. */
  static <T extends @Nullable Object, E extends Exception> TransactionBody<T, E> around(
      TransactionBody<T, E> body) {
    return around(body, () -> false);
  }

  /**
   * Like {@link #around(TransactionBody)}, for a body that may commit. PostgreSQL would complete a
   * cancelled commit without waiting for its synchronous replicas.
   */
  static <T extends @Nullable Object, E extends Exception> TransactionBody<T, E> around(
      TransactionBody<T, E> body, BooleanSupplier isCommitting) {
    return connection -> {
      String url = Dialects.isPostgres(connection) ? connection.getMetaData().getURL() : null;
      if (url != null) {
        requestClientCheck(connection, url);
      }
      // A pool detaches a broken connection, so it must be unwrapped in advance.
      Runnable cancel = prepare(connection);
      try {
        return body.run(connection);
      } finally {
        if (cancel != null
            && Thread.currentThread().isInterrupted()
            && !isCommitting.getAsBoolean()) {
          if (url != null) {
            CLIENT_CHECKS.put(url, System.nanoTime() + CLIENT_CHECK_NANOS);
          }
          cancel.run();
        }
      }
    };
  }

  private static @Nullable Runnable prepare(Connection connection) {
    try {
      for (Map.Entry<Class<?>, Driver> driver : DRIVERS.entrySet()) {
        if (connection.isWrapperFor(driver.getKey())) {
          Connection physical = (Connection) connection.unwrap(driver.getKey());
          Callable<?> cancel = driver.getValue().prepare(physical);

          // The interrupt would also close the socket of the cancellation.
          return () -> Thread.startVirtualThread(() -> cancelIfClosed(cancel, physical));
        }
      }
    } catch (SQLException | ReflectiveOperationException | RuntimeException opaque) {
      Transactions.LOG.debug("a connection does not reveal its driver", opaque);
    }
    return null;
  }

  private static void cancelIfClosed(Callable<?> cancel, Connection physical) {
    try {
      // An open connection may serve another transaction by now.
      if (physical.isClosed()) {
        cancel.call();
      }
    } catch (Exception failed) {
      Transactions.LOG.debug("a statement was not cancelled; its session may have ended", failed);
    }
  }
}
