package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the node has been closed or has stopped after a failure. The node's log explains the
 * failure.
 */
public final class NodeStoppedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public NodeStoppedException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public NodeStoppedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
