package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * The kinds of code that {@link WorkflowContext#shielded(Shielded.Call)} and {@link
 * Saga#step(Shielded.Call)} accept.
 */
public final class Shielded {
  private Shielded() {}

  /**
   * Code with a result.
   *
   * @param <T> the result type
   * @param <E> the type of exception that the code throws
   */
  @FunctionalInterface
  public interface Call<T extends @Nullable Object, E extends Exception> {
    /** Executes the code. */
    T call() throws E;
  }

  /**
   * Code without a result.
   *
   * @param <E> the type of exception that the code throws
   */
  @FunctionalInterface
  public interface Block<E extends Exception> {
    /** Executes the code. */
    void run() throws E;
  }
}
