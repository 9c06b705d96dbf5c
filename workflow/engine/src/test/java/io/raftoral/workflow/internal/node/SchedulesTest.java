package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Schedules of a cluster on real sockets and disks, as its clients see them. */
@Timeout(60)
class SchedulesTest {
  private static final WorkflowType<String, String> REPORT =
      WorkflowType.of("report", 1, String.class, String.class, (context, input) -> input);
  private static final ZoneId UTC = ZoneId.of("UTC");

  @TempDir private Path directory;

  @Test
  void aRemoteClientManagesSchedulesAndTheyOutliveTheLeader() {
    try (TestCluster cluster = new TestCluster(directory, 3, REPORT).startAll();
        RaftoralClient remote = cluster.remote()) {
      Schedules schedules = remote.schedules();
      schedules.create(
          "tick",
          ScheduleTiming.every(Duration.ofSeconds(1)),
          REPORT,
          "x",
          ScheduleOptions.DEFAULT);
      schedules.create(
          "yearly", ScheduleTiming.cron("0 0 1 1 *", UTC), REPORT, "y", ScheduleOptions.DEFAULT);
      assertThat(schedules.list())
          .extracting(ScheduleDescription::id)
          .containsExactly("tick", "yearly");
      await().until(() -> schedules.describe("tick").started() >= 1);

      cluster.kill(cluster.leader());
      long before = schedules.describe("tick").started();
      await().until(() -> schedules.describe("tick").started() > before);
      schedules.delete("tick");

      Instant from = Instant.parse("2020-01-01T00:00:00Z");
      schedules.backfill("yearly", from, Instant.parse("2023-01-01T00:00:00Z"));
      // Backfilled runs execute sequentially, so wait until the last one has started.
      await().until(() -> schedules.describe("yearly").waiting() == 0);
      assertThat(remote.handle("yearly@2021-01-01T00:00:00Z", String.class).result())
          .isEqualTo("y");
      assertThat(schedules.describe("yearly").started()).isEqualTo(3);
      assertThat(remote.list(RunFilter.ALL.withStarted(null, null)).runs())
          .extracting(RunSummary::type)
          .containsOnly("report");

      remote.restart("yearly@2021-01-01T00:00:00Z", 0);
      assertThat(remote.handle("yearly@2021-01-01T00:00:00Z", String.class).result())
          .isEqualTo("y");
      assertThatThrownBy(() -> remote.restart("yearly@2021-01-01T00:00:00Z", 9))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("from position 0 to 0");

      assertThatThrownBy(() -> schedules.delete("tick")).isInstanceOf(RefusedException.class);
      assertThatThrownBy(() ->
              schedules.create(
                  "bad", ScheduleTiming.cron("x", UTC), REPORT, "y", ScheduleOptions.DEFAULT))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("not a valid cron expression");
    }
  }
}
