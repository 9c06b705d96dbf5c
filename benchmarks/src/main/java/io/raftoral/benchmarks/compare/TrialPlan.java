package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import java.nio.file.Path;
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
 * @param prewarmSeconds the duration of the cold measurement; 0 also skips the steady-state
 *     detection
 * @param maxWarmSeconds when to stop waiting for the steady state, from the start of the load
 * @param warmSeconds of load before each measurement
 * @param seconds of each measurement
 * @param outstanding operations at a time
 */
public record TrialPlan(
    String variant,
    boolean durable,
    Path directory,
    int valueBytes,
    int steps,
    boolean countsSteps,
    double prewarmSeconds,
    double maxWarmSeconds,
    double warmSeconds,
    double seconds,
    int outstanding) {
  private static final int FIELDS = 11;

  /** Returns the throughput in the unit that this plan reports. */
  double perSecond(ClosedLoop.Outcome outcome) {
    return countsSteps ? outcome.stepsPerSecond() : outcome.perSecond();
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
        String.valueOf(maxWarmSeconds),
        String.valueOf(warmSeconds),
        String.valueOf(seconds),
        String.valueOf(outstanding));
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
        Double.parseDouble(arguments[9]),
        Integer.parseInt(arguments[10]));
  }
}
