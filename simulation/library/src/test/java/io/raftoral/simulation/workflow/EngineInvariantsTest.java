package io.raftoral.simulation.workflow;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.replica.Branch;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Needs the system property with which the build enables the engine's invariant checks. */
class EngineInvariantsTest {
  @Test
  void aViolationFailsItsOwnSimulation() {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .sideEffect(
                        "step",
                        String.class,
                        _ -> {
                          // The engine ends the effect once more when the body returns.
                          Objects.requireNonNull(Branch.current()).effects().end();
                          return "done";
                        })
                    .withTimeout(Duration.ofMinutes(1))
                    .call());

    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(1).register(type).build().open()) {
                var _ = cluster.start(type, "w", "").result();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Raftoral itself has failed")
        .hasMessageContaining("violates the invariant that only a started effect ends");
  }
}
