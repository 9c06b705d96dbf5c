package io.raftoral.simulation.junit;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import org.jspecify.annotations.Nullable;

/**
 * A handle to a workflow run on a simulated cluster. Not thread-safe.
 *
 * @param <O> the workflow's result type
 */
public interface SimulatedRun<O extends @Nullable Object> extends WorkflowHandle<O> {
  /** Returns whether the run has ended, without advancing virtual time. */
  boolean isDone();

  /**
   * Advances virtual time until the run has ended, and returns its result.
   *
   * @throws WorkflowFailedException if the workflow threw an exception
   * @throws AssertionError if the run does not end. If a step has exhausted its retries and nothing
   *     else can end its wait for an operator, the cause is the step's exception
   */
  @Override
  O result();

  /**
   * Returns a description of the run. If no node currently executes the run, virtual time advances
   * until one does.
   */
  @Override
  RunDescription describe();
}
