package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.Crowd;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.Footprint;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.workflow.node.Measurements;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * What open workflows cost in heap, what checkpoints cost on disk, and what starting again with
 * them costs in time.
 */
@Command(
    name = "memory",
    mixinStandardHelpOptions = true,
    description = {
      "Measure heap and disk usage per sleeping workflow, cold start time, and disk usage per checkpoint.",
      "",
      "A workflow is hot while every node keeps its thread. It is at rest (suspended) after ten seconds of a long wait.",
    })
final class MemoryCommand implements Callable<Integer> {
  private static final int VALUE_BYTES = 256;
  private static final int SLEEP_HOURS = 720;

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  /** Until the last of many workflows has been put to rest. */
  private static final Duration REST_PATIENCE = Duration.ofMinutes(5);

  @Mixin private ClusterOptions common = new ClusterOptions();

  @Option(
      names = "--open",
      split = ",",
      defaultValue = "1000,10000",
      description = "Number of open workflows; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> open = List.of();

  @Option(
      names = "--ended",
      defaultValue = "2000",
      description =
          "Number of finished workflows for the disk measurement (default: ${DEFAULT-VALUE}).")
  private int ended;

  @Option(
      names = "--steps",
      defaultValue = "100",
      description = "Checkpoints per finished workflow (default: ${DEFAULT-VALUE}).")
  private int steps;

  @Option(
      names = "--rehearse",
      defaultValue = "100000",
      description = "Number of warm-up workflows (default: ${DEFAULT-VALUE}).")
  private int rehearsed;

  @Override
  public Integer call() throws IOException, InterruptedException {
    open.forEach(each -> common.checked("--open", each, 1, 900_000));
    common.checked("--ended", ended, 1, 10_000_000);
    common.checked("--steps", steps, 1, 40_000);
    common.checked("--rehearse", rehearsed, 1, 900_000);
    common.introduce(
        "Open workflows that sleep for a month, " + common.nodes() + " nodes in one JVM");
    TextTable table =
        new TextTable(
            9,
            "open",
            "hot B each",
            "at rest MiB/node",
            "disk B each",
            "starts/s",
            "cold start ms",
            "node start ms");
    common.print(table.header());
    rehearse();
    for (int each : open) {
      sleeping(table, each);
    }
    common.print("");
    common.print(
        "hot and disk: per workflow per node. at rest: total heap retained, which is caches of at most about"
            + " 70 MiB. cold start: until a node is active after all were restarted, including an election timeout of "
            + ELECTION_TIMEOUT.toSeconds()
            + " s. node start: until a killed node has caught up.");
    common.print("");
    checkpoints();
    return 0;
  }

  /**
   * A thread that stopped in code which was not compiled yet has a larger stack for as long as it
   * waits.
   */
  private void rehearse() throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    progress.now("warming up with " + rehearsed + " workflows");
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = common.newDirectory();
    try (EngineCluster cluster =
        EngineCluster.start(common.nodes(), ELECTION_TIMEOUT, directory, workflows.all())) {
      new Crowd<>(cluster.client(), workflows.sleeper(), started -> {})
          .start("rehearsal", rehearsed, SLEEP_HOURS);
      cluster.kill();
    } finally {
      ScratchDirectories.delete(directory);
    }
  }

  private void sleeping(TextTable table, int count) throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = common.newDirectory();
    try {
      double hotEach;
      double restingMib;
      double startsPerSecond;
      try (EngineCluster cluster =
          EngineCluster.start(common.nodes(), ELECTION_TIMEOUT, directory, workflows.all())) {
        Crowd<Integer, Integer> crowd =
            new Crowd<>(
                cluster.client(),
                workflows.sleeper(),
                done -> progress.now("started " + done + " of " + count));
        crowd.start("first", 1, SLEEP_HOURS);
        long before = Footprint.settledHeapBytes();
        long begun = System.nanoTime();
        crowd.start("sleeper", count, SLEEP_HOURS);
        startsPerSecond = count * 1e9 / (System.nanoTime() - begun);
        cluster.awaitAllCaughtUp();
        long awake = awake(cluster);
        long hot = Footprint.liveHeapBytes();
        progress.now("open " + count + ": waiting until all are at rest");
        Await.until("all workflows to be at rest", REST_PATIENCE, () -> awake(cluster) == 0);
        long resting = Footprint.settledHeapBytes();
        // Those that were started first may be at rest already when the last has started.
        hotEach = (double) (hot - resting) / Math.max(1, awake);
        restingMib = Math.max(0, (double) (resting - before) / common.nodes() / (1 << 20));
      }
      double diskEach =
          (double) ScratchDirectories.bytes(directory) / ((long) common.nodes() * count);
      progress.now("open " + count + ": cold start");
      long stopped = System.nanoTime();
      long coldStartMs;
      long nodeStartMs;
      try (EngineCluster cluster =
          EngineCluster.start(common.nodes(), ELECTION_TIMEOUT, directory, workflows.all())) {
        coldStartMs = (System.nanoTime() - stopped) / 1_000_000;
        nodeStartMs = startOneAgain(cluster);
        cluster.kill();
      }
      progress.clear();
      common.print(
          table.row(
              CommonOptions.count(count),
              CommonOptions.count(hotEach),
              CommonOptions.tenths(restingMib),
              CommonOptions.count(diskEach),
              CommonOptions.count(startsPerSecond),
              CommonOptions.count(coldStartMs),
              CommonOptions.count(nodeStartMs)));
      common.record(
          CommonOptions.figures("memory")
              .put("nodes", common.nodes())
              .put("open", count)
              .put("hot_heap_bytes_each", hotEach)
              .put("resting_heap_mib_a_node", restingMib)
              .put("disk_bytes_each", diskEach)
              .put("starts_per_s", startsPerSecond)
              .put("cold_start_ms", coldStartMs)
              .put("node_start_ms", nodeStartMs));
    } finally {
      ScratchDirectories.delete(directory);
    }
  }

  /** Kills a node, and returns in how many milliseconds it has caught up after its start. */
  private long startOneAgain(EngineCluster cluster) {
    String killed = common.nodes() > 1 ? cluster.killFollower() : cluster.killActive().node();
    long begun = System.nanoTime();
    cluster.startNode(killed);
    cluster.awaitCaughtUp(killed);
    return (System.nanoTime() - begun) / 1_000_000;
  }

  /** Runs that have a thread, over all nodes. */
  private static long awake(EngineCluster cluster) {
    return cluster.measurements().stream().mapToLong(node -> node.engine().awakeRuns()).sum();
  }

  private void checkpoints() throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = common.newDirectory();
    double logEach;
    double stateEach;
    long count = (long) ended * steps;
    try {
      try (EngineCluster cluster =
          EngineCluster.start(common.nodes(), ELECTION_TIMEOUT, directory, workflows.all())) {
        new Crowd<>(
                cluster.client(),
                workflows.type(StepWorkflows.Kind.ASSIGN),
                done -> progress.now("disk: ran " + done + " of " + ended))
            .run("ended", ended, steps);
        cluster.awaitAllCaughtUp();
        Measurements node = cluster.measurements(cluster.awaitActive());
        logEach = (double) node.log().bytes() / count;
      }
      // Closed in order, so that everything has gone from memory to disk.
      stateEach =
          (double) ScratchDirectories.bytes(directory.resolve("n1").resolve("state")) / count;
    } finally {
      ScratchDirectories.delete(directory);
    }
    progress.clear();
    common.print(
        String.format(
            "A checkpoint of %d bytes takes %,.0f bytes of the state on each node's disk, for as long as its run is kept; %,.0f"
                + " bytes were written to the log for it.",
            VALUE_BYTES, stateEach, logEach));
    common.record(
        CommonOptions.figures("disk")
            .put("nodes", common.nodes())
            .put("checkpoints", count)
            .put("value_bytes", VALUE_BYTES)
            .put("state_bytes_each", stateEach)
            .put("log_bytes_each", logEach));
  }
}
