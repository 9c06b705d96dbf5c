package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.tracing.RaftoralTraces;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Encryption does not change a workflow's behaviour, on any node or after failures. */
class EncryptedRunsTest {
  private static final ValueCodec CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])).withCompression();

  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child", 1, String.class, String.class, (context, input) -> "child of " + input);

  private static final AtomicInteger TRIES = new AtomicInteger();

  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, name) -> {
            var status = context.replicated("status", String.class, "new");
            status.set("of " + name);
            String receipt =
                context
                    .<String>sideEffect(
                        "charge",
                        String.class,
                        effect -> {
                          if (effect.attempt() == 1) {
                            throw new IllegalStateException("no money of " + name);
                          }
                          return "receipt";
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                    .call();
            List<String> both =
                context.all(
                    List.of(
                        () -> receipt,
                        () -> context.<String>compute("draw", String.class, () -> "drawn")));
            return both
                + context.startChild(CHILD, context.workflowId() + "-child", name).result()
                + status.get();
          });

  @ParameterizedTest
  @ValueSource(strings = {"leader", "every-node"})
  @Tag("long")
  void encryptedRunsRecoverFromEveryStep(String owners) {
    SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(TYPE, CHILD)
            .owners(Owners.of(owners))
            .valueCodec(CODEC)
            .build()
            .open();
    cluster
        .everyStepOf(TYPE, "crash-replay", "Ada")
        .withCheck(
            run -> assertThat(run.result()).isEqualTo("\"[receipt, drawn]child of Adaof Ada\""))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void divergenceIsStillDetected() {
    // Each replica increments the shared counter, so their values differ.
    WorkflowType<String, String> nondeterministic =
        WorkflowType.of(
            "moody",
            1,
            String.class,
            String.class,
            (context, name) -> {
              context
                  .replicated("mood", String.class, "")
                  .set(name + " " + TRIES.incrementAndGet());
              return context.receive("never", String.class);
            });
    SimulatedCluster cluster =
        SimulatedCluster.of(3).register(nondeterministic).valueCodec(CODEC).build().open();
    assertThatThrownBy(
            () -> {
              cluster.start(nondeterministic, "m", "Ada");
              cluster.close();
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("assign mood = \"Ada 1\"");
  }

  @Test
  void tracesHaveTheClassesOfExceptionsAndNoMessages() {
    Queue<Throwable> errors = new ConcurrentLinkedQueue<>();
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public void onError(Observation.Context context) {
                errors.add(context.getError());
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
    RaftoralTraces traces = new RaftoralTraces(registry);
    WorkflowType<String, String> failing =
        WorkflowType.of(
            "failing",
            1,
            String.class,
            String.class,
            (context, name) ->
                context
                    .<String>sideEffect(
                        "f",
                        String.class,
                        effect -> {
                          throw new IllegalStateException(
                              "no " + name, new IllegalArgumentException(name));
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.NONE)
                    .call());
    try (SimulatedCluster cluster =
        SimulatedCluster.of(1)
            .register(failing)
            .interceptor(traces)
            .clientInterceptor(traces)
            .valueCodec(CODEC)
            .build()
            .open()) {
      assertThatThrownBy(() -> cluster.client().start(failing, "f", "Ada").result())
          .isInstanceOf(WorkflowFailedException.class)
          .hasStackTraceContaining("no Ada");
    }
    assertThat(errors).hasSize(1);
    StringWriter trace = new StringWriter();
    errors.element().printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString())
        .contains("java.lang.IllegalStateException", "java.lang.IllegalArgumentException")
        .doesNotContain("Ada");
  }
}
