package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.tracing.RaftoralTraces;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class TracesTest {
  private final List<String> spans = new ArrayList<>();
  private final RaftoralTraces traces = new RaftoralTraces(registry());

  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, none) -> {
            context
                .sideEffect("charge", String.class, effect -> "receipt")
                .withTimeout(Duration.ofHours(1))
                .call();
            context.receive("paid", String.class);
            return context
                .sideEffect("ship", String.class, effect -> "label")
                .withTimeout(Duration.ofHours(1))
                .call();
          });

  /**
   * Acts as a tracer: injects a context into outgoing calls, and extracts it from incoming ones.
   */
  private ObservationRegistry registry() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public void onStart(Observation.Context context) {
                if (context instanceof SenderContext<?> sender) {
                  send(sender);
                }
                spans.add(
                    context.getContextualName()
                        + (context instanceof ReceiverContext<?> from
                            ? " in " + received(from)
                            : ""));
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
    return registry;
  }

  private static <C> void send(SenderContext<C> sender) {
    sender.getSetter().set(sender.getCarrier(), "traceparent", "7");
  }

  private static <C> String received(ReceiverContext<C> receiver) {
    return "trace "
        + receiver.getGetter().get(Objects.requireNonNull(receiver.getCarrier()), "traceparent");
  }

  @Test
  void theTraceOfTheStartContinuesAfterAFailover() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(order)
            .interceptor(traces)
            .clientInterceptor(traces)
            .build()
            .open()) {
      WorkflowHandle<String> run = cluster.client().start(order, "o-1", "");
      cluster.advance(Duration.ofDays(1));
      cluster.restartAll();
      run.signal("paid", "");
      assertThat(run.result()).isEqualTo("label");
    }
    assertThat(spans)
        .containsExactly(
            "start order", "effect charge in trace 7", "signal paid", "effect ship in trace 7");
  }

  @Test
  void theTraceOfAGatewaysCallerSpansTheStartTheAttemptAndTheWorker() {
    TaskType<String, String> render =
        TaskType.of("render", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
    WorkflowType<String, String> report =
        WorkflowType.of(
            "report",
            1,
            String.class,
            String.class,
            (context, title) -> context.task(render, title).call());
    try (SimulatedCluster cluster =
            SimulatedCluster.of(1)
                .register(report)
                .interceptor(traces)
                .clientInterceptor(traces)
                .build()
                .open();
        Worker _ = cluster.client().worker().handle(render, (title, effect) -> title).start()) {
      assertThat(
              cluster
                  .client()
                  .start(report, "r", "sales", StartOptions.DEFAULT.withHeader("traceparent", "9"))
                  .result())
          .isEqualTo("sales");
    }
    assertThat(spans)
        .containsExactly(
            "start report in trace 9", "effect render in trace 9", "task render in trace 9");
  }

  @Test
  void aRunStartsUntracedIfTheTraceHeadersDoNotFit() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(1)
            .register(order)
            .interceptor(traces)
            .clientInterceptor(traces)
            .build()
            .open()) {
      String full = "x".repeat(StartOptions.MAX_HEADER_BYTES - 1);
      var _ =
          cluster.client().with(StartOptions.DEFAULT.withHeader("x", full)).start(order, "o-1", "");
      cluster.advance(Duration.ofMinutes(1));
    }
    assertThat(spans).containsExactly("start order", "effect charge in trace null");
  }
}
