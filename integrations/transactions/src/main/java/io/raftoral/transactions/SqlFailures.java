package io.raftoral.transactions;

import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Classifies database exceptions. Drivers use exception classes inconsistently, so SQL states are
 * checked too.
 */
final class SqlFailures {
  /** Cause chains can be cyclic. */
  private static final int MAX_DEPTH = 32;

  /**
   * The SQL state classes for connection failures, and for rollbacks after deadlocks or
   * serialization failures.
   */
  private static final Set<String> TRANSIENT_CLASSES = Set.of("08", "40");

  /**
   * Transient SQL states. PostgreSQL: lock timeout, statement timeout, too many connections, and a
   * server that is stopping, crashed or starting. JDBC: timeout. MySQL and MariaDB: killed
   * connection. H2: broken connection or closed database.
   */
  private static final Set<String> TRANSIENT_STATES =
      Set.of(
          "55P03", "57014", "53300", "57P01", "57P02", "57P03", "HYT00", "HYT01", "70100", "90067",
          "90098", "90121");

  /**
   * The MySQL and MariaDB codes for a lock timeout and a write conflict, which have no SQL state.
   */
  private static final Set<Integer> TRANSIENT_CODES = Set.of(1205, 1020);

  /** The SQL states of lock and statement timeouts in PostgreSQL, H2 and JDBC. */
  private static final Set<String> TIMEOUT_STATES = Set.of("55P03", "57014", "HYT00");

  /** The MySQL and MariaDB codes for lock and statement timeouts. */
  private static final Set<Integer> TIMEOUT_CODES = Set.of(1205, 1969);

  private SqlFailures() {}

  /** Whether the same transaction may succeed if it is run again. */
  static boolean isTransient(Throwable failure) {
    @Nullable Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_DEPTH; depth++, cause = cause.getCause()) {
      if (cause instanceof SQLException sql && isTransient(sql)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isTransient(SQLException sql) {
    String state = String.valueOf(sql.getSQLState());
    return sql instanceof SQLTransientException && !isUnclassifiedServerError(sql)
        || sql instanceof SQLRecoverableException
        || TRANSIENT_STATES.contains(state)
        || state.length() == 5 && TRANSIENT_CLASSES.contains(state.substring(0, 2))
        || state.equals("HY000") && TRANSIENT_CODES.contains(sql.getErrorCode());
  }

  /**
   * MariaDB's driver throws {@link SQLTransientConnectionException} for every SQL state that it
   * does not know, such as that of a trigger's {@code SIGNAL}. Connection pools throw the same
   * class, but without an error code or with the driver's exception as the cause.
   */
  private static boolean isUnclassifiedServerError(SQLException sql) {
    return sql instanceof SQLTransientConnectionException
        && sql.getErrorCode() > 0
        && sql.getCause() == null;
  }

  /**
   * Whether the database has rolled back the whole transaction. Code 1020 is a write conflict under
   * MariaDB's snapshot isolation, and 1206 a full lock table.
   */
  static boolean isRollback(SQLException sql) {
    String state = String.valueOf(sql.getSQLState());
    return state.startsWith("40")
        || state.equals("HY000") && (sql.getErrorCode() == 1020 || sql.getErrorCode() == 1206);
  }

  /** Whether MariaDB or MySQL gave up waiting for a lock. */
  static boolean isLockTimeout(SQLException sql) {
    return "HY000".equals(sql.getSQLState()) && sql.getErrorCode() == 1205;
  }

  /**
   * Whether a statement hit a lock or statement timeout, as an insert does that waits for another
   * transaction with its key.
   */
  static boolean isTimeout(SQLException sql) {
    return sql instanceof SQLTimeoutException
        || TIMEOUT_STATES.contains(String.valueOf(sql.getSQLState()))
        || TIMEOUT_CODES.contains(sql.getErrorCode());
  }

  /** Whether this is a duplicate key error. */
  static boolean isDuplicate(SQLException sql) {
    return "23505".equals(sql.getSQLState()) || "23000".equals(sql.getSQLState());
  }

  /** Whether a table is missing. */
  static boolean isMissingTable(Throwable failure) {
    return failure instanceof SQLException sql
        && Set.of("42P01", "42S02", "42S04").contains(String.valueOf(sql.getSQLState()));
  }

  /** Whether a column is missing. */
  static boolean isMissingColumn(Throwable failure) {
    return failure instanceof SQLException sql
        && Set.of("42703", "42S22").contains(String.valueOf(sql.getSQLState()));
  }
}
