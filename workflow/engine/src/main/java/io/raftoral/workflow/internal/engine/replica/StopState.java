package io.raftoral.workflow.internal.engine.replica;

/**
 * Whether and why the engine is stopping an attempt of a side effect. An event that does not apply
 * to a state leaves it unchanged, because timers race with each other and with cancellations.
 */
enum StopState {
  RUNNING,

  /** Running, and exempt from cancellation because of {@code finishOnCancel}. */
  FINISHING,

  /** Interrupted by a cancellation. The cancellation wait replaces the attempt's timeout. */
  CANCELLING,

  CANCELLED,
  TIMED_OUT,
  CANCELLED_AND_TIMED_OUT;

  StopState onTimeout() {
    return switch (this) {
      case RUNNING, FINISHING -> TIMED_OUT;
      case CANCELLED -> CANCELLED_AND_TIMED_OUT;
      case CANCELLING, TIMED_OUT, CANCELLED_AND_TIMED_OUT -> this;
    };
  }

  StopState onCancel(boolean hasCancellationWait) {
    return switch (this) {
      case RUNNING -> hasCancellationWait ? CANCELLING : CANCELLED;
      case TIMED_OUT -> CANCELLED_AND_TIMED_OUT;
      case FINISHING, CANCELLING, CANCELLED, CANCELLED_AND_TIMED_OUT -> this;
    };
  }

  StopState onCancellationWaitEnded() {
    return this == CANCELLING ? CANCELLED : this;
  }

  StopState withFinishing(boolean finishing) {
    return isInterrupted() ? this : finishing ? FINISHING : RUNNING;
  }

  boolean isInterrupted() {
    return this != RUNNING && this != FINISHING;
  }

  boolean isTimedOut() {
    return this == TIMED_OUT || this == CANCELLED_AND_TIMED_OUT;
  }

  boolean isCancelled() {
    return this == CANCELLING || this == CANCELLED || this == CANCELLED_AND_TIMED_OUT;
  }

  boolean outlastsCancel() {
    return this == FINISHING || this == CANCELLING;
  }

  /** Whether the workflow still waits for the body's result. */
  boolean isAwaited() {
    return this == RUNNING || this == FINISHING || this == CANCELLING;
  }
}
