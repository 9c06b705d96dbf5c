package io.raftoral.workflow;

/**
 * What happens to a child workflow that is open when its parent ends. A child with an explicit
 * policy is not affected by its parent's cancellation until then.
 */
public enum ParentClosePolicy {
  /** Terminates the child. */
  TERMINATE,
  /** Requests cancellation of the child, which can then compensate. */
  REQUEST_CANCEL,
  /** Leaves the child running. */
  ABANDON
}
