package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/** The code of a task, which a {@link Worker} runs. */
@FunctionalInterface
public interface TaskBody<I extends @Nullable Object, O extends @Nullable Object> {
  /**
   * Executes one attempt of the task. The thread is interrupted if the attempt times out or is
   * cancelled, if the worker cannot renew its lease, or if the worker's shutdown timeout expires.
   *
   * @param effect the keys, attempt number and progress of this execution
   * @throws Exception if the attempt fails; the exception is recorded as its outcome, and the retry
   *     policy decides whether to retry
   */
  O run(I input, EffectContext effect) throws Exception;
}
