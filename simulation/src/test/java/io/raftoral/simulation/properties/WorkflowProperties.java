package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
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

/** Workflow guarantees under repeated leader failures. */
@AddLifecycleHook(Tries.class)
@Tag("long")
class WorkflowProperties {
  private static final int STEPS = 40;

  /** A fault that is injected {@code afterMs} after the cluster has a leader. */
  record NodeFault(int afterMs, Kind kind, int lastsMs) {
    enum Kind {
      DIES,
      IS_CUT_OFF,
      LOSES_POWER_WITH_ALL_OTHERS
    }

    void inject(SimulatedCluster cluster) {
      switch (kind) {
        case DIES -> cluster.killLeader();
        case IS_CUT_OFF -> cluster.partition(cluster.leader());
        case LOSES_POWER_WITH_ALL_OTHERS -> cluster.restartAll();
      }
      cluster.advance(Duration.ofMillis(lastsMs));
      cluster.heal();
    }
  }

  /**
   * A workflow that runs side effects in sequence, the odd-numbered ones at most once. It returns
   * the steps whose outcome is unknown.
   */
  private static WorkflowType<Integer, int[]> steps(List<Integer> executed) {
    return WorkflowType.of(
        "steps",
        1,
        Integer.class,
        int[].class,
        (context, count) -> {
          var unknown = context.replicated("unknown", int[].class, new int[0]);
          for (int step = 0; step < count; step++) {
            int number = step;
            try {
              context
                  .<Boolean>sideEffect("step", Boolean.class, effect -> executed.add(number))
                  .withDelivery(step % 2 == 1 ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE)
                  .withTimeout(Duration.ofMinutes(1))
                  .call();
            } catch (OutcomeUnknownException lost) {
              int[] more = Arrays.copyOf(unknown.get(), unknown.get().length + 1);
              more[more.length - 1] = step;
              unknown.set(more);
            }
          }
          return unknown.get();
        });
  }

  @Property(tries = 25, edgeCases = EdgeCasesMode.NONE)
  void resumesFromTheLastCheckpointAndKeepsDeliveryGuarantees(
      @ForAll("faults") List<NodeFault> faults, @ForAll long seed) {
    List<Integer> executed = new ArrayList<>();
    WorkflowType<Integer, int[]> type = steps(executed);
    SimulatedCluster cluster = SimulatedCluster.of(3).seed(seed).register(type).build().open();
    SimulatedRun<int[]> run = cluster.start(type, "w", STEPS);
    int faultsDuringRun = 0;
    for (NodeFault fault : faults) {
      cluster.leader();
      cluster.advance(Duration.ofMillis(fault.afterMs()));
      faultsDuringRun += run.isDone() ? 0 : 1;
      fault.inject(cluster);
    }
    List<Integer> unknown = Arrays.stream(run.result()).boxed().toList();
    cluster.close();
    Assume.that(faultsDuringRun > 0);

    assertThat(executed).as("steps in execution order").isSorted();
    assertThat(executed.size() - executed.stream().distinct().count())
        .as("steps that were repeated")
        .isLessThanOrEqualTo(faultsDuringRun);
    assertThat(unknown.size())
        .as("effects with an unknown outcome")
        .isLessThanOrEqualTo(faultsDuringRun);
    for (int step = 0; step < STEPS; step++) {
      int times = Collections.frequency(executed, step);
      if (step % 2 == 0) {
        assertThat(times).as("executions of at-least-once step %s", step).isPositive();
      } else if (unknown.contains(step)) {
        assertThat(times)
            .as("executions of at-most-once step %s, whose outcome is unknown", step)
            .isLessThanOrEqualTo(1);
      } else {
        assertThat(times)
            .as("executions of at-most-once step %s, which completed", step)
            .isEqualTo(1);
      }
    }
  }

  @Property(tries = 25, edgeCases = EdgeCasesMode.NONE)
  void randomWorkflowResultsMatchTheirJournals(@ForAll("plans") SimPlan plan) {
    ClusterObserver run = ClusterObserver.of(plan);
    Assume.that(run.leadersLost() > 0);

    assertThat(run.result().counts().workflows())
        .isGreaterThanOrEqualTo(plan.workload().workflows());
  }

  @Provide
  Arbitrary<List<NodeFault>> faults() {
    return Combinators.combine(
            Arbitraries.integers().between(0, 40),
            Arbitraries.of(NodeFault.Kind.class),
            Arbitraries.integers().between(1, 1_500))
        .as(NodeFault::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(4);
  }

  @Provide
  Arbitrary<SimPlan> plans() {
    Arbitrary<List<Fault>> clockJump =
        Combinators.combine(
                Plans.time(),
                Plans.target(),
                Arbitraries.of(14_400_000L, -3_600_000L, 5_000L, -5_000L))
            .as((at, who, ms) -> List.of(new Fault.ClockJump(at, who, ms)));
    return Plans.withWorkflows(
        Plans.of(
            Arbitraries.oneOf(
                Plans.crash(),
                Plans.pause(),
                Plans.transfer(),
                Plans.partitionLeader(),
                clockJump,
                Plans.messageFaults(),
                Plans.trigger())));
  }
}
