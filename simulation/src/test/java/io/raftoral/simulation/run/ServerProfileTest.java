package io.raftoral.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the simulator's {@code server} profile, which runs the standalone Raft server under faults.
 */
class ServerProfileTest {
  @Test
  @Tag("long")
  void invariantsHoldThroughMembershipChangesAndLostDisks() {
    List<RunResult> runs =
        LongStream.rangeClosed(1, 30)
            .mapToObj(seed -> Simulation.run(PlanGenerator.generate(seed, Profile.SERVER, 0)))
            .toList();
    assertThat(runs).extracting(RunResult::violation).containsOnlyNulls();
    for (Mark mark :
        List.of(
            Mark.CONFIGURATION_CHANGED, Mark.NODE_BACK_AFTER_DATA_LOSS, Mark.SNAPSHOT_INSTALLED)) {
      assertThat(runs.stream().mapToLong(run -> run.marks().count(mark)).sum())
          .as("%s", mark)
          .isPositive();
    }
    assertThat(Simulation.run(runs.getFirst().plan()).hash()).isEqualTo(runs.getFirst().hash());
  }

  /** The new member requests its own promotion shortly after it has started. */
  @Test
  void promotionDoesNotUndoAConcurrentRemoval() {
    for (long removeAtMs = 1_250; removeAtMs < 1_450; removeAtMs += 8) {
      assertThat(
              run(1, change(1_000, Fault.Change.ADD_VOTER), change(removeAtMs, Fault.Change.REMOVE))
                  .violation())
          .isNull();
    }
  }

  @Test
  void learnerIsNotPromotedBeforeItHasStarted() {
    for (long seed = 1; seed <= 8; seed++) {
      assertThat(
              run(
                      seed,
                      change(1_000, Fault.Change.ADD_LEARNER),
                      change(1_001, Fault.Change.ADD_VOTER))
                  .violation())
          .isNull();
    }
  }

  private static Fault change(long atMs, Fault.Change change) {
    return new Fault.Membership(
        atMs, List.of(new Fault.MemberChange(change, 4)), Fault.Passage.AUTO);
  }

  private static RunResult run(long seed, Fault... faults) {
    SimPlan.Knobs fast =
        new SimPlan.Knobs(
            20, 10, 2, true, true, false, false, 100, 100, 0, true, 20, 200, 1_000, 16, 4_096, 20,
            1);
    return Simulation.run(
        new SimPlan(
            SimPlan.FORMAT,
            seed,
            Profile.SERVER,
            3,
            1,
            fast,
            new SimPlan.Workload(1, 5, 200, 1, 50, 0, 0, 0),
            List.of(faults),
            6_000,
            0));
  }
}
