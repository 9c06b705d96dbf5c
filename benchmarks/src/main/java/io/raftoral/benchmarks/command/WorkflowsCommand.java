package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.CountedExporter;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.workflow.NodeBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Steps of workflows that run at the same time. */
@Command(
    name = "workflows",
    mixinStandardHelpOptions = true,
    description =
        "Measure throughput and latency of workflows (100 checkpoints each by default), started and awaited"
            + " by the embedded client.")
final class WorkflowsCommand implements Callable<Integer> {
  @Mixin private ClusterOptions common = new ClusterOptions();

  @Option(
      names = "--concurrent",
      split = ",",
      defaultValue = "1,16,256,1024,10000",
      description =
          "Number of concurrent workflows; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> concurrent = List.of();

  @Option(
      names = "--kind",
      split = ",",
      defaultValue = "assign,effect,mixed",
      description =
          "Step type: assign (a replicated variable), effect (a side effect), mixed (3 assignments, 1 side"
              + " effect) (default: ${DEFAULT-VALUE}).")
  private List<String> kinds = List.of();

  @Option(
      names = "--steps",
      defaultValue = "100",
      description = "Steps per workflow (default: ${DEFAULT-VALUE}).")
  private int steps;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "Measurement time per run, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm",
      defaultValue = "8",
      description = "Warm-up before each run, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Option(
      names = "--prewarm",
      defaultValue = "30",
      description = "Initial JIT warm-up, in seconds (default: ${DEFAULT-VALUE}).")
  private int prewarmSeconds;

  @Option(
      names = "--export",
      split = ",",
      defaultValue = "none",
      description =
          "Where finished runs are exported: none, jsonl, or a PostgreSQL JDBC URL if the driver is on the class path; one run per value (default: ${DEFAULT-VALUE}).")
  private List<String> exports = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--steps", steps, 1, 40_000);
    common.checked("--value-bytes", valueBytes, 2, 1 << 19);
    concurrent.forEach(each -> common.checked("--concurrent", each, 1, 10_000));
    List<StepWorkflows.Kind> chosen = kinds.stream().map(this::kind).toList();
    common.introduce(
        "Workflows of "
            + steps
            + " steps that checkpoint "
            + valueBytes
            + " bytes each, "
            + common.nodes()
            + " nodes and their client in one JVM, synced");
    TextTable table =
        new TextTable(
            8,
            "kind",
            "workflows",
            "steps/s",
            "p50 ms",
            "p99 ms",
            "step p50 us",
            "CPU us/step",
            "cores",
            "alloc B/step");
    common.print(table.header());
    StatusLine progress = common.progress();
    if (prewarmSeconds > 0) {
      progress.now("warming up for " + prewarmSeconds + " s");
      measure(
          StepWorkflows.Kind.MIXED,
          Math.min(256, Collections.max(concurrent)),
          prewarmSeconds,
          0.1,
          exports.getLast());
    }
    for (StepWorkflows.Kind kind : chosen) {
      for (int each : concurrent) {
        progress.now(kind + ", " + each + " concurrent: " + (warmSeconds + seconds) + " s");
        for (String export : exports) {
          ClosedLoop.Outcome outcome = measure(kind, each, warmSeconds, seconds, export);
          progress.clear();
          report(table, kind, each, outcome, export);
        }
      }
    }
    common.print("");
    common.print("p50 and p99 are of whole workflows, from start to result at the client.");
    return 0;
  }

  private static String name(StepWorkflows.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private StepWorkflows.Kind kind(String name) {
    for (StepWorkflows.Kind kind : StepWorkflows.Kind.values()) {
      if (kind.name().equals(name.toUpperCase(Locale.ROOT))) {
        return kind;
      }
    }
    throw common.usage("--kind must be assign, effect or mixed, but is " + name);
  }

  /** In a cluster of its own: the workflows that are open at the end may be ten thousand. */
  private ClosedLoop.Outcome measure(
      StepWorkflows.Kind kind, int each, double warm, double measured, String export)
      throws IOException, InterruptedException {
    Path directory = common.newDirectory();
    CountedExporter exporter =
        export.equals("none") ? null : new CountedExporter(export, directory);
    Consumer<NodeBuilder> settings =
        exporter == null ? _ -> {} : node -> node.exporter("benchmark", exporter);
    try (WorkflowLoad load =
        new WorkflowLoad(
            common.nodes(), directory, new StepWorkflows(valueBytes).type(kind), steps, settings)) {
      ClosedLoop.Outcome outcome = load.runLast(each, warm, measured);
      if (exporter != null) {
        common.print(
            "With export ("
                + exporter.exported()
                + " of "
                + load.runs()
                + " started runs exported by the end):");
      }
      return outcome;
    } finally {
      ScratchDirectories.delete(directory);
    }
  }

  private void report(
      TextTable table, StepWorkflows.Kind kind, int each, ClosedLoop.Outcome outcome, String export)
      throws IOException {
    long done = outcome.steps();
    double perSecond = outcome.stepsPerSecond();
    String name = name(kind);
    Usage usage = outcome.usage();
    common.print(
        table.row(
            name,
            CommonOptions.count(each),
            CommonOptions.count(perSecond),
            CommonOptions.tenths(outcome.micros(50) / 1e3),
            CommonOptions.tenths(outcome.micros(99) / 1e3),
            CommonOptions.tenths(outcome.micros(50) / steps),
            CommonOptions.tenths(usage.cpuMicrosEach(done)),
            CommonOptions.tenths(usage.cores()),
            CommonOptions.count(usage.bytesEach(done))));
    common.record(
        CommonOptions.figures("workflows")
            .put("nodes", common.nodes())
            .put("kind", name)
            .put("export", export.startsWith("jdbc:") ? "jdbc" : export)
            .put("concurrent", each)
            .put("steps", steps)
            .put("value_bytes", valueBytes)
            .put("steps_per_s", perSecond)
            .put("workflow_p50_us", outcome.micros(50))
            .put("workflow_p99_us", outcome.micros(99))
            .put("cpu_us_per_step", usage.cpuMicrosEach(done))
            .put("cores_used", usage.cores())
            .put("alloc_bytes_per_step", usage.bytesEach(done))
            .put("workflows_ended", outcome.operations())
            .put("longest_pause_ms", outcome.longestPauseNanos() / 1e6)
            .put("secs", usage.seconds()));
  }
}
