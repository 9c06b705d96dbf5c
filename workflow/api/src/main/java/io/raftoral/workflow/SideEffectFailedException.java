package io.raftoral.workflow;

/**
 * Thrown to workflow code when a side effect fails. The original exception is recorded by class
 * name, so that every replica sees the same failure.
 *
 * <p>Prefer {@code @SideEffect} methods, which throw the original exception instead.
 */
public final class SideEffectFailedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** The class name of the original exception. */
  private final String failureType;

  /** The message of the original exception. */
  private final String failureMessage;

  /**
   * Creates an exception from the side effect's name and the class name and message of the original
   * exception.
   */
  public SideEffectFailedException(String effect, String failureType, String failureMessage) {
    super(
        effect
            + " failed: "
            + failureType
            + (failureMessage.isEmpty() ? "" : ": " + failureMessage));
    this.failureType = failureType;
    this.failureMessage = failureMessage;
  }

  /** Returns the class name of the exception that the side effect threw. */
  public String failureType() {
    return failureType;
  }

  /** Returns the message of the original exception, or an empty string if it had none. */
  public String failureMessage() {
    return failureMessage;
  }

  /**
   * Returns whether the original exception was of exactly the given class. A task failure with a
   * retry delay also counts as a {@link RetryLaterException}.
   */
  public boolean is(Class<? extends Throwable> type) {
    return type == RetryLaterException.class ? isA(type) : failureType.equals(type.getName());
  }

  /** Returns whether the original exception was of the given class or a subclass. */
  public boolean isA(Class<? extends Throwable> type) {
    return failureType.equals(type.getName())
        || getCause() instanceof RecordedException recorded && recorded.isA(type);
  }
}
