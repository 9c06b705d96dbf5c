package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Batched assignments and delayed commit notifications lose nothing when a node fails. */
class BatchedStepsFaultsTest {
  private static final int STEPS = 20;

  /** The step of each execution of an effect. */
  private final List<Integer> executions = new ArrayList<>();

  static IntStream seeds() {
    return IntStream.range(0, 24);
  }

  private int run(WorkflowContext context, boolean hasHandler) {
    ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, 0);
    ReplicatedVar<Integer> status = context.replicated("status", Integer.class, 0);
    if (hasHandler) {
      context.onSignal("unused", String.class, _ -> {});
    }
    while (status.get() < STEPS) {
      int step = status.get() + 1;
      int value =
          context
              .sideEffect("e", Integer.class, _ -> executions.add(step) ? step : 0)
              .withTimeout(Duration.ofHours(1))
              .call();
      sum.set(sum.get() + value);
      status.set(step);
      if (step % 2 == 0) {
        // Makes entries as far apart as on a slow cluster.
        context.sleep(Duration.ofMillis(8));
      }
    }
    return sum.get();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFaultRepeatsOnlyTheEffectInFlight(int seed) {
    WorkflowType<Boolean, Integer> type =
        WorkflowType.of("w", 1, Boolean.class, Integer.class, this::run);
    Owners owners = seed / 2 % 2 == 0 ? Owners.LEADER : Owners.EVERY_NODE;
    try (VirtualCluster cluster =
        SimulatedCluster.of(3).seed(seed).owners(owners).register(type).open()) {
      SimulatedRun<Integer> run = cluster.start(type, "w" + seed, seed / 4 % 2 == 0);
      cluster.advance(Duration.ofNanos(new SplittableRandom(seed).nextLong(60_000_000)));
      assertThat(executions).hasSizeLessThan(STEPS);
      switch (seed / 8) {
        case 0 -> cluster.killOwner(run.id());
        case 1 -> cluster.partition(cluster.leader());
        default -> cluster.restartAll();
      }

      assertThat(run.result()).isEqualTo(STEPS * (STEPS + 1) / 2);
      assertThat(executions).isSorted().hasSizeBetween(STEPS, STEPS + 1);
    }
  }
}
