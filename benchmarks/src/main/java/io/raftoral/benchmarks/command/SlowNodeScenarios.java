package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.cluster.ServiceCluster.NODES;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;
import static io.raftoral.benchmarks.load.OpenLoop.percentileMs;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.raftoral.benchmarks.cluster.ServiceCluster;
import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.cluster.ServiceCluster.Kind;
import io.raftoral.benchmarks.cluster.ServiceCluster.Reply;
import io.raftoral.benchmarks.cluster.ServiceCluster.Status;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.OpenLoop;
import io.raftoral.benchmarks.load.OpenLoop.Sample;
import io.raftoral.benchmarks.load.PrivateNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures a cluster in which one node is slow or half broken, and checks the requirements for it.
 */
final class SlowNodeScenarios {
  static final int CALLS_PER_SECOND = 20;

  private static final int POLLS_PER_SECOND = 6;
  private static final int BASELINE_SECONDS = 10;
  private static final int SETTLING_SECONDS = 10;
  private static final int FAULT_SECONDS = 25;
  private static final int MAX_NAMING_SECONDS = 15;
  private static final int MAX_RECOVERY_SECONDS = 600;
  private static final int WARM_UP_CALLERS = 16;
  private static final int SATURATING_CALLERS = 512;
  private static final int COST_ROUNDS = 4;
  private static final int HUNG_MS = Integer.MAX_VALUE;
  private static final String SCENARIO_HEADING = "%22s".formatted("scenario");

  /** With the baseline, this exceeds the minute in which the detector ignores a process. */
  private static final int WARM_UP_SECONDS = 55;

  /**
   * The scenarios, in the order in which they run. Those up to {@link #ROLLING_RESTART} share a
   * cluster.
   */
  enum Scenario {
    SATURATION,
    OUTAGE_FOR_ALL,
    LEADER_DISK_50,
    LEADER_DISK_300,
    FOLLOWER_DISK_300,
    LEADER_LINKS,
    LEADER_CPU,
    LEADER_DISK_HUNG,
    FOLLOWER_DISK_HUNG,
    FOLLOWER_CUT_OFF,
    IDLE,
    DATABASE,
    ROLLING_RESTART,
    REGIONS,
    DEFAULTS,
    RAFT_SERVER,
    SWITCH_COST;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  private final MeasuringCommand output;
  private final Path directory;
  private final PrivateNetwork network;
  private final int saturationSeconds;
  private final List<String> violations = new ArrayList<>();
  private int followerFaults;

  SlowNodeScenarios(
      MeasuringCommand output, Path directory, PrivateNetwork network, int saturationSeconds) {
    this.output = output;
    this.directory = directory;
    this.network = network;
    this.saturationSeconds = saturationSeconds;
  }

  /** Runs the scenarios, and returns the requirements that were not met. */
  List<String> run(Set<Scenario> selected) throws IOException, InterruptedException {
    Set<Scenario> shared = EnumSet.range(Scenario.SATURATION, Scenario.ROLLING_RESTART);
    shared.retainAll(selected);
    if (!shared.isEmpty()) {
      runOnNewCluster(Kind.AVOIDING, shared);
    }
    if (selected.contains(Scenario.REGIONS)) {
      network.delayLinks(3, 40, directory);
      runOnNewCluster(Kind.AVOIDING, Set.of(Scenario.REGIONS));
      network.delayLinks(3, 0, directory);
    }
    Set<Scenario> slowDisks = EnumSet.of(Scenario.LEADER_DISK_300, Scenario.FOLLOWER_DISK_300);
    if (selected.contains(Scenario.DEFAULTS)) {
      runOnNewCluster(Kind.DEFAULT, slowDisks);
    }
    if (selected.contains(Scenario.RAFT_SERVER)) {
      runOnNewCluster(Kind.RAFT_SERVER, slowDisks);
    }
    if (selected.contains(Scenario.SWITCH_COST)) {
      measureSwitchCost();
    }
    return violations;
  }

  private void runOnNewCluster(Kind kind, Set<Scenario> scenarios)
      throws IOException, InterruptedException {
    output.progress("warming up a new cluster");
    try (ServiceCluster cluster = new ServiceCluster(directory, kind, network)) {
      var _ = throughput(cluster, WARM_UP_CALLERS, 0, WARM_UP_SECONDS);
      for (Scenario scenario : scenarios) {
        output.progress(scenario.toString());
        if (scenario == Scenario.IDLE) {
          measureIdle(cluster);
        } else {
          try (Experiment experiment = new Experiment(cluster, kind, scenario)) {
            experiment.run();
          }
        }
        NODES.forEach(node -> cluster.process(node).requireAlive());
      }
    }
  }

  /** Returns the successful calls per second of a closed loop. */
  private static double throughput(
      ServiceCluster cluster, int callers, int warmSeconds, int seconds)
      throws InterruptedException {
    ClosedLoop.Target call =
        (number, loop) -> {
          var _ =
              cluster
                  .call()
                  .thenAccept(reply -> {
                    switch (reply.ending()) {
                      case OK -> loop.completed(number);
                      case FAILED, UNANSWERED -> loop.refused();
                      case WRONG ->
                          loop.failed(new IllegalStateException("a call returned a wrong result"));
                    }
                  });
        };
    return new ClosedLoop(callers, call).run(warmSeconds, seconds).perSecond();
  }

  private void measureIdle(ServiceCluster cluster) throws IOException, InterruptedException {
    DoubleSupplier cpuSeconds =
        () -> NODES.stream().mapToDouble(node -> cluster.process(node).cpuSeconds()).sum();
    SECONDS.sleep(SETTLING_SECONDS);
    double before = cpuSeconds.getAsDouble();
    SECONDS.sleep(FAULT_SECONDS);
    double percent = 100 * (cpuSeconds.getAsDouble() - before) / FAULT_SECONDS / NODES.size();
    output.report(row(Scenario.IDLE).add("% of a core per node", "cpu_percent", TENTHS, percent));
  }

  /** Saturates two clusters in turns, in the order ABBA, so that drift affects both alike. */
  private void measureSwitchCost() throws IOException, InterruptedException {
    output.progress(Scenario.SWITCH_COST.toString());
    try (ServiceCluster off = new ServiceCluster(directory, Kind.DEFAULT, network);
        ServiceCluster on = new ServiceCluster(directory, Kind.AVOIDING, network)) {
      List<ServiceCluster> clusters = List.of(off, on);
      for (ServiceCluster cluster : clusters) {
        NODES.forEach(node -> cluster.failAttempts(node, 0.05));
        var _ = throughput(cluster, SATURATING_CALLERS, 0, WARM_UP_SECONDS);
      }
      for (int round = 1; round <= COST_ROUNDS; round++) {
        double[] perSecond = new double[2];
        for (int index : List.of(round % 2, 1 - round % 2)) {
          perSecond[index] =
              throughput(clusters.get(index), SATURATING_CALLERS, 3, BASELINE_SECONDS);
        }
        output.report(
            row(Scenario.SWITCH_COST)
                .add("round", "round", WHOLE, round)
                .add("orders/s off", "off_per_s", WHOLE, perSecond[0])
                .add("orders/s on", "on_per_s", WHOLE, perSecond[1])
                .add("cost %", "cost_percent", TENTHS, 100 * (1 - perSecond[1] / perSecond[0])));
      }
    }
  }

  private static ResultRow row(Scenario scenario) {
    return new ResultRow("outages").add(SCENARIO_HEADING, "scenario", scenario.toString());
  }

  /** One scenario under the open-loop load, with the statuses that the nodes report meanwhile. */
  private final class Experiment implements AutoCloseable {
    private final ServiceCluster cluster;
    private final Kind kind;
    private final Scenario scenario;
    private final OpenLoop<Reply> calls;
    private final OpenLoop<Optional<Status>> polls;
    private long startNanos = System.nanoTime();
    private long endNanos;

    Experiment(ServiceCluster cluster, Kind kind, Scenario scenario) {
      this.cluster = cluster;
      this.kind = kind;
      this.scenario = scenario;
      calls = new OpenLoop<>(CALLS_PER_SECOND, cluster::call);
      polls = new OpenLoop<>(POLLS_PER_SECOND, cluster::poll);
    }

    void run() throws IOException, InterruptedException {
      switch (scenario) {
        case SATURATION -> {
          double perSecond = throughput(cluster, SATURATING_CALLERS, 0, saturationSeconds);
          output.progress("saturated at %.0f orders per second".formatted(perSecond));
        }
        case OUTAGE_FOR_ALL -> {
          awaitHealthy();
          NODES.forEach(node -> cluster.failAttempts(node, 1));
          SECONDS.sleep(FAULT_SECONDS);
          NODES.forEach(node -> cluster.failAttempts(node, 0));
        }
        case ROLLING_RESTART -> {
          awaitHealthy();
          for (int node : NODES) {
            cluster.restart(node);
            SECONDS.sleep(SETTLING_SECONDS);
          }
        }
        case REGIONS -> SECONDS.sleep(FAULT_SECONDS);
        default -> {
          measureFault();
          return;
        }
      }
      SECONDS.sleep(SETTLING_SECONDS);
      endNanos = System.nanoTime();
      Set<String> aside = reported(Status::aside);
      require(aside.isEmpty(), "set aside " + aside);
      output.report(
          addEndings(row(scenario))
              .add("seconds", "seconds", WHOLE, (endNanos - startNanos) / 1e9)
              .add(
                  "p50 ms", "p50_ms", TENTHS, percentileMs(calls.samples(startNanos, endNanos), 50))
              .add("nodes named", "named", WHOLE, reported(Status::named).size())
              .add("nodes set aside", "aside", WHOLE, aside.size()));
    }

    /** Starts the measurement once no node has been reported for the length of the baseline. */
    private void awaitHealthy() throws InterruptedException {
      SECONDS.sleep(BASELINE_SECONDS);
      for (int waited = 0; waited < MAX_RECOVERY_SECONDS; waited++) {
        SECONDS.sleep(1);
        startNanos = System.nanoTime();
        if (polls.samples(secondsIn(-BASELINE_SECONDS), startNanos).stream()
            .allMatch(poll -> poll.result().filter(Status::healthy).isPresent())) {
          return;
        }
      }
      throw new IllegalStateException(
          "the cluster has not recovered before " + scenario + ": " + cluster.poll().join());
    }

    private void measureFault() throws IOException, InterruptedException {
      awaitHealthy();
      int leader = cluster.leader();
      // The followers take turns, because a node that relapses stays aside for longer.
      int victim =
          scenario.name().startsWith("LEADER")
              ? leader
              : 1 + (leader + followerFaults++ % 2) % NODES.size();
      List<Sample<Reply>> before = calls.samples(secondsIn(-BASELINE_SECONDS), startNanos);
      startNanos = System.nanoTime();
      setFault(victim, leader, true);
      SECONDS.sleep(FAULT_SECONDS);
      endNanos = System.nanoTime();
      // Otherwise, healing would rescue the last retries of the last orders.
      SECONDS.sleep(scenario == Scenario.DATABASE ? 5 : 0);
      setFault(victim, leader, false);

      String name = ServiceCluster.name(victim);
      OptionalDouble named = secondsUntil(status -> status.named().contains(name));
      require(
          kind == Kind.RAFT_SERVER || named.orElse(Double.MAX_VALUE) <= MAX_NAMING_SECONDS,
          name + " was not named within " + MAX_NAMING_SECONDS + " s");
      require(Set.of(name).containsAll(reported(Status::aside)), "a healthy node was set aside");
      List<Sample<Reply>> during = calls.samples(startNanos, endNanos);
      require(100 * count(Ending.FAILED) < during.size(), "1% or more of the orders failed");

      ResultRow row =
          row(scenario)
              .add(
                  "    cluster", "cluster", kind.name().toLowerCase(Locale.ROOT).replace('_', '-'));
      addLatency(row, 50, before, during);
      addLatency(
          row,
          90,
          except(victim, before),
          except(victim, calls.samples(secondsIn(SETTLING_SECONDS), endNanos)));
      addSeconds(row, "named", named);
      addSeconds(row, "aside", secondsUntil(status -> status.aside().contains(name)));
      addSeconds(
          row,
          "unready",
          secondsUntil(status -> status.node().equals(name) && !status.available()));
      output.report(addEndings(row));
    }

    private void setFault(int node, int leader, boolean on)
        throws IOException, InterruptedException {
      switch (scenario) {
        case DATABASE -> cluster.failAttempts(node, on ? 1 : 0);
        case LEADER_DISK_50 -> cluster.disk(node).set(on ? 50 : 0);
        case LEADER_DISK_300, FOLLOWER_DISK_300 -> cluster.disk(node).set(on ? 300 : 0);
        case LEADER_DISK_HUNG, FOLLOWER_DISK_HUNG -> cluster.disk(node).set(on ? HUNG_MS : 0);
        case LEADER_LINKS -> network.delayLinks(node, on ? 100 : 0, directory);
        case LEADER_CPU -> {
          if (on) {
            cluster.cpu(node).limit(0.1);
          } else {
            cluster.cpu(node).removeLimit();
          }
        }
        case FOLLOWER_CUT_OFF -> {
          network.dropPackets(node, leader, on);
          network.dropPackets(leader, node, on);
        }
        default -> throw new IllegalArgumentException(scenario + " is not a fault of one node");
      }
    }

    private long secondsIn(int seconds) {
      return startNanos + SECONDS.toNanos(seconds);
    }

    private Stream<Status> statuses() {
      return polls.samples(startNanos, endNanos).stream().flatMap(poll -> poll.result().stream());
    }

    private Set<String> reported(Function<Status, List<String>> nodes) {
      return statuses().map(nodes).flatMap(List::stream).collect(Collectors.toSet());
    }

    private OptionalDouble secondsUntil(Predicate<Status> condition) {
      return statuses()
          .filter(condition)
          .mapToDouble(status -> (status.nanos() - startNanos) / 1e9)
          .min();
    }

    private long count(Ending ending) {
      return calls.samples(startNanos, endNanos).stream()
          .filter(call -> call.result().ending() == ending)
          .count();
    }

    private ResultRow addEndings(ResultRow row) {
      require(count(Ending.WRONG) == 0, "a call returned a wrong result");
      return row.add("ok", "ok", WHOLE, count(Ending.OK))
          .add("failed", "failed", WHOLE, count(Ending.FAILED))
          .add("unanswered", "unanswered", WHOLE, count(Ending.UNANSWERED));
    }

    private void require(boolean met, String violation) {
      if (!met) {
        violations.add(scenario + ": " + violation);
      }
    }

    @Override
    public void close() {
      calls.close();
      polls.close();
    }
  }

  private static List<Sample<Reply>> except(int node, List<Sample<Reply>> calls) {
    return calls.stream().filter(call -> call.result().node() != node).toList();
  }

  private static void addLatency(
      ResultRow row, int percentile, List<Sample<Reply>> before, List<Sample<Reply>> during) {
    String name = "p" + percentile;
    double healthyMs = percentileMs(before, percentile);
    double faultMs = percentileMs(during, percentile);
    row.add("healthy " + name, "healthy_" + name + "_ms", TENTHS, healthyMs)
        .add(name + " ms", name + "_ms", TENTHS, faultMs);
  }

  private static void addSeconds(ResultRow row, String event, OptionalDouble seconds) {
    row.cell(event + " s", "-");
    seconds.ifPresent(value -> row.add(event + " s", event + "_s", TENTHS, value));
  }
}
