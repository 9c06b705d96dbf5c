package io.raftoral.transactions;

import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a step has committed after its commit threw an exception.
 *
 * <p>A query cannot tell, because the database may still be committing. Inserting the step's key
 * waits for that transaction: the insert fails if the transaction committed and succeeds if it did
 * not. The insert is always rolled back.
 */
final class CommitResolution {
  private CommitResolution() {}

  /** The database did not tell in time whether the step has committed. */
  static final class InDoubt extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InDoubt(Exception cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** Rolls back the probing transaction and carries its result. */
  private static final class ProbeResult extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final boolean keyWasFree;

    ProbeResult(boolean keyWasFree) {
      super("", null, false, false);
      this.keyWasFree = keyWasFree;
    }
  }

  /**
   * Returns the committed step, or null if its transaction was rolled back. Throws {@link InDoubt}
   * after {@code timeout}.
   */
  static StepTable.@Nullable Step resolve(TransactionScope scope, String key, Duration timeout) {
    // The interrupt that broke the commit would also close the next connection of a virtual thread.
    boolean interrupted = Thread.interrupted();
    RetryWindow retries = new RetryWindow(timeout);
    try {
      while (true) {
        try {
          return isFree(scope, key)
              ? null
              : scope.inTransaction(connection -> StepTable.find(connection, key));
        } catch (SQLException | RuntimeException failed) {
          if (!retries.pause()) {
            throw new InDoubt(failed);
          }
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static boolean isFree(TransactionScope scope, String key) throws SQLException {
    try {
      return scope.<Boolean, RuntimeException>inTransaction(
          StatementCanceller.<Boolean, RuntimeException>around(connection -> {
            throw new ProbeResult(StepTable.claim(connection, key));
          }));
    } catch (ProbeResult probe) {
      return probe.keyWasFree;
    }
  }
}
