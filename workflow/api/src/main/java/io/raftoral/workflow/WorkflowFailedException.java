package io.raftoral.workflow;

/**
 * Thrown when a run ends without a result: it threw an uncaught exception, was cancelled or
 * terminated, or timed out.
 */
public final class WorkflowFailedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** The class name of the original exception. */
  private final String failureType;

  /** The message of the original exception. */
  private final String failureMessage;

  /** How the run ended. */
  private final RunStatus status;

  /**
   * Creates an exception for a run that ended without a result, with its final status and failure
   * details.
   */
  public WorkflowFailedException(
      String workflow, RunStatus status, String failureType, String failureMessage) {
    super(
        workflow
            + " failed: "
            + failureType
            + (failureMessage.isEmpty() ? "" : ": " + failureMessage));
    this.status = status;
    this.failureType = failureType;
    this.failureMessage = failureMessage;
  }

  /** Returns the run's final status: failed, cancelled, terminated or timed out. */
  public RunStatus status() {
    return status;
  }

  /** Returns the class name of the exception that the workflow threw. */
  public String failureType() {
    return failureType;
  }

  /** Returns the message of the original exception, or an empty string if it had none. */
  public String failureMessage() {
    return failureMessage;
  }

  /** Returns whether the original exception was of exactly the given class. */
  public boolean is(Class<? extends Throwable> type) {
    return failureType.equals(type.getName());
  }

  /** Returns whether the original exception was of the given class or a subclass. */
  public boolean isA(Class<? extends Throwable> type) {
    return is(type) || getCause() instanceof RecordedException recorded && recorded.isA(type);
  }
}
