package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.CountedExporter;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.workflow.NodeBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the step throughput of concurrent workflows. */
@Command(
    name = "workflows",
    description =
        "Measure throughput and latency of workflows (100 checkpoints each by default), started and awaited"
            + " by the embedded client.")
final class WorkflowsCommand extends InProcessCommand {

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
  int run() throws IOException, InterruptedException {
    checkRange("--steps", steps, 1, 40_000);
    checkRange("--value-bytes", valueBytes, 2, 1 << 19);
    concurrent.forEach(concurrency -> checkRange("--concurrent", concurrency, 1, 10_000));
    List<StepWorkflows.Kind> selectedKinds = kinds.stream().map(this::kind).toList();
    printTitle(
        "Workflows of %d steps that checkpoint %d bytes each, %d nodes and their client in one JVM, synced"
            .formatted(steps, valueBytes, nodes()));
    if (prewarmSeconds > 0) {
      progress("warming up for " + prewarmSeconds + " s");
      int workflows = Math.min(256, Collections.max(concurrent));
      measure(StepWorkflows.Kind.MIXED, workflows, prewarmSeconds, 0.1, exports.getLast());
    }
    for (StepWorkflows.Kind kind : selectedKinds) {
      for (int concurrency : concurrent) {
        progress(kind + ", " + concurrency + " concurrent: " + (warmSeconds + seconds) + " s");
        for (String export : exports) {
          ClosedLoop.Outcome outcome = measure(kind, concurrency, warmSeconds, seconds, export);
          report(kind, concurrency, outcome, export);
        }
      }
    }
    print("", "p50 and p99 are of whole workflows, from start to result at the client.");
    return 0;
  }

  private StepWorkflows.Kind kind(String name) {
    for (StepWorkflows.Kind kind : StepWorkflows.Kind.values()) {
      if (kind.name().equals(name.toUpperCase(Locale.ROOT))) {
        return kind;
      }
    }
    throw usage("--kind must be assign, effect or mixed, but is " + name);
  }

  /** Measures on a new cluster, because each measurement leaves up to 10,000 workflows open. */
  private ClosedLoop.Outcome measure(
      StepWorkflows.Kind kind, int concurrency, double warm, double measuredSeconds, String export)
      throws IOException, InterruptedException {
    Path directory = freshDirectory();
    CountedExporter exporter =
        export.equals("none") ? null : new CountedExporter(export, directory);
    Consumer<NodeBuilder> settings =
        exporter == null ? _ -> {} : node -> node.exporter("benchmark", exporter);
    try (WorkflowLoad load =
        new WorkflowLoad(
            nodes(), directory, new StepWorkflows(valueBytes).type(kind), steps, settings)) {
      ClosedLoop.Outcome outcome = load.runLast(concurrency, warm, measuredSeconds);
      if (exporter != null) {
        print(
            "With export (%d of %d started runs exported by the end):"
                .formatted(exporter.exported(), load.runs()));
      }
      return outcome;
    }
  }

  private void report(
      StepWorkflows.Kind kind, int concurrency, ClosedLoop.Outcome outcome, String export)
      throws IOException {
    long completedSteps = outcome.steps();

    Usage usage = outcome.usage();
    report(
        result("workflows")
            .add("kind", "kind", kind.name().toLowerCase(Locale.ROOT))
            .field("export", export.startsWith("jdbc:") ? "jdbc" : export)
            .add("workflows", "concurrent", WHOLE, concurrency)
            .field("steps", steps)
            .field("value_bytes", valueBytes)
            .add("steps/s", "steps_per_s", WHOLE, outcome.stepsPerSecond())
            .latency("p50 ms", "workflow_p50_us", outcome.micros(50))
            .latency("p99 ms", "workflow_p99_us", outcome.micros(99))
            .cell("step p50 us", TENTHS, outcome.micros(50) / steps)
            .add("CPU us/step", "cpu_us_per_step", TENTHS, usage.cpuMicrosPer(completedSteps))
            .add("cores", "cores_used", TENTHS, usage.cores())
            .add(
                "alloc B/step",
                "alloc_bytes_per_step",
                WHOLE,
                usage.allocatedBytesPer(completedSteps))
            .field("workflows_ended", outcome.operations())
            .field("longest_pause_ms", outcome.longestPauseNanos() / 1e6)
            .field("secs", usage.seconds()));
  }
}
