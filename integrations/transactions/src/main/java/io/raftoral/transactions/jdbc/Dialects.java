package io.raftoral.transactions.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** Operations on an open transaction that differ between databases. Not for applications. */
public final class Dialects {
  private static final String IN_FAILED_TRANSACTION = "25P02";

  private Dialects() {}

  /** Whether the connection leads to PostgreSQL. */
  public static boolean isPostgres(Connection connection) throws SQLException {
    return connection.getMetaData().getDatabaseProductName().equalsIgnoreCase("PostgreSQL");
  }

  /** Whether the connection leads to MariaDB or MySQL. */
  public static boolean isMySql(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return product.equalsIgnoreCase("MariaDB") || product.equalsIgnoreCase("MySQL");
  }

  /**
   * Sets the isolation level of one PostgreSQL or MySQL transaction; fails if the transaction has already run a query. {@link
   * Connection#setTransactionIsolation} changes the session instead, which a pooler such as PgBouncer shares with other clients.
   */
  public static void setLocalIsolation(Connection connection, int level) throws SQLException {
    if (level < Connection.TRANSACTION_READ_UNCOMMITTED || level > Connection.TRANSACTION_SERIALIZABLE || Integer.bitCount(level) != 1) {
      throw new SQLException("isolation level " + level + " is not supported: use a TRANSACTION_ constant of java.sql.Connection");
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET TRANSACTION ISOLATION LEVEL " + isolationName(level));
    }
  }

  /** The SQL name of a standard isolation level, or the number of a vendor-specific one. */
  public static String isolationName(int level) {
    return switch (level) {
      case Connection.TRANSACTION_READ_UNCOMMITTED -> "READ UNCOMMITTED";
      case Connection.TRANSACTION_READ_COMMITTED -> "READ COMMITTED";
      case Connection.TRANSACTION_REPEATABLE_READ -> "REPEATABLE READ";
      case Connection.TRANSACTION_SERIALIZABLE -> "SERIALIZABLE";
      default -> String.valueOf(level);
    };
  }

  /** Throws if PostgreSQL has aborted the transaction: it would answer the commit with a rollback, which the driver does not report. */
  public static void checkNotAborted(Connection connection) throws SQLException {
    if (!isPostgres(connection)) {
      return;
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute("SELECT 1");
    } catch (SQLException failed) {
      if (!IN_FAILED_TRANSACTION.equals(failed.getSQLState())) {
        throw failed;
      }
      throw new SQLException(
          "PostgreSQL aborted the transaction after an error that the application caught, so nothing was committed: rethrow the error,"
              + " roll back to a savepoint, or use ON CONFLICT",
          IN_FAILED_TRANSACTION,
          failed);
    }
  }
}
