package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Footprint;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A steady load for a long time: what stalls, and what grows. */
@Command(
    name = "soak",
    mixinStandardHelpOptions = true,
    description = {
      "Run a soak test: measure peak throughput, sustain a fraction of it, and report stalls and growth in"
          + " heap, native memory, threads, open files and disk.",
      "",
      "Latency is measured from each operation's scheduled start, which avoids coordinated omission.",
    })
final class SoakCommand implements Callable<Integer> {
  private static final int VALUE_BYTES = 256;
  private static final int STEPS = 100;
  private static final double MIB = 1 << 20;

  @Mixin private ClusterOptions common = new ClusterOptions();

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

  /** The cluster under load. */
  private interface Soaked extends AutoCloseable {
    ClosedLoop.Outcome run(double warmSeconds, double seconds) throws InterruptedException;

    ClosedLoop.Outcome runPaced(double perSecond, double seconds) throws InterruptedException;

    @Override
    void close();
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--percent", percent, 1, 100);
    common.checked("--outstanding", outstanding, 1, 10_000);
    common.checked("--slice", sliceSeconds, 1, 3_600);
    if (minutes <= 0) {
      throw common.usage("--minutes must be positive, but is " + minutes);
    }
    common.introduce(
        percent
            + " % of the peak of "
            + (workflows ? "workflows" : "assignments")
            + " for "
            + minutes
            + " minutes, "
            + common.nodes()
            + " nodes in one JVM, synced");
    Path directory = common.newDirectory();
    try (Soaked cluster = start(directory)) {
      soak(cluster, directory);
    } finally {
      ScratchDirectories.delete(directory);
    }
    return 0;
  }

  private Soaked start(Path directory) {
    if (workflows) {
      WorkflowLoad load =
          new WorkflowLoad(
              common.nodes(), directory, StepWorkflows.Kind.MIXED, STEPS, VALUE_BYTES, false);
      return new Soaked() {
        @Override
        public ClosedLoop.Outcome run(double warm, double seconds) throws InterruptedException {
          return load.run(outstanding, warm, seconds);
        }

        @Override
        public ClosedLoop.Outcome runPaced(double perSecond, double seconds)
            throws InterruptedException {
          return load.runPaced(outstanding, perSecond, seconds);
        }

        @Override
        public void close() {
          load.close();
        }
      };
    }
    MapCluster map =
        MapCluster.start(
            new MapCluster.Options(common.nodes(), 1, true, false, VALUE_BYTES), directory);
    return new Soaked() {
      @Override
      public ClosedLoop.Outcome run(double warm, double seconds) throws InterruptedException {
        return map.run(outstanding, warm, seconds);
      }

      @Override
      public ClosedLoop.Outcome runPaced(double perSecond, double seconds)
          throws InterruptedException {
        return map.runPaced(outstanding, perSecond, seconds);
      }

      @Override
      public void close() {
        map.close();
      }
    };
  }

  private void soak(Soaked cluster, Path directory) throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    progress.now("measuring peak throughput: " + (warmSeconds + sliceSeconds) + " s");
    ClosedLoop.Outcome fastest = cluster.run(warmSeconds, sliceSeconds);
    // Workflows are long, so their steps tell more exactly how many there are in a second.
    double peak = workflows ? fastest.stepsPerSecond() / STEPS : fastest.perSecond();
    if (peak == 0) {
      throw new IllegalStateException(
          "no operation completed within " + sliceSeconds + " s; try a longer --slice");
    }
    double pace = peak * percent / 100;
    progress.clear();
    common.print(
        "peak " + CommonOptions.tenths(peak) + "/s, load " + CommonOptions.tenths(pace) + "/s");
    TextTable table =
        new TextTable(
            7,
            "min",
            "ops/s",
            "p50 ms",
            "p99 ms",
            "pause ms",
            "stalls",
            "heap MiB",
            "RSS MiB",
            "threads",
            "files",
            "disk MiB");
    common.print(table.header());
    // The first slice fills caches, and starts threads that stay.
    cluster.runPaced(pace, sliceSeconds);
    Footprint first = Footprint.now(directory);
    Footprint last = first;
    long stalls = 0;
    double longestMs = 0;
    long end = System.nanoTime() + (long) (minutes * TimeUnit.MINUTES.toNanos(1));
    for (int slice = 1; System.nanoTime() < end; slice++) {
      progress.now("slice " + slice);
      ClosedLoop.Outcome outcome = cluster.runPaced(pace, sliceSeconds);
      last = Footprint.now(directory);
      stalls += outcome.stalls();
      longestMs = Math.max(longestMs, outcome.longestPauseNanos() / 1e6);
      progress.clear();
      report(table, slice * sliceSeconds / 60.0, outcome, last);
    }
    common.print("");
    common.print(
        "stalls of over 50 ms: "
            + stalls
            + ", the longest "
            + CommonOptions.tenths(longestMs)
            + " ms");
    grown("heap MiB", first, last, each -> each.heapBytes() / MIB);
    grown("resident MiB", first, last, each -> each.residentBytes() / MIB);
    grown("threads", first, last, Footprint::threads);
    grown("open files", first, last, Footprint::files);
    grown("disk MiB", first, last, each -> each.diskBytes() / MIB);
  }

  private void grown(
      String what, Footprint first, Footprint last, ToDoubleFunction<Footprint> figure) {
    common.print(
        what
            + ": "
            + CommonOptions.count(figure.applyAsDouble(first))
            + " at the beginning, "
            + CommonOptions.count(figure.applyAsDouble(last))
            + " at the end");
  }

  private void report(
      TextTable table, double minute, ClosedLoop.Outcome outcome, Footprint footprint)
      throws IOException {
    common.print(
        table.row(
            CommonOptions.tenths(minute),
            CommonOptions.count(outcome.perSecond()),
            CommonOptions.tenths(outcome.micros(50) / 1e3),
            CommonOptions.tenths(outcome.micros(99) / 1e3),
            CommonOptions.tenths(outcome.longestPauseNanos() / 1e6),
            CommonOptions.count(outcome.stalls()),
            CommonOptions.count(footprint.heapBytes() / MIB),
            CommonOptions.count(footprint.residentBytes() / MIB),
            CommonOptions.count(footprint.threads()),
            CommonOptions.count(footprint.files()),
            CommonOptions.count(footprint.diskBytes() / MIB)));
    common.record(
        CommonOptions.figures("soak")
            .put("nodes", common.nodes())
            .put("workflows", workflows)
            .put("percent", percent)
            .put("minute", minute)
            .put("ops_per_s", outcome.perSecond())
            .put("p50_us", outcome.micros(50))
            .put("p99_us", outcome.micros(99))
            .put("longest_pause_ms", outcome.longestPauseNanos() / 1e6)
            .put("stalls_over_50_ms", outcome.stalls())
            .put("heap_bytes", footprint.heapBytes())
            .put("resident_bytes", footprint.residentBytes())
            .put("threads", footprint.threads())
            .put("files", footprint.files())
            .put("disk_bytes", footprint.diskBytes()));
  }
}
