package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/**
 * Election safety and liveness when leaders crash, pause, are partitioned or transfer leadership.
 */
@AddLifecycleHook(Tries.class)
@Tag("quick")
class ElectionProperties {
  @Property(edgeCases = EdgeCasesMode.NONE)
  void electsOneLeaderPerTermWithAllCommittedEntries(@ForAll("lostLeaders") SimPlan plan) {
    ClusterObserver run = ClusterObserver.of(plan);
    Assume.that(run.leadersLost() > 0);

    assertThat(run.leaders().values())
        .as("leaders of each term")
        .allSatisfy(nodes -> assertThat(nodes).hasSize(1));
    assertThat(run.longestLeaderless())
        .as("election timeouts without a leader")
        .isLessThan(Plans.recoveryTimeouts(plan));
    assertThat(run.missingInLeaders()).as("committed entries that a leader lacked").isZero();
  }

  /**
   * Followers stagger their timeouts by rank, instead of waiting a random time of up to two
   * timeouts.
   */
  @Property(edgeCases = EdgeCasesMode.NONE)
  void replacesACrashedLeaderInAboutOneElectionTimeout(@ForAll("deadLeaders") SimPlan plan) {
    ClusterObserver run = ClusterObserver.of(plan);
    Assume.that(run.leadersLost() > 0);

    assertThat(run.longestFailover()).as("election timeouts without a leader").isLessThan(1.6);
  }

  /**
   * Plans in which an established leader crashes and stays down for the rest of the fault phase.
   */
  @Provide
  Arbitrary<SimPlan> deadLeaders() {
    Arbitrary<Long> time = Plans.time().filter(ms -> ms > 1_000);
    return Plans.of(time.map(ms -> List.of(new Fault.Crash(ms, Fault.Target.LEADER, 3_000, false))))
        .filter(plan -> plan.knobs().preVote() && plan.faults().size() == 1);
  }

  @Provide
  Arbitrary<SimPlan> lostLeaders() {
    return Plans.of(
        Arbitraries.oneOf(Plans.crash(), Plans.pause(), Plans.transfer(), Plans.partitionLeader()));
  }
}
