package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.EffectContext;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A client interceptor that also traces the handlers of the client's workers. */
public interface TaskTracer {
  /** Calls a task's handler within a span, and returns its result. */
  <T extends @Nullable Object> T traceTask(EffectContext effect, Callable<T> handler)
      throws Exception;
}
