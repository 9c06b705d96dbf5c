package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.cluster.EngineCluster.ELECTION_TIMEOUT;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.load.Footprint;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the cost of idle watches, and the delay from an assignment to its reader. */
@Command(
    name = "watches",
    description =
        "Measure the CPU and heap of the nodes and a remote client, with and without idle watches, and the delay from an assignment, including its commit, to a reader.")
final class WatchesCommand extends InProcessCommand {
  private static final int RUNS = 100;

  /** Assigns the current time after each signal. */
  private static final WorkflowType<String, String> CLOCK =
      WorkflowType.<String, String>of(
          "clock",
          1,
          String.class,
          String.class,
          (context, _) -> {
            ReplicatedVar<Long> time = context.replicated("time", Long.class, 0L);
            while (true) {
              var _ = context.receive("tick", String.class);
              time.set(
                  context
                      .sideEffect("now", Long.class, _ -> System.nanoTime())
                      .withTimeout(Duration.ofMinutes(1))
                      .call());
            }
          });

  @Option(
      names = "--watches",
      defaultValue = "10000",
      description = "Number of idle watches (default: ${DEFAULT-VALUE}).")
  private int watches;

  @Option(
      names = "--seconds",
      defaultValue = "15",
      description = "Duration of each measurement, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--watches", watches, 1, 100_000);
    checkRange("--seconds", seconds, 1, 600);
    printTitle("Watches of %d runs on %d nodes in one JVM".formatted(RUNS, nodes()));
    try (EngineCluster cluster =
            EngineCluster.start(nodes(), ELECTION_TIMEOUT, freshDirectory(), List.of(CLOCK));
        RaftoralClient client = cluster.connect()) {
      for (int i = 0; i < RUNS; i++) {
        var _ = client.start(CLOCK, "idle-" + i, "");
      }
      measure(client, 0);
      List<Stream<?>> streams = new ArrayList<>();
      for (int i = 0; i < watches; i++) {
        Stream<?> changes = client.handle("idle-" + i % RUNS).watch("time", Long.class, "");
        streams.add(changes);
        Thread.startVirtualThread(() -> changes.forEach(_ -> {}));
      }
      measure(client, watches);
      streams.forEach(Stream::close);
    }
    return 0;
  }

  private void measure(RaftoralClient client, int idle) throws IOException, InterruptedException {
    WorkflowHandle<String> run = client.start(CLOCK, "ticking-" + idle, "");
    Histogram delays = new Histogram(3);
    try (var changes = run.watch("time", Long.class, "")) {
      var times = changes.iterator();
      for (int i = 0; i < 40 * seconds; i++) {
        var _ = run.signalAsync("tick", "tick-" + i, "");
        long assignedNanos = times.next().value();
        delays.recordValue(System.nanoTime() - assignedNanos);
      }
    }
    // Lets the compiler finish.
    Thread.sleep(Duration.ofSeconds(seconds));
    Usage before = Usage.now();
    Thread.sleep(Duration.ofSeconds(seconds));
    report(
        new ResultRow("watches")
            .add("idle watches", "watches", WHOLE, idle)
            .add("% of a core", "cpu_percent", TENTHS, 100 * Usage.now().since(before).cores())
            .add("heap MiB", "heap_mib", TENTHS, Footprint.liveHeapBytes() / 1048576.0)
            .add("p50 ms", "p50_ms", TENTHS, delays.getValueAtPercentile(50) / 1e6)
            .add("p99 ms", "p99_ms", TENTHS, delays.getValueAtPercentile(99) / 1e6));
  }
}
