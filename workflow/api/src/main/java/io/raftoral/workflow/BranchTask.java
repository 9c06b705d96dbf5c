package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * A task that is executed once per input, in parallel branches; see {@link WorkflowContext#all}.
 */
@FunctionalInterface
public interface BranchTask<A extends @Nullable Object, T extends @Nullable Object> {
  /**
   * Executes the task for one input in its own branch.
   *
   * @throws Exception if the task fails, which cancels the other branches
   */
  T run(A input) throws Exception;
}
