package io.raftoral.transactions;

import org.jspecify.annotations.Nullable;

/**
 * A transaction could not be committed, for a reason that its body has not thrown itself; the cause has the database's own words. A
 * step that failed like this can be asked for again with the same key, which the side effect's next attempt does.
 */
public final class TransactionFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** A message that says which transaction has failed, and the database's exception. */
  public TransactionFailedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
