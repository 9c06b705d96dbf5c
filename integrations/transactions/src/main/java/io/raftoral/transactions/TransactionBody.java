package io.raftoral.transactions;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * What is done in one transaction.
 *
 * @param <T> what it returns
 * @param <E> what it throws besides {@link SQLException}
 */
@FunctionalInterface
public interface TransactionBody<T extends @Nullable Object, E extends Exception> {
  /**
   * Reads and writes the application's rows. May run more than once, each time in a transaction that follows one that was rolled back.
   *
   * @param connection of the transaction, which is committed when this returns, and rolled back when it throws
   */
  T run(Connection connection) throws SQLException, E;
}
