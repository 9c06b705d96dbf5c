package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;

/**
 * The ways in which the code of a saga, a handler, a branch or a run ends without a result, and
 * what each means for its sagas and open handlers. Code that returns keeps its sagas' steps, and
 * lets its handlers finish. {@code BranchScope.endingOf} classifies what the code has thrown.
 */
public enum Ending {
  /** The code has thrown an exception or error. */
  FAILED,

  /** The code has received a cancellation, and has thrown it. */
  CANCELLED,

  /** The code has called {@code continueAsNew}, with an input that reflects its steps. */
  CONTINUED,

  /** One of its handlers has called {@code continueAsNew}, without knowing how far the code got. */
  PREEMPTED,

  /** Only this replica's thread ends. Another one replays the run. */
  DISCARDED;

  /** Whether the exception is the code's result, which a {@link Suspension} may prevent. */
  public boolean isFailure() {
    return switch (this) {
      case FAILED, CANCELLED -> true;
      case CONTINUED, PREEMPTED, DISCARDED -> false;
    };
  }

  /** Whether a saga that ends in this way undoes its steps. */
  boolean compensates(RunInfo run) {
    return switch (this) {
      case FAILED, CANCELLED -> true;
      case PREEMPTED -> run.has(RecordedRule.CONTINUATIONS_COMPENSATE);
      case CONTINUED, DISCARDED -> false;
    };
  }

  /** Whether the branch cancels its open handlers, unless a continuation awaits them first. */
  public boolean cancelsHandlers() {
    return switch (this) {
      case FAILED, CANCELLED, CONTINUED, PREEMPTED -> true;
      case DISCARDED -> false;
    };
  }
}
