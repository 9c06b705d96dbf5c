package io.raftoral.raft.driver;

/**
 * Indicates that the driver cannot start or continue, for example because a write failed, a state
 * machine threw, or the log and state are inconsistent. The message states what happened, to which
 * group, and what to do.
 */
public final class DriverException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public DriverException(String message) {
    super(message);
  }

  /** Creates an exception with a cause. */
  public DriverException(String message, Throwable cause) {
    super(message, cause);
  }
}
