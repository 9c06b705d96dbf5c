package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** The code of a side effect. */
@FunctionalInterface
public interface EffectBody<T extends @Nullable Object> {
  /**
   * Executes the side effect on the run's owner. The thread is interrupted if the node loses
   * ownership or the side effect times out.
   *
   * @throws Exception if the attempt fails; the exception is recorded as its outcome, and the retry
   *     policy decides whether to retry
   */
  T run(EffectContext context) throws Exception;
}
