package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * A type-safe handle to a run that was started from a reference to its entry method. Handles are
 * thread-safe.
 *
 * @param <W> the workflow class
 * @param <R> the return type of its entry method
 */
public interface TypedRun<W, R extends @Nullable Object>
    extends WorkflowHandle<R>, WorkflowCalls<W> {}
