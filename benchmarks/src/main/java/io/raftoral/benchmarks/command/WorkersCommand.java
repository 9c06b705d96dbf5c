package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.HUNDREDTHS;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;
import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.cluster.CpuLoadCluster;
import io.raftoral.benchmarks.cluster.CpuLoadCluster.Latencies;
import io.raftoral.benchmarks.cluster.CpuLoadCluster.Throughput;
import io.raftoral.benchmarks.cluster.CpuLoadNode;
import io.raftoral.benchmarks.cluster.CpuLoadWorker;
import io.raftoral.benchmarks.cluster.CpuLoadWorker.TaskLoad;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how task throughput scales with workers, and how much latency a task adds. */
@Command(
    name = "workers",
    description = {
      "Measure the throughput of 10 ms tasks on one, two and four workers, with a CPU quota for each"
          + " node and worker process.",
      "Then compare the latency of sequential tasks and local side effects without a quota.",
      "Requires Linux and permission to create cgroups."
    })
final class WorkersCommand extends MeasuringCommand {
  private static final int TASK_MICROS = 10_000;
  private static final int TIMED_STEPS = 100;
  private static final int MAX_WORKERS = CpuLoadWorker.POOL_SIZES.getLast();
  private static final int WARM_SERIES_SECONDS = 3;

  /**
   * How many pairs of workflows the latency measurement may run to get samples from both a leader
   * and a follower. It takes several, because a workflow's ID decides which node owns it.
   */
  private static final int MAX_PAIRS_WITHOUT_SAMPLES = 100;

  /** The smallest quota that a cgroup with a period of at most one second can enforce. */
  private static final double MIN_CORES = 0.001;

  @Option(
      names = "--worker-cores",
      defaultValue = "0.3",
      description = "CPU quota per worker, in cores, at most 1 (default: ${DEFAULT-VALUE}).")
  private double workerCores;

  @Option(
      names = "--node-cores",
      defaultValue = "0.2",
      description = "CPU quota per node, in cores, at most 1 (default: ${DEFAULT-VALUE}).")
  private double nodeCores;

  @Option(
      names = "--workflows",
      defaultValue = "96",
      description = "Number of concurrent workflows (default: ${DEFAULT-VALUE}).")
  private int workflows;

  @Option(
      names = "--seconds",
      defaultValue = "7",
      description = "Measurement time per series, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--rounds",
      defaultValue = "3",
      description =
          "Number of rounds, each of which measures every number of workers (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--prewarm",
      defaultValue = "90",
      description = "JIT warm-up, in seconds (default: ${DEFAULT-VALUE}).")
  private int prewarm;

  /** One throughput measurement of the nodes and of the workers in the selected pool. */
  private record Round(List<Throughput> nodes, List<Throughput> workers) {
    double tasksPerSecond() {
      return workers.stream().mapToDouble(Throughput::perSecond).sum();
    }

    double workerCores() {
      return workers.stream().mapToDouble(Throughput::cores).sum() / workers.size();
    }

    DoubleStream nodeCores() {
      return nodes.stream().mapToDouble(Throughput::cores);
    }
  }

  @Override
  int run() throws IOException, InterruptedException {
    checkCores("--worker-cores", workerCores);
    checkCores("--node-cores", nodeCores);
    checkRange("--workflows", workflows, 1, 10_000);
    checkRange("--seconds", seconds, 1, 3_600);
    checkRange("--rounds", rounds, 1, 100);
    checkRange("--prewarm", prewarm, 0, 3_600);
    if (!canLimitCpu(workerCores)) {
      return 1;
    }
    printTitle(
        "Tasks per second, with %s of a core for each worker and %s for each of three nodes"
            .formatted(workerCores, nodeCores));
    try (CpuLoadCluster cluster =
        CpuLoadCluster.start(Owners.EVERY_NODE, MAX_WORKERS, freshDirectory())) {
      warm(cluster);
      measureThroughput(cluster);
      measureLatency(cluster);
    }
    return 0;
  }

  private void checkCores(String option, double cores) {
    if (!(cores >= MIN_CORES && cores <= 1)) {
      throw usage(option + " must be " + MIN_CORES + " to 1, but is " + cores);
    }
  }

  /**
   * Warms up the cluster with the shortest tasks, because 10 ms tasks are too few to trigger JIT
   * compilation.
   */
  private void warm(CpuLoadCluster cluster) throws IOException, InterruptedException {
    progress("warming up");
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(prewarm);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      // Every third series runs so few workflows that workers go idle, which warms up long polling.
      cluster.warm(
          CpuLoadWorker.TYPE,
          new TaskLoad(MAX_WORKERS, i % 2),
          i % 3 == 2 ? Math.min(workflows, 4) : workflows,
          WARM_SERIES_SECONDS);
      cluster.time(CpuLoadNode.TIMED, TIMED_STEPS, new Latencies());
      cluster.time(CpuLoadWorker.TIMED, TIMED_STEPS, new Latencies());
    }
  }

  private void measureThroughput(CpuLoadCluster cluster) throws IOException, InterruptedException {

    Map<Integer, List<Round>> byPoolSize = new TreeMap<>();
    for (int round = 1; round <= rounds; round++) {
      for (int size : CpuLoadWorker.POOL_SIZES) {
        progress("round " + round + ", workers: " + size);
        byPoolSize
            .computeIfAbsent(size, _ -> new ArrayList<>())
            .add(measure(cluster, new TaskLoad(size, TASK_MICROS)));
      }
    }
    progress("empty tasks");
    TaskLoad empty = new TaskLoad(MAX_WORKERS, 0);
    Round emptyTaskRound = measure(cluster, empty);

    double singleWorkerRate = mean(byPoolSize.values().iterator().next(), Round::tasksPerSecond);
    for (Map.Entry<Integer, List<Round>> pool : byPoolSize.entrySet()) {
      report(new TaskLoad(pool.getKey(), TASK_MICROS), pool.getValue(), singleWorkerRate);
    }
    report(empty, List.of(emptyTaskRound), 0);
  }

  private Round measure(CpuLoadCluster cluster, TaskLoad load)
      throws IOException, InterruptedException {
    cluster.limit(NAMES, nodeCores);
    cluster.limit(CpuLoadWorker.pool(load.workers()), workerCores);
    List<Throughput> all = cluster.measure(CpuLoadWorker.TYPE, load, workflows, seconds);
    int nodes = NAMES.size();
    return new Round(all.subList(0, nodes), all.subList(nodes, nodes + load.workers()));
  }

  /** Reports the mean of the rounds. The speedup is omitted if {@code singleWorkerRate} is zero. */
  private void report(TaskLoad load, List<Round> series, double singleWorkerRate)
      throws IOException {
    double perSecond = mean(series, Round::tasksPerSecond);
    double workerShare = mean(series, Round::workerCores) / workerCores;
    double nodeShare = mean(series, each -> each.nodeCores().max().orElseThrow()) / nodeCores;
    double allNodeCores = mean(series, each -> each.nodeCores().sum());
    ResultRow row =
        new ResultRow("workers")
            .add("task ms", "task_ms", WHOLE, load.micros() / 1_000)
            .add("workers", "workers", WHOLE, load.workers())
            .field("workflows", workflows)
            .field("worker_cores", workerCores)
            .field("node_cores", nodeCores)
            .add("tasks/s", "tasks_per_s", TENTHS, perSecond)
            .field("worker_quota_used", workerShare)
            .field("node_quota_used", nodeShare)
            .cell("speedup", "-")
            .cell("worker CPU", "%.0f%%", 100 * workerShare)
            .cell("node CPU", "%.0f%%", 100 * nodeShare)
            .cell("node µs/task", "-");
    if (singleWorkerRate > 0) {
      row.add("speedup", "speedup", HUNDREDTHS, perSecond / singleWorkerRate);
    }
    if (perSecond > 0) {
      row.add("node µs/task", "node_cpu_us_per_task", WHOLE, allNodeCores * 1e6 / perSecond);
    }
    report(row);
  }

  private static double mean(List<Round> series, ToDoubleFunction<Round> figure) {
    return series.stream().mapToDouble(figure).average().orElseThrow();
  }

  /** Alternates the two kinds of workflow, so that drift of the disk and machine affects both. */
  private void measureLatency(CpuLoadCluster cluster) throws IOException {
    progress("sequential steps");
    Latencies local = new Latencies();
    Latencies tasks = new Latencies();
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos((long) rounds * seconds);
    for (int pair = 0;
        System.nanoTime() - endNanos < 0 || !(local.isComplete() && tasks.isComplete());
        pair++) {
      if (pair > MAX_PAIRS_WITHOUT_SAMPLES && !(local.isComplete() && tasks.isComplete())) {
        throw new IllegalStateException(
            "no workflow ran undisturbed on both the leader and a follower: use an idle machine");
      }
      cluster.time(CpuLoadNode.TIMED, TIMED_STEPS, local);
      cluster.time(CpuLoadWorker.TIMED, TIMED_STEPS, tasks);
    }
    print(
        "",
        "Latency of an empty step in ms, from its start to the start of the next: one workflow, no CPU quota");
    report("leader", local.onLeader(), tasks.onLeader());
    report("follower", local.onFollower(), tasks.onFollower());
  }

  private void report(String owner, Histogram local, Histogram tasks) throws IOException {
    report(
        new ResultRow("workers-latency")
            .add("owner", "owner", owner)
            .field("local_effects", local.getTotalCount())
            .field("tasks", tasks.getTotalCount())
            .add("local p50", "local_p50_ms", HUNDREDTHS, ms(local, 50))
            .add("task p50", "task_p50_ms", HUNDREDTHS, ms(tasks, 50))
            .add("added", "added_p50_ms", "%+.2f", ms(tasks, 50) - ms(local, 50))
            .add("local p99", "local_p99_ms", HUNDREDTHS, ms(local, 99))
            .add("task p99", "task_p99_ms", HUNDREDTHS, ms(tasks, 99)));
  }

  private static double ms(Histogram nanos, double percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e6;
  }
}
