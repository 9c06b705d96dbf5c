package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class HandlerFailureVerdictTest {
  private static final WorkflowType<String, String> ACCOUNT =
      WorkflowType.of(
          "account",
          1,
          String.class,
          String.class,
          (context, _) -> {
            context.onSignal("deposit", String.class, HandlerFailureVerdictTest::reject);
            context.onUpdate(
                "withdraw", String.class, String.class, _ -> {}, HandlerFailureVerdictTest::reject);
            context.sleep(Duration.ofHours(1));
            return "closed";
          });

  private static String reject(String amount) {
    throw new IllegalArgumentException("invalid amount " + amount);
  }

  @Test
  void aFailedSignalHandlerFailsATestThatEndsRightAfterTheSignal() {
    assertThatThrownBy(
            () -> {
              try (VirtualCluster cluster = VirtualCluster.of(3).register(ACCOUNT).open()) {
                cluster.start(ACCOUNT, "ann", "").signal("deposit", "ten");
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("deposit", "invalid amount ten", "allowHandlerFailures(\"ann\")");
  }

  @Test
  void aTestCanExpectTheFailureOfOneWorkflow() {
    VirtualCluster cluster = VirtualCluster.of(1).register(ACCOUNT).open();
    SimulatedRun<String> run = cluster.start(ACCOUNT, "ann", "");

    cluster.allowHandlerFailures("ann");
    run.signal("deposit", "ten");
    assertThat(run.result()).isEqualTo("closed");
    long number = run.describe().summary().run();
    assertThat(cluster.client().warnings("ann", number))
        .extracting(RunWarning::kind)
        .containsExactly(RunWarning.HANDLER_FAILED);

    assertThatThrownBy(
            () -> {
              cluster.start(ACCOUNT, "bob", "").signal("deposit", "ten");
              cluster.close();
            })
        .hasMessageContaining("workflow bob");
  }

  @Test
  void theExpectationCoversEveryStep() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(ACCOUNT).open()) {
      cluster.allowHandlerFailures("ann");
      cluster
          .everyStepOf(ACCOUNT, "ann", "")
          .survivesRequests(client -> client.handle("ann").signal("deposit", "ten"));
    }
  }

  @Test
  void aFailedUpdateOnlyThrowsToItsCaller() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(ACCOUNT).open()) {
      SimulatedRun<String> run = cluster.start(ACCOUNT, "ann", "");
      assertThatThrownBy(() -> run.update("withdraw", String.class, "ten"))
          .isInstanceOf(UpdateFailedException.class);
    }
  }
}
