package io.raftoral.simulation.junit;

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
    extends SimulatedRun<O>, TypedRun<W, O> {}
