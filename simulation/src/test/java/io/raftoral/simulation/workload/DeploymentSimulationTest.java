package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import io.raftoral.simulation.trace.Trace;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link DeploymentWorkload} covers rollbacks, both paths of a version marker (with and
 * without a fee), and parents whose child type exists only in the new build.
 */
@Tag("long")
class DeploymentSimulationTest {
  @Test
  void runsTakeBothPathsAndParentsWaitWhileBuildsAreRolledOutAndBack() {
    List<String> lines = new ArrayList<>();
    for (long seed = 1; seed <= 3; seed++) {
      RunResult result =
          Simulation.run(PlanGenerator.generate(seed, Profile.DEPLOY, 3), Trace.full());
      assertThat(result.violation()).as("seed %d", seed).isNull();
      result.trace().stream()
          .map(line -> String.valueOf(line.subject()))
          .filter(line -> line.contains(" ends in version ") || line.contains("is rolled back"))
          .forEach(lines::add);
    }
    for (String expected : List.of("is rolled back", "with fee", "with no fee", "with reported")) {
      assertThat(lines).anyMatch(line -> line.contains(expected));
    }
  }
}
