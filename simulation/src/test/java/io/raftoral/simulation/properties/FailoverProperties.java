package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** Crashes under load: no acknowledged write is lost, and the cluster keeps making progress. */
@AddLifecycleHook(Tries.class)
class FailoverProperties {
  @Property(edgeCases = EdgeCasesMode.NONE)
  @Tag("long")
  void failoverKeepsCommittedEntriesAndResumesProgress(@ForAll("crashes") SimPlan plan) {
    ClusterObserver run = ClusterObserver.of(plan);
    Assume.that(run.leadersLost() > 0);

    assertThat(run.missingInLeaders()).as("committed entries that a leader lacked").isZero();
    assertThat(run.longestStall())
        .as("election timeouts without progress")
        .isLessThan(Plans.recoveryTimeouts(plan));
    assertThat(run.converged()).as("all logs are the same in the end").isTrue();
  }

  @Provide
  Arbitrary<SimPlan> crashes() {
    Arbitrary<List<Fault>> powerCut =
        Combinators.combine(Plans.time(), Plans.duration())
            .as((at, ms) -> List.of(new Fault.PowerCut(at, ms)));
    Arbitrary<List<Fault>> atTheDisk =
        Combinators.combine(
                Plans.time(),
                Plans.target(),
                Plans.duration(),
                Arbitraries.of(Fault.DiskPoint.values()),
                Arbitraries.integers().between(1, 10))
            .as((at, who, ms, point, countdown) ->
                List.of(new Fault.CrashAtDisk(at, who, ms, point, countdown)));
    Arbitrary<List<Fault>> atAStep =
        Plans.trigger()
            .filter(faults ->
                faults.getFirst() instanceof Fault.Trigger trigger
                    && (trigger.reaction() == Fault.Reaction.KILL
                        || trigger.reaction() == Fault.Reaction.POWER_CUT));
    return Plans.of(
        Arbitraries.oneOf(
            Plans.leaderCrashDuringWrites(), atAStep, Plans.crash(), atTheDisk, powerCut));
  }
}
