package io.raftoral.workflow;

/** The status of a run. */
public enum RunStatus {
  /** The run has not ended. */
  RUNNING,
  /** The workflow code returned a result. */
  COMPLETED,
  /** The workflow code threw an exception. */
  FAILED,
  /** The run was cancelled, and the workflow code let the cancellation propagate. */
  CANCELLED,
  /** The run was terminated without executing any more workflow code. */
  TERMINATED,
  /** The run exceeded its timeout. */
  TIMED_OUT,
  /** The run continued as a new run with the same workflow ID. */
  CONTINUED_AS_NEW;

  /** Returns whether this is a final status. */
  public boolean ended() {
    return this != RUNNING;
  }
}
