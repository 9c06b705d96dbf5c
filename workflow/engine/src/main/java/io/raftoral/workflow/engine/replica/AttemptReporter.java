package io.raftoral.workflow.engine.replica;

/**
 * Reports the progress of one attempt of a side effect, and identifies that attempt to {@link
 * BranchEffects}.
 */
public interface AttemptReporter {
  /** Ignores all further reports, because the workflow has stopped waiting for the effect. */
  void abandon();
}
