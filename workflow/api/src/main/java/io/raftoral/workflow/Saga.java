package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Pairs the steps of a saga with the compensations that undo them if it fails or is cancelled; see
 * {@link WorkflowContext#saga}. Compensations run in reverse order.
 */
public interface Saga {
  /**
   * Runs one step, or awaits one child, and registers its compensation if it succeeds.
   *
   * <p>A step that may have taken effect is retried with its key until it has a definite answer,
   * even after a cancellation or a lost race. If its retry policy ends first, it waits for an
   * operator: {@code completeStep} supplies the result, and {@code failStep} asserts that nothing
   * happened. A child that completes despite a cancellation has succeeded.
   *
   * @param undo receives the action's result; it usually calls a side effect
   * @return the action's result
   */
  <T extends @Nullable Object, E extends Exception> T step(
      Shielded.Call<T, E> action, Undo<? super T> undo) throws E;

  /** Like {@link #step(Shielded.Call, Undo)}, for an action without a result. */
  default <E extends Exception> void step(Shielded.Block<E> action, Compensation undo) throws E {
    var _ = this.<Boolean, E>step(() -> run(action), _ -> undo.run());
  }

  /**
   * Runs a step, or awaits a child, that needs no compensation of its own, because an earlier one
   * undoes it too, or because it is harmless.
   *
   * @return the action's result
   */
  <T extends @Nullable Object, E extends Exception> T step(Shielded.Call<T, E> action) throws E;

  /** Like {@link #step(Shielded.Call)}, for an action without a result. */
  default <E extends Exception> void step(Shielded.Block<E> action) throws E {
    var _ = this.<Boolean, E>step(() -> run(action));
  }

  private static <E extends Exception> boolean run(Shielded.Block<E> action) throws E {
    action.run();
    return true;
  }

  /**
   * Registers a compensation that runs whether or not its step has succeeded, so it must tolerate a
   * step that never happened. It counts as undoing the steps directly before and after this call.
   */
  void compensateWith(Compensation compensation);

  /**
   * Undoes a step that has succeeded.
   *
   * @param <T> the step's result type
   */
  @FunctionalInterface
  interface Undo<T extends @Nullable Object> {
    /**
     * Undoes the step that returned {@code result}.
     *
     * @throws Exception as {@link Compensation#run} does
     */
    void run(T result) throws Exception;
  }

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
