package io.raftoral.workflow;

/**
 * What happens to a child workflow that is open when its parent ends. If the child was started with
 * an explicit policy, cancelling the parent does not affect the child until the parent ends.
 */
public enum ParentClosePolicy {
  /** Terminates the child. */
  TERMINATE,
  /** Requests cancellation of the child, which can then compensate. */
  REQUEST_CANCEL,
  /** Leaves the child running. */
  ABANDON
}
