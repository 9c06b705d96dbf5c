package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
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
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Raw replicated assignments: what the nodes under the workflow engine can do. */
@Command(
    name = "checkpoints",
    mixinStandardHelpOptions = true,
    description =
        "Measure throughput and latency of replicated assignments to 100 000 keys, from proposal on the"
            + " leader until applied.")
final class CheckpointsCommand implements Callable<Integer> {
  @Mixin private ClusterOptions common = new ClusterOptions();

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

  /** A cluster that is measured. */
  private record Setup(LogStoreType log, int groups) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    int nodes = common.nodes();
    common.checked("--value-bytes", valueBytes, Long.BYTES, 1 << 20);
    groups.forEach(each -> common.checked("--groups", each, 1, 256));
    common.checked("--seconds", seconds, 1, 86_400);
    if (!state.equals("heap") && !state.equals("rocksdb")) {
      throw common.usage("--state must be heap or rocksdb, but is " + state);
    }
    outstanding.forEach(each -> common.checked("--outstanding", each, 1, 32_768));
    List<Setup> setups =
        logTypes().stream()
            .flatMap(log -> groups.stream().distinct().map(count -> new Setup(log, count)))
            .toList();
    StatusLine progress = common.progress();
    common.introduce(
        "Assignments of "
            + valueBytes
            + " bytes, "
            + nodes
            + " nodes and their client in one JVM, "
            + (durable ? "synced" : "NOT synced")
            + ", map: "
            + state
            + ", groups: "
            + groups.stream().map(String::valueOf).collect(Collectors.joining(", ")));
    TextTable table =
        new TextTable(
            8,
            "log",
            "outst.",
            "ops/s",
            "p50 us",
            "p99 us",
            "p99.9 us",
            "max ms",
            "pause ms",
            "CPU us/op",
            "cores",
            "alloc B/op",
            "ops/entry",
            "ops/fsync",
            "log B/op",
            "refused");
    common.print(table.header());
    Map<Setup, List<Double>> rates = new LinkedHashMap<>();
    Path directory = common.newDirectory();
    // All are open all the while, and take turns: whatever else the machine does meanwhile hits
    // each alike.
    try (Clusters clusters = new Clusters()) {
      for (Setup setup : setups) {
        clusters.start(setup, directory.resolve(name(setup)));
        if (prewarmSeconds > 0) {
          progress.now(name(setup) + ": warming up for " + prewarmSeconds + " s");
          int most = outstanding.stream().mapToInt(Integer::intValue).max().orElse(1);
          clusters.of(setup).run(Math.min(256, most), prewarmSeconds, 0.1);
        }
      }
      for (int each : outstanding) {
        for (Setup setup : setups) {
          progress.now(
              name(setup) + ": " + each + " outstanding: " + (warmSeconds + seconds) + " s");
          MapCluster cluster = clusters.of(setup);
          MapCluster.Work before = cluster.work();
          ClosedLoop.Outcome outcome = cluster.run(each, warmSeconds, seconds);
          MapCluster.Work work = cluster.work().since(before);
          progress.clear();
          report(table, setup, each, outcome, work);
          rates.computeIfAbsent(setup, key -> new ArrayList<>()).add(outcome.perSecond());
        }
      }
    } finally {
      ScratchDirectories.delete(directory);
    }
    compare(rates);
    common.print("");
    common.print("pause: the longest interval in which no assignment was applied.");
    common.print(
        "ops/entry: assignments per log entry; ops/fsync: assignments per fsync of one node's log.");
    return 0;
  }

  private Set<LogStoreType> logTypes() {
    Set<LogStoreType> types = new LinkedHashSet<>();
    for (String name : logs) {
      try {
        types.add(LogStoreType.named(name));
      } catch (IllegalArgumentException e) {
        throw common.usage("--log: " + e.getMessage());
      }
    }
    return types;
  }

  /** The clusters that are measured, closed together. */
  private final class Clusters implements AutoCloseable {
    private final Map<Setup, MapCluster> open = new LinkedHashMap<>();

    void start(Setup setup, Path directory) {
      LogLayout log = LogLayout.valueOf(setup.log().name());
      open.put(
          setup,
          MapCluster.start(
              new MapCluster.Options(
                  common.nodes(),
                  setup.groups(),
                  durable,
                  state.equals("rocksdb"),
                  valueBytes,
                  log),
              directory));
      if (oneLeader) {
        of(setup).leadOnOneNode();
      }
    }

    MapCluster of(Setup setup) {
      return Objects.requireNonNull(open.get(setup));
    }

    @Override
    public void close() {
      open.values().forEach(MapCluster::close);
    }
  }

  /** With its groups, where they tell it from others. */
  private String name(Setup setup) {
    return setup.log() + (groups.size() > 1 ? "-" + setup.groups() : "");
  }

  /** With the usual log, if there is one, and the fewest groups. */
  private void compare(Map<Setup, List<Double>> rates) {
    Setup base =
        Collections.min(
            rates.keySet(),
            Comparator.comparing((Setup each) -> each.log() != LogStoreType.SEGMENTS)
                .thenComparingInt(Setup::groups));
    List<Double> usual = Objects.requireNonNull(rates.remove(base));
    rates.forEach(
        (setup, own) -> {
          List<String> ratios = new ArrayList<>();
          for (int i = 0; i < outstanding.size(); i++) {
            ratios.add(String.format("%.2f at %d", own.get(i) / usual.get(i), outstanding.get(i)));
          }
          common.print("");
          common.print(
              name(setup)
                  + " against "
                  + name(base)
                  + ", ops/s: "
                  + String.join(", ", ratios)
                  + " outstanding.");
        });
  }

  private void report(
      TextTable table, Setup setup, int each, ClosedLoop.Outcome outcome, MapCluster.Work work)
      throws IOException {
    long ops = outcome.operations();
    double perEntry = (double) work.commands() / Math.max(1, work.entries());
    double perSync = (double) work.commands() * common.nodes() / Math.max(1, work.syncs());
    double logBytes = (double) work.logBytes() / Math.max(1, work.commands());
    common.print(
        table.row(
            name(setup),
            String.valueOf(each),
            CommonOptions.count(outcome.perSecond()),
            CommonOptions.count(outcome.micros(50)),
            CommonOptions.count(outcome.micros(99)),
            CommonOptions.count(outcome.micros(99.9)),
            CommonOptions.tenths(outcome.micros(100) / 1e3),
            CommonOptions.tenths(outcome.longestPauseNanos() / 1e6),
            CommonOptions.tenths(outcome.usage().cpuMicrosEach(ops)),
            CommonOptions.tenths(outcome.usage().cores()),
            CommonOptions.count(outcome.usage().bytesEach(ops)),
            CommonOptions.tenths(perEntry),
            durable ? CommonOptions.tenths(perSync) : "-",
            CommonOptions.count(logBytes),
            CommonOptions.count(outcome.refused())));
    common.record(
        CommonOptions.figures("checkpoints")
            .put("nodes", common.nodes())
            .put("groups", setup.groups())
            .put("durable", durable)
            .put("log", setup.log().toString())
            .put("state", state)
            .put("value_bytes", valueBytes)
            .put("outstanding", each)
            .put("ops_per_s", outcome.perSecond())
            .put("p50_us", outcome.micros(50))
            .put("p99_us", outcome.micros(99))
            .put("p999_us", outcome.micros(99.9))
            .put("max_us", outcome.micros(100))
            .put("longest_pause_ms", outcome.longestPauseNanos() / 1e6)
            .put("stalls_over_50_ms", outcome.stalls())
            .put("cpu_us_per_op", outcome.usage().cpuMicrosEach(ops))
            .put("cores_used", outcome.usage().cores())
            .put("others_cores", outcome.usage().othersCores())
            .put("alloc_bytes_per_op", outcome.usage().bytesEach(ops))
            .put("gc_ms", outcome.usage().gcMillis())
            .put("ops_per_entry", perEntry)
            .put("ops_per_fsync", perSync)
            .put("log_bytes_per_op", logBytes)
            .put("refused", outcome.refused())
            .put("secs", outcome.usage().seconds()));
  }
}
