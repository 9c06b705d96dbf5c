package io.raftoral.workflow.internal.client;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import io.raftoral.workflow.internal.support.DiscreetException;
import io.raftoral.workflow.internal.support.Futures;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Creates the observations that {@code RaftoralTraces} documents. */
final class MicrometerSpans implements SpanRecorder {
  private static final Logger LOG = QueuedLog.of(MicrometerSpans.class);

  private final ObservationRegistry registry;

  /** Whether spans omit exception messages. */
  private volatile boolean omitsMessages;

  MicrometerSpans(ObservationRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void beDiscreet() {
    omitsMessages = true;
  }

  private Throwable redactIfNeeded(Throwable failed) {
    return omitsMessages ? DiscreetException.of(failed) : failed;
  }

  @Override
  public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
    Observation observation = observation(call);
    return observation == null ? next.get() : observation.observe(next);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> interceptAsync(
      ClientCall call, Supplier<CompletableFuture<T>> next) {
    Observation observation = observation(call);
    if (observation == null) {
      return next.get();
    }
    observation.start();
    CompletableFuture<T> future;
    Observation.Scope scope = observation.openScope();
    try (scope) {
      future = next.get();
    } catch (RuntimeException invalid) {
      observation.error(invalid);
      observation.stop();
      throw invalid;
    }
    return future.whenComplete((value, failure) -> {
      if (failure != null) {
        observation.error(Futures.unwrap(failure));
      }
      observation.stop();
    });
  }

  /** Returns the unstarted observation of a call, or null if such calls are not traced. */
  private @Nullable Observation observation(ClientCall call) {
    Observation.Context context =
        switch (call.operation()) {
          case "start" -> {
            if (call.headers().containsKey("traceparent")
                && registry.getCurrentObservation() == null) {
              // A gateway passes on its caller's trace, which a new root span would replace.
              yield receiver(call, call.headers(), Kind.SERVER);
            }
            SenderContext<ClientCall> sender =
                new SenderContext<>(
                    (carrier, name, value) -> header(call, name, value), Kind.PRODUCER) {
                  @Override
                  public void setError(Throwable failed) {
                    super.setError(redactIfNeeded(failed));
                  }
                };
            sender.setCarrier(call);
            yield sender;
          }
          case "signal", "update" ->
              new Observation.Context() {
                @Override
                public void setError(Throwable failed) {
                  super.setError(redactIfNeeded(failed));
                }
              };
          default -> null;
        };
    return context == null
        ? null
        : Observation.createNotStarted("raftoral." + call.operation(), () -> context, registry)
            .contextualName(call.operation() + " " + call.name())
            .highCardinalityKeyValue("workflow.id", call.workflowId());
  }

  /** Adds a trace header, unless that would exceed the header limits. */
  private static void header(ClientCall call, String name, String value) {
    try {
      call.header(name, value);
    } catch (ConfigurationException full) {
      LOG.debug("{} does not carry {}", call, name, full);
    }
  }

  @Override
  public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
      throws Exception {
    return observeAttempt("effect", effect, attempt);
  }

  @Override
  public <T extends @Nullable Object> T traceTask(EffectContext effect, Callable<T> handler)
      throws Exception {
    return observeAttempt("task", effect, handler);
  }

  private <C> ReceiverContext<C> receiver(C carrier, Map<String, String> headers, Kind kind) {
    ReceiverContext<C> context =
        new ReceiverContext<>((source, name) -> headers.get(name), kind) {
          @Override
          public void setError(Throwable failed) {
            super.setError(redactIfNeeded(failed));
          }
        };
    context.setCarrier(carrier);
    return context;
  }

  private <T extends @Nullable Object> T observeAttempt(
      String kind, EffectContext effect, Callable<T> attempt) throws Exception {
    return Observation.createNotStarted(
            "raftoral." + kind, () -> receiver(effect, effect.headers(), Kind.CONSUMER), registry)
        .contextualName(kind + " " + effect.effect())
        .highCardinalityKeyValue("workflow.id", effect.workflowId())
        .highCardinalityKeyValue("workflow.type", effect.workflowType())
        .highCardinalityKeyValue("effect.attempt", Integer.toString(effect.attempt()))
        .observeChecked(attempt::call);
  }
}
