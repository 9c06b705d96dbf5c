package io.raftoral.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.trace.Trace;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SimulationTest {

  private static RunResult assertPasses(SimPlan plan) {
    RunResult result = Simulation.run(plan);
    assertThat(result.violation())
        .as(() -> plan + "\n" + Trace.columns(result.trace(), plan.allNodes()))
        .isNull();
    return result;
  }

  @Test
  void threeNodesElectALeaderAndReplicateUnderMessageLoss() {
    SimPlan plan =
        SimPlan.calm(42, 3, 20_000)
            .withFaults(List.of(new Fault.Links(0, 20_000, 0.2, 0.1, 0.1, 0, 2)));
    RunResult result = assertPasses(plan);
    assertThat(result.counts().elections()).isPositive();
    assertThat(result.counts().operations()).isGreaterThan(200);
    assertThat(result.counts().committed()).isGreaterThan(100);
  }

  @Test
  void theLeaderDoesNotChangeWithoutFaults() {
    // Skip the liveness check, which transfers leadership.
    RunResult result = assertPasses(SimPlan.calm(7, 5, 20_000).withTimes(20_000, 0));
    assertThat(result.counts().elections()).isEqualTo(1);
    // Only requests that are in flight when the clients stop get no response.
    assertThat(result.counts().unanswered())
        .isLessThanOrEqualTo(result.plan().workload().clients());
  }

  @Test
  void aPauseEndsWhenTheClusterIsHealed() {
    SimPlan calm = SimPlan.calm(7, 3, 5_000);
    RunResult paused =
        assertPasses(calm.withFaults(List.of(new Fault.Pause(4_990, Target.LEADER, 20_000))));
    assertThat(paused.counts().elections()).isEqualTo(assertPasses(calm).counts().elections());
  }

  @Test
  void aLeaseHasExpiredWhenASuspendedMachineResumes() {
    Knobs lease =
        new Knobs(
            10, 30, 5, true, true, true, false, 200, 300, 0, true, 20, 200, 400, 64, 16 * 1024, 20,
            1);
    SimPlan plan = SimPlan.calm(13, 3, 20_000).withKnobs(lease);
    RunResult result =
        assertPasses(plan.withFaults(List.of(new Fault.Suspend(8_000, Target.LEADER, 5_000))));
    assertThat(result.marks().count(Mark.LEADER_REPLACED_WHILE_SUSPENDED)).isEqualTo(1);
  }

  @Test
  void oneNodeAloneServesItsClients() {
    assertThat(assertPasses(SimPlan.calm(3, 1, 5_000)).counts().operations()).isGreaterThan(50);
  }

  @Test
  void killedLeaderIsReplaced() {
    RunResult result =
        assertPasses(
            SimPlan.calm(11, 3, 20_000)
                .withFaults(List.of(new Fault.Crash(8_000, Target.LEADER, 5_000, true))));
    assertThat(result.counts().elections()).isGreaterThan(1);
  }

  @Test
  void powerCutOfAllNodesLosesNothingThatWasAcknowledged() {
    RunResult result =
        assertPasses(
            SimPlan.calm(12, 3, 20_000)
                .withFaults(
                    List.of(
                        new Fault.PowerCut(5_000, 100),
                        new Fault.PowerCut(9_000, 100),
                        new Fault.PowerCut(13_000, 100))));
    assertThat(result.counts().elections()).isGreaterThan(3);
  }

  /** {@code .ci/nightly seeds} runs many more seeds. */
  @ParameterizedTest
  @EnumSource(Profile.class)
  void everyProfilePassesOnItsFirstSeed(Profile profile) {
    assertPasses(PlanGenerator.generate(1, profile, 0));
  }

  @Test
  void laggingNodeCatchesUpBySnapshot() {
    SimPlan calm = SimPlan.calm(5, 3, 40_000);
    RunResult result =
        assertPasses(
            calm.withFaults(List.of(new Fault.Crash(1_000, Target.node(2), 38_000, true))));
    assertThat(result.marks().count(Mark.SNAPSHOT_INSTALLED)).isPositive();
  }

  @Test
  void aNodeWithDataDoesNotFollowWipedNodes() {
    List<Fault> faults =
        List.of(
            new Fault.Partition(8_000, 4_000, Fault.Cut.ISOLATE, Target.node(3), 0),
            new Fault.NewDisks(8_010, Target.node(3), 2, 500));
    RunResult result = assertPasses(SimPlan.calm(17, 3, 20_000).withFaults(faults));
    assertThat(result.marks().count(Mark.FOUNDED_ANEW)).isEqualTo(1);
    assertThat(result.marks().count(Mark.STOPPED_FOR_ANOTHER_FOUNDING)).isPositive();
  }

  @Test
  void aTwoNodeClusterSurvivesTheLossOfOneDisk() {
    List<Fault> faults = List.of(new Fault.NewDisks(8_000, Target.LEADER, 1, 20));
    assertThat(
            assertPasses(SimPlan.calm(19, 2, 20_000).withFaults(faults))
                .marks()
                .count(Mark.NODE_BACK_AFTER_DATA_LOSS))
        .isEqualTo(1);
  }
}
