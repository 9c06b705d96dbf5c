package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;

/** One degraded node neither slows the cluster down nor endangers what it has committed. */
@AddLifecycleHook(Tries.class)
class SlowNodeProperties {
  private static final long SLOW_FROM_MS = 1_000;
  private static final long SLOW_FOR_MS = 1_500;
  private static final long SICK_FROM_MS = 63_000;

  @Property(tries = 8, edgeCases = EdgeCasesMode.NONE)
  void slowDiskDelaysNoNode(@ForAll("oneSlowDisk") SimPlan plan) {
    ApplyDelay delay = new ApplyDelay();
    RunResult run = Simulation.run(plan, delay);

    assertThat(run.violation()).isNull();
    assertThat(run.marks().count(Mark.APPLIED_EARLY)).isPositive();
    assertThat(delay.longestMs)
        .as("ms from an append until every node has applied it")
        .isLessThan(40);
  }

  @Property(tries = 20, edgeCases = EdgeCasesMode.NONE)
  @Tag("long")
  void powerLossWithASlowDiskKeepsCommittedEntries(@ForAll("slowDisksThatLosePower") SimPlan plan) {
    RunResult run = ClusterObserver.of(plan).result();

    Statistics.label("a node restarted with its state ahead of its log")
        .collect(run.marks().count(Mark.STATE_AHEAD_OF_LOG_ON_RESTART) > 0)
        .coverage(coverage -> coverage.check(true).count(count -> count > 0));
  }

  @Property(tries = 2, edgeCases = EdgeCasesMode.NONE)
  @Tag("long")
  void workflowsSurvivePowerLossWithASlowDisk(@ForAll("workflows") SimPlan plan) {
    assertThat(ClusterObserver.of(plan).result().counts().workflows()).isPositive();
  }

  /** The profile's rules require the move within ten seconds, and the return after healing. */
  @Property(tries = 1, edgeCases = EdgeCasesMode.NONE)
  @Tag("long")
  void workLeavesOnlyTheSickNodeAndReturns(@ForAll("oneSickNode") SimPlan plan) {
    RunResult run = Simulation.run(plan);
    assertThat(run.violation()).isNull();
    assertThat(run.counts().workflows()).isPositive();
  }

  @Provide
  Arbitrary<SimPlan> oneSickNode() {
    Arbitrary<Fault> fault =
        Combinators.combine(
                Arbitraries.integers().between(1, 3).map(Target::node),
                Arbitraries.longs().between(11_000, 15_000),
                Arbitraries.longs().between(40, 200))
            .flatAs((node, forMs, ms) ->
                Arbitraries.<Fault>of(
                    new Fault.LinksSlow(SICK_FROM_MS, node, forMs, ms),
                    new Fault.DiskSlow(SICK_FROM_MS, node, forMs, forMs),
                    new Fault.EffectsFail(SICK_FROM_MS, node, forMs, ms)));
    return Combinators.combine(Arbitraries.longs().between(1, 1_000_000), fault)
        .as((seed, sickness) ->
            PlanGenerator.generate(seed, SimPlan.Profile.SLOW, 3)
                .withFaults(List.of(sickness))
                .withTimes(130_000, 15_000));
  }

  @Provide
  Arbitrary<SimPlan> oneSlowDisk() {
    // The load stays within the plans' small replication windows.
    return Plans.of(
            Combinators.combine(Plans.target(), Arbitraries.longs().between(80, 300))
                .as((node, syncMs) ->
                    List.of(new Fault.DiskSlow(SLOW_FROM_MS, node, SLOW_FOR_MS, syncMs))))
        .filter(plan -> plan.knobs().ordered())
        .map(plan ->
            plan.withFaults(plan.faults().subList(0, 1))
                .withWorkload(new SimPlan.Workload(1, 200, 70, 2, 40, 0, 0, 0)));
  }

  @Provide
  Arbitrary<SimPlan> slowDisksThatLosePower() {
    Arbitrary<Fault.MemberChange> change =
        Combinators.combine(
                Arbitraries.of(Fault.Change.ADD_VOTER, Fault.Change.ADD_LEARNER),
                Arbitraries.integers().between(1, 3))
            .as(Fault.MemberChange::new);
    return Plans.of(powerLoss(change.list().ofMaxSize(1)));
  }

  @Provide
  Arbitrary<SimPlan> workflows() {
    return Plans.withWorkflows(Plans.of(powerLoss(Arbitraries.just(List.of()))));
  }

  /**
   * A disk slows down under load, the membership may change, and that node or all nodes lose power.
   */
  private static Arbitrary<List<Fault>> powerLoss(Arbitrary<List<Fault.MemberChange>> changes) {
    return Combinators.combine(
            Plans.time(),
            Arbitraries.integers().between(1, 3).map(Target::node),
            Arbitraries.longs().between(20, 300),
            Plans.writes(),
            changes,
            Arbitraries.of(false, true))
        .as((at, node, ms, writes, change, allNodes) -> {
          List<Fault> faults = new ArrayList<>();
          faults.add(new Fault.DiskSlow(at - ms, node, 2 * ms, 2 * ms / 3));
          faults.add(new Fault.Rush(at - ms / 2, Target.LEADER, writes));
          if (!change.isEmpty()) {
            faults.add(new Fault.Membership(at - ms / 3, change, Fault.Passage.JOINT));
          }
          faults.add(
              allNodes ? new Fault.PowerCut(at, ms) : new Fault.Crash(at, node, ms / 2, true));
          return faults;
        });
  }

  /** Times one entry after another while the fault lasts. */
  private static final class ApplyDelay implements Consumer<ClusterControl> {
    long longestMs;
    private long index;
    private long sinceMs = SLOW_FROM_MS;

    @Override
    public void accept(ClusterControl cluster) {
      long nowMs = cluster.nowNanos() / 1_000_000;
      if (nowMs < SLOW_FROM_MS || nowMs > SLOW_FROM_MS + SLOW_FOR_MS) {
        return;
      }
      longestMs = Math.max(longestMs, nowMs - sinceMs);
      if (IntStream.rangeClosed(1, cluster.nodes())
          .allMatch(node -> cluster.applied(node) >= index)) {
        index =
            IntStream.rangeClosed(1, cluster.nodes())
                .mapToLong(cluster::lastIndex)
                .max()
                .orElseThrow();
        sinceMs = nowMs;
      }
    }
  }
}
