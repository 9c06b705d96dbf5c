package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.ParentClosePolicy;

/**
 * What a parent's end or cancellation does to a child: a {@link ParentClosePolicy}, or the default.
 */
public enum ChildPolicy {
  TERMINATE,
  REQUEST_CANCEL,
  ABANDON,
  /**
   * The default since format 5. The child is cancelled together with its parent. The parent's end
   * terminates it, unless it has been cancelled and may be compensating.
   */
  CANCEL_WITH_PARENT;

  /** Converts an explicit policy. */
  public static ChildPolicy of(ParentClosePolicy policy) {
    return switch (policy) {
      case TERMINATE -> TERMINATE;
      case REQUEST_CANCEL -> REQUEST_CANCEL;
      case ABANDON -> ABANDON;
    };
  }
}
