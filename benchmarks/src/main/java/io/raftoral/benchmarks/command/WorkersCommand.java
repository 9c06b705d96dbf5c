package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.BurningCluster.Lone;
import io.raftoral.benchmarks.cluster.BurningWorker;
import io.raftoral.benchmarks.cluster.BurningWorker.TaskLoad;
import io.raftoral.benchmarks.cluster.WorkerCluster;
import io.raftoral.benchmarks.cluster.WorkerCluster.Quotas;
import io.raftoral.benchmarks.cluster.WorkerCluster.Throughput;
import io.raftoral.benchmarks.load.ProcessorShare;
import io.raftoral.benchmarks.load.TextTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/** Measures how task throughput scales with workers, and how much latency a task adds. */
@Command(
    name = "workers",
    mixinStandardHelpOptions = true,
    description = {
      "Measure the throughput of 10 ms tasks on one, two and four workers, with a CPU quota for each"
          + " node and worker process.",
      "Then compare the latency of sequential tasks and local side effects without a quota.",
      "Requires Linux and permission to create cgroups."
    })
final class WorkersCommand implements Callable<Integer> {
  private static final int TASK_MICROS = 10_000;
  private static final int TIMED_STEPS = 100;
  private static final int WARM_SERIES_SECONDS = 3;

  /** The limit on workflow pairs while an owner has no samples. Workflow IDs decide the owner. */
  private static final int MAX_PAIRS_WITHOUT_SAMPLES = 100;

  /** The smallest quota that a cgroup with a period of at most one second can enforce. */
  private static final double MIN_CORES = 0.001;

  @Mixin private CommonOptions common = new CommonOptions();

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

  /** The step latencies of one kind of step, in nanoseconds, by the role of the owner. */
  private record Latencies(Histogram onLeader, Histogram onFollower) {
    Latencies() {
      this(new Histogram(3), new Histogram(3));
    }

    void add(Lone run) {
      run.effectNanos().forEach((run.onLeader() ? onLeader : onFollower)::recordValue);
    }

    boolean isComplete() {
      return onLeader.getTotalCount() > 0 && onFollower.getTotalCount() > 0;
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    checkCores("--worker-cores", workerCores);
    checkCores("--node-cores", nodeCores);
    common.checked("--workflows", workflows, 1, 10_000);
    common.checked("--seconds", seconds, 1, 3_600);
    common.checked("--rounds", rounds, 1, 100);
    common.checked("--prewarm", prewarm, 0, 3_600);
    try (ProcessorShare trial = ProcessorShare.of("trial-" + ProcessHandle.current().pid())) {
      trial.cap(workerCores);
    } catch (IOException missing) {
      common.print("Benchmark skipped: cannot set CPU quotas (" + missing + ").");
      return 1;
    }
    common.introduce(
        "Tasks per second, with %s of a core for each worker and %s for each of three nodes"
            .formatted(workerCores, nodeCores));
    try (WorkerCluster cluster = WorkerCluster.start(common.newDirectory())) {
      warm(cluster);
      measureThroughput(cluster);
      measureLatency(cluster);
    }
    return 0;
  }

  private void checkCores(String option, double cores) {
    if (!(cores >= MIN_CORES && cores <= 1)) {
      throw common.usage(option + " must be " + MIN_CORES + " to 1, but is " + cores);
    }
  }

  /** Uses the shortest tasks, because 10 ms tasks are too few to trigger JIT compilation. */
  private void warm(WorkerCluster cluster) throws IOException, InterruptedException {
    common.progress().now("warming up");
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(prewarm);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      // The series without a backlog warms up the polls.
      cluster.warm(
          new TaskLoad(BurningWorker.POOL_SIZES.getLast(), i % 2),
          i % 3 == 2 ? Math.min(workflows, 4) : workflows,
          WARM_SERIES_SECONDS);
      var _ = cluster.timeLocalEffects(TIMED_STEPS);
      var _ = cluster.timeTasks(TIMED_STEPS);
    }
  }

  // Throughput

  private void measureThroughput(WorkerCluster cluster) throws IOException, InterruptedException {
    Quotas quotas = new Quotas(nodeCores, workerCores);
    Map<Integer, List<Throughput>> byPoolSize = new TreeMap<>();
    for (int round = 1; round <= rounds; round++) {
      for (int size : BurningWorker.POOL_SIZES) {
        common.progress().now("round " + round + ", workers: " + size);
        byPoolSize
            .computeIfAbsent(size, _ -> new ArrayList<>())
            .add(cluster.measure(new TaskLoad(size, TASK_MICROS), workflows, quotas, seconds));
      }
    }
    common.progress().now("empty tasks");
    TaskLoad empty = new TaskLoad(BurningWorker.POOL_SIZES.getLast(), 0);
    Throughput ofEmpty = cluster.measure(empty, workflows, quotas, seconds);

    TextTable table =
        new TextTable(
            7,
            "task ms",
            "workers",
            "tasks/s",
            "speedup",
            "worker CPU",
            "node CPU",
            "node µs/task");
    common.progress().clear();
    common.print(table.header());
    double oneWorker = mean(byPoolSize.values().iterator().next(), Throughput::tasksPerSecond);
    for (Map.Entry<Integer, List<Throughput>> pool : byPoolSize.entrySet()) {
      report(table, new TaskLoad(pool.getKey(), TASK_MICROS), pool.getValue(), oneWorker);
    }
    report(table, empty, List.of(ofEmpty), 0);
  }

  /** Reports the mean of the rounds. The speedup is omitted if {@code oneWorker} is zero. */
  private void report(TextTable table, TaskLoad load, List<Throughput> series, double oneWorker)
      throws IOException {
    double perSecond = mean(series, Throughput::tasksPerSecond);
    double workerShare = mean(series, Throughput::workerCores) / workerCores;
    double nodeShare = mean(series, each -> Collections.max(each.nodeCores())) / nodeCores;
    double allNodeCores =
        mean(series, each -> each.nodeCores().stream().mapToDouble(Double::doubleValue).sum());
    ObjectNode figures =
        CommonOptions.figures("workers")
            .put("task_ms", load.micros() / 1_000)
            .put("workers", load.workers())
            .put("workflows", workflows)
            .put("worker_cores", workerCores)
            .put("node_cores", nodeCores)
            .put("tasks_per_s", perSecond)
            .put("worker_quota_used", workerShare)
            .put("node_quota_used", nodeShare);
    String speedup = "-";
    if (oneWorker > 0) {
      speedup = String.format("%.2f", perSecond / oneWorker);
      figures.put("speedup", perSecond / oneWorker);
    }
    String nodeMicros = "-";
    if (perSecond > 0) {
      nodeMicros = CommonOptions.count(allNodeCores * 1e6 / perSecond);
      figures.put("node_cpu_us_per_task", allNodeCores * 1e6 / perSecond);
    }
    common.print(
        table.row(
            String.valueOf(load.micros() / 1_000),
            String.valueOf(load.workers()),
            CommonOptions.tenths(perSecond),
            speedup,
            String.format("%.0f%%", 100 * workerShare),
            String.format("%.0f%%", 100 * nodeShare),
            nodeMicros));
    common.record(figures);
  }

  private static double mean(List<Throughput> series, ToDoubleFunction<Throughput> figure) {
    return series.stream().mapToDouble(figure).average().orElseThrow();
  }

  // Latency

  /** Alternates the two kinds of workflow, so that drift of the disk and machine affects both. */
  private void measureLatency(WorkerCluster cluster) throws IOException {
    common.progress().now("sequential steps");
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
      cluster.timeLocalEffects(TIMED_STEPS).ifPresent(local::add);
      cluster.timeTasks(TIMED_STEPS).ifPresent(tasks::add);
    }
    TextTable table =
        new TextTable(8, "owner", "local p50", "task p50", "added", "local p99", "task p99");
    common.progress().clear();
    common.print("");
    common.print(
        "Latency of an empty step in ms, from its start to the start of the next: one workflow, no CPU quota");
    common.print(table.header());
    report(table, "leader", local.onLeader(), tasks.onLeader());
    report(table, "follower", local.onFollower(), tasks.onFollower());
  }

  private void report(TextTable table, String owner, Histogram local, Histogram tasks)
      throws IOException {
    double addedMs = ms(tasks, 50) - ms(local, 50);
    common.print(
        table.row(
            owner,
            String.format("%.2f", ms(local, 50)),
            String.format("%.2f", ms(tasks, 50)),
            String.format("%+.2f", addedMs),
            String.format("%.2f", ms(local, 99)),
            String.format("%.2f", ms(tasks, 99))));
    common.record(
        CommonOptions.figures("workers-latency")
            .put("owner", owner)
            .put("local_effects", local.getTotalCount())
            .put("tasks", tasks.getTotalCount())
            .put("local_p50_ms", ms(local, 50))
            .put("task_p50_ms", ms(tasks, 50))
            .put("added_p50_ms", addedMs)
            .put("local_p99_ms", ms(local, 99))
            .put("task_p99_ms", ms(tasks, 99)));
  }

  private static double ms(Histogram nanos, double percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e6;
  }
}
