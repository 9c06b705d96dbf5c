package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The first example of docs/testing.md, which is a complete test. */
class ReminderTest {
  static final WorkflowType<String, String> REMINDER =
      WorkflowType.of(
              "reminder",
              1,
              String.class,
              String.class,
              (context, text) -> {
                context.sleep(Duration.ofDays(30));
                return "remember: " + text;
              })
          .withEdition(2);

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(REMINDER).build();

  @Test
  void remindsAfterAMonthDespiteAFullRestart() {
    SimulatedRun<String> run = cluster.start(REMINDER, "r1", "milk");
    cluster.advance(Duration.ofDays(29));
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("remember: milk");
  }

  @Test
  void survivesALeaderCrashAtEveryStep() {
    cluster.everyStepOf(REMINDER, "r1", "milk").survives(Disaster.LEADER_CRASH);
  }

  @Test
  void survivesAPowerFailureAtEveryStep() {
    cluster.everyStepOf(REMINDER, "r1", "milk").survives(Disaster.COLD_RESTART);
  }
}
