package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.LimitedLoad;
import io.raftoral.benchmarks.cluster.LimitedLoad.Limit;
import io.raftoral.benchmarks.cluster.LimitedLoad.Turn;
import io.raftoral.benchmarks.load.EchoService;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.TextTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What queues cost side effects. */
@Command(
    name = "limits",
    mixinStandardHelpOptions = true,
    description =
        "Measure the CPU time of side effects with each kind of limit, compared with no limit.",
    footer = {
      "",
      "Limits: running (concurrency 100), rate (a rate limit that is never reached), key (concurrency 1"
          + " per key), both (running and key).",
    })
final class LimitsCommand implements Callable<Integer> {
  /** Until those that have asked under the limit before are through, and places are passed on. */
  private static final Duration SETTLING = Duration.ofMillis(200);

  private static final Duration TURN = Duration.ofMillis(400);

  @Mixin private ClusterOptions common = new ClusterOptions();

  @Option(
      names = "--concurrent",
      defaultValue = "256",
      description = "Number of concurrent workflows (default: ${DEFAULT-VALUE}).")
  private int concurrent;

  @Option(
      names = "--http",
      description =
          "Side effects call an HTTP service in another process, whose CPU time is not counted.")
  private boolean http;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Size of a side effect's result in bytes (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--rounds",
      defaultValue = "40",
      description =
          "Number of 3 s rounds, each of which measures every limit (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--warm-rounds",
      defaultValue = "30",
      description = "Number of JIT warm-up rounds (default: ${DEFAULT-VALUE}).")
  private int warmRounds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--concurrent", concurrent, 1, 10_000);
    common.checked("--value-bytes", valueBytes, 2, 1 << 19);
    common.checked("--rounds", rounds, 1, 1_000);
    common.checked("--warm-rounds", warmRounds, 0, 1_000);
    common.introduce(
        concurrent
            + " workflows whose side effects "
            + (http ? "call an HTTP service" : "do nothing")
            + ", "
            + common.nodes()
            + " nodes and their client in one JVM, synced");
    Path directory = common.newDirectory();
    try (EchoService service = http ? EchoService.start() : null;
        LimitedLoad load =
            new LimitedLoad(common.nodes(), directory, concurrent, valueBytes, service)) {
      takeTurns(load, "warming up, round ", warmRounds);
      report(takeTurns(load, "round ", rounds));
    } finally {
      ScratchDirectories.delete(directory);
    }
    return 0;
  }

  /**
   * In another order each time: what the nodes do every few seconds must not always meet the same
   * limit.
   */
  private Map<Limit, List<Turn>> takeTurns(LimitedLoad load, String what, int count)
      throws InterruptedException {
    Map<Limit, List<Turn>> turns = new EnumMap<>(Limit.class);
    List<Limit> order = new ArrayList<>(List.of(Limit.values()));
    Random random = new Random(1);
    for (int round = 1; round <= count; round++) {
      common.progress().now(what + round + " of " + count);
      Collections.shuffle(order, random);
      for (Limit limit : order) {
        turns.computeIfAbsent(limit, _ -> new ArrayList<>()).add(load.turn(limit, SETTLING, TURN));
      }
    }
    common.progress().clear();
    return turns;
  }

  private void report(Map<Limit, List<Turn>> turns) throws IOException {
    TextTable table =
        new TextTable(
            8, "limit", "effects/s", "CPU us/op", "alloc B/op", "ratio", "interquartile range");
    common.print(table.header());
    List<Turn> free = Objects.requireNonNull(turns.get(Limit.NONE));
    for (Map.Entry<Limit, List<Turn>> each : turns.entrySet()) {
      List<Turn> own = each.getValue();
      double[] ratios =
          IntStream.range(0, rounds)
              .mapToDouble(
                  round -> cpuMicros(List.of(own.get(round))) / cpuMicros(List.of(free.get(round))))
              .sorted()
              .toArray();
      double perSecond = 1e9 / perEffect(own, turn -> turn.usage().nanos());
      double bytes = perEffect(own, turn -> turn.usage().allocatedBytes());
      double times = cpuMicros(own) / cpuMicros(free);
      common.print(
          table.row(
              each.getKey().label(),
              CommonOptions.count(perSecond),
              CommonOptions.tenths(cpuMicros(own)),
              CommonOptions.count(bytes),
              String.format(Locale.ROOT, "%.2f", times),
              String.format(
                  Locale.ROOT,
                  "%.2f to %.2f",
                  ratios[rounds / 4],
                  ratios[rounds - 1 - rounds / 4])));
      common.record(
          CommonOptions.figures("limits")
              .put("nodes", common.nodes())
              .put("limit", each.getKey().label())
              .put("http", http)
              .put("concurrent", concurrent)
              .put("effects_per_s", perSecond)
              .put("cpu_us_per_effect", cpuMicros(own))
              .put("alloc_bytes_per_effect", bytes)
              .put("times", times));
    }
  }

  private static double cpuMicros(List<Turn> turns) {
    return perEffect(turns, turn -> turn.usage().cpuNanos()) / 1e3;
  }

  private static double perEffect(List<Turn> turns, ToLongFunction<Turn> used) {
    return (double) turns.stream().mapToLong(used).sum()
        / Math.max(1, turns.stream().mapToLong(Turn::effects).sum());
  }
}
