package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import org.junit.jupiter.api.Test;

class CommandFailuresTest {
  @Test
  void exitCodesDistinguishKindsOfFailure() {
    assertThat(CommandFailures.exitCode(new UsageException("x"))).isEqualTo(2);
    assertThat(CommandFailures.exitCode(new ConfigurationException("x"))).isEqualTo(2);
    assertThat(CommandFailures.exitCode(new PayloadException("x"))).isEqualTo(2);
    assertThat(CommandFailures.exitCode(new RefusedException(RefusedException.Code.NO_LEADER, "x")))
        .isEqualTo(3);
    assertThat(CommandFailures.exitCode(new RequestOutcomeUnknownException("x"))).isEqualTo(4);
    assertThat(
            CommandFailures.exitCode(
                new WorkflowFailedException("w", RunStatus.FAILED, "java.io.IOException", "x")))
        .isEqualTo(1);
    assertThat(CommandFailures.exitCode(new IllegalStateException("x"))).isEqualTo(1);
  }
}
