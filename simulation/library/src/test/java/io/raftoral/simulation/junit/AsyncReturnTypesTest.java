package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An effect whose return type cannot be recorded is rejected before it runs. */
class AsyncReturnTypesTest {
  private final AtomicInteger executions = new AtomicInteger();

  /** A custom future type, as a library might define. */
  static class Reply extends CompletableFuture<String> {}

  /** A value that contains a future. */
  record Receipt(String number, Future<String> paid) {}

  @SuppressWarnings("NullAway") // the effect never runs
  private String run(TypeRef<?> returnType) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "pays",
            1,
            String.class,
            String.class,
            (context, input) -> {
              Object paid =
                  context
                      .sideEffect(
                          "pay",
                          returnType,
                          effect -> {
                            executions.incrementAndGet();
                            return null;
                          })
                      .withTimeout(Duration.ofHours(1))
                      .call();
              return String.valueOf(paid);
            });
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(type).build().open()) {
      return cluster.start(type, "w", "").result();
    }
  }

  static Stream<TypeRef<?>> promises() {
    return Stream.of(
        new TypeRef<CompletionStage<String>>() {},
        new TypeRef<CompletableFuture<Void>>() {},
        new TypeRef<List<Future<String>>>() {},
        TypeRef.of(Reply.class),
        TypeRef.of(Receipt.class),
        new TypeRef<Stream<String>>() {});
  }

  @ParameterizedTest
  @MethodSource("promises")
  void anEffectWithALazyOrAsyncReturnTypeIsRejectedBeforeItRuns(TypeRef<?> returnType) {
    assertThatThrownBy(() -> run(returnType))
        .hasMessageContaining("was not run because its return type")
        .hasMessageMatching("(?s).*(is not serializable|cannot be serialized).*");
    assertThat(executions).hasValue(0);
  }

  @Test
  void plainReturnTypesAreAccepted() {
    assertThat(run(new TypeRef<List<String>>() {})).isEqualTo("null");
    assertThat(executions).hasValue(1);
  }
}
