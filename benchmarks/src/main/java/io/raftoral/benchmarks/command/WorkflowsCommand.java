package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.EchoService;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.benchmarks.load.Usage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Steps of workflows that run at the same time. */
@Command(
    name = "workflows",
    mixinStandardHelpOptions = true,
    description = "Measure workflows of 100 checkpoints each, started, run to their end and awaited by the embedded client.")
final class WorkflowsCommand implements Callable<Integer> {
  @Mixin private ClusterOptions common = new ClusterOptions();

  @Option(
      names = "--concurrent",
      split = ",",
      defaultValue = "1,16,256,1024,10000",
      description = "Workflows at a time, one run for each (default: ${DEFAULT-VALUE}).")
  private List<Integer> concurrent = List.of();

  @Option(
      names = "--kind",
      split = ",",
      defaultValue = "assign,effect,mixed",
      description = "What a step is: assign (a replicated variable), effect (a side effect's outcome), mixed"
          + " (3 assignments, 1 effect); or an effect in a queue: limited (100 at a time), rated (a rate that is not reached), keyed (one"
          + " at a time for each key), waiting (limited and keyed) (default: ${DEFAULT-VALUE}).")
  private List<String> kinds = List.of();

  @Option(names = "--http", description = "Side effects call an HTTP service in another process, whose processor time is not counted.")
  private boolean http;

  @Option(names = "--steps", defaultValue = "100", description = "Of each workflow (default: ${DEFAULT-VALUE}).")
  private int steps;

  @Option(names = "--value-bytes", defaultValue = "256", description = "Size of a value (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(names = "--seconds", defaultValue = "10", description = "Measured, for each run (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(names = "--warm", defaultValue = "8", description = "Seconds of load before each (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Option(
      names = "--prewarm",
      defaultValue = "30",
      description = "Seconds of load before all, so that the JVM has compiled (default: ${DEFAULT-VALUE}).")
  private int prewarmSeconds;

  @Option(
      names = "--rounds",
      defaultValue = "1",
      description = "How often the kinds take turns; of several, their processor time is compared (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--steps", steps, 1, 40_000);
    common.checked("--value-bytes", valueBytes, 2, 1 << 19);
    common.checked("--rounds", rounds, 1, 1_000);
    concurrent.forEach(each -> common.checked("--concurrent", each, 1, 10_000));
    List<StepWorkflows.Kind> chosen = kinds.stream().map(this::kind).toList();
    common.introduce(
        "Workflows of " + steps + " steps that checkpoint " + valueBytes + " bytes each, " + common.nodes()
            + " nodes and their client in one JVM, synced");
    TextTable table =
        new TextTable(8, "kind", "workflows", "steps/s", "p50 ms", "p99 ms", "step p50 us", "CPU us/step", "cores",
            "alloc B/step");
    common.print(table.header());
    try (EchoService service = http ? EchoService.start() : null) {
      StepWorkflows workflows = new StepWorkflows(valueBytes, service);
      prewarm(workflows, chosen);
      takeTurns(workflows, chosen, table);
    }
    return 0;
  }

  private void prewarm(StepWorkflows workflows, List<StepWorkflows.Kind> chosen) throws IOException, InterruptedException {
    if (prewarmSeconds > 0) {
      common.progress().now("warming up for " + prewarmSeconds + " s");
      // Mixed steps take all ways that there are without a queue.
      List<StepWorkflows.Kind> warmed = chosen.stream().anyMatch(kind -> kind.limits().isPresent()) ? chosen : List.of(StepWorkflows.Kind.MIXED);
      for (StepWorkflows.Kind kind : warmed) {
        measure(workflows, kind, Math.min(256, Collections.max(concurrent)), (double) prewarmSeconds / warmed.size(), 0.1);
      }
    }
  }

  private void takeTurns(StepWorkflows workflows, List<StepWorkflows.Kind> chosen, TextTable table) throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    Map<Case, List<Double>> cpuMicros = new LinkedHashMap<>();
    for (int round = 0; round < rounds; round++) {
      for (StepWorkflows.Kind kind : chosen) {
        for (int each : concurrent) {
          progress.now(kind + ", " + each + " at a time: " + (warmSeconds + seconds) + " s");
          ClosedLoop.Outcome outcome = measure(workflows, kind, each, warmSeconds, seconds);
          progress.clear();
          report(table, kind, each, outcome);
          cpuMicros.computeIfAbsent(new Case(kind, each), _ -> new ArrayList<>()).add(outcome.usage().own().cpuMicrosEach(outcome.steps()));
        }
      }
    }
    common.print("");
    common.print("p50 and p99 are of whole workflows, from start to result at the client.");
    if (rounds > 1) {
      compare(chosen.getFirst(), cpuMicros);
    }
  }

  private record Case(StepWorkflows.Kind kind, int concurrent) {}

  /** Round by round, since the machine is not equally fast all the time. */
  private void compare(StepWorkflows.Kind first, Map<Case, List<Double>> cpuMicros) {
    cpuMicros.forEach(
        (each, own) -> {
          List<Double> base = Objects.requireNonNull(cpuMicros.get(new Case(first, each.concurrent())));
          if (each.kind() != first) {
            double[] ratios = IntStream.range(0, rounds).mapToDouble(round -> own.get(round) / base.get(round)).sorted().toArray();
            double median = (ratios[(rounds - 1) / 2] + ratios[rounds / 2]) / 2;
            common.print(
                String.format(
                    Locale.ROOT, "%s against %s, %d at a time: %.2f times the processor time (median; from %.2f to %.2f).",
                    name(each.kind()), name(first), each.concurrent(), median, ratios[0], ratios[rounds - 1]));
          }
        });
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
    throw common.usage("--kind is assign, effect, mixed, limited, rated, keyed or waiting, but is " + name);
  }

  /** In a cluster of its own: the workflows that are open at the end may be ten thousand. */
  private ClosedLoop.Outcome measure(StepWorkflows workflows, StepWorkflows.Kind kind, int each, double warm, double measured)
      throws IOException, InterruptedException {
    Path directory = common.newDirectory();
    try (WorkflowLoad load = new WorkflowLoad(common.nodes(), directory, workflows, kind, steps, true)) {
      return load.runLast(each, warm, measured);
    } finally {
      ScratchDirectories.delete(directory);
    }
  }

  private void report(TextTable table, StepWorkflows.Kind kind, int each, ClosedLoop.Outcome outcome)
      throws IOException {
    long done = outcome.steps();
    double perSecond = outcome.stepsPerSecond();
    String name = name(kind);
    Usage usage = outcome.usage().own();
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
            .put("http", http)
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
