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
 */
public record Figures(
    int outstanding,
    double perSecond,
    double p50Micros,
    double p99Micros,
    double longestPauseMs,
    double cpuMicros,
    double cores,
    double othersCores) {
  /** Begins the lines that are meant for the parent; libraries print others. */
  private static final String MARK = "@figures ";

  static Figures of(int outstanding, ClosedLoop.Outcome outcome, boolean stepped) {
    return new Figures(
        outstanding,
        stepped ? outcome.stepsPerSecond() : outcome.perSecond(),
        outcome.micros(50),
        outcome.micros(99),
        outcome.longestPauseNanos() / 1e6,
        outcome.usage().cpuMicrosEach(stepped ? outcome.steps() : outcome.operations()),
        outcome.usage().cores(),
        outcome.usage().othersCores());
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
            othersCores)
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
        fields[7]);
  }
}
