package io.raftoral.simulation.linearizability;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A sequential specification of an object, against which a concurrent history is checked for
 * linearizability.
 *
 * @param <S> the state, which must be immutable and implement {@code equals} and {@code hashCode}
 * @param <I> the input of an operation
 * @param <O> the output of an operation
 */
public interface Model<S, I, O> {

  /** Returns the state before the first operation. */
  S initial();

  /**
   * Returns the state after an operation, or empty if the operation cannot return {@code output} in
   * {@code state}.
   */
  Optional<S> step(S state, I input, O output);

  /** Returns the state after an operation whose output is unknown. */
  S stepUnknown(S state, I input);

  /**
   * Returns the partition of the object that an operation accesses, such as a key. Operations on
   * different partitions must be independent, so that each partition can be checked separately
   * (Horn and Kroening, "Faster linearizability checking via P-compositionality").
   */
  default Object part(I input) {
    return "";
  }

  /** Returns a human-readable description of an operation. */
  default String describe(I input, @Nullable O output) {
    return output == null ? input + " -> ?" : input + " -> " + output;
  }

  /**
   * One client call in a history.
   *
   * @param process the calling process, which makes one call at a time, and none after a call that
   *     received no response
   * @param output the response, or null if none arrived; the call may then have taken effect at any
   *     time after it was made, or not at all
   * @param callNanos when the call was made
   * @param returnNanos when the response arrived; ignored if there was none
   */
  public record Operation<I, O>(
      int process, I input, @Nullable O output, long callNanos, long returnNanos) {

    /** Validates that the call does not return before it is made. */
    public Operation {
      if (output != null && returnNanos < callNanos) {
        throw new IllegalArgumentException(
            "operation returns before it is called: " + callNanos + " > " + returnNanos);
      }
    }

    /** Returns whether the call never received a response. */
    public boolean pending() {
      return output == null;
    }
  }
}
