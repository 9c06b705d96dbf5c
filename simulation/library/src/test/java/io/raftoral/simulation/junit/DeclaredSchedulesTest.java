package io.raftoral.simulation.junit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Declarations create schedules, and undo neither an operator's change nor a newer one. */
class DeclaredSchedulesTest {
  private static final ScheduleTiming HOURLY = ScheduleTiming.every(ofHours(1));
  private static final ScheduleTiming DAILY = ScheduleTiming.every(ofDays(1));

  @DistributedWorkflow(name = "report")
  @WorkflowSchedule(every = "1d")
  public static class Daily {
    public void run() {}
  }

  @DistributedWorkflow(name = "report")
  @WorkflowSchedule(every = "1h")
  public static class Hourly {
    public void run() {}
  }

  @DistributedWorkflow
  @WorkflowSchedule(cron = "0 2 * * *", zone = "Europe/Paris", input = "7", runTimeout = "4h")
  public static class Cleanup {
    public int run(int days) {
      return days;
    }
  }

  @Test
  void anAnnotationStartsRuns() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Cleanup.class).open()) {
      cluster.advance(ofDays(3));
      var schedule = cluster.client().schedules().describe("Cleanup");
      assertThat(schedule.started()).isEqualTo(3);
      assertThat(schedule.options().runTimeout()).isEqualTo(ofHours(4));
      assertThat(cluster.client().handle(schedule.lastWorkflowId(), Integer.class).result())
          .isEqualTo(7);
    }
  }

  @Test
  void anOldInstanceDoesNotUndoANewDeclarationButARollbackDoes() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Daily.class).open()) {
      Schedules schedules = cluster.client().schedules();
      cluster.deployTo(List.of("n1"), Hourly.class);
      cluster.advance(ofHours(2));
      cluster.deployTo(List.of("n2"), Daily.class);
      assertThat(schedules.describe("report").timing()).isEqualTo(HOURLY);

      cluster.rollBack();
      assertThat(schedules.describe("report").timing()).isEqualTo(HOURLY);
      cluster.rollBack();
      assertThat(schedules.describe("report").timing()).isEqualTo(DAILY);
    }
  }

  @Test
  @Tag("long")
  void withoutAChangedBuildAnEarlierDeclarationWaitsForAnHour() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Cleanup.class).open()) {
      Schedules schedules = cluster.client().schedules();
      for (ScheduleTiming timing : List.of(DAILY, HOURLY, DAILY)) {
        schedules.declare("s", timing, Cleanup::run, 1, ScheduleOptions.DEFAULT);
      }
      assertThat(schedules.describe("s").timing()).isEqualTo(HOURLY);

      cluster.advance(ofHours(2));
      schedules.declare("s", DAILY, Cleanup::run, 1, ScheduleOptions.DEFAULT);
      assertThat(schedules.describe("s").timing()).isEqualTo(DAILY);
    }
  }

  @Test
  void anUnchangedDeclarationKeepsAnOperatorsChange() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Cleanup.class).open()) {
      Schedules schedules = cluster.client().schedules();
      schedules.declare("s", DAILY, Cleanup::run, 1, ScheduleOptions.DEFAULT);
      schedules.put("s", HOURLY, Cleanup::run, 2, ScheduleOptions.DEFAULT);
      schedules.declare("s", DAILY, Cleanup::run, 1, ScheduleOptions.DEFAULT);
      assertThat(schedules.describe("s").input()).isEqualTo("2");

      schedules.declare("s", DAILY, Cleanup::run, 3, ScheduleOptions.DEFAULT);
      assertThat(schedules.describe("s").input()).isEqualTo("3");
    }
  }

  @DistributedWorkflow
  @WorkflowSchedule
  public static class NoTiming {
    public void run() {}
  }

  @DistributedWorkflow
  @WorkflowSchedule(cron = "0 25 * * *")
  public static class BadCron {
    public void run() {}
  }

  @DistributedWorkflow
  @WorkflowSchedule(every = "1h")
  public static class NoInput {
    public void run(String region) {}
  }

  @ParameterizedTest
  @ValueSource(classes = {NoTiming.class, BadCron.class, NoInput.class})
  void anInvalidAnnotationIsRefused(Class<?> workflow) {
    assertThatThrownBy(() -> VirtualCluster.of(1).register(workflow).open().close())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("@WorkflowSchedule of " + workflow.getSimpleName());
  }
}
