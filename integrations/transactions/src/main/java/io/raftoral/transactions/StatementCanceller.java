package io.raftoral.transactions;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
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
  /** A driver's connection type, and the chain of calls that cancels its statement. */
  private record Driver(Class<?> connectionType, List<Method> calls) {}

  private static final List<Driver> DRIVERS =
      Stream.concat(
              find("org.postgresql.core.BaseConnection", "getQueryExecutor", "sendQueryCancel"),
              find("org.mariadb.jdbc.Connection", "cancelCurrentQuery"))
          .toList();

  private StatementCanceller() {}

  private static Stream<Driver> find(String connectionType, String... methods) {
    try {
      Class<?> type =
          Class.forName(connectionType, false, StatementCanceller.class.getClassLoader());
      List<Method> calls = new ArrayList<>();
      for (String name : methods) {
        calls.add((calls.isEmpty() ? type : calls.getLast().getReturnType()).getMethod(name));
      }
      return Stream.of(new Driver(type, calls));
    } catch (ReflectiveOperationException | LinkageError absent) {
      return Stream.empty();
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
      // A pool detaches a broken connection, so it must be unwrapped in advance.
      Runnable cancel = prepare(connection);
      try {
        return body.run(connection);
      } finally {
        if (cancel != null
            && Thread.currentThread().isInterrupted()
            && !isCommitting.getAsBoolean()) {
          cancel.run();
        }
      }
    };
  }

  private static @Nullable Runnable prepare(Connection connection) {
    try {
      for (Driver driver : DRIVERS) {
        if (connection.isWrapperFor(driver.connectionType())) {
          Connection physical = (Connection) connection.unwrap(driver.connectionType());
          // The interrupt would also close the socket of the cancellation.
          return () -> Thread.startVirtualThread(() -> cancelIfClosed(driver, physical));
        }
      }
    } catch (SQLException | RuntimeException opaque) {
      Transactions.LOG.debug("a connection does not reveal its driver", opaque);
    }
    return null;
  }

  private static void cancelIfClosed(Driver driver, Connection physical) {
    try {
      // An open connection may serve another transaction by now.
      if (physical.isClosed()) {
        Object target = physical;
        for (Method call : driver.calls()) {
          target = call.invoke(target);
        }
      }
    } catch (SQLException | ReflectiveOperationException failed) {
      Transactions.LOG.debug("a statement was not cancelled; its session may have ended", failed);
    }
  }
}
