package io.raftoral.workflow.internal.support;

import io.raftoral.workflow.ValueCodec;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a workflow waiting while its side effect commits a transaction, so that a cancellation or
 * timeout cannot overtake the commit. Not for applications: the engine's {@code EffectProgress}
 * implements this interface for raftoral-transactions.
 */
public interface CommitGuard {
  /** Follows the name of a read-only side effect that commits a transaction. */
  String READ_WITH_COMMIT =
      " is readOnly, but once(…) commits a transaction: remove readOnly, or read with inTransaction(…)";

  /** For side effects that do not run in the engine, as in unit tests. */
  CommitGuard NONE =
      new CommitGuard() {
        @Override
        public boolean beginCommit(Duration grace) {
          return true;
        }

        @Override
        public void endCommit(boolean committed) {
          // No interrupt was deferred.
        }
      };

  /**
   * Defers the interrupt for a cancellation or timeout until {@link #endCommit}.
   *
   * @param grace the longest time by which the interrupt is deferred
   * @return false if the workflow has already continued without this side effect; the caller must
   *     roll back
   */
  boolean beginCommit(Duration grace);

  /**
   * Delivers a deferred interrupt.
   *
   * @param committed if true and the side effect returns normally, its result is recorded even if
   *     its timeout has expired
   */
  void endCommit(boolean committed);

  /** Whether the side effect is declared to change nothing, and so must not commit. */
  default boolean isReadOnly() {
    return false;
  }

  /** The codec with which the node encrypts values; null if it has none. */
  default @Nullable ValueCodec valueCodec() {
    return null;
  }

  /** The format of the cluster, which shows what all its nodes can read. */
  default int format() {
    return Integer.MAX_VALUE;
  }

  /** The request ID of the last message that the calling code has received; empty if none. */
  default String lastRequestId() {
    return "";
  }

  /**
   * Reports that this build cannot read the result that an earlier attempt has committed. When the
   * side effect returns, the run blocks instead of recording its outcome.
   *
   * @param mayRecover whether a value that the side effect returns is still recorded
   */
  default void reportUnreadableResult(String reason, boolean mayRecover) {}
}
