package io.raftoral.workflow.internal.base;

import java.util.function.Supplier;

/**
 * Supplies {@code EffectContext.attemptKey}. The context's progress object implements this, because
 * another record component would break applications that use record patterns.
 */
public interface AttemptKeySource {
  /** Returns the key of this attempt alone. */
  String attemptKey();

  /** Called when code reads {@code EffectContext.idempotencyKey}. */
  default void onIdempotencyKeyRead() {}

  /** Reads the idempotency key only to display it, which does not count as a use. */
  default String peek(Supplier<String> idempotencyKey) {
    return idempotencyKey.get();
  }
}
