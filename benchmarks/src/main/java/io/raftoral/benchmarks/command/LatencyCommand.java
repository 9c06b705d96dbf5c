package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.IoBaseline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the end-to-end latency of a short workflow. */
@Command(
    name = "latency",
    description =
        "Measure workflow latency from start to result at the client, both sequentially and at a fixed arrival rate.")
final class LatencyCommand extends InProcessCommand {
  /** Reached only if the nodes cannot sustain the arrival rate. */
  private static final int MAX_OPEN = 10_000;

  @Option(
      names = "--effects",
      defaultValue = "10",
      description = "Side effects per workflow (default: ${DEFAULT-VALUE}).")
  private int effects;

  @Option(
      names = "--rate",
      split = ",",
      defaultValue = "100,500",
      description =
          "Open-loop arrival rate in workflows per second; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> rates = List.of();

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Size of a side effect's result in bytes (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "Measurement time per run, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm",
      defaultValue = "30",
      description = "Initial warm-up, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--effects", effects, 1, 1_000);
    checkRange("--value-bytes", valueBytes, 2, 1 << 19);
    checkRange("--seconds", seconds, 1, 86_400);
    rates.forEach(rate -> checkRange("--rate", rate, 1, 100_000));
    printTitle(
        "Workflows of %d side effects, each with an outcome of %d bytes; %d nodes and their client in one JVM, synced"
            .formatted(effects, valueBytes, nodes()));
    Path directory = freshDirectory();
    try (WorkflowLoad load =
        new WorkflowLoad(
            nodes(), directory, StepWorkflows.Kind.EFFECT, effects, valueBytes, false)) {
      progress("warming up for " + warmSeconds + " s");
      var _ = load.run(16, 0, warmSeconds);
      IoBaseline before = IoBaseline.measure(directory);
      progress("alone: " + seconds + " s");
      ClosedLoop.Outcome sequentialOutcome = load.run(1, 1, seconds);
      report("alone", sequentialOutcome, before.averagedWith(IoBaseline.measure(directory)));
      for (int rate : rates) {
        before = IoBaseline.measure(directory);
        progress(rate + " per second: " + seconds + " s");
        ClosedLoop.Outcome outcome = load.runPaced(MAX_OPEN, rate, seconds);
        report("paced", outcome, before.averagedWith(IoBaseline.measure(directory)));
      }
    }
    print(
        "",
        "paced: latency is measured from the scheduled start, which avoids coordinated omission.");
    print(
        "unit: one page fsync plus one loopback round trip, measured in this run without Raftoral.");
    return 0;
  }

  private void report(String arrivals, ClosedLoop.Outcome outcome, IoBaseline unit)
      throws IOException {
    double units = outcome.micros(50) * 1e3 / unit.nanos();
    report(
        result("latency")
            .field("effects", effects)
            .field("value_bytes", valueBytes)
            .add("workflows", "arrivals", arrivals)
            .add("per second", "workflows_per_s", WHOLE, outcome.perSecond())
            .latency("p50 ms", "p50_us", outcome.micros(50))
            .latency("p99 ms", "p99_us", outcome.micros(99))
            .latency("p99.9 ms", "p999_us", outcome.micros(99.9))
            .latency("max ms", "max_us", outcome.micros(100))
            .add("p50 in units", "p50_units", TENTHS, units)
            .cell("unit us", WHOLE, unit.nanos() / 1e3)
            .field("sync_us", unit.syncNanos() / 1e3)
            .field("round_trip_us", unit.tripNanos() / 1e3)
            .field("secs", outcome.usage().seconds()));
  }
}
