package io.raftoral.benchmarks.count;

import io.raftoral.benchmarks.count.CountedWorkflows.Work;
import io.raftoral.benchmarks.count.Meter.Traffic;
import io.raftoral.benchmarks.load.ScratchDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Counts the costs of steps on three nodes in this process, and prints {@link Counts#lines()}. Each
 * count is the median of several rounds, to filter out timer ticks and preemption. Start it through
 * {@link CountingProcess}, which disables escape analysis.
 */
public final class StepCounts {
  private static final int ROUNDS = 3;
  private static final int STEPS = 60;

  /**
   * The pause between sequential steps. The leader announces a commit immediately if steps are
   * rare, and otherwise with the next append. That choice must not depend on the machine's speed.
   */
  static final Duration PAUSE = Duration.ofMillis(10);

  private static final int VALUE_BYTES = 256;
  private static final int LARGE_VALUE_BYTES = VALUE_BYTES + 4096;

  private StepCounts() {}

  /** Runs steps with values of the given size, and returns their number. */
  @FunctionalInterface
  private interface Steps {
    int runSteps(int valueBytes) throws InterruptedException;
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    // A real disk would be slower, with the same counts.
    Path directory =
        ScratchDirectories.supportsInMemory()
            ? ScratchDirectories.createInMemory()
            : ScratchDirectories.create();
    Map<CountedStep, Map<Cost, Double>> perStep = new EnumMap<>(CountedStep.class);
    try {
      try (CountedWorkflows workflows = new CountedWorkflows(directory.resolve("workflows"))) {
        workflows.runSteps(new Work(CountedStep.LONE_ASSIGNMENT, STEPS, VALUE_BYTES));
        Map<Cost, Double> idle = Meter.idle(workflows::traffic);
        for (CountedStep step : CountedStep.values()) {
          if (step != CountedStep.SLOW_ORDER) {
            perStep.put(
                step,
                count(
                    bytes -> workflows.runSteps(new Work(step, STEPS, bytes)),
                    workflows::traffic,
                    idle));
          }
        }
      }
    } finally {
      ScratchDirectories.delete(directory);
    }
    perStep.put(
        CountedStep.SLOW_ORDER, Map.of(Cost.FRAMES, SlowCluster.framesPerOrder(VALUE_BYTES)));
    new Counts(perStep).lines().forEach(System.out::println);
  }

  private static Map<Cost, Double> count(
      Steps steps, Supplier<Traffic> traffic, Map<Cost, Double> idle)
      throws IOException, InterruptedException {
    steps.runSteps(VALUE_BYTES);

    List<Map<Cost, Double>> rounds = new ArrayList<>();
    for (int i = 0; i < ROUNDS; i++) {
      Map<Cost, Double> small = perStep(steps, VALUE_BYTES, traffic, idle);
      Map<Cost, Double> large = perStep(steps, LARGE_VALUE_BYTES, traffic, idle);
      small.put(
          Cost.COPIES, (allocated(large) - allocated(small)) / (LARGE_VALUE_BYTES - VALUE_BYTES));
      rounds.add(small);
    }
    Map<Cost, Double> median = new EnumMap<>(Cost.class);
    for (Cost cost : rounds.getFirst().keySet()) {
      median.put(
          cost, rounds.stream().map(round -> round.get(cost)).sorted().toList().get(ROUNDS / 2));
    }
    return median;
  }

  private static double allocated(Map<Cost, Double> costs) {
    return costs.getOrDefault(Cost.ALLOCATED, 0.0);
  }

  private static Map<Cost, Double> perStep(
      Steps steps, int valueBytes, Supplier<Traffic> traffic, Map<Cost, Double> idle)
      throws IOException, InterruptedException {
    Meter meter = new Meter(traffic);
    return meter.perStep(steps.runSteps(valueBytes), idle);
  }
}
