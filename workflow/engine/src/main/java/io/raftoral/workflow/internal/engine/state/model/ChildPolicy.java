package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.ParentClosePolicy;

/**
 * What a parent's end or cancellation does to a child: a {@link ParentClosePolicy}, or the default.
 */
public enum ChildPolicy {
  TERMINATE,
  REQUEST_CANCEL,
  ABANDON,
  /**
   * The default that stored runs of editions 1 and 2 have recorded. The child is cancelled together
   * with its parent, and when the parent fails or times out. Any other end terminates it, unless it
   * has been cancelled and may be compensating.
   */
  CANCEL_WITH_PARENT,
  /**
   * The default. Like {@link #CANCEL_WITH_PARENT}, but the child is also cancelled, rather than
   * terminated, when its parent completes.
   */
  CANCEL_WITH_PARENT_OR_AT_END;

  /** Whether the parent's cancellation reaches the child immediately. */
  public boolean isCancelledWithParent() {
    return this == CANCEL_WITH_PARENT || this == CANCEL_WITH_PARENT_OR_AT_END;
  }

  /** Converts an explicit policy. */
  public static ChildPolicy of(ParentClosePolicy policy) {
    return switch (policy) {
      case TERMINATE -> TERMINATE;
      case REQUEST_CANCEL -> REQUEST_CANCEL;
      case ABANDON -> ABANDON;
    };
  }
}
