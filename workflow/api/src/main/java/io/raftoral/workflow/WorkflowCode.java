package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * The code of a workflow: plain, single-threaded, deterministic Java. Every replica executes it, so
 * time, randomness and external services must be accessed through the {@link WorkflowContext}.
 *
 * @param <I> the input type
 * @param <O> the result type
 */
@FunctionalInterface
public interface WorkflowCode<I, O extends @Nullable Object> {
  /**
   * Executes the workflow from start to finish and returns its result. Called on every replica.
   *
   * @throws Exception to fail the run; the exception's type and message are recorded as its outcome
   */
  O run(WorkflowContext context, I input) throws Exception;
}
