package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A schedule's input is checked against the parameters for which it was last written. */
class ScheduleInputChangeTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @DistributedWorkflow(name = "job")
  public static class Seconds {
    public String run(long age) {
      return age + " s";
    }
  }

  @DistributedWorkflow(name = "job", version = 2)
  public static class Age {
    public String run(Duration age) {
      return age.toString();
    }
  }

  @DistributedWorkflow(name = "job")
  public static class AgeInSameVersion {
    public String run(Duration age) {
      return age.toString();
    }
  }

  private static VirtualCluster scheduled(Class<?> workflow, String input) {
    VirtualCluster cluster = VirtualCluster.of(3).register(workflow).open();
    put(cluster, input);
    cluster.advance(HOUR);
    return cluster;
  }

  private static void put(VirtualCluster cluster, String input) {
    cluster
        .client()
        .schedules()
        .put("hourly", ScheduleTiming.every(HOUR), "job", input, ScheduleOptions.DEFAULT);
  }

  private static void deploy(VirtualCluster cluster, Class<?> workflow) {
    cluster.deploy(workflow);
    cluster.advance(Duration.ofSeconds(10));
  }

  /** Returns the result of every run, after the schedule has fired once more. */
  private static List<String> outcomes(VirtualCluster cluster) {
    cluster.advance(HOUR);
    return cluster.client().list(RunFilter.ALL).runs().stream()
        .map(RunSummary::workflowId)
        .sorted()
        .map(cluster.client()::describe)
        .map(run -> String.valueOf(run.result()).replace("\"", ""))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(classes = {Age.class, AgeInSameVersion.class})
  void aNumberIsReplacedByTheDurationThatItWouldDecodeAs(Class<?> changed) {
    try (VirtualCluster cluster = scheduled(Seconds.class, "5")) {
      deploy(cluster, changed);
      put(cluster, "\"PT5S\"");
      assertThat(outcomes(cluster)).containsExactly("5 s", "PT5S");
    }
  }

  @Test
  void everyNodePutsTheNewInputDuringTheRollout() {
    try (VirtualCluster cluster = scheduled(Seconds.class, "5")) {
      for (String node : cluster.nodes()) {
        cluster.deployTo(List.of(node), Age.class);
        cluster.advance(Duration.ofSeconds(10));
        put(cluster, "\"PT5M\"");
      }
      assertThat(outcomes(cluster)).containsExactly("5 s", "PT5M");
    }
  }
}
