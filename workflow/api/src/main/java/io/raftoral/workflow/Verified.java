package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * A verifier's verdict on a side effect whose outcome was lost.
 *
 * @param <T> the side effect's result type
 */
public sealed interface Verified<T extends @Nullable Object> {

  /** The side effect was performed and returned this value. */
  record Happened<T extends @Nullable Object>(T value) implements Verified<T> {}

  /** The side effect was not performed and can no longer be performed. */
  record RuledOut<T extends @Nullable Object>() implements Verified<T> {}

  /** It is unknown whether the side effect was performed. */
  record Unknown<T extends @Nullable Object>() implements Verified<T> {}

  /** Returns the verdict that the side effect was performed and returned the given value. */
  static <T extends @Nullable Object> Verified<T> happened(T value) {
    return new Happened<>(value);
  }

  /**
   * Returns the verdict that the side effect was not performed and can no longer be performed. It
   * is retried if its retry policy has attempts left.
   *
   * <p>It is not enough that the external service has no record of the call, because the original
   * request may still be in flight. Return this verdict only if a duplicate is harmless, or if the
   * service will reject that request from now on because it has seen {@link
   * EffectContext#fencingToken()} or was told to reject {@link EffectContext#idempotencyKey()}.
   */
  static <T extends @Nullable Object> Verified<T> ruledOut() {
    return new RuledOut<>();
  }

  /**
   * Returns the verdict that the outcome is unknown. The workflow receives an {@link
   * OutcomeUnknownException}.
   */
  static <T extends @Nullable Object> Verified<T> unknown() {
    return new Unknown<>();
  }
}
