package io.raftoral.workflow.tracing;

import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.internal.spi.Providers;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/**
 * Traces workflows with Micrometer, creating a span for each client start, signal and update, and
 * for each side effect attempt that is executed. The trace context of the start is stored in the
 * run's headers. An attempt therefore belongs to the trace that started the run, whichever node
 * executes it and however much later. Calls made by the side effect's body are children of the
 * attempt's span. A worker whose client has this interceptor adds a span for each task to the same
 * trace.
 *
 * <pre>{@code
 * RaftoralTraces traces = new RaftoralTraces(observationRegistry);
 * Raftoral.node("n1").clientInterceptor(traces).interceptor(traces)
 * }</pre>
 *
 * <p>If values are encrypted, spans record the classes of exceptions but not their messages.
 *
 * <p>IDs and names that applications choose appear only on spans, as high-cardinality values,
 * because Micrometer derives metrics from the same observations.
 */
public final class RaftoralTraces implements ClientInterceptor, WorkflowInterceptor, SpanRecorder {
  private final SpanRecorder spans;

  /**
   * Creates an interceptor that reports observations to {@code registry}, whose handlers create the
   * spans.
   */
  public RaftoralTraces(ObservationRegistry registry) {
    spans = Providers.clients().tracer(registry);
  }

  @Override
  public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
    return spans.intercept(call, next);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> interceptAsync(
      ClientCall call, Supplier<CompletableFuture<T>> next) {
    return spans.interceptAsync(call, next);
  }

  @Override
  public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
      throws Exception {
    return spans.effect(effect, attempt);
  }

  @Override
  @ApiStatus.Internal
  public <T extends @Nullable Object> T traceTask(EffectContext effect, Callable<T> handler)
      throws Exception {
    return spans.traceTask(effect, handler);
  }

  @Override
  @ApiStatus.Internal
  public void beDiscreet() {
    spans.beDiscreet();
  }
}
