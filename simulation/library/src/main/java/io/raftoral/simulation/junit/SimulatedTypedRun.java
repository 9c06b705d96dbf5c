package io.raftoral.simulation.junit;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.TypedRun;
import org.jspecify.annotations.Nullable;

/**
 * A typed handle to a run of a workflow class on a simulated cluster. It supports all client
 * operations, as in {@code run.signal(Checkout::useCard, "visa")}.
 *
 * @param <W> the workflow class
 * @param <O> the return type of its entry method
 */
public interface SimulatedTypedRun<W, O extends @Nullable Object>
    extends SimulatedRun<O>, TypedRun<W, O> {
  // Redeclared because both superinterfaces have these methods.

  @Override
  String id();

  @Override
  O result();

  @Override
  RunDescription describe();

  @Override
  void signal(String signal, @Nullable Object value);

  @Override
  <R extends @Nullable Object> R update(
      String update, Class<R> resultClass, @Nullable Object value);

  @Override
  <R extends @Nullable Object> R query(String query, Class<R> resultClass);

  @Override
  void cancel(String reason);
}
