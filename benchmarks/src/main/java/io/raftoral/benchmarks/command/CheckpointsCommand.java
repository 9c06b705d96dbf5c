package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.storage.LogLayout;
import io.raftoral.workflow.LogStoreType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures replicated assignments without the workflow engine. */
@Command(
    name = "checkpoints",
    description =
        "Measure throughput and latency of replicated assignments to 100 000 keys, from proposal on the"
            + " leader until applied.")
final class CheckpointsCommand extends InProcessCommand {

  @Option(
      names = "--outstanding",
      split = ",",
      defaultValue = "1,16,256,1024",
      description = "Assignments in flight; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> outstanding = List.of();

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
      defaultValue = "5",
      description = "Warm-up before each run, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Option(
      names = "--prewarm",
      defaultValue = "10",
      description = "Initial JIT warm-up, in seconds (default: ${DEFAULT-VALUE}).")
  private int prewarmSeconds;

  @Option(
      names = "--durable",
      arity = "1",
      defaultValue = "true",
      description =
          "false disables fsync of the log, so acknowledged writes can be lost (default: ${DEFAULT-VALUE}).")
  private boolean durable;

  @Option(
      names = "--state",
      defaultValue = "heap",
      description =
          "Where each node keeps the map: heap (written to disk periodically) or rocksdb (the state store)"
              + " (default: ${DEFAULT-VALUE}).")
  private String state = "heap";

  @Option(
      names = "--log",
      split = ",",
      paramLabel = "TYPE",
      defaultValue = "segments",
      description =
          "Raft log storage: segments, rocksdb, or both to compare them (default: ${DEFAULT-VALUE}).")
  private List<String> logs = List.of();

  @Option(
      names = "--groups",
      split = ",",
      defaultValue = "1",
      description =
          "Number of Raft groups that share the load; give several values to compare them (default: ${DEFAULT-VALUE}).")
  private List<Integer> groups = List.of();

  @Option(
      names = "--one-leader",
      description = "Make one node the leader of all groups, instead of using the elected leaders.")
  private boolean oneLeader;

  /** The configuration of one measured cluster. */
  private record Setup(LogStoreType log, int groups) {}

  @Override
  int run() throws IOException, InterruptedException {
    int nodes = nodes();
    checkRange("--value-bytes", valueBytes, Long.BYTES, 1 << 20);
    groups.forEach(each -> checkRange("--groups", each, 1, 256));
    checkRange("--seconds", seconds, 1, 86_400);
    if (!state.equals("heap") && !state.equals("rocksdb")) {
      throw usage("--state must be heap or rocksdb, but is " + state);
    }
    outstanding.forEach(each -> checkRange("--outstanding", each, 1, 32_768));
    List<Setup> setups =
        logTypes().stream()
            .flatMap(log -> groups.stream().distinct().map(count -> new Setup(log, count)))
            .toList();
    String groupCounts = groups.stream().map(String::valueOf).collect(Collectors.joining(", "));
    printTitle(
        "Assignments of %d bytes, %d nodes and their client in one JVM, %s, map: %s, groups: %s"
            .formatted(valueBytes, nodes, durable ? "synced" : "NOT synced", state, groupCounts));
    Map<Setup, List<Double>> rates = new LinkedHashMap<>();
    Path directory = freshDirectory();
    // Alternate between running clusters, so that machine drift affects them equally.
    Map<Setup, MapCluster> clusters = new LinkedHashMap<>();
    try {
      for (Setup setup : setups) {
        MapCluster cluster = MapCluster.start(options(setup), directory.resolve(name(setup)));
        clusters.put(setup, cluster);
        if (oneLeader) {
          cluster.leadOnOneNode();
        }
        if (prewarmSeconds > 0) {
          progress(name(setup) + ": warming up for " + prewarmSeconds + " s");
          int max = outstanding.stream().mapToInt(Integer::intValue).max().orElse(1);
          cluster.run(Math.min(256, max), prewarmSeconds, 0.1);
        }
      }
      for (int each : outstanding) {
        for (Setup setup : setups) {
          progress(name(setup) + ": " + each + " outstanding: " + (warmSeconds + seconds) + " s");
          MapCluster cluster = Objects.requireNonNull(clusters.get(setup));
          MapCluster.Counters before = cluster.counters();
          ClosedLoop.Outcome outcome = cluster.run(each, warmSeconds, seconds);
          MapCluster.Counters counters = cluster.counters().since(before);
          report(setup, each, outcome, counters);
          rates.computeIfAbsent(setup, key -> new ArrayList<>()).add(outcome.perSecond());
        }
      }
    } finally {
      clusters.values().forEach(MapCluster::close);
    }
    compare(rates);
    print("", "pause: the longest interval in which no assignment was applied.");
    print(
        "ops/entry: assignments per log entry; ops/fsync: assignments per fsync of one node's log.");
    return 0;
  }

  private Set<LogStoreType> logTypes() {
    Set<LogStoreType> types = new LinkedHashSet<>();
    for (String name : logs) {
      try {
        types.add(LogStoreType.named(name));
      } catch (IllegalArgumentException e) {
        throw usage("--log: " + e.getMessage());
      }
    }
    return types;
  }

  private MapCluster.Options options(Setup setup) {
    LogLayout log = LogLayout.valueOf(setup.log().name());
    return new MapCluster.Options(
        nodes(), setup.groups(), durable, state.equals("rocksdb"), valueBytes, log);
  }

  /** Includes the number of groups if several are compared. */
  private String name(Setup setup) {
    return setup.log() + (groups.size() > 1 ? "-" + setup.groups() : "");
  }

  /** Prints ratios to the setup with the fewest groups, preferably on segment files. */
  private void compare(Map<Setup, List<Double>> rates) {
    Setup base =
        Collections.min(
            rates.keySet(),
            Comparator.comparing((Setup each) -> each.log() != LogStoreType.SEGMENTS)
                .thenComparingInt(Setup::groups));
    List<Double> baseline = Objects.requireNonNull(rates.remove(base));
    rates.forEach((setup, setupRates) -> {
      List<String> ratios = new ArrayList<>();
      for (int i = 0; i < outstanding.size(); i++) {
        ratios.add(
            String.format("%.2f at %d", setupRates.get(i) / baseline.get(i), outstanding.get(i)));
      }
      String pair = name(setup) + " against " + name(base);
      print("", pair + ", ops/s: " + String.join(", ", ratios) + " outstanding.");
    });
  }

  private void report(
      Setup setup, int each, ClosedLoop.Outcome outcome, MapCluster.Counters counters)
      throws IOException {
    long ops = outcome.operations();
    double perEntry = (double) counters.commands() / Math.max(1, counters.entries());
    double perSync = (double) counters.commands() * nodes() / Math.max(1, counters.syncs());
    double logBytes = (double) counters.logBytes() / Math.max(1, counters.commands());
    report(
        result("checkpoints")
            .cell("log", name(setup))
            .field("groups", setup.groups())
            .field("durable", durable)
            .field("log", setup.log().toString())
            .field("state", state)
            .field("value_bytes", valueBytes)
            .add("outst.", "outstanding", "%.0f", each)
            .add("ops/s", "ops_per_s", WHOLE, outcome.perSecond())
            .add("p50 us", "p50_us", WHOLE, outcome.micros(50))
            .add("p99 us", "p99_us", WHOLE, outcome.micros(99))
            .add("p99.9 us", "p999_us", WHOLE, outcome.micros(99.9))
            .latency("max ms", "max_us", outcome.micros(100))
            .add("pause ms", "longest_pause_ms", TENTHS, outcome.longestPauseNanos() / 1e6)
            .field("stalls_over_50_ms", outcome.stalls())
            .add("CPU us/op", "cpu_us_per_op", TENTHS, outcome.usage().cpuMicrosPer(ops))
            .add("cores", "cores_used", TENTHS, outcome.usage().cores())
            .field("others_cores", outcome.usage().othersCores())
            .add("alloc B/op", "alloc_bytes_per_op", WHOLE, outcome.usage().allocatedBytesPer(ops))
            .field("gc_ms", outcome.usage().gcMillis())
            .add("ops/entry", "ops_per_entry", TENTHS, perEntry)
            .add("ops/fsync", "ops_per_fsync", durable ? TENTHS : "-", perSync)
            .add("log B/op", "log_bytes_per_op", WHOLE, logBytes)
            .add("refused", "refused", WHOLE, outcome.refused())
            .field("secs", outcome.usage().seconds()));
  }
}
