package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.net.ConnectException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How workflow failures are reported to a test. */
class FailuresTest {
  private final WorkflowType<String, String> paying =
      WorkflowType.of(
          "paying",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .<String>sideEffect(
                      "pay",
                      String.class,
                      call -> {
                        throw new IllegalStateException(
                            "payment failed", new ConnectException("Connection refused: bank:443"));
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withRetry(RetryPolicy.NONE)
                  .call());

  @Test
  void runAndClientExceptionsIncludeTheRootCause() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(paying).build().open()) {
      var run = cluster.start(paying, "w", "");
      assertThatThrownBy(run::result)
          .isInstanceOf(WorkflowFailedException.class)
          .hasRootCauseMessage("Connection refused: bank:443")
          .hasStackTraceContaining("FailuresTest.java");
      assertThatThrownBy(() -> cluster.client().handle("w").result())
          .hasRootCauseMessage("Connection refused: bank:443");
      assertThat(run.describe().failureTrace())
          .contains("Connection refused: bank:443", "FailuresTest.java");
    }
  }
}
