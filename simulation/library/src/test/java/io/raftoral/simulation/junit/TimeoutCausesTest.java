package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An error is the cause of a total timeout only if no attempt can have run after it. */
class TimeoutCausesTest {
  @DistributedWorkflow
  public static class Payment {
    public String run(String attempts) throws ConnectException {
      try {
        return charge(attempts);
      } catch (TimeoutException e) {
        return (e.getCause() instanceof TimeoutException last && last.getCause() == null
                ? "timeout"
                : e.getCause())
            + " "
            + List.of(e.getSuppressed());
      }
    }

    /** Each attempt is refused (R) or hangs (H). */
    @SideEffect(
        timeout = "40s",
        totalTimeout = "60s",
        retry = @Retry(attempts = 9, backoff = "5s", maxBackoff = "5s"))
    String charge(String attempts) throws ConnectException, TimeoutException {
      if (attempts.charAt(Workflow.attempt() - 1) == 'R') {
        throw new ConnectException("attempt " + Workflow.attempt());
      }
      return SimulatedCall.taking(Duration.ofMinutes(2)).call(() -> "paid");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "HH, 0, null []",
    "RHH, 0, timeout [java.net.ConnectException: attempt 1]",
    "HRH, 0, timeout [java.net.ConnectException: attempt 2]",
    "RH, 20, timeout [java.net.ConnectException: attempt 1]",
    "RH, 47, timeout [java.net.ConnectException: attempt 1]",
    "R, 2, java.net.ConnectException: attempt 1 []"
  })
  void anErrorBeforeAnInterruptedAttemptIsOnlySuppressed(
      String attempts, int outageAtSecond, String causeAndSuppressed) {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Payment.class).open()) {
      var run = cluster.start(Payment::run, "w", attempts);
      if (outageAtSecond > 0) {
        cluster.advance(Duration.ofSeconds(outageAtSecond));
        new ClusterStepper(cluster).blackOut(Duration.ofMinutes(2));
      }
      assertThat(run.result()).isEqualTo(causeAndSuppressed);
    }
  }
}
