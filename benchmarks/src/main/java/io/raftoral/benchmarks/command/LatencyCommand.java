package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.benchmarks.load.Yardstick;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How long somebody waits for the result of a short workflow. */
@Command(
    name = "latency",
    mixinStandardHelpOptions = true,
    description =
        "Measure workflow latency from start to result at the client, both sequentially and at a fixed arrival rate.")
final class LatencyCommand implements Callable<Integer> {
  /** Far more than are open unless the nodes cannot keep up. */
  private static final int MAX_OPEN = 10_000;

  @Mixin private ClusterOptions common = new ClusterOptions();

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
  public Integer call() throws IOException, InterruptedException {
    common.checked("--effects", effects, 1, 1_000);
    common.checked("--value-bytes", valueBytes, 2, 1 << 19);
    common.checked("--seconds", seconds, 1, 86_400);
    rates.forEach(rate -> common.checked("--rate", rate, 1, 100_000));
    common.introduce(
        "Workflows of "
            + effects
            + " side effects, each with an outcome of "
            + valueBytes
            + " bytes; "
            + common.nodes()
            + " nodes and their client in one JVM, synced");
    TextTable table =
        new TextTable(
            8,
            "workflows",
            "per second",
            "p50 ms",
            "p99 ms",
            "p99.9 ms",
            "max ms",
            "p50 in units",
            "unit us");
    common.print(table.header());
    StatusLine progress = common.progress();
    Path directory = common.newDirectory();
    try (WorkflowLoad load =
        new WorkflowLoad(
            common.nodes(), directory, StepWorkflows.Kind.EFFECT, effects, valueBytes, false)) {
      progress.now("warming up for " + warmSeconds + " s");
      var _ = load.run(16, 0, warmSeconds);
      Yardstick before = Yardstick.measure(directory);
      progress.now("alone: " + seconds + " s");
      ClosedLoop.Outcome alone = load.run(1, 1, seconds);
      progress.clear();
      report(table, "alone", alone, before.with(Yardstick.measure(directory)));
      for (int rate : rates) {
        before = Yardstick.measure(directory);
        progress.now(rate + " per second: " + seconds + " s");
        ClosedLoop.Outcome outcome = load.runPaced(MAX_OPEN, rate, seconds);
        progress.clear();
        report(table, "paced", outcome, before.with(Yardstick.measure(directory)));
      }
    } finally {
      ScratchDirectories.delete(directory);
    }
    common.print("");
    common.print(
        "paced: latency is measured from the scheduled start, which avoids coordinated omission.");
    common.print(
        "unit: one page fsync plus one loopback round trip, measured in this run without Raftoral.");
    return 0;
  }

  private void report(TextTable table, String how, ClosedLoop.Outcome outcome, Yardstick unit)
      throws IOException {
    double units = outcome.micros(50) * 1e3 / unit.nanos();
    common.print(
        table.row(
            how,
            CommonOptions.count(outcome.perSecond()),
            CommonOptions.tenths(outcome.micros(50) / 1e3),
            CommonOptions.tenths(outcome.micros(99) / 1e3),
            CommonOptions.tenths(outcome.micros(99.9) / 1e3),
            CommonOptions.tenths(outcome.micros(100) / 1e3),
            CommonOptions.tenths(units),
            CommonOptions.count(unit.nanos() / 1e3)));
    common.record(
        CommonOptions.figures("latency")
            .put("nodes", common.nodes())
            .put("effects", effects)
            .put("value_bytes", valueBytes)
            .put("arrivals", how)
            .put("workflows_per_s", outcome.perSecond())
            .put("p50_us", outcome.micros(50))
            .put("p99_us", outcome.micros(99))
            .put("p999_us", outcome.micros(99.9))
            .put("max_us", outcome.micros(100))
            .put("p50_units", units)
            .put("sync_us", unit.syncNanos() / 1e3)
            .put("round_trip_us", unit.tripNanos() / 1e3)
            .put("secs", outcome.usage().seconds()));
  }
}
