package io.raftoral.transactions;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Application code that runs in one database transaction.
 *
 * @param <T> the result type
 * @param <E> the exception that the body may throw in addition to {@link SQLException}
 */
@FunctionalInterface
public interface TransactionBody<T extends @Nullable Object, E extends Exception> {
  /**
   * Reads and writes the application's data within the transaction. It may be called again, in a
   * new transaction, after the previous one was rolled back.
   *
   * @param connection the transaction's connection; the transaction commits when this method
   *     returns, and rolls back when it throws
   */
  T run(Connection connection) throws SQLException, E;
}
