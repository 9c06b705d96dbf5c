package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/**
 * The result of a trial, which its JVM prints as one line. The components are JSON field names.
 *
 * @param outstanding the number of concurrent operations
 * @param perSecond the throughput in assignments, steps or workflows
 * @param p50Micros the median latency of whole operations
 * @param longestPauseMs the longest interval without progress
 * @param cpuMicros the CPU time of all the system's processes, per unit of throughput
 * @param cores the mean number of cores that the system used
 * @param othersCores the mean number of cores that unrelated processes used
 * @param coldPerSecond the throughput directly after startup, or 0 if it was not measured
 * @param warmUpSeconds the duration of the load before the measurement
 * @param steady whether the steady state was detected before the measurement
 */
public record Figures(
    int outstanding,
    double perSecond,
    double p50Micros,
    double p99Micros,
    double longestPauseMs,
    double cpuMicros,
    double cores,
    double othersCores,
    double coldPerSecond,
    double warmUpSeconds,
    boolean steady) {
  /** Distinguishes the result line from the output of libraries. */
  private static final String LINE_PREFIX = "@figures ";

  static Figures of(
      TrialPlan plan,
      ClosedLoop.Outcome outcome,
      double coldPerSecond,
      double warmUpSeconds,
      boolean steady) {
    return new Figures(
        plan.outstanding(),
        plan.perSecond(outcome),
        outcome.micros(50),
        outcome.micros(99),
        outcome.longestPauseNanos() / 1e6,
        outcome.usage().cpuMicrosPer(plan.countsSteps() ? outcome.steps() : outcome.operations()),
        outcome.usage().cores(),
        outcome.usage().othersCores(),
        coldPerSecond,
        warmUpSeconds,
        steady);
  }

  static boolean isLine(String line) {
    return line.startsWith(LINE_PREFIX);
  }

  String line() {
    return DoubleStream.of(
            outstanding,
            perSecond,
            p50Micros,
            p99Micros,
            longestPauseMs,
            cpuMicros,
            cores,
            othersCores,
            coldPerSecond,
            warmUpSeconds,
            steady ? 1 : 0)
        .mapToObj(String::valueOf)
        .collect(Collectors.joining(" ", LINE_PREFIX, ""));
  }

  static Figures parse(String line) {
    double[] fields =
        Arrays.stream(line.substring(LINE_PREFIX.length()).split(" ", -1))
            .mapToDouble(Double::parseDouble)
            .toArray();
    return new Figures(
        (int) fields[0],
        fields[1],
        fields[2],
        fields[3],
        fields[4],
        fields[5],
        fields[6],
        fields[7],
        fields[8],
        fields[9],
        fields[10] != 0);
  }
}
