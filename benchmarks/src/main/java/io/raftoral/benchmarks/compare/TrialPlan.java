package io.raftoral.benchmarks.compare;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * What one JVM does with its contender. Travels as command-line arguments.
 *
 * @param variant which way of running the system, where it knows several; else empty
 * @param durable whether everything acknowledged must survive a power cut
 * @param directory an empty one, removed afterwards by its creator
 * @param valueBytes of each value
 * @param steps of each workflow; not used for assignments
 * @param countsSteps whether throughput is reported per step instead of per complete operation
 * @param prewarmSeconds of load before everything, so that the JVM has compiled
 * @param warmSeconds of load before each measurement
 * @param seconds of each measurement
 * @param outstanding operations at a time, one measurement for each
 */
public record TrialPlan(
    String variant,
    boolean durable,
    Path directory,
    int valueBytes,
    int steps,
    boolean countsSteps,
    double prewarmSeconds,
    double warmSeconds,
    double seconds,
    List<Integer> outstanding) {
  private static final int FIELDS = 10;

  /** Copies {@code outstanding}. */
  public TrialPlan {
    outstanding = List.copyOf(outstanding);
  }

  /** As arguments of {@link Trial}. */
  List<String> arguments() {
    return List.of(
        variant,
        String.valueOf(durable),
        directory.toString(),
        String.valueOf(valueBytes),
        String.valueOf(steps),
        String.valueOf(countsSteps),
        String.valueOf(prewarmSeconds),
        String.valueOf(warmSeconds),
        String.valueOf(seconds),
        String.join(",", outstanding.stream().map(String::valueOf).toList()));
  }

  /** What {@link #arguments()} has written. */
  static TrialPlan parse(String[] arguments) {
    if (arguments.length != FIELDS) {
      throw new IllegalArgumentException(
          "a trial is started by `./raftoral bench compare`, with "
              + FIELDS
              + " arguments, but there are "
              + arguments.length);
    }
    return new TrialPlan(
        arguments[0],
        Boolean.parseBoolean(arguments[1]),
        Path.of(arguments[2]),
        Integer.parseInt(arguments[3]),
        Integer.parseInt(arguments[4]),
        Boolean.parseBoolean(arguments[5]),
        Double.parseDouble(arguments[6]),
        Double.parseDouble(arguments[7]),
        Double.parseDouble(arguments[8]),
        Arrays.stream(arguments[9].split(",", -1)).map(Integer::valueOf).toList());
  }
}
