package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.WorkflowCancelledException;

/**
 * The ways in which the code of a saga, a handler, a branch or a run ends without a result, and
 * what each means for its sagas and open handlers. Code that returns keeps its sagas' steps, and
 * lets its handlers finish.
 */
public enum Ending {
  /** The code has thrown an exception or error. */
  FAILED,

  /** The code has received a cancellation, and has thrown it. */
  CANCELLED,

  /** The code has called {@code continueAsNew}, or one of its handlers has. */
  CONTINUED,

  /** Only this replica's thread ends. Another one replays the run. */
  DISCARDED;

  /** Classifies what leaves the code of a branch. */
  public static Ending of(Throwable thrown, Branch branch) {
    return switch (thrown) {
      case Incarnation.ThreadDiscarded _ -> DISCARDED;
      case ContinueAsNew _ -> CONTINUED;
      case WorkflowCancelledException _ when branch.cancellation().wasCancelled() -> CANCELLED;
      default -> FAILED;
    };
  }

  /** Whether the exception is the code's result, which {@code suspendOn} may prevent. */
  public boolean isFailure() {
    return switch (this) {
      case FAILED, CANCELLED -> true;
      case CONTINUED, DISCARDED -> false;
    };
  }

  /** Whether a saga that ends in this way undoes its steps. */
  boolean compensates() {
    return switch (this) {
      case FAILED, CANCELLED -> true;
      case CONTINUED, DISCARDED -> false;
    };
  }

  /** Whether the branch cancels its open handlers. Their changes could no longer reach a result. */
  public boolean cancelsHandlers() {
    return switch (this) {
      case FAILED, CANCELLED, CONTINUED -> true;
      case DISCARDED -> false;
    };
  }
}
