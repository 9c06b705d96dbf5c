package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowInterceptor;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** An interceptor that records spans, also for the handlers of a client's workers. */
public interface SpanRecorder extends ClientInterceptor, WorkflowInterceptor {
  /** Calls a task's handler within a span, and returns its result. */
  <T extends @Nullable Object> T traceTask(EffectContext effect, Callable<T> handler)
      throws Exception;

  /** Omits the messages of exceptions from now on, because values are encrypted. */
  void beDiscreet();

  /** Calls {@link #beDiscreet} on the interceptors that are tracers. */
  static void makeDiscreet(List<?> interceptors) {
    for (Object each : interceptors) {
      if (each instanceof SpanRecorder tracer) {
        tracer.beDiscreet();
      }
    }
  }
}
