package io.raftoral.workflow.internal.base;

import java.util.function.Supplier;

/**
 * Supplies {@code EffectContext.attemptKey}. The context's progress object implements this, because
 * another record component would break applications that use record patterns.
 */
public interface AttemptKeySource {
  /** Returns the key of this attempt alone. */
  String attemptKey();

  /**
   * Called when code reads the idempotency key or the operation key.
   *
   * @throws IllegalStateException if the called service may have forgotten that key
   */
  default void onKeyRead(boolean isIdempotencyKey) {}

  /** Called before code reads the key for a store that never forgets it. */
  default void onKeyStored() {}

  /** Reads a key only to display it, which does not count as a use. */
  default String peek(Supplier<String> key) {
    return key.get();
  }
}
