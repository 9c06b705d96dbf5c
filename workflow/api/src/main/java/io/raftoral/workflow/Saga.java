package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Registers the compensations that undo a saga's steps if it fails; see {@link
 * WorkflowContext#saga}.
 */
public interface Saga {
  /**
   * Registers the compensation for a step. Call this immediately before the step, because a step
   * with an unknown outcome must also be undone. A compensation must therefore tolerate a step that
   * never happened.
   *
   * @param compensation runs if the saga fails or is cancelled, in reverse order of registration;
   *     it usually calls a side effect
   */
  void compensateWith(Compensation compensation);

  /** An action that undoes one step of a saga. */
  @FunctionalInterface
  interface Compensation {
    /**
     * Undoes the step.
     *
     * @throws Exception if the compensation fails; the exception is added to the saga's, and the
     *     remaining compensations still run
     */
    void run() throws Exception;
  }

  /**
   * The steps of a saga.
   *
   * @param <T> the result type
   * @param <E> the type of exception that the steps throw
   */
  @FunctionalInterface
  interface Steps<T extends @Nullable Object, E extends Exception> {
    /** Executes the steps, registering their compensations with {@code saga}. */
    T run(Saga saga) throws E;
  }
}
