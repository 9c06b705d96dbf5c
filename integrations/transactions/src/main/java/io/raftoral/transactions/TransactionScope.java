package io.raftoral.transactions;

import io.raftoral.workflow.ConfigurationException;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Begins and ends transactions, and knows the one that a thread is in: JDBC's own, or those of a
 * framework, so that code which uses that framework takes part. Safe for use by several threads.
 */
public interface TransactionScope {
  /**
   * Runs a body in a new transaction, commits it when the body returns, and rolls it back when it
   * throws.
   *
   * @throws IllegalStateException if this thread is in a transaction already
   */
  <T extends @Nullable Object, E extends Exception> T inTransaction(TransactionBody<T, E> body)
      throws SQLException, E;

  /**
   * The connection of the transaction that this thread is in.
   *
   * @throws IllegalStateException if it is in none
   */
  Connection current();

  /**
   * Runs statements in the transaction that this thread is in. A framework that calls application
   * hooks after its commit overrides this method, so that statements from such a hook are committed
   * too.
   *
   * @throws IllegalStateException if this thread is not in a transaction
   */
  default <T extends @Nullable Object, E extends Exception> T join(TransactionBody<T, E> statements)
      throws SQLException, E {
    Connection connection = current();
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "the statements would commit outside of a transaction: call setAutoCommit(false) on the connection first");
    }
    return statements.run(connection);
  }

  /**
   * Returns a scope that begins its transactions at an isolation level of {@link Connection}.
   *
   * @throws ConfigurationException if this scope cannot set the level, which is the default
   */
  default TransactionScope withIsolation(int level) {
    throw new ConfigurationException(
        "the framework that begins these transactions also sets their isolation level: configure it there");
  }

  /** Has something done as soon as the transaction that this thread is in has committed. */
  void afterCommit(Runnable action);

  /**
   * Whether a transaction that has failed like this may succeed if it is run again, beyond what its
   * {@link SQLException}s tell.
   */
  default boolean mayPass(Throwable failure) {
    return false;
  }
}
