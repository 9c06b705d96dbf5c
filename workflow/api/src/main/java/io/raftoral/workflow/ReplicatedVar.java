package io.raftoral.workflow;

import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A workflow variable whose assignments are replicated, so its value survives failover. Do not
 * mutate the value in place; assign a new one.
 *
 * <p>Prefer a {@link io.raftoral.workflow.annotation.Replicated} field.
 */
public interface ReplicatedVar<T extends @Nullable Object> {
  /** Returns the variable's name. */
  String name();

  /** Returns the current value. This is a local read that records nothing. */
  T get();

  /**
   * Assigns a value without waiting for it to be committed. Every replica computes the value and
   * compares it with the journal.
   *
   * @throws LimitExceededException if the value's JSON exceeds the maximum payload size
   */
  void set(T value);

  /** Applies {@code change} to the current value, then assigns and returns the result. */
  T update(UnaryOperator<T> change);
}
