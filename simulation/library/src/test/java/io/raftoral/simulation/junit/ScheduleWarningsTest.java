package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A schedule's warnings and run timeout, through the client. */
class ScheduleWarningsTest {
  private static final ScheduleTiming HOURLY = ScheduleTiming.every(Duration.ofHours(1));
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final WorkflowType<String, String> STUCK =
      WorkflowType.of(
          "stuck", 1, String.class, String.class, (run, _) -> run.receive("never", String.class));

  @Test
  void onlyTheScheduleWithoutARunTimeoutIsHeldUp() {
    ScheduleOptions limited = ScheduleOptions.DEFAULT.withRunTimeout(TIMEOUT);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(STUCK).open()) {
      Schedules schedules = cluster.client().schedules();
      schedules.put("unlimited", HOURLY, STUCK, "", ScheduleOptions.DEFAULT);
      schedules.put("limited", HOURLY, STUCK, "", limited);

      cluster.advance(Duration.ofDays(3).plusMinutes(5));

      assertThat(schedules.warnings()).containsOnlyKeys("unlimited");
      assertThat(schedules.warnings().get("unlimited"))
          .singleElement()
          .asString()
          .contains("backlog of 1 due time", schedules.describe("unlimited").lastWorkflowId());
      assertThat(schedules.describe("limited").options()).isEqualTo(limited);
      assertThat(schedules.describe("limited").started()).isEqualTo(72);
      assertThat(schedules.describe("limited").ended())
          .isNotEmpty()
          .allMatch(run -> run.status() == RunStatus.TIMED_OUT);
    }
  }

  @Test
  void copiesOfTheOptionsKeepTheRunTimeout() {
    ScheduleOptions options =
        ScheduleOptions.DEFAULT
            .withRunTimeout(TIMEOUT)
            .withHeader("a", "b")
            .withOverlap(OverlapPolicy.ALLOW)
            .withCatchUp(TIMEOUT);

    assertThat(options.runTimeout()).isEqualTo(TIMEOUT);
    assertThat(
            new ScheduleOptions(
                options.overlap(), options.catchUp(), options.headers(), null, null, null, null))
        .isEqualTo(options.withRunTimeout(null))
        .isNotEqualTo(options);
    assertThatThrownBy(() -> options.withRunTimeout(Duration.ofNanos(1)))
        .isInstanceOf(ConfigurationException.class);
  }
}
