package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Checks with an external system whether a side effect with a lost outcome was performed; see
 * {@link Effect#withVerify}.
 */
@FunctionalInterface
public interface EffectVerifier<T extends @Nullable Object> {
  /**
   * Determines whether the side effect was performed. This runs on the run's owner, possibly
   * several times, and must not repeat the side effect.
   *
   * @param effect a context with the keys of the attempt whose outcome was lost, and the fencing
   *     token of the verifying node
   * @throws Exception if the outcome cannot be determined now; the verifier is retried a few times
   */
  Verified<T> verify(EffectContext effect) throws Exception;
}
