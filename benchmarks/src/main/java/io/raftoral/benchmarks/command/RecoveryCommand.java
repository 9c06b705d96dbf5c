package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.BulkStarter;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.workflow.internal.metrics.Measurements;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures recovery time by the amount of data. */
@Command(
    name = "recovery",
    description = {
      "Measure recovery time: of a killed node, of a node that missed the whole log, and of a cluster"
          + " whose nodes were all killed.",
      "",
      "Entries applied since the last state flush (at most 32 MiB) are replayed from the log. The log is"
          + " compacted beyond 64 MiB, and a node that is further behind receives a snapshot.",
    })
final class RecoveryCommand extends InProcessCommand {
  private static final int VALUE_BYTES = 1_024;
  private static final int STEPS = 256;

  /** Each run keeps a quarter of a MiB. */
  private static final int RUNS_PER_MIB = (1 << 20) / (VALUE_BYTES * STEPS);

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
  int run() throws IOException, InterruptedException {
    checkRange("--nodes", nodes(), 3, 9);
    checkRange("--election-timeout-ms", electionTimeoutMs, 100, 60_000);
    sizes.forEach(each -> checkRange("--mib", each, 1, 1 << 16));
    printTitle("Recovery time, " + nodes() + " nodes in one JVM");
    for (int each : sizes) {
      measure(each);
    }
    print(
        "",
        "log and state: on one node's disk. all killed: %d to %d ms of it are the election."
            .formatted(electionTimeoutMs, 2 * electionTimeoutMs));
    return 0;
  }

  private void measure(int mib) throws IOException, InterruptedException {
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Duration electionTimeout = Duration.ofMillis(electionTimeoutMs);
    Path directory = freshDirectory();
    Measurements leaderMetrics;
    long fullCatchUpMs;
    long nodeRestartMs;
    try (EngineCluster cluster =
        EngineCluster.start(nodes(), electionTimeout, directory, workflows.all())) {
      String stoppedFollower = cluster.killFollower();
      int runs = mib * RUNS_PER_MIB;
      new BulkStarter<>(
              cluster.client(),
              workflows.type(StepWorkflows.Kind.ASSIGN),
              done -> progress(mib + " MiB: replicated " + done / RUNS_PER_MIB))
          .run("filling", 0, runs, STEPS);
      cluster.awaitAllCaughtUp();
      leaderMetrics = cluster.measurements(cluster.awaitActive());
      progress(mib + " MiB: restarting a node that missed the whole log");
      fullCatchUpMs = cluster.restart(stoppedFollower);
      progress(mib + " MiB: restarting a killed node");
      nodeRestartMs = cluster.restart(cluster.killFollower());
      progress(mib + " MiB: restarting all nodes");
      cluster.kill();
    }
    long startNanos = System.nanoTime();
    long clusterRestartMs;
    try (EngineCluster cluster =
        EngineCluster.start(nodes(), electionTimeout, directory, workflows.all())) {
      clusterRestartMs = (System.nanoTime() - startNanos) / 1_000_000;
      cluster.kill();
    }

    report(
        result("recovery")
            .add("replicated MiB", "replicated_mib", WHOLE, mib)
            .size("log MiB", "log_bytes", TENTHS, leaderMetrics.logBytes())
            .size("state MiB", "state_bytes", TENTHS, leaderMetrics.stateBytes())
            .add("killed node ms", "killed_node_ms", WHOLE, nodeRestartMs)
            .add("missed all ms", "missed_all_ms", WHOLE, fullCatchUpMs)
            .add("all killed ms", "all_killed_ms", WHOLE, clusterRestartMs)
            .field("election_timeout_ms", electionTimeoutMs));
  }
}
