package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.manual.WorkflowsPage.Reminders;
import io.raftoral.simulation.junit.VirtualCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Runs the loop of docs/workflows.md. */
class RemindersTest {
  @Test
  void theLoopKeepsItsCountAndCadenceAcrossRuns() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Reminders.class).open()) {
      var run = cluster.start(Reminders::run, "reminders", 98, cluster.now());
      cluster.advance(Duration.ofDays(22));
      run.signal(Reminders::stop);
      assertThat(run.result()).isEqualTo(102);
    }
  }
}
