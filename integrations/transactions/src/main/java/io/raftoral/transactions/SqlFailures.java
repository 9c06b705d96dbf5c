package io.raftoral.transactions;

import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What databases mean by their exceptions. Drivers agree on few classes, so the states of the SQL standard count too. */
final class SqlFailures {
  /** Causes can be a ring. */
  private static final int MAX_DEPTH = 32;

  /** A connection failed; a transaction was rolled back, for a deadlock or since it could not be put in an order with others. */
  private static final Set<String> PASSING_CLASSES = Set.of("08", "40");

  /**
   * PostgreSQL: a lock that was not to be had in time; a statement that took too long; too many connections; a server that stops, has
   * crashed, or is starting. JDBC: a timeout. MySQL and MariaDB: a killed connection. H2: a broken connection, or a database that is closed.
   */
  private static final Set<String> PASSING_STATES =
      Set.of("55P03", "57014", "53300", "57P01", "57P02", "57P03", "HYT00", "HYT01", "70100", "90067", "90098", "90121");

  /** MySQL and MariaDB have no state for a lock that was not to be had in time, and for a row that has changed since it was read. */
  private static final Set<Integer> PASSING_WITHOUT_STATE = Set.of(1205, 1020);

  /** PostgreSQL: no lock in time, and a statement that was cancelled, which is what it says of its limit. H2: both, and JDBC's. */
  private static final Set<String> TIMEOUT_STATES = Set.of("55P03", "57014", "HYT00");

  /** MySQL and MariaDB: no lock in time, and a statement that took too long. */
  private static final Set<Integer> TIMEOUT_CODES = Set.of(1205, 1969);

  private SqlFailures() {}

  /** Whether the same transaction may succeed if it is run again. */
  static boolean mayPass(Throwable failure) {
    @Nullable Throwable at = failure;
    for (int depth = 0; at != null && depth < MAX_DEPTH; depth++, at = at.getCause()) {
      if (at instanceof SQLException sql && mayPass(sql)) {
        return true;
      }
    }
    return false;
  }

  private static boolean mayPass(SQLException sql) {
    String state = String.valueOf(sql.getSQLState());
    return sql instanceof SQLTransientException && !isUnclassifiedServerError(sql)
        || sql instanceof SQLRecoverableException
        || PASSING_STATES.contains(state)
        || state.length() == 5 && PASSING_CLASSES.contains(state.substring(0, 2))
        || state.equals("HY000") && PASSING_WITHOUT_STATE.contains(sql.getErrorCode());
  }

  /**
   * MariaDB's driver throws {@link SQLTransientConnectionException} for every SQL state that it does not know, such as that of a trigger's
   * {@code SIGNAL}. Connection pools throw the same class, but without an error code or with the driver's exception as the cause.
   */
  private static boolean isUnclassifiedServerError(SQLException sql) {
    return sql instanceof SQLTransientConnectionException && sql.getErrorCode() > 0 && sql.getCause() == null;
  }

  /** Whether the database has rolled back the whole transaction. Code 1020 is a write conflict under MariaDB's snapshot isolation. */
  static boolean isRollback(SQLException sql) {
    String state = String.valueOf(sql.getSQLState());
    return state.startsWith("40") || state.equals("HY000") && sql.getErrorCode() == 1020;
  }

  /**
   * Whether a statement was given up since it took too long, by the limit for locks or for statements: an insertion that waits for
   * another transaction with its key. Databases and drivers have many words for that.
   */
  static boolean isTimeout(SQLException sql) {
    return sql instanceof SQLTimeoutException
        || TIMEOUT_STATES.contains(String.valueOf(sql.getSQLState()))
        || TIMEOUT_CODES.contains(sql.getErrorCode());
  }

  /** Whether a row was refused because its key is there already. */
  static boolean isDuplicate(SQLException sql) {
    return "23505".equals(sql.getSQLState()) || "23000".equals(sql.getSQLState());
  }

  /** Whether a table is missing. */
  static boolean isMissingTable(Throwable failure) {
    return failure instanceof SQLException sql && Set.of("42P01", "42S02", "42S04").contains(String.valueOf(sql.getSQLState()));
  }
}
