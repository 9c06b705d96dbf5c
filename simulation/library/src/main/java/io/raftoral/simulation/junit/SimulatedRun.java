package io.raftoral.simulation.junit;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.Watchable;
import io.raftoral.workflow.WorkflowFailedException;
import org.jspecify.annotations.Nullable;

/**
 * A handle to a workflow run on a simulated cluster. For other operations, use {@link
 * SimulatedCluster#client()} with the workflow ID. Not thread-safe.
 *
 * @param <O> the workflow's result type
 */
public interface SimulatedRun<O extends @Nullable Object> extends Watchable {
  /** Returns the workflow ID with which the run was started. */
  String id();

  /** Returns whether the run has ended, without advancing virtual time. */
  boolean isDone();

  /**
   * Advances virtual time until the run has ended, and returns its result.
   *
   * @throws WorkflowFailedException if the workflow threw an exception
   * @throws AssertionError if the run does not end. If a step has exhausted its retries and nothing
   *     else can end its wait for an operator, the cause is the step's exception
   */
  O result();

  /**
   * Returns a description of the run. If no node currently executes the run, virtual time advances
   * until one does.
   */
  RunDescription describe();

  /**
   * Sends a signal to the run, and returns once the signal is in the run's inbox. Pass null for a
   * signal without a value.
   */
  void signal(String signal, @Nullable Object value);

  /** Sends an update to the run, and returns the update's result. */
  <R extends @Nullable Object> R update(
      String update, Class<R> resultClass, @Nullable Object value);

  /**
   * Returns the result of one of the run's queries, or the value of one of its replicated
   * variables.
   */
  <R extends @Nullable Object> R query(String query, Class<R> resultClass);

  /**
   * Cancels the run. The workflow code receives an exception at the point where it waits, and may
   * then run compensations.
   */
  void cancel(String reason);
}
