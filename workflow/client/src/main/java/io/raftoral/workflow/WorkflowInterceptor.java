package io.raftoral.workflow;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Wraps what a node runs, workflow code and attempts of side effects: for traces, metrics, and contexts of logs. Registered with
 * {@link NodeBuilder#interceptor}; the first one is the outermost. Nodes of a cluster may have different ones.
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
 * <p>An interceptor cannot change what happens: what the code or the attempt returns or throws counts, whatever is made of it
 * here. An exception of the interceptor's own is logged. Called by many threads at a time.
 */
public interface WorkflowInterceptor {
  /**
   * Wraps workflow code, on each thread that runs it: that of a run's main code, and those of its parallel branches.
   *
   * <p>Every node runs the code: one actively, the others as a shadow, and each once more whenever it rebuilds the run. So
   * nothing is counted, sent or written here unless {@link InterceptedRun#isLive()} says so. A context of the thread, such as
   * an MDC, is right everywhere; workflow code logs on the active one alone. A run that sleeps for long gives its threads up, so
   * the code may end with an {@link Error} of the engine, and be called again days later on another node.
   *
   * <p>Durable operations are refused here: they would change the journals of open runs.
   *
   * @param code the workflow's; called in any case, and only once
   * @return what {@code code} returned
   * @throws Exception what {@code code} threw
   */
  default <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code) throws Exception {
    return code.call();
  }

  /**
   * Wraps an attempt of a side effect, on the node that runs it. Outcomes that come from the journal are not attempts. {@link
   * Workflow#effect()} and its neighbours work here as in the effect.
   *
   * @param attempt the effect's body; called only once. If this throws before, the attempt has failed and was not run
   * @return what {@code attempt} returned
   * @throws Exception what {@code attempt} threw
   */
  default <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt) throws Exception {
    return attempt.call();
  }
}
