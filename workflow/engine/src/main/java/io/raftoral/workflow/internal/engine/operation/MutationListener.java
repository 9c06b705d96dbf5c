package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunWarning;

/**
 * A node listener that is told of replicated values that were changed in place. Every variable is
 * then encoded again at each wait, so only simulated clusters use it.
 */
public interface MutationListener extends NodeListener {
  /** Called on a workflow thread if a variable differs from its last assigned value. */
  void changedInPlace(String workflowType, String variable);

  /** Called on the apply thread of every node when a run has got a warning. */
  default void warned(String workflowId, long run, RunWarning warning) {}
}
