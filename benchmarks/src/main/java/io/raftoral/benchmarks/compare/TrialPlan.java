package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import java.nio.file.Path;
import java.util.List;

/**
 * The parameters of a trial, which are passed to its JVM as arguments.
 *
 * @param variant the system's configuration, or empty if it has only one
 * @param directory a new data directory, which the parent process deletes
 * @param steps the number of steps per workflow
 * @param countsSteps whether throughput is reported per step instead of per complete operation
 * @param prewarmSeconds the duration of the cold measurement; 0 also skips the steady-state
 *     detection
 * @param maxWarmSeconds when to stop waiting for the steady state, from the start of the load
 * @param warmSeconds the warm-up directly before the measurement
 * @param outstanding the number of concurrent operations
 */
public record TrialPlan(
    String variant,
    Path directory,
    int valueBytes,
    int steps,
    boolean countsSteps,
    double prewarmSeconds,
    double maxWarmSeconds,
    double warmSeconds,
    double seconds,
    int outstanding) {
  private static final int FIELDS = 10;

  /** Returns the throughput in the unit that this plan reports. */
  double perSecond(ClosedLoop.Outcome outcome) {
    return countsSteps ? outcome.stepsPerSecond() : outcome.perSecond();
  }

  List<String> arguments() {
    return List.of(
        variant,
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

  /** Parses the result of {@link #arguments()}. */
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
        Path.of(arguments[1]),
        Integer.parseInt(arguments[2]),
        Integer.parseInt(arguments[3]),
        Boolean.parseBoolean(arguments[4]),
        Double.parseDouble(arguments[5]),
        Double.parseDouble(arguments[6]),
        Double.parseDouble(arguments[7]),
        Double.parseDouble(arguments[8]),
        Integer.parseInt(arguments[9]));
  }
}
