package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.HUNDREDTHS;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.LimitedLoad;
import io.raftoral.benchmarks.cluster.LimitedLoad.Limit;
import io.raftoral.benchmarks.cluster.LimitedLoad.Sample;
import io.raftoral.benchmarks.load.EchoService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the overhead of queue limits on side effects. */
@Command(
    name = "limits",
    description =
        "Measure the CPU time of side effects with each kind of limit, compared with no limit.",
    footer = {
      "",
      "Limits: running (concurrency 100), rate (a rate limit that is never reached), key (concurrency 1"
          + " per key), both (running and key).",
    })
final class LimitsCommand extends InProcessCommand {
  /** The time for side effects under the previous limit to finish. */
  private static final Duration SETTLING = Duration.ofMillis(200);

  private static final Duration WINDOW = Duration.ofMillis(400);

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
  int run() throws IOException, InterruptedException {
    checkRange("--concurrent", concurrent, 1, 10_000);
    checkRange("--value-bytes", valueBytes, 2, 1 << 19);
    checkRange("--rounds", rounds, 1, 1_000);
    checkRange("--warm-rounds", warmRounds, 0, 1_000);
    printTitle(
        "%d workflows whose side effects %s, %d nodes and their client in one JVM, synced"
            .formatted(concurrent, http ? "call an HTTP service" : "do nothing", nodes()));
    Path directory = freshDirectory();
    try (EchoService service = http ? new EchoService(directory) : null;
        LimitedLoad load = new LimitedLoad(nodes(), directory, concurrent, valueBytes, service)) {
      measureRounds(load, "warming up, round ", warmRounds);
      report(measureRounds(load, "round ", rounds));
    }
    return 0;
  }

  /** Shuffles each round, so that periodic background work does not always hit the same limit. */
  private Map<Limit, List<Sample>> measureRounds(LimitedLoad load, String what, int count)
      throws InterruptedException {
    Map<Limit, List<Sample>> samples = new EnumMap<>(Limit.class);
    List<Limit> order = new ArrayList<>(List.of(Limit.values()));
    Random random = new Random(1);
    for (int round = 1; round <= count; round++) {
      progress(what + round + " of " + count);
      Collections.shuffle(order, random);
      for (Limit limit : order) {
        samples
            .computeIfAbsent(limit, _ -> new ArrayList<>())
            .add(load.measure(limit, SETTLING, WINDOW));
      }
    }
    return samples;
  }

  private void report(Map<Limit, List<Sample>> samples) throws IOException {
    List<Sample> unlimited = Objects.requireNonNull(samples.get(Limit.NONE));
    for (Map.Entry<Limit, List<Sample>> each : samples.entrySet()) {
      List<Sample> limited = each.getValue();
      double[] ratios =
          IntStream.range(0, rounds)
              .mapToDouble(round ->
                  cpuMicros(List.of(limited.get(round))) / cpuMicros(List.of(unlimited.get(round))))
              .sorted()
              .toArray();
      double perSecond = 1e9 / perEffect(limited, sample -> sample.usage().nanos());
      double bytes = perEffect(limited, sample -> sample.usage().allocatedBytes());
      String range = "%.2f to %.2f".formatted(ratios[rounds / 4], ratios[rounds - 1 - rounds / 4]);
      report(
          result("limits")
              .add("limit", "limit", each.getKey().label())
              .field("http", http)
              .field("concurrent", concurrent)
              .add("effects/s", "effects_per_s", WHOLE, perSecond)
              .add("CPU us/op", "cpu_us_per_effect", TENTHS, cpuMicros(limited))
              .add("alloc B/op", "alloc_bytes_per_effect", WHOLE, bytes)
              .add("ratio", "times", HUNDREDTHS, cpuMicros(limited) / cpuMicros(unlimited))
              .cell("interquartile range", range));
    }
  }

  private static double cpuMicros(List<Sample> samples) {
    return perEffect(samples, sample -> sample.usage().cpuNanos()) / 1e3;
  }

  private static double perEffect(List<Sample> samples, ToLongFunction<Sample> used) {
    return (double) samples.stream().mapToLong(used).sum()
        / Math.max(1, samples.stream().mapToLong(Sample::effects).sum());
  }
}
