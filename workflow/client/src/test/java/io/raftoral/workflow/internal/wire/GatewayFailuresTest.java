package io.raftoral.workflow.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.Tasks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the task failures that workers report are recorded. */
class GatewayFailuresTest {
  private static final Tasks.TaskFailure BUSY =
      new Tasks.TaskFailure(
          "Busy", "card:4711", true, Duration.ofSeconds(7), Map.of("status", "429"));

  @Test
  void aRetryDelayChangesNeitherTheTypeNorTheFields() {
    Result.Failure recorded =
        GatewayFailures.unwrap(GatewayFailures.encode(BUSY, List.of(), false));
    assertThat(recorded.text()).isEqualTo("Busy: card:4711");
    assertThat(recorded.origin().fields()).isEqualTo(BUSY.fields());
    assertThat(GatewayFailures.retryAfterMs(recorded)).isEqualTo(7_000);
  }

  @Test
  void theExceptionOfAJavaHandlerIsRecordedUnchanged() {
    Result.Failure thrown =
        Result.Failure.of(
            new RetryLaterException(Duration.ofSeconds(1), new IllegalStateException()));
    assertThat(GatewayFailures.unwrap(thrown)).isEqualTo(thrown);
  }

  @Test
  void aSecretMessageDoesNotLeakThroughTheStack() {
    List<String> stack =
        List.of("Busy: card:4711", "cause: wrong PIN", "    at pay (/app/worker.js:3:9)");
    assertThat(GatewayFailures.unwrap(GatewayFailures.encode(BUSY, stack, true)).origin().lines())
        .containsExactly("pay (/app/worker.js:3:9)");
  }
}
