package io.raftoral.workflow;

/** Thrown when an update is rejected by its validator or its handler throws an exception. */
public final class UpdateFailedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** The class name of the original exception. */
  private final String failureType;

  /** The message of the original exception. */
  private final String failureMessage;

  /**
   * Creates an exception from the update's name and the class name and message of the original
   * exception.
   */
  public UpdateFailedException(String update, String failureType, String failureMessage) {
    super(
        update
            + " failed: "
            + failureType
            + (failureMessage.isEmpty() ? "" : ": " + failureMessage));
    this.failureType = failureType;
    this.failureMessage = failureMessage;
  }

  /** Returns the class name of the exception that the validator or handler threw. */
  public String failureType() {
    return failureType;
  }

  /** Returns the message of the original exception, or an empty string if it had none. */
  public String failureMessage() {
    return failureMessage;
  }
}
