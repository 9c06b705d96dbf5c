package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.OutageCluster;
import io.raftoral.benchmarks.cluster.OutageCluster.Step;
import io.raftoral.benchmarks.command.SlowNodeScenarios.Scenario;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Measures how long workflows stall when a node fails. */
@Command(
    name = "outages",
    description = {
      "Measure outages: kill, freeze or partition one of three processes, and time how long its workflows and the"
          + " other nodes' workflows take to resume.",
      "With --slow-nodes, make one node slow or half broken instead; exits with 1 if a requirement is not met.",
      "Partitions require Linux and permission to create network namespaces. --slow-nodes also needs cgroups and a C compiler."
    })
final class OutagesCommand extends MeasuringCommand {
  private static final long NANOS_PER_MS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long TIMEOUT_MS = 30_000;

  /** The minimum observation time after a fault. */
  private static final long WATCH_MS = 3_000;

  /** The fault to inject into a node. */
  private enum Outage {
    /** Its process is killed. */
    KILLED,
    /** Its process is paused. */
    FROZEN,
    /** Its inbound and outbound packets are dropped. */
    CUT_OFF,
    /** Its inbound packets are dropped. */
    DEAF,
    /** Its outbound packets are dropped. */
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

  @Option(
      names = "--slow-nodes",
      arity = "0..*",
      split = ",",
      paramLabel = "SCENARIO",
      description = "Run these scenarios, or all if none is given: ${COMPLETION-CANDIDATES}.")
  private @Nullable List<Scenario> scenarios;

  @Option(
      names = "--saturation-seconds",
      defaultValue = "600",
      description = "Length of the saturation scenario (default: ${DEFAULT-VALUE}).")
  private int saturationSeconds;

  @Override
  int run() throws IOException, InterruptedException {
    if (scenarios != null) {
      return runSlowNodes(
          scenarios.isEmpty() ? EnumSet.allOf(Scenario.class) : EnumSet.copyOf(scenarios));
    }
    checkRange("--times", times, 1, 1_000);
    printTitle(
        "Milliseconds until workflows take their next step, three processes, %d outages of each kind"
            .formatted(times));
    Path directory = freshDirectory();
    try (PrivateNetwork network = network();
        OutageCluster cluster = new OutageCluster(directory, Owners.of(owners), network)) {
      for (Outage outage : outages) {
        if (network != null || outage.compareTo(Outage.CUT_OFF) < 0) {
          measureSeries(cluster, outage, true);
          measureSeries(cluster, outage, false);
        }
      }
    }
    return 0;
  }

  private int runSlowNodes(Set<Scenario> selected) throws IOException, InterruptedException {
    checkRange("--saturation-seconds", saturationSeconds, 1, 3_600);
    if (!Owners.of(owners).equals(Owners.EVERY_NODE)) {
      throw usage("--slow-nodes supports only --owners every-node");
    }
    printTitle(
        "One slow node of three, %d calls per second. p50: all callers. p90: callers on the other nodes, from 10 s on"
            .formatted(SlowNodeScenarios.CALLS_PER_SECOND));
    try (PrivateNetwork network = PrivateNetwork.of(OutageCluster.NODES)) {
      List<String> violations =
          new SlowNodeScenarios(this, freshDirectory(), network, saturationSeconds).run(selected);
      violations.forEach(violation -> print("FAILED " + violation));
      return violations.isEmpty() ? 0 : 1;
    }
  }

  private @Nullable PrivateNetwork network() {
    try {
      return PrivateNetwork.of(OutageCluster.NODES);
    } catch (IOException missing) {
      print(
          "Partitions are skipped: cannot create a network namespace ("
              + missing.getMessage()
              + ").");
      return null;
    }
  }

  private void measureSeries(OutageCluster cluster, Outage outage, boolean targetLeader)
      throws IOException, InterruptedException {
    Histogram victimStallsMs = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    Histogram otherStallsMs = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    String role = targetLeader ? "leader" : "another";
    for (int i = 1; i <= times; i++) {
      progress(outage + ", " + role + ": " + i + " of " + times);
      int victim = targetLeader ? cluster.leader() : 1 + cluster.leader() % OutageCluster.NODES;
      measureOutage(cluster, outage, victim, victimStallsMs, otherStallsMs);
    }
    report(
        new ResultRow("outages")
            .add("outage", "outage", outage.toString())
            .add("of", "of", role)
            .field("owners", owners)
            .add("its p50", "its_p50_ms", WHOLE, victimStallsMs.getValueAtPercentile(50))
            .add("its max", "its_max_ms", WHOLE, victimStallsMs.getMaxValue())
            .add("others' p50", "others_p50_ms", WHOLE, otherStallsMs.getValueAtPercentile(50))
            .add("others' max", "others_max_ms", WHOLE, otherStallsMs.getMaxValue()));
  }

  private static void measureOutage(
      OutageCluster cluster,
      Outage outage,
      int victim,
      Histogram victimStallsMs,
      Histogram otherStallsMs)
      throws IOException, InterruptedException {
    cluster.awaitBalanced();
    Thread.sleep(TimeUnit.SECONDS.toMillis(1)); // Rebalancing may be in progress.
    cluster.clearSteps();
    Thread.sleep(200); // Record a step of every workflow before the fault.
    long faultNanos = System.nanoTime();
    setFault(cluster, outage, victim, true);
    Map<String, List<Step>> steps = cluster.since(faultNanos);
    while (System.nanoTime() - faultNanos < TIMEOUT_MS * NANOS_PER_MS
        && (System.nanoTime() - faultNanos < WATCH_MS * NANOS_PER_MS
            || steps.values().stream()
                .anyMatch(workflowSteps ->
                    workflowSteps.stream().noneMatch(step -> step.node() != victim)))) {
      Thread.sleep(50);
      steps = cluster.since(faultNanos);
    }
    for (List<Step> workflowSteps :
        cluster.since(faultNanos - TimeUnit.MINUTES.toNanos(1)).values()) {
      List<Step> before =
          workflowSteps.stream().filter(step -> step.nanos() - faultNanos < 0).toList();
      List<Step> after =
          workflowSteps.stream()
              .filter(step -> step.nanos() - faultNanos >= 0 && step.node() != victim)
              .toList();
      if (!before.isEmpty() && before.getLast().node() == victim) {
        victimStallsMs.recordValue(
            after.isEmpty() ? TIMEOUT_MS : (after.getFirst().nanos() - faultNanos) / NANOS_PER_MS);
      } else {
        otherStallsMs.recordValue(longestPause(faultNanos, after) / NANOS_PER_MS);
      }
    }
    setFault(cluster, outage, victim, false);
  }

  private static long longestPause(long faultNanos, List<Step> steps) {
    long longest = steps.isEmpty() ? TIMEOUT_MS * NANOS_PER_MS : 0;
    long last = faultNanos;
    for (Step step : steps) {
      longest = Math.max(longest, step.nanos() - last);
      last = step.nanos();
    }
    return longest;
  }

  private static void setFault(OutageCluster cluster, Outage outage, int node, boolean enabled)
      throws IOException, InterruptedException {
    switch (outage) {
      case KILLED -> {
        if (enabled) {
          cluster.process(node).kill();
        } else {
          cluster.start(node);
        }
      }
      case FROZEN -> cluster.process(node).freeze(enabled);
      case CUT_OFF -> cluster.cut(node, true, true, enabled);
      case DEAF -> cluster.cut(node, false, true, enabled);
      case MUTE -> cluster.cut(node, true, false, enabled);
    }
  }
}
