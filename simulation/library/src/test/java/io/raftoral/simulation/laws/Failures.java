package io.raftoral.simulation.laws;

import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowFailedException;

/** Tells generated code where an exception came from. */
public final class Failures {
  static final String CANCELLED = "cancelled";
  static final String UNKNOWN_OUTCOME = "unknown-outcome";

  private Failures() {}

  /** The failure of a call, or of a {@code throw} statement. Its message is the tag. */
  public static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Declined(String tag) {
      super(tag);
    }
  }

  /** Returns the failed statement's tag, one of the constants, or the exception as a string. */
  public static String origin(Exception failure) {
    return switch (failure) {
      case Declined declined -> String.valueOf(declined.getMessage());
      case SideEffectFailedException task when task.isA(Declined.class) -> task.failureMessage();
      case WorkflowCancelledException _ -> CANCELLED;
      case OutcomeUnknownException _ -> UNKNOWN_OUTCOME;
      default -> failure.toString();
    };
  }

  /** Returns what {@code Workflow.isStepFailure} should. */
  public static boolean isStepFailure(Exception failure) {
    return failure instanceof WorkflowFailedException
        || failure instanceof SideEffectFailedException
        || (failure instanceof Declined && !origin(failure).endsWith("throw"));
  }

  /** Describes an exception's class, message, causes and suppressed exceptions. */
  public static String describe(Throwable failure) {
    StringBuilder text =
        new StringBuilder(failure.getClass().getName() + ": " + failure.getMessage());
    for (Throwable each : failure.getSuppressed()) {
      text.append(" [suppressed ").append(describe(each)).append(']');
    }
    Throwable cause = failure.getCause();
    return cause == null ? text.toString() : text + "; caused by " + describe(cause);
  }
}
