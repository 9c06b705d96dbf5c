package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/**
 * What one measurement came to. Travels as a line of text from the JVM that measured.
 *
 * @param outstanding operations at a time
 * @param perSecond assignments, steps or workflows
 * @param p50Micros latency of whole operations, median
 * @param p99Micros latency of whole operations, 99th percentile
 * @param longestPauseMs without the end of any operation
 * @param cpuMicros for each assignment or step, of all processes of the contender
 * @param cores that were busy for the contender
 * @param othersCores that were busy for others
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
  /** Begins the lines that are meant for the parent; libraries print others. */
  private static final String MARK = "@figures ";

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
    return line.startsWith(MARK);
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
        .collect(Collectors.joining(" ", MARK, ""));
  }

  static Figures parse(String line) {
    double[] fields =
        Arrays.stream(line.substring(MARK.length()).split(" ", -1))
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
