package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Footprint;
import io.raftoral.benchmarks.load.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a sustained load, and reports stalls and resource growth. */
@Command(
    name = "soak",
    description = {
      "Run a soak test: measure peak throughput, sustain a fraction of it, and report stalls and growth in"
          + " heap, native memory, threads, open files and disk.",
      "",
      "Latency is measured from each operation's scheduled start, which avoids coordinated omission.",
    })
final class SoakCommand extends InProcessCommand {
  private static final int VALUE_BYTES = 256;
  private static final int STEPS = 100;
  private static final double MIB = 1 << 20;

  @Option(
      names = "--minutes",
      defaultValue = "10",
      description = "Duration in minutes (default: ${DEFAULT-VALUE}).")
  private double minutes;

  @Option(
      names = "--percent",
      defaultValue = "70",
      description = "Load as a percentage of peak throughput (default: ${DEFAULT-VALUE}).")
  private int percent;

  @Option(
      names = "--workflows",
      description =
          "Run workflows of "
              + STEPS
              + " steps, a quarter of them side effects, instead of plain assignments. Finished runs are deleted.")
  private boolean workflows;

  @Option(
      names = "--outstanding",
      defaultValue = "1024",
      description =
          "Maximum number of assignments or workflows in flight (default: ${DEFAULT-VALUE}).")
  private int outstanding;

  @Option(
      names = "--slice",
      defaultValue = "30",
      description =
          "Reporting interval in seconds; the load pauses briefly for each report (default: ${DEFAULT-VALUE}).")
  private int sliceSeconds;

  @Option(
      names = "--warm",
      defaultValue = "20",
      description =
          "Warm-up at full load before the peak is measured, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--percent", percent, 1, 100);
    checkRange("--outstanding", outstanding, 1, 10_000);
    checkRange("--slice", sliceSeconds, 1, 3_600);
    if (minutes <= 0) {
      throw usage("--minutes must be positive, but is " + minutes);
    }
    printTitle(
        "%d %% of the peak of %s for %s minutes, %d nodes in one JVM, synced"
            .formatted(percent, workflows ? "workflows" : "assignments", minutes, nodes()));
    Path directory = freshDirectory();
    try (Workload.Paced cluster = start(directory)) {
      soak(cluster, directory);
    }
    return 0;
  }

  private Workload.Paced start(Path directory) {
    return workflows
        ? new WorkflowLoad(nodes(), directory, StepWorkflows.Kind.MIXED, STEPS, VALUE_BYTES, false)
        : MapCluster.start(new MapCluster.Options(nodes(), 1, true, false, VALUE_BYTES), directory);
  }

  private void soak(Workload.Paced cluster, Path directory)
      throws IOException, InterruptedException {
    progress("measuring peak throughput: " + (warmSeconds + sliceSeconds) + " s");
    ClosedLoop.Outcome fastest = cluster.run(outstanding, warmSeconds, sliceSeconds);
    // Workflows are long, so counting their steps is more precise.
    double peak = workflows ? fastest.stepsPerSecond() / STEPS : fastest.perSecond();
    if (peak == 0) {
      throw new IllegalStateException(
          "no operation completed within " + sliceSeconds + " s; try a longer --slice");
    }
    double pace = peak * percent / 100;
    print("peak %,.1f/s, load %,.1f/s".formatted(peak, pace));
    // The first interval fills caches and thread pools.
    cluster.runPaced(outstanding, pace, sliceSeconds);
    Footprint first = Footprint.now(directory);
    Footprint last = first;
    long stalls = 0;
    double longestMs = 0;
    long end = System.nanoTime() + (long) (minutes * TimeUnit.MINUTES.toNanos(1));
    for (int slice = 1; System.nanoTime() < end; slice++) {
      progress("slice " + slice);
      ClosedLoop.Outcome outcome = cluster.runPaced(outstanding, pace, sliceSeconds);
      last = Footprint.now(directory);
      stalls += outcome.stalls();
      longestMs = Math.max(longestMs, outcome.longestPauseNanos() / 1e6);
      report(slice * sliceSeconds / 60.0, outcome, last);
    }
    print("", "stalls of over 50 ms: %d, the longest %,.1f ms".formatted(stalls, longestMs));
    printGrowth("heap MiB", first, last, each -> each.heapBytes() / MIB);
    printGrowth("resident MiB", first, last, each -> each.residentBytes() / MIB);
    printGrowth("threads", first, last, Footprint::threads);
    printGrowth("open files", first, last, Footprint::files);
    printGrowth("disk MiB", first, last, each -> each.diskBytes() / MIB);
  }

  private void printGrowth(
      String what, Footprint first, Footprint last, ToDoubleFunction<Footprint> figure) {
    print(
        "%s: %,.0f at the beginning, %,.0f at the end"
            .formatted(what, figure.applyAsDouble(first), figure.applyAsDouble(last)));
  }

  private void report(double minute, ClosedLoop.Outcome outcome, Footprint footprint)
      throws IOException {
    report(
        result("soak")
            .field("workflows", workflows)
            .field("percent", percent)
            .add("min", "minute", TENTHS, minute)
            .add("ops/s", "ops_per_s", WHOLE, outcome.perSecond())
            .latency("p50 ms", "p50_us", outcome.micros(50))
            .latency("p99 ms", "p99_us", outcome.micros(99))
            .add("pause ms", "longest_pause_ms", TENTHS, outcome.longestPauseNanos() / 1e6)
            .add("stalls", "stalls_over_50_ms", WHOLE, outcome.stalls())
            .size("heap MiB", "heap_bytes", WHOLE, footprint.heapBytes())
            .size("RSS MiB", "resident_bytes", WHOLE, footprint.residentBytes())
            .add("threads", "threads", WHOLE, footprint.threads())
            .add("files", "files", WHOLE, footprint.files())
            .size("disk MiB", "disk_bytes", WHOLE, footprint.diskBytes()));
  }
}
