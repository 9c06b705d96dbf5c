package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The connection proxy that a transaction body receives. It rejects methods and SQL statements that
 * end the transaction, which would commit only part of the body. It ignores {@code close}, because
 * libraries close the connections that they are given.
 */
final class BodyConnection implements InvocationHandler {
  /** Statements that begin or end a transaction; a savepoint may be rolled back to. */
  private static final Pattern TRANSACTION_CONTROL =
      Pattern.compile(
          "\\s*(commit|rollback(?!\\s+(\\w+\\s+)?to\\b)|abort|end|begin|start\\s+transaction)\\b.*",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  /** The methods that execute one statement, unlike a batch. */
  private static final Set<String> STATEMENT_CALLS =
      Set.of("execute", "executeQuery", "executeUpdate", "executeLargeUpdate");

  private static final String ACTIVE_TRANSACTION = "25001";

  private final Connection connection;

  /**
   * Whether the body belongs to a transactional step ({@code Transactions.once}). A step also
   * writes its own row in the transaction, so the body cannot raise the isolation level, and that
   * write detects a rollback without help from this proxy.
   */
  private final boolean isStep;

  /** The last error with which the database rolled the transaction back, such as a deadlock. */
  private @Nullable SQLException rollbackCause;

  /** Shared by transactions, and cleared unless the database is a MariaDB that does so. */
  private final AtomicBoolean mayRollBackOnTimeout;

  /** Whether the transaction may have work that a rollback would lose. */
  private boolean hasBegun;

  private BodyConnection(
      Connection connection, boolean isStep, AtomicBoolean mayRollBackOnTimeout) {
    this.connection = connection;
    this.isStep = isStep;
    this.mayRollBackOnTimeout = mayRollBackOnTimeout;
  }

  /** The connection for the body of {@code once}. */
  static Connection ofStep(Connection connection) {
    return new BodyConnection(connection, true, new AtomicBoolean()).proxy();
  }

  /**
   * Runs the body of {@code inTransaction}, and throws if it has caught an error that ended the
   * transaction.
   */
  static <T extends @Nullable Object, E extends Exception> T runChecked(
      Connection connection, AtomicBoolean mayRollBackOnTimeout, TransactionBody<T, E> body)
      throws SQLException, E {
    BodyConnection handler = new BodyConnection(connection, false, mayRollBackOnTimeout);
    T result = body.run(handler.proxy());
    Dialects.checkNotAborted(connection);
    // PostgreSQL can recover at a savepoint. Other databases silently begin a new transaction.
    if (handler.rollbackCause != null && !Dialects.isPostgres(connection)) {
      throw new SQLException(
          "the database rolled the transaction back after an error that the body caught, so nothing was committed: "
              + handler.rollbackCause.getMessage(),
          handler.rollbackCause.getSQLState(),
          handler.rollbackCause);
    }
    return result;
  }

  private Connection proxy() {
    return (Connection)
        Proxy.newProxyInstance(
            BodyConnection.class.getClassLoader(), new Class<?>[] {Connection.class}, this);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // proxies are compared by identity
  public @Nullable Object invoke(
      Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    int count = arguments == null ? 0 : arguments.length;
    switch (method.getName()) {
      case "close" -> {
        return null;
      }
      case "commit", "abort" -> throw refused(method.getName());
      case "rollback" -> {
        if (count == 0) {
          throw refused(method.getName());
        }
      }
      case "setAutoCommit" -> {
        if (arguments != null && Boolean.TRUE.equals(arguments[0])) {
          throw refused(method.getName());
        }
        return null;
      }
      case "setTransactionIsolation" -> {
        requireIsolation((Integer) Objects.requireNonNull(Objects.requireNonNull(arguments)[0]));
        return null;
      }
      case "setReadOnly" -> {
        setReadOnly(arguments != null && Boolean.TRUE.equals(arguments[0]));
        return null;
      }
      case "prepareStatement", "prepareCall" -> rejectTransactionControl(arguments);
      case "equals" -> {
        return arguments != null && proxy == arguments[0];
      }
      default -> {}
    }
    Object result = call(connection, method, arguments);
    return result instanceof Statement statement
            && (!isStep || method.getName().equals("createStatement"))
        ? wrapStatement(statement, method.getReturnType())
        : result;
  }

  /**
   * Handles the body's call to {@code setTransactionIsolation} without forwarding it. Within a
   * transaction, drivers would apply the level to later transactions only, or commit first.
   */
  private void requireIsolation(int level) throws SQLException {
    if (level <= connection.getTransactionIsolation()) {
      return;
    }
    if (isStep || !(Dialects.isPostgres(connection) || Dialects.isMySql(connection))) {
      throw new SQLException(
          "the body cannot raise the isolation level of its transaction to "
              + Dialects.isolationName(level)
              + ": use Transactions.withIsolation(…)");
    }
    Dialects.setLocalIsolation(connection, level);
  }

  /**
   * PostgreSQL's driver refuses this after any statement, including {@link StatementCanceller}'s.
   */
  private void setReadOnly(boolean readOnly) throws SQLException {
    try {
      connection.setReadOnly(readOnly);
    } catch (SQLException refused) {
      if (!ACTIVE_TRANSACTION.equals(refused.getSQLState()) || !Dialects.isPostgres(connection)) {
        throw refused;
      }
      try (Statement statement = connection.createStatement()) {
        statement.execute(readOnly ? "SET TRANSACTION READ ONLY" : "SET TRANSACTION READ WRITE");
      }
    }
  }

  private static @Nullable Object call(
      Object target, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause() == null ? thrown : thrown.getCause();
    }
  }

  /** Wraps a statement to check its SQL text and to observe rollbacks. */
  @SuppressWarnings("ReferenceEquality") // the proxy has no other identity
  private Object wrapStatement(Statement statement, Class<?> type) {
    return Proxy.newProxyInstance(
        BodyConnection.class.getClassLoader(),
        new Class<?>[] {type},
        (proxy, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return proxy == arguments[0];
          }
          if (type == Statement.class) {
            rejectTransactionControl(arguments);
          }
          boolean isFirst = STATEMENT_CALLS.contains(method.getName()) && isBeforeTransaction();
          try {
            return call(statement, method, arguments);
          } catch (SQLException failed) {
            boolean losesNothing = isFirst && SqlFailures.isLockTimeout(failed);
            if (!isStep && !losesNothing && hasRolledBack(failed)) {
              rollbackCause = failed;
            }
            throw failed;
          }
        });
  }

  /**
   * Whether MariaDB, which would roll back after a lock timeout, has not begun the transaction.
   * Only the server knows, because starts and frameworks bypass this proxy.
   */
  private boolean isBeforeTransaction() {
    if (hasBegun || !mayRollBackOnTimeout.get()) {
      return false;
    }
    hasBegun = true;
    try {
      if (!connection.getMetaData().getDatabaseProductName().equalsIgnoreCase("MariaDB")) {
        mayRollBackOnTimeout.set(false);
        return false;
      }
      try (Statement statement = connection.createStatement();
          ResultSet state =
              statement.executeQuery("SELECT @@innodb_rollback_on_timeout, @@in_transaction")) {
        if (state.next()) {
          mayRollBackOnTimeout.set(state.getBoolean(1));
          hasBegun = state.getBoolean(2);
        }
      }
    } catch (SQLException unknown) {
      Transactions.LOG.debug("cannot tell whether a transaction has begun", unknown);
    }
    return !hasBegun;
  }

  /**
   * InnoDB rolls back either the statement or the transaction after a lock timeout, depending on a
   * setting. MariaDB, which alone executes the comment, can also confirm it: the timeout of a
   * metadata lock has the same error code, and leaves the transaction open.
   */
  private boolean hasRolledBack(SQLException failed) {
    if (!SqlFailures.isLockTimeout(failed)) {
      return SqlFailures.isRollback(failed);
    }
    try (Statement statement = connection.createStatement();
        ResultSet setting =
            statement.executeQuery(
                "SELECT @@innodb_rollback_on_timeout /*M! AND NOT @@in_transaction */")) {
      return !setting.next() || setting.getBoolean(1);
    } catch (SQLException unknown) {
      failed.addSuppressed(unknown);
      return true;
    }
  }

  private static void rejectTransactionControl(@Nullable Object @Nullable [] arguments)
      throws SQLException {
    if (arguments != null
        && arguments.length > 0
        && arguments[0] instanceof String text
        && TRANSACTION_CONTROL.matcher(text).matches()) {
      throw refused("\"" + text.strip() + "\"");
    }
  }

  private static SQLException refused(String what) {
    return new SQLException(
        what
            + " is refused here: the transaction commits when its body returns, and rolls back when it throws");
  }
}
