package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.features.Feature;
import io.raftoral.benchmarks.features.FeatureNode;
import io.raftoral.benchmarks.features.FeatureNode.Via;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Times each feature through each interface, at two sizes. */
@Command(
    name = "features",
    description = {
      "Time each feature through each interface that offers it, on one node, at one size and at ten times that size.",
      "Exits with 1 if a result is wrong, or if a row grows faster than its work."
    })
final class FeaturesCommand extends MeasuringCommand {
  private static final int FACTOR = 10;

  /** Leaves a margin above {@link #FACTOR} for noise. */
  private static final double MAX_GROWTH = 12;

  private static final int MAX_ROUNDS = 7;

  /** A row begins no further round after this time, unless it seems to grow too fast. */
  private static final Duration ROW_TIME = Duration.ofMillis(1_500);

  private static final int ROUNDS_TO_CONFIRM = 5;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "FEATURE",
      description = "Features to time, such as signals,replicated-list (default: all).")
  private List<String> only = List.of();

  @Option(
      names = "--via",
      split = ",",
      paramLabel = "INTERFACE",
      defaultValue = "java,http,python,cli",
      description = "Interfaces to use (default: ${DEFAULT-VALUE}).")
  private List<String> interfaces = List.of();

  @Option(
      names = "--seed",
      defaultValue = "1",
      description = "The seed of the inputs (default: ${DEFAULT-VALUE}).")
  private long seed;

  @Override
  int run() throws IOException, InterruptedException {
    checkNames("--only", only, Feature.ALL.stream().map(Feature::name).toList());
    checkNames("--via", interfaces, Stream.of(Via.values()).map(FeaturesCommand::name).toList());
    boolean needsCheckout = interfaces.contains("python") || interfaces.contains("cli");
    if (needsCheckout && !Files.isDirectory(root().resolve("python/src"))) {
      throw usage("the python and cli rows need a checkout; run its launcher, or --via java,http");
    }
    printTitle(
        "Milliseconds for each feature on one node, best of up to " + MAX_ROUNDS + " rounds");
    SplittableRandom seeds = new SplittableRandom(seed);
    boolean passed = true;
    try (FeatureNode node = new FeatureNode(root(), freshDirectory())) {
      for (Feature feature : Feature.ALL) {
        for (Via via : feature.interfaces()) {
          if ((only.isEmpty() || only.contains(feature.name())) && interfaces.contains(name(via))) {
            try {
              passed &= measure(node, feature, via, seeds);
            } catch (RuntimeException e) {
              print(feature.name() + " via " + name(via) + " FAILED: " + e);
              passed = false;
            }
          }
        }
      }
    }
    return passed ? 0 : 1;
  }

  private void checkNames(String option, List<String> names, List<String> valid) {
    if (!valid.containsAll(names)) {
      throw usage(option + " accepts only " + String.join(", ", valid));
    }
  }

  private static String name(Via via) {
    return via.name().toLowerCase(Locale.ROOT);
  }

  /** Prints a row, and returns whether its time grows no faster than its work. */
  private boolean measure(FeatureNode node, Feature feature, Via via, SplittableRandom seeds)
      throws IOException, InterruptedException {
    int size = feature.size(via);
    double smallMs = Double.MAX_VALUE;
    double largeMs = Double.MAX_VALUE;
    long endNanos = System.nanoTime() + ROW_TIME.toNanos();
    boolean linear = false;
    for (int round = 0; round < MAX_ROUNDS; round++) {
      if (System.nanoTime() - endNanos > 0 && (linear || round >= ROUNDS_TO_CONFIRM)) {
        break;
      }
      // The larger size goes first, so that a cold start cannot hide growth.
      largeMs = Math.min(largeMs, feature.measure(node, via, FACTOR * size, seeds.nextLong()));
      smallMs = Math.min(smallMs, feature.measure(node, via, size, seeds.nextLong()));
      linear = largeMs / smallMs <= MAX_GROWTH;
    }
    report(
        new ResultRow("features")
            .add("        feature", "feature", feature.name())
            .add("via", "via", name(via))
            .add("size", "size", WHOLE, size)
            .add("ms", "small_ms", TENTHS, smallMs)
            .add("10x: ms", "large_ms", TENTHS, largeMs)
            .add("growth", "growth", TENTHS, largeMs / smallMs)
            .cell("flag", linear ? "" : "GROWS"));
    return linear;
  }
}
