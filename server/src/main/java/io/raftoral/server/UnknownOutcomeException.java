package io.raftoral.server;

/**
 * A request has no result, but may have been applied or may still be applied. Retrying is safe for
 * a command that has a {@linkplain RaftServer#submit(String, byte[]) request ID}, for membership
 * changes and for leadership transfers.
 */
public final class UnknownOutcomeException extends RaftServerException {
  private static final long serialVersionUID = 1L;

  private final boolean applied;

  UnknownOutcomeException(String message) {
    this(message, false);
  }

  UnknownOutcomeException(String message, boolean applied) {
    super(message, null);
    this.applied = applied;
  }

  /**
   * Returns true if the command is known to have been applied and only its result is lost, so that
   * retrying is pointless. False means that it may or may not have been applied.
   *
   * <p>The result of a command with a request ID is lost in two cases:
   *
   * <ul>
   *   <li>Results of more than 32 bytes have filled their own budget, a quarter of the size of
   *       {@code maxRequestIdBytes}. The oldest are dropped first.
   *   <li>The server resumed from its state on disk, and so did not replay the command. {@code
   *       snapshotOnClose} preserves these results across a graceful restart.
   * </ul>
   */
  public boolean isResultLost() {
    return applied;
  }
}
