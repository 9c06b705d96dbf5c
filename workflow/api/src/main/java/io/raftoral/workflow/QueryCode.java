package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * A query handler, which reads a run's committed state. It must not modify anything, and runs on
 * the node that receives the query.
 */
@FunctionalInterface
public interface QueryCode<A extends @Nullable Object, R extends @Nullable Object> {
  /**
   * Computes the result of the query.
   *
   * @throws Exception to refuse the query with the exception's message
   */
  R answer(RunState run, A argument) throws Exception;
}
