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
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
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

  private static final String ACTIVE_TRANSACTION = "25001";

  /** The proxies of the running bodies of {@code inTransaction}, by their connections. */
  private static final Map<Connection, Connection> CHECKED =
      Collections.synchronizedMap(new IdentityHashMap<>());

  private final Connection connection;

  /**
   * Null if the body belongs to a transactional step ({@code Transactions.once}). A step also
   * writes its own row in the transaction, so the body cannot raise the isolation level, and that
   * write detects a rollback without help from this proxy.
   */
  private final @Nullable RollbackDetector detector;

  private BodyConnection(Connection connection, @Nullable RollbackDetector detector) {
    this.connection = connection;
    this.detector = detector;
  }

  /** The connection for the body of {@code once}. */
  static Connection ofStep(Connection connection) {
    return new BodyConnection(connection, null).proxy();
  }

  /**
   * Runs the body of {@code inTransaction}, and throws if it has caught an error that ended the
   * transaction.
   */
  static <T extends @Nullable Object, E extends Exception> T runChecked(
      Connection connection, AtomicBoolean mayRollBackOnTimeout, TransactionBody<T, E> body)
      throws SQLException, E {
    RollbackDetector detector = RollbackDetector.begin(connection, mayRollBackOnTimeout);
    Connection proxy = new BodyConnection(connection, detector).proxy();
    T result;
    CHECKED.put(connection, proxy);
    try {
      result = body.run(proxy);
    } finally {
      CHECKED.remove(connection);
    }
    Dialects.checkNotAborted(connection);
    detector.checkBeforeCommit();
    return result;
  }

  /** Returns the proxy that notices a rollback if {@code inTransaction} runs on the connection. */
  static Connection checked(Connection connection) {
    return CHECKED.getOrDefault(connection, connection);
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
    Object result =
        detector == null
            ? call(connection, method, arguments)
            : detector.observe(method, null, () -> call(connection, method, arguments));
    return result instanceof Statement statement
            && (detector != null || method.getName().equals("createStatement"))
        ? wrap(statement, method.getReturnType(), sql(arguments))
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
    if (detector == null || !(Dialects.isPostgres(connection) || Dialects.isMySql(connection))) {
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

  /**
   * Wraps a statement or its result, to check SQL text and to observe failures.
   *
   * @param preparedSql null unless the target is a prepared statement
   */
  @SuppressWarnings("ReferenceEquality") // the proxy has no other identity
  private Object wrap(Object target, Class<?> type, @Nullable String preparedSql) {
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
          if (detector == null) {
            return call(target, method, arguments);
          }
          String sql =
              preparedSql == null && type != ResultSet.class ? sql(arguments) : preparedSql;
          Object result = detector.observe(method, sql, () -> call(target, method, arguments));
          return method.getReturnType() == ResultSet.class
                  && result != null
                  && detector.isInnoDb()
                  && target instanceof Statement statement
                  && hasResultsThatWait(statement)
              ? wrap(result, ResultSet.class, null)
              : result;
        });
  }

  /** A streamed or updatable result waits for locks too. Any other has been read completely. */
  private static boolean hasResultsThatWait(Statement statement) throws SQLException {
    return statement.getFetchSize() != 0
        || statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE;
  }

  private static @Nullable String sql(@Nullable Object @Nullable [] arguments) {
    return arguments != null && arguments.length > 0 && arguments[0] instanceof String text
        ? text
        : null;
  }

  private static void rejectTransactionControl(@Nullable Object @Nullable [] arguments)
      throws SQLException {
    String text = sql(arguments);
    if (text != null && TRANSACTION_CONTROL.matcher(text).matches()) {
      throw refused("\"" + text.strip() + "\"");
    }
  }

  private static SQLException refused(String what) {
    return new SQLException(
        what
            + " is refused here: the transaction commits when its body returns, and rolls back when it throws");
  }
}
