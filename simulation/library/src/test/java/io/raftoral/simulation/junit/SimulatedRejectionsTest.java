package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The simulated client reports a missing run as a real client does. */
class SimulatedRejectionsTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, text) -> text);

  @RegisterExtension final SimulatedCluster cluster = SimulatedCluster.of(3).register(ECHO).build();

  @Test
  void describingAnUnknownWorkflowIsRejected() {
    assertUnknown(() -> cluster.client().describe("missing"));
  }

  @Test
  void describingAnUnknownRunNumberIsRejected() {
    cluster.start(ECHO, "w", "a").result();

    assertUnknown(() -> cluster.client().describe("w", 1_000_000));
  }

  @Test
  void readingTheHistoryOfAnUnknownWorkflowIsRejected() {
    assertUnknown(() -> cluster.client().history("missing", ""));
  }

  @Test
  void queryingAnUnknownWorkflowIsRejected() {
    assertUnknown(() -> cluster.client().query("missing", "state", "null"));
  }

  @Test
  void signallingAnUnknownWorkflowIsRejected() {
    assertUnknown(() -> cluster.client().handle("missing").signal("go", "1"));
  }

  @Test
  void deletingAnUnknownWorkflowReturnsFalse() {
    assertThat(cluster.client().delete("missing")).isFalse();
  }

  private static void assertUnknown(ThrowingCallable call) {
    assertThatExceptionOfType(RefusedException.class)
        .isThrownBy(call)
        .extracting(RefusedException::code)
        .isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
  }
}
