package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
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

/** Network partitions: how each side behaves, and whether the logs converge after healing. */
@AddLifecycleHook(Tries.class)
@Tag("long")
class PartitionProperties {
  @Property(edgeCases = EdgeCasesMode.NONE)
  void onlyTheMajorityCommitsDuringAPartition(@ForAll("leaderPartitions") SimPlan plan) {
    ClusterObserver run = ClusterObserver.of(plan);
    Assume.that(run.appendedByMinorities() > 0);

    assertThat(run.committedByMinorities()).as("entries that a minority committed").isZero();
    assertThat(run.longestStall())
        .as("election timeouts without progress")
        .isLessThan(Plans.recoveryTimeouts(plan));
    assertThat(run.converged()).as("all logs are the same in the end").isTrue();
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void logsConvergeAfterNetworkFaults(@ForAll("badLinks") SimPlan plan) {
    assertThat(ClusterObserver.of(plan).converged()).isTrue();
  }

  @Provide
  Arbitrary<SimPlan> leaderPartitions() {
    return Plans.of(Plans.partitionLeader());
  }

  /**
   * Partitions of every shape, including one-way and flapping ones, and links that drop, duplicate
   * and reorder messages.
   */
  @Provide
  Arbitrary<SimPlan> badLinks() {
    Arbitrary<List<Fault>> cut =
        Combinators.combine(
                Plans.time(),
                Plans.duration(),
                Arbitraries.of(Fault.Cut.values()),
                Plans.target(),
                Arbitraries.of(0, 50, 200))
            .as((at, ms, shape, who, flapMs) ->
                List.of(new Fault.Partition(at, ms, shape, who, flapMs)));
    Arbitrary<Double> share = Arbitraries.doubles().between(0, 0.4).ofScale(2);
    Arbitrary<List<Fault>> quality =
        Combinators.combine(Plans.time(), Plans.duration(), share, share, share, Plans.writes())
            .as((at, ms, loss, duplicate, reorder, writes) ->
                List.of(
                    new Fault.Links(at, ms, loss, duplicate, reorder, 0, 10),
                    new Fault.Rush(at + 1, Target.LEADER, writes)));
    return Plans.of(
        Arbitraries.oneOf(
            cut, quality, Plans.partitionLeader(), Plans.messageFaults(), Plans.trigger()));
  }
}
