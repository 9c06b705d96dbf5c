package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.SteppingCluster;
import io.raftoral.benchmarks.cluster.SteppingCluster.Step;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** For how long workflows stand still when something happens to a node. */
@Command(
    name = "outages",
    mixinStandardHelpOptions = true,
    description = {
      "Measure outages: kill, freeze or partition one of three processes, and time how long its workflows and the"
          + " other nodes' workflows take to resume.",
      "Partitions require Linux and permission to create network namespaces."
    })
final class OutagesCommand implements Callable<Integer> {
  private static final long NANOS_PER_MS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long PATIENCE_MS = 30_000;

  /** How long others are watched at least. */
  private static final long WATCH_MS = 3_000;

  /** What happens to a node. */
  private enum Outage {
    /** Its process is killed. */
    KILLED,
    /** Its process stands still. */
    FROZEN,
    /** Nothing reaches it, and nothing that it sends arrives. */
    CUT_OFF,
    /** Nothing reaches it. */
    DEAF,
    /** What it sends is lost. */
    MUTE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  private static final class OutageConverter implements ITypeConverter<Outage> {
    @Override
    public Outage convert(String name) {
      for (Outage outage : Outage.values()) {
        if (outage.toString().equals(name)) {
          return outage;
        }
      }
      throw new TypeConversionException("'" + name + "' is not one of " + List.of(Outage.values()));
    }
  }

  @Mixin private CommonOptions common = new CommonOptions();

  @Option(
      names = "--times",
      defaultValue = "5",
      description = "Repetitions of each outage per node (default: ${DEFAULT-VALUE}).")
  private int times;

  @Option(
      names = "--outages",
      split = ",",
      defaultValue = "killed,frozen,cut-off,deaf,mute",
      converter = OutageConverter.class,
      description =
          "Outage types (default: ${DEFAULT-VALUE}). A deaf node cannot receive; a mute node cannot send.")
  private List<Outage> outages = List.of();

  @Option(
      names = "--owners",
      defaultValue = "every-node",
      description =
          "Which nodes own and execute workflows: every-node or leader (default: ${DEFAULT-VALUE}).")
  private String owners = "";

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--times", times, 1, 1_000);
    common.introduce(
        "Milliseconds until workflows take their next step, three processes, "
            + times
            + " outages of each kind");
    Path directory = common.newDirectory();
    try (PrivateNetwork network = network()) {
      try (SteppingCluster cluster = new SteppingCluster(directory, Owners.of(owners), network)) {
        TextTable table =
            new TextTable(
                8, "outage  ", "of      ", "its p50", "its max", "others' p50", "others' max");
        common.print(table.header());
        for (Outage outage : outages) {
          if (network != null || outage.compareTo(Outage.CUT_OFF) < 0) {
            series(cluster, table, outage, true);
            series(cluster, table, outage, false);
          }
        }
      }
    } finally {
      ScratchDirectories.delete(directory);
    }
    return 0;
  }

  private @Nullable PrivateNetwork network() {
    try {
      return PrivateNetwork.of(SteppingCluster.NODES);
    } catch (IOException missing) {
      common.print(
          "Partitions are skipped: cannot create a network namespace ("
              + missing.getMessage()
              + ").");
      return null;
    }
  }

  private void series(SteppingCluster cluster, TextTable table, Outage outage, boolean leads)
      throws IOException, InterruptedException {
    Histogram own = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    Histogram others = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    String who = leads ? "leader" : "another";
    for (int i = 1; i <= times; i++) {
      common.progress().now(outage + ", " + who + ": " + i + " of " + times);
      once(
          cluster,
          outage,
          leads ? cluster.leader() : 1 + cluster.leader() % SteppingCluster.NODES,
          own,
          others);
    }
    common.progress().clear();
    common.print(
        table.row(
            outage.toString(),
            who,
            CommonOptions.count(own.getValueAtPercentile(50)),
            CommonOptions.count(own.getMaxValue()),
            CommonOptions.count(others.getValueAtPercentile(50)),
            CommonOptions.count(others.getMaxValue())));
    common.record(
        CommonOptions.figures("outages")
            .put("outage", outage.toString())
            .put("of", who)
            .put("owners", owners)
            .put("its_p50_ms", own.getValueAtPercentile(50))
            .put("its_max_ms", own.getMaxValue())
            .put("others_p50_ms", others.getValueAtPercentile(50))
            .put("others_max_ms", others.getMaxValue()));
  }

  private static void once(
      SteppingCluster cluster, Outage outage, int victim, Histogram own, Histogram others)
      throws IOException, InterruptedException {
    cluster.awaitShares();
    Thread.sleep(TimeUnit.SECONDS.toMillis(1)); // Slots may still move.
    cluster.forget();
    Thread.sleep(200); // Every workflow has a last step before it happens.
    long at = System.nanoTime();
    happens(cluster, outage, victim, true);
    Map<String, List<Step>> steps = cluster.since(at);
    while (System.nanoTime() - at < PATIENCE_MS * NANOS_PER_MS
        && (System.nanoTime() - at < WATCH_MS * NANOS_PER_MS
            || steps.values().stream()
                .anyMatch(all -> all.stream().noneMatch(step -> step.node() != victim)))) {
      Thread.sleep(50);
      steps = cluster.since(at);
    }
    cluster
        .since(at - TimeUnit.MINUTES.toNanos(1))
        .forEach(
            (workflow, all) -> {
              List<Step> before = all.stream().filter(step -> step.nanos() - at < 0).toList();
              List<Step> after =
                  all.stream()
                      .filter(step -> step.nanos() - at >= 0 && step.node() != victim)
                      .toList();
              if (!before.isEmpty() && before.getLast().node() == victim) {
                own.recordValue(
                    after.isEmpty() ? PATIENCE_MS : (after.getFirst().nanos() - at) / NANOS_PER_MS);
              } else {
                others.recordValue(longestPause(at, after) / NANOS_PER_MS);
              }
            });
    happens(cluster, outage, victim, false);
  }

  private static long longestPause(long at, List<Step> steps) {
    long longest = steps.isEmpty() ? PATIENCE_MS * NANOS_PER_MS : 0;
    long last = at;
    for (Step step : steps) {
      longest = Math.max(longest, step.nanos() - last);
      last = step.nanos();
    }
    return longest;
  }

  private static void happens(SteppingCluster cluster, Outage outage, int node, boolean begins)
      throws IOException, InterruptedException {
    switch (outage) {
      case KILLED -> {
        if (begins) {
          cluster.kill(node);
        } else {
          cluster.start(node);
        }
      }
      case FROZEN -> cluster.freeze(node, begins);
      case CUT_OFF -> cluster.cut(node, true, true, begins);
      case DEAF -> cluster.cut(node, false, true, begins);
      case MUTE -> cluster.cut(node, true, false, begins);
    }
  }
}
