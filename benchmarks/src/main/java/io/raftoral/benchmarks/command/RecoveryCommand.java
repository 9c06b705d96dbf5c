package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.Crowd;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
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

/** How long nodes take to come back, against how much they have. */
@Command(
    name = "recovery",
    mixinStandardHelpOptions = true,
    description = {
      "Measure recovery time: of a killed node, of a node that missed the whole log, and of a cluster"
          + " whose nodes were all killed.",
      "",
      "Entries applied since the last state flush (at most 32 MiB) are replayed from the log. The log is"
          + " compacted beyond 64 MiB, and a node that is further behind receives a snapshot.",
    })
final class RecoveryCommand implements Callable<Integer> {
  private static final int VALUE_BYTES = 1_024;
  private static final int STEPS = 256;

  /** Each run keeps a quarter of a MiB. */
  private static final int RUNS_PER_MIB = (1 << 20) / (VALUE_BYTES * STEPS);

  @Mixin private ClusterOptions common = new ClusterOptions();

  @Option(
      names = "--mib",
      split = ",",
      defaultValue = "1,16,64,256,1024",
      description =
          "MiB of checkpoints to replicate first; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> sizes = List.of();

  @Option(
      names = "--election-timeout-ms",
      defaultValue = "500",
      description =
          "Election timeout. A starting cluster elects a leader after one to two timeouts (default: ${DEFAULT-VALUE}).")
  private int electionTimeoutMs;

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--nodes", common.nodes(), 3, 9);
    common.checked("--election-timeout-ms", electionTimeoutMs, 100, 60_000);
    sizes.forEach(each -> common.checked("--mib", each, 1, 1 << 16));
    common.introduce("Recovery time, " + common.nodes() + " nodes in one JVM");
    TextTable table =
        new TextTable(
            9,
            "replicated MiB",
            "log MiB",
            "state MiB",
            "killed node ms",
            "missed all ms",
            "all killed ms");
    common.print(table.header());
    for (int each : sizes) {
      measure(table, each);
    }
    common.print("");
    common.print(
        "log and state: on one node's disk. all killed: "
            + electionTimeoutMs
            + " to "
            + 2 * electionTimeoutMs
            + " ms of it are the election.");
    return 0;
  }

  private void measure(TextTable table, int mib) throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Duration electionTimeout = Duration.ofMillis(electionTimeoutMs);
    Path directory = common.newDirectory();
    try {
      Measurements full;
      long missedMs;
      long killedMs;
      try (EngineCluster cluster =
          EngineCluster.start(common.nodes(), electionTimeout, directory, workflows.all())) {
        String absent = cluster.killFollower();
        int runs = mib * RUNS_PER_MIB;
        new Crowd<>(
                cluster.client(),
                workflows.type(StepWorkflows.Kind.ASSIGN),
                done -> progress.now(mib + " MiB: replicated " + done / RUNS_PER_MIB))
            .run("filling", runs, STEPS);
        cluster.awaitAllCaughtUp();
        full = cluster.measurements(cluster.awaitActive());
        progress.now(mib + " MiB: restarting a node that missed the whole log");
        missedMs = comeBack(cluster, absent);
        progress.now(mib + " MiB: restarting a killed node");
        killedMs = comeBack(cluster, cluster.killFollower());
        progress.now(mib + " MiB: restarting all nodes");
        cluster.kill();
      }
      long begun = System.nanoTime();
      long allMs;
      try (EngineCluster cluster =
          EngineCluster.start(common.nodes(), electionTimeout, directory, workflows.all())) {
        allMs = (System.nanoTime() - begun) / 1_000_000;
        cluster.kill();
      }
      progress.clear();
      report(table, mib, full, killedMs, missedMs, allMs);
    } finally {
      ScratchDirectories.delete(directory);
    }
  }

  private static long comeBack(EngineCluster cluster, String node) {
    long begun = System.nanoTime();
    cluster.startNode(node);
    cluster.awaitCaughtUp(node);
    return (System.nanoTime() - begun) / 1_000_000;
  }

  private void report(
      TextTable table, int mib, Measurements full, long killedMs, long missedMs, long allMs)
      throws IOException {
    common.print(
        table.row(
            CommonOptions.count(mib),
            CommonOptions.tenths(full.logBytes() / (double) (1 << 20)),
            CommonOptions.tenths(full.stateBytes() / (double) (1 << 20)),
            CommonOptions.count(killedMs),
            CommonOptions.count(missedMs),
            CommonOptions.count(allMs)));
    common.record(
        CommonOptions.figures("recovery")
            .put("nodes", common.nodes())
            .put("replicated_mib", mib)
            .put("log_bytes", full.logBytes())
            .put("state_bytes", full.stateBytes())
            .put("killed_node_ms", killedMs)
            .put("missed_all_ms", missedMs)
            .put("all_killed_ms", allMs)
            .put("election_timeout_ms", electionTimeoutMs));
  }
}
