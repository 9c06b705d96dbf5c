package io.raftoral.workflow;

/**
 * Determines whether a workflow ID can be reused after its latest run has ended. A start always
 * returns the existing run while that run is open, or while its parent is open and may still
 * request the result.
 */
public enum IdReuse {
  /** Never reuses the ID: a start returns the run that has ended. */
  NEVER,

  /**
   * Starts a new run if the latest one failed, timed out, or was cancelled or terminated. Returns
   * the existing run if it completed.
   */
  IF_FAILED,

  /** Starts a new run regardless of how the latest one ended. */
  IF_ENDED
}
