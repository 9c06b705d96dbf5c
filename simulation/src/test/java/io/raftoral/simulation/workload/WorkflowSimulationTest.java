package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.workflow.EngineThreads;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkflowSimulationTest {
  private static SimPlan plan(long seed) {
    return PlanGenerator.generate(seed, Profile.WORKFLOW, 3);
  }

  @Test
  void workflowsFinishWithoutFaults() {
    SimPlan calm = SimPlan.calm(1, 3, 20_000);
    SimPlan plan = calm.withKnobs(plan(1).knobs()).withWorkload(Workload.DEFAULT.withWorkflows(20));
    RunResult result = Simulation.run(plan);
    assertThat(result.violation()).isNull();
    assertThat(result.counts().workflows()).isGreaterThanOrEqualTo(20);
    assertThat(result.counts().effects()).isPositive();
    assertThat(result.counts().checkpoints()).isGreaterThan(20);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  @Tag("long")
  void workflowsSurviveTheFaultsOfTheirProfile(long seed) {
    RunResult result = Simulation.run(plan(seed));
    assertThat(result.violation()).isNull();
    assertThat(result.counts().workflows()).isPositive();
  }

  /**
   * These seeds cover nodes that lack nothing, the workflow type, its newest version, or its label.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  @Tag("long")
  void workflowsFinishWhenOnlySomeNodesCanRunThem(long seed) {
    RunResult result =
        Simulation.run(PlanGenerator.generate(seed, Profile.OWNERS, 0), Trace.full());
    assertThat(result.violation()).isNull();
    assertThat(result.counts().workflows()).isPositive();
    assertThat(result.trace())
        .anyMatch(line -> String.valueOf(line.subject()).startsWith("owners change"));
  }

  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13})
  @Tag("long")
  void theThreadImplementationDoesNotAffectTheSimulation(long seed) {
    assertThat(EngineThreads.Kind.best())
        .as("tests run with --add-opens java.base/java.lang=ALL-UNNAMED")
        .isEqualTo(EngineThreads.Kind.SCHEDULED);
    RunResult scheduled = Simulation.run(plan(seed), EngineThreads.Kind.SCHEDULED);
    RunResult handedOver = Simulation.run(plan(seed), EngineThreads.Kind.HANDED_OVER);
    assertThat(handedOver.counts()).isEqualTo(scheduled.counts());
    assertThat(handedOver.hash()).isEqualTo(scheduled.hash());
  }

  @Test
  @Tag("long")
  void anUpgradeKeepsOpenRunsOnTheirVersionAndStartsNewRunsOnTheNext() {
    int withBothVersions = 0;
    // With some seeds all runs have begun before the last node is upgraded.
    for (long seed = 3; seed <= 8; seed++) {
      RunResult result =
          Simulation.run(PlanGenerator.generate(seed, Profile.UPGRADE, 3), Trace.full());
      assertThat(result.violation()).as("seed %d", seed).isNull();
      List<String> ends =
          result.trace().stream()
              .map(line -> String.valueOf(line.subject()))
              .filter(s -> s.contains("has ended"))
              .toList();
      if (ends.stream().anyMatch(end -> end.contains("of version 1 "))
          && ends.stream().anyMatch(end -> end.contains("of version 2 "))) {
        withBothVersions++;
      }
    }
    assertThat(withBothVersions).isGreaterThanOrEqualTo(2);
  }

  @Test
  @Tag("long")
  void workflowRunsAreRepeatable() {
    assertThat(Simulation.run(plan(21)).hash())
        .isEqualTo(Simulation.run(plan(21), Trace.full()).hash());
  }
}
