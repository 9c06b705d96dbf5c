package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import io.raftoral.workflow.OutcomeUnknownException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the database has rolled a transaction back after an error that the body caught.
 * Databases other than PostgreSQL then silently begin another one.
 *
 * <p>On MariaDB and MySQL, the error does not always show that: a lock timeout ends the transaction
 * only with a server setting, and a batch reports only one of its errors. A savepoint therefore
 * marks the transaction's start, and must still exist at the commit. It cannot be tested earlier,
 * because releasing it also releases the body's savepoints.
 *
 * <p>If the savepoint is missing although no call of the body has failed, the outcome is unknown: a
 * framework's statement may have been rolled back, or may have committed implicitly.
 */
final class RollbackDetector {
  /** Statements that commit implicitly, which removes the savepoint too. */
  private static final Pattern COMMITS =
      Pattern.compile(
          "(\\s+|/\\*.*?\\*/|(--|#).*?\\n)*+(create|alter|drop|rename|truncate|lock|optimize|repair|analyze\\s+table|grant|revoke|flush)\\b"
              + "(?!\\s+(or\\s+replace\\s+)?temporary\\b)",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private static final int LOCK_TIMEOUT = 1205;
  private static final int NO_SUCH_SAVEPOINT = 1305;

  private static final String START = "raftoral_start";

  /** Precedes a batch, and can be tested directly after it. */
  private static final String BATCH = "raftoral_batch";

  private final Connection connection;

  /** Shared by transactions, and cleared unless the database is a MariaDB that does so. */
  private final AtomicBoolean mayRollBackOnTimeout;

  private final boolean isInnoDb;

  private boolean hasSavepoint;

  /** Whether the next execution, which may be of a batch, commits implicitly. */
  private boolean willCommit;

  /** Whether the transaction may have work that a rollback would lose. */
  private boolean hasBegun;

  /** The last error with which the database rolled the transaction back, such as a deadlock. */
  private @Nullable SQLException rollbackCause;

  /** The last error since the savepoint that may have rolled the transaction back. */
  private @Nullable SQLException possibleCause;

  /** A call of a JDBC method. */
  interface Call {
    @Nullable Object run() throws Throwable;
  }

  private RollbackDetector(Connection connection, AtomicBoolean mayRollBackOnTimeout)
      throws SQLException {
    this.connection = connection;
    this.mayRollBackOnTimeout = mayRollBackOnTimeout;
    isInnoDb = Dialects.isMySql(connection);
  }

  static RollbackDetector begin(Connection connection, AtomicBoolean mayRollBackOnTimeout)
      throws SQLException {
    RollbackDetector detector = new RollbackDetector(connection, mayRollBackOnTimeout);
    detector.setSavepoint();
    return detector;
  }

  boolean isInnoDb() {
    return isInnoDb;
  }

  /** Makes a call for the body, and notes how it fails. */
  @Nullable Object observe(Method method, @Nullable String sql, Call call) throws Throwable {
    String name = method.getName();
    boolean isExecution = isInnoDb && name.startsWith("execute");
    if (isExecution || isInnoDb && name.equals("addBatch")) {
      willCommit |= sql != null && COMMITS.matcher(sql).lookingAt();
    }
    boolean commits = isExecution && willCommit;
    willCommit &= !isExecution;
    if (commits && possibleCause != null && !releaseSavepoint()) {
      rollbackCause = possibleCause;
    }
    boolean isBatch = isExecution && name.endsWith("Batch");
    boolean isFirst = isExecution && !isBatch && isBeforeTransaction();
    boolean isMarked = isBatch && tryExecute("SAVEPOINT " + BATCH);
    boolean beginsAgain = commits;
    try {
      return call.run();
    } catch (SQLException failed) {
      // Connector/J reports every lock timeout as a rollback, so the savepoint decides if it can.
      if (SqlFailures.isRollback(failed) && !hasSavepoint) {
        rollbackCause = failed;
      } else if (isFirst && SqlFailures.isLockTimeout(failed) && possibleCause == null) {
        beginsAgain = true;
      } else if (isBatch
          ? !(isMarked && tryExecute("RELEASE SAVEPOINT " + BATCH))
          : isInnoDb && mayHaveRolledBack(failed)) {
        possibleCause = failed;
      }
      throw failed;
    } finally {
      if (beginsAgain) {
        hasBegun = false;
        setSavepoint();
      }
    }
  }

  /** Throws if the body's transaction was rolled back. */
  void checkBeforeCommit() throws SQLException {
    if (rollbackCause == null && isInnoDb && !releaseSavepoint()) {
      rollbackCause = possibleCause;
      if (possibleCause == null && hasSavepoint) {
        throw new OutcomeUnknownException(
            "a transaction ended before its body returned, so the body's later changes were rolled back. Its earlier"
                + " changes were rolled back too if it caught a deadlock or lock timeout, around JdbcClient or JPA or in a"
                + " stored procedure: rethrow such errors. They were committed if a statement commits implicitly, as DDL"
                + " does: run it outside the transaction");
      }
    }
    // PostgreSQL can recover at a savepoint.
    if (rollbackCause != null && !Dialects.isPostgres(connection)) {
      throw new SQLException(
          "the database rolled the transaction back after an error that the body caught, so nothing was committed: "
              + rollbackCause.getMessage(),
          rollbackCause.getSQLState(),
          rollbackCause);
    }
  }

  private void setSavepoint() {
    possibleCause = null;
    hasSavepoint = isInnoDb && tryExecute("SAVEPOINT " + START);
  }

  /** A savepoint cannot be set once the transaction has used a storage engine that has none. */
  private boolean tryExecute(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
      return true;
    } catch (SQLException failed) {
      Transactions.LOG.debug("{} has failed", sql, failed);
      return false;
    }
  }

  /**
   * After a lock timeout, that depends on a setting. MariaDB, which alone executes the comment, can
   * also tell it from the timeout of a metadata lock, which leaves the transaction open.
   */
  private boolean mayHaveRolledBack(SQLException failed) {
    if (failed.getErrorCode() != LOCK_TIMEOUT) {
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

  /** Returns whether the savepoint still existed. */
  private boolean releaseSavepoint() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("RELEASE SAVEPOINT " + START);
      return true;
    } catch (SQLException failed) {
      if (hasSavepoint && failed.getErrorCode() != NO_SUCH_SAVEPOINT) {
        throw failed;
      }
      return false;
    }
  }

  /**
   * Whether MariaDB, which would roll back after a lock timeout, has not begun the transaction.
   * Only the server knows, because frameworks bypass the body's connection.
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
}
