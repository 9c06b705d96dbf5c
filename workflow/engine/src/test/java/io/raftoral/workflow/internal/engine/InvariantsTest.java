package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.InvariantWatch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.replica.Branch;
import java.time.Duration;
import java.util.Objects;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.parallel.Isolated;

/** Needs the system property with which the build enables the engine's invariant checks. */
@Isolated("another test would take the violation")
class InvariantsTest {
  @Test
  @Tag("long")
  void aViolationFailsTheTestAndNotTheRun() {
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
    TestCluster cluster = TestCluster.of(1, type);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();

    assertThatThrownBy(InvariantWatch::throwIfViolated)
        .hasMessageContaining("violates the invariant that only a started effect ends")
        .hasMessageContaining("Incarnation.endEffect");
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void everyTestIsWatched() {
    assertThat(ServiceLoader.load(Extension.class))
        .hasAtLeastOneElementOfType(InvariantWatch.class);
  }
}
