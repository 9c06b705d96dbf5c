package io.raftoral.workflow;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts workflow code and side effect attempts, for example for tracing, metrics or logging
 * context. Register interceptors with {@link NodeBuilder#interceptor}; the first is outermost. The
 * nodes of a cluster may have different interceptors.
 *
 * <pre>{@code
 * final class EffectTimes implements WorkflowInterceptor {
 *   @Override
 *   public <T> T effect(EffectContext effect, Callable<T> attempt) throws Exception {
 *     long began = System.nanoTime();
 *     try {
 *       return attempt.call();
 *     } finally {
 *       timer(effect.workflowType(), effect.effect()).record(System.nanoTime() - began, NANOSECONDS);
 *     }
 *   }
 * }
 * }</pre>
 *
 * <p>An interceptor cannot change the outcome: the result or exception of the intercepted code is
 * used, whatever the interceptor returns. Exceptions thrown by the interceptor itself are logged.
 * Implementations must be thread-safe.
 */
public interface WorkflowInterceptor {
  /**
   * Intercepts workflow code on each thread that executes it: the run's main thread and those of
   * its parallel branches and cooperative handlers.
   *
   * <p>The code is executed by the owner, by shadows on the other nodes, and again on every replay.
   * Count, send or write something only if {@link InterceptedRun#isLive()} is true. Setting thread
   * context such as an MDC is safe everywhere; workflow code logs only on the owner. A suspended
   * run releases its threads, so the code may exit with an internal {@link Error} and be called
   * again days later on another node.
   *
   * <p>Durable operations are not allowed here, because they would change the journals of open
   * runs.
   *
   * @param code the workflow code; it is executed exactly once, even if the interceptor does not
   *     call it
   * @return the result of {@code code}
   * @throws Exception the exception thrown by {@code code}
   */
  default <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code)
      throws Exception {
    return code.call();
  }

  /**
   * Intercepts a side effect attempt on the node that executes it. It is not called for outcomes
   * read from the journal. {@link Workflow#effect()} and related methods work here as they do in
   * the side effect.
   *
   * @param attempt the side effect's body, which is executed at most once. If the interceptor
   *     throws before calling it, the attempt fails without being executed
   * @return the result of {@code attempt}
   * @throws Exception the exception thrown by {@code attempt}
   */
  default <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
      throws Exception {
    return attempt.call();
  }
}
