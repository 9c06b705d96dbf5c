package io.raftoral.simulation.junit;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.WorkflowFailedException;
import org.jspecify.annotations.Nullable;

/**
 * A run on a simulated cluster. What a client can do besides, {@link SimulatedCluster#client()}
 * does by the run's id. Not safe for use by several threads.
 *
 * @param <O> its result
 */
public interface SimulatedRun<O extends @Nullable Object> {
  /** The id under which it was started. */
  String id();

  /** Whether the run has ended. Lets no time pass. */
  boolean isDone();

  /**
   * Lets time pass until the run has ended, and returns its result.
   *
   * @throws WorkflowFailedException if the workflow threw an exception
   * @throws AssertionError if it does not end
   */
  O result();

  /** Describes the run. Lets time pass until a node is active. */
  RunDescription describe();

  /** Signals the run, with null for no value. Returns when the signal waits in the run's inbox. */
  default void signal(String signal, @Nullable Object value) {
    throw new UnsupportedOperationException("this run does not accept signal " + signal);
  }

  /** Updates the run, and returns its answer. */
  default <R extends @Nullable Object> R update(
      String update, Class<R> resultClass, @Nullable Object value) {
    throw new UnsupportedOperationException("this run does not accept update " + update);
  }

  /** Queries the run, or one of its variables. */
  default <R extends @Nullable Object> R query(String query, Class<R> resultClass) {
    throw new UnsupportedOperationException("this run does not support query " + query);
  }

  /** Cancels the run: its code gets an exception where it waits, and may compensate. */
  default void cancel(String reason) {
    throw new UnsupportedOperationException("this run cannot be cancelled: " + reason);
  }
}
