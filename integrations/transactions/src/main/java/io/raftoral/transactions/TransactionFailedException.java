package io.raftoral.transactions;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a transaction fails because of a database error rather than an application exception.
 * The cause is the database's exception. A transactional step that failed this way can safely be
 * retried with the same operation key, as the side effect's next attempt does.
 *
 * <p>Do not list this class in a side effect's {@code notOn}: it also reports a commit in doubt,
 * which only the next attempt resolves. To fail at once on a constraint violation, catch the {@code
 * SQLException} inside the transaction's body, and throw an exception of your own.
 */
public final class TransactionFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates an exception with a message that identifies the failed transaction, and the database's
   * exception as its cause.
   */
  public TransactionFailedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
