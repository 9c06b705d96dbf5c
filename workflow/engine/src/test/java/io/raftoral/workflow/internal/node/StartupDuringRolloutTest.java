package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests starts and schedules of a new workflow type during its rolling deployment to real nodes.
 */
class StartupDuringRolloutTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (context, text) -> text);

  @TempDir Path directory;

  @DistributedWorkflow
  @WorkflowSchedule(every = "1s")
  public static class Tick {
    public void run() {}
  }

  @Test
  void declarationsContinueInTheBackgroundUntilThereIsAQuorum() {
    try (TestCluster cluster = new TestCluster(directory, 3, ECHO)) {
      cluster.others = (_, builder) -> builder.register(Tick.class);
      Schedules schedules = cluster.start("n1").client().schedules();
      schedules.declare(
          "echo", ScheduleTiming.every(Duration.ofSeconds(1)), ECHO, "", ScheduleOptions.DEFAULT);
      var _ = cluster.start("n2");
      var _ = cluster.start("n3");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .ignoreExceptionsInstanceOf(RefusedException.class)
          .untilAsserted(() ->
              assertThat(schedules.list())
                  .filteredOn(schedule -> schedule.started() > 0)
                  .extracting(ScheduleDescription::id)
                  .containsExactly("Tick", "echo"));
    }
  }

  @Test
  @Tag("long")
  void aScheduleIsAcceptedOnTheFirstNodeAndAStartOnceTheLastHasTheType() {
    AtomicInteger reports = new AtomicInteger();
    WorkflowType<String, Integer> report =
        WorkflowType.of(
            "report",
            1,
            String.class,
            Integer.class,
            (context, text) ->
                context
                    .sideEffect("count", Integer.class, call -> reports.incrementAndGet())
                    .withTimeout(Duration.ofMinutes(10))
                    .call());
    try (TestCluster cluster = new TestCluster(directory, 3, ECHO).startAll()) {
      cluster.leader().client().start(ECHO, "first", "").result(TestCluster.MAX_WAIT);
      cluster.others = (name, builder) -> builder.register(report);
      for (String name : List.of("n1", "n2", "n3")) {
        cluster.stop(cluster.node(name));
        RaftoralClient client = cluster.start(name).client();
        client
            .schedules()
            .put(
                "reports",
                ScheduleTiming.every(Duration.ofSeconds(1)),
                report,
                "",
                ScheduleOptions.DEFAULT);
        if (name.equals("n1")) {
          assertThatThrownBy(() -> client.start(report, "early", ""))
              .isInstanceOfSatisfying(
                  RefusedException.class,
                  refused ->
                      assertThat(refused.code()).isEqualTo(RefusedException.Code.UNKNOWN_TYPE));
          assertThat(reports).hasValue(0);
        }
      }
      await().atMost(TestCluster.MAX_WAIT).until(() -> reports.get() > 0);
      assertThat(cluster.node("n3").client().start(report, "late", "").result(TestCluster.MAX_WAIT))
          .isPositive();
    }
  }
}
