package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that run timeouts and recurring schedules work in a simulated cluster's virtual time. */
class DeadlinesTest {
  private final List<String> bank = new ArrayList<>();

  private final WorkflowType<Integer, String> order =
      WorkflowType.of(
          "order",
          1,
          Integer.class,
          String.class,
          (context, days) ->
              context.saga(saga -> {
                saga.compensateWith(() ->
                    context
                        .sideEffect("refund", Boolean.class, call -> bank.add("refund"))
                        .withTimeout(Duration.ofHours(1))
                        .call());
                context
                    .sideEffect("charge", Boolean.class, call -> bank.add("charge"))
                    .withTimeout(Duration.ofHours(1))
                    .call();
                context.sleep(Duration.ofDays(days));
                return "sent";
              }));

  @Test
  void aChargeIsRefundedWhenTheOrderTimesOut() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(order).build().open()) {
      StartOptions oneWeekTimeout = StartOptions.DEFAULT.withTimeout(Duration.ofDays(7));
      WorkflowHandle<String> run = cluster.client().start(order, "late", 30, oneWeekTimeout);
      cluster.advance(Duration.ofDays(6));
      assertThat(bank).containsExactly("charge");
      cluster.restartAll();
      assertThatThrownBy(() -> run.result(Duration.ofDays(2)))
          .isInstanceOfSatisfying(
              WorkflowFailedException.class,
              failed -> assertThat(failed.status()).isEqualTo(RunStatus.TIMED_OUT));
      assertThat(bank).containsExactly("charge", "refund");
    }
  }

  @Test
  void aDailyScheduleRunsOnceADayAllYear() {
    WorkflowType<Integer, Integer> report =
        WorkflowType.of("report", 1, Integer.class, Integer.class, (context, number) -> number);
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(report).build().open()) {
      for (String zone : List.of("Europe/Berlin", "America/Santiago")) {
        ScheduleTiming nightly =
            ScheduleTiming.cron(zone.startsWith("E") ? "30 2 * * *" : "@daily", ZoneId.of(zone));
        cluster
            .client()
            .schedules()
            .create(
                zone, nightly, report, 1, ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW));
      }
      cluster.advance(Duration.ofDays(365));
      assertThat(cluster.client().schedules().list())
          .extracting(ScheduleDescription::started)
          .containsExactly(365L, 365L);
      assertThat(cluster.client().schedules().list())
          .extracting(ScheduleDescription::skipped)
          .containsExactly(0L, 0L);
    }
  }
}
