package io.raftoral.workflow.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class DeadCatchRegistrationTest {
  @DistributedWorkflow(edition = 2)
  public static class Upload {
    public String run() {
      try {
        return send();
      } catch (UncheckedIOException e) {
        return "failed";
      }
    }

    @SideEffect
    String send() {
      return "sent";
    }
  }

  @Test
  void aCatchOfUncheckedIoExceptionIsLoggedAndFailsNoRegistration() {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      var _ = WorkflowType.of(Upload.class);
    } finally {
      System.setErr(original);
    }

    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("catch (UncheckedIOException) misses the failures of", "send()");
  }
}
