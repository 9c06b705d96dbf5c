package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.cluster.EngineCluster.ELECTION_TIMEOUT;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.BulkStarter;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.Footprint;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the heap usage and restart time of open workflows, and disk usage per checkpoint. */
@Command(
    name = "memory",
    description = {
      "Measure heap and disk usage per sleeping workflow, cold start time, and the cost of retaining finished runs.",
      "",
      "A workflow is hot while every node keeps its thread. It is at rest (suspended) after ten seconds of a long wait.",
    })
final class MemoryCommand extends MeasuringCommand {
  private static final int NODES = 3;
  private static final int VALUE_BYTES = 256;
  private static final int SLEEP_HOURS = 720;
  private static final Duration INDEX_TIMEOUT = Duration.ofMinutes(30);

  /** How long to wait until all workflows are suspended. */
  private static final Duration SUSPEND_TIMEOUT = Duration.ofMinutes(5);

  @Option(
      names = "--open",
      split = ",",
      defaultValue = "1000,10000",
      description = "Number of open workflows; one run per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> open = List.of();

  @Option(
      names = "--ended",
      defaultValue = "2000",
      description = "Number of finished workflows to retain (default: ${DEFAULT-VALUE}).")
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
  private int warmUpWorkflows;

  @Option(
      names = "--cold-cache",
      description =
          "Evict the nodes' files from the page cache before the wiped follower catches up (Linux).")
  private boolean coldCache;

  @Override
  int run() throws IOException, InterruptedException {
    open.forEach(each -> checkRange("--open", each, 1, 900_000));
    checkRange("--ended", ended, 1, 10_000_000);
    checkRange("--steps", steps, 1, 40_000);
    checkRange("--rehearse", warmUpWorkflows, 1, 900_000);
    printTitle("Open workflows that sleep for a month, " + NODES + " nodes in one JVM");
    warmUp();
    for (int each : open) {
      measureSleeping(each);
    }
    print(
        "",
        "hot and disk: per workflow per node. at rest: total heap retained, which is caches of at most about"
            + " 70 MiB. cold start: until a node is active after all were restarted, including an election timeout of "
            + ELECTION_TIMEOUT.toSeconds()
            + " s. node start: until a killed node has caught up.");
    print("");
    measureFinished();
    return 0;
  }

  /**
   * Warms up the JIT compiler, because a thread that parks in interpreted code has a larger stack.
   */
  private void warmUp() throws IOException, InterruptedException {
    progress("warming up with " + warmUpWorkflows + " workflows");
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = freshDirectory();
    try (EngineCluster cluster = start(directory, workflows)) {
      new BulkStarter<>(cluster.client(), workflows.sleeper(), started -> {})
          .start("rehearsal", warmUpWorkflows, SLEEP_HOURS);
      cluster.kill();
    }
  }

  private void measureSleeping(int count) throws IOException, InterruptedException {
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = freshDirectory();
    double heapBytesPerAwakeRun;
    double suspendedMibPerNode;
    double startsPerSecond;
    try (EngineCluster cluster = start(directory, workflows)) {
      BulkStarter<Integer, Integer> starter =
          new BulkStarter<>(
              cluster.client(),
              workflows.sleeper(),
              done -> progress("started " + done + " of " + count));
      starter.start("first", 1, SLEEP_HOURS);
      long before = Footprint.settledHeapBytes();
      long startNanos = System.nanoTime();
      starter.start("sleeper", count, SLEEP_HOURS);
      startsPerSecond = count * 1e9 / (System.nanoTime() - startNanos);
      cluster.awaitAllCaughtUp();
      long awakeRunCount = countAwakeRuns(cluster);
      long awakeHeapBytes = Footprint.liveHeapBytes();
      progress("open " + count + ": waiting until all are at rest");
      Await.until(
          "all workflows to be at rest", SUSPEND_TIMEOUT, () -> countAwakeRuns(cluster) == 0);
      long suspendedHeapBytes = Footprint.settledHeapBytes();
      // The first workflows may already be suspended when the last one starts.
      heapBytesPerAwakeRun =
          (double) (awakeHeapBytes - suspendedHeapBytes) / Math.max(1, awakeRunCount);
      suspendedMibPerNode = Math.max(0, (double) (suspendedHeapBytes - before) / NODES / (1 << 20));
    }
    double diskBytesPerRun = (double) ScratchDirectories.bytes(directory) / ((long) NODES * count);
    progress("open " + count + ": cold start");
    long restartNanos = System.nanoTime();
    long coldStartMs;
    long nodeStartMs;
    try (EngineCluster cluster = start(directory, workflows)) {
      coldStartMs = (System.nanoTime() - restartNanos) / 1_000_000;
      nodeStartMs = cluster.restart(cluster.killFollower());
      cluster.kill();
    }
    report(
        new ResultRow("memory")
            .add("open", "open", WHOLE, count)
            .add("hot B each", "hot_heap_bytes_each", WHOLE, heapBytesPerAwakeRun)
            .add("at rest MiB/node", "resting_heap_mib_a_node", TENTHS, suspendedMibPerNode)
            .add("disk B each", "disk_bytes_each", WHOLE, diskBytesPerRun)
            .add("starts/s", "starts_per_s", WHOLE, startsPerSecond)
            .add("cold start ms", "cold_start_ms", WHOLE, coldStartMs)
            .add("node start ms", "node_start_ms", WHOLE, nodeStartMs));
  }

  private EngineCluster start(Path directory, StepWorkflows workflows) {
    return EngineCluster.start(
        NODES, directory, _ -> workflows.all(), EngineCluster::tolerateOverload);
  }

  /** Runs that have a thread, over all nodes. */
  private static long countAwakeRuns(EngineCluster cluster) {
    return cluster.measurements().stream().mapToLong(node -> node.engine().awakeRuns()).sum();
  }

  private void measureFinished() throws IOException, InterruptedException {
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = freshDirectory();
    long count = (long) ended * steps;
    int tenth = Math.ceilDiv(ended, 10);
    ResultRow result =
        new ResultRow("disk").field("checkpoints", count).field("value_bytes", VALUE_BYTES);
    long emptyHeap = Footprint.settledHeapBytes();
    double logBytesPerCheckpoint;
    try (EngineCluster cluster = start(directory, workflows)) {
      double first = runRange(cluster, workflows, 0, tenth);
      show(result, "CPU us per run, first tenth", "first_cpu_us_per_run", first);
      if (ended > 1) {
        runRange(cluster, workflows, tenth, ended - tenth);
        double last = runRange(cluster, workflows, ended - tenth, ended);
        show(result, "CPU us per run, last tenth", "last_cpu_us_per_run", last);
      }
      logBytesPerCheckpoint =
          (double) cluster.measurements(cluster.awaitActive()).log().bytes() / count;
      show(result, "Live heap MiB per node", "heap_mib_per_node", heapMibAbove(emptyHeap) / NODES);
    }
    // The graceful shutdown has flushed the state to disk.
    double stateBytes = (double) ScratchDirectories.bytes(directory.resolve("n1").resolve("state"));
    print(
        String.format(
            "A checkpoint of %d bytes takes %,.0f bytes of the state on each node's disk, for as long as its run is kept; %,.0f"
                + " bytes were written to the log for it.",
            VALUE_BYTES, stateBytes / count, logBytesPerCheckpoint));
    result
        .field("state_bytes_each", stateBytes / count)
        .field("log_bytes_each", logBytesPerCheckpoint);
    show(result, "State bytes per run", "state_bytes_per_run", stateBytes / ended);
    try (EngineCluster cluster = start(directory, workflows)) {
      measureIndex(cluster, result);
      // Give the follower unflushed entries to replay.
      runRange(cluster, workflows, ended, ended + Math.min(tenth, 10_000));
      measureRecovery(cluster, directory, result);
      cluster.kill();
    }
    save(result.field("runs", ended).json());
  }

  /** Runs workflows to completion, and returns this process's CPU microseconds per run. */
  private double runRange(EngineCluster cluster, StepWorkflows workflows, int from, int to)
      throws InterruptedException {
    Usage before = Usage.now();
    WorkflowType<Integer, Integer> type = workflows.type(StepWorkflows.Kind.ASSIGN);
    new BulkStarter<>(
            cluster.client(), type, done -> progress("disk: ran " + done + " of " + ended))
        .run("ended", from, to, steps);
    cluster.awaitAllCaughtUp();
    return Usage.now().since(before).own().cpuMicrosPer(to - from);
  }

  /** Builds the search index, on the leader only. */
  private void measureIndex(EngineCluster cluster, ResultRow result) throws InterruptedException {
    RaftoralClient client = cluster.client();
    long heapBefore = Footprint.settledHeapBytes();
    long startNanos = System.nanoTime();
    Await.until(
        "the search index", INDEX_TIMEOUT, () -> client.search(RunSearch.ALL).index().complete());
    show(
        result, "Search index build, ms", "index_build_ms", (System.nanoTime() - startNanos) / 1e6);
    show(result, "Search index heap, MiB", "index_heap_mib", heapMibAbove(heapBefore));
    long omitted = client.search(RunSearch.ALL).index().omitted();
    show(result, "Runs beyond the index's budget", "index_omitted_runs", omitted);
  }

  private void measureRecovery(EngineCluster cluster, Path directory, ResultRow result)
      throws IOException, InterruptedException {
    long restartMs = cluster.restart(cluster.killFollower());
    show(result, "Catch-up of a killed follower, ms", "killed_node_ms", restartMs);
    String wiped = cluster.killFollower();
    ScratchDirectories.delete(directory.resolve(wiped));
    if (coldCache) {
      String evict =
          "find \"$0\" -ignore_readdir_race -type f -exec dd if={} iflag=nocache count=0 ';'";
      ChildProcess.run(
          directory,
          Duration.ofMinutes(2),
          List.of("sh", "-c", evict, directory.toAbsolutePath().toString()));
    }
    show(result, "Catch-up of a wiped follower, ms", "wiped_node_ms", cluster.restart(wiped));
  }

  private static double heapMibAbove(long baselineBytes) {
    return Math.max(0, (double) (Footprint.liveHeapBytes() - baselineBytes) / (1 << 20));
  }

  /** Prints a figure immediately, because the next one may take minutes. */
  private void show(ResultRow result, String label, String field, Number value) {
    print(
        label + ": " + String.format(value instanceof Long ? WHOLE : TENTHS, value.doubleValue()));
    result.field(field, value);
  }
}
