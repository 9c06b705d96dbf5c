package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.cluster.BurningCluster.Lone;
import io.raftoral.benchmarks.cluster.BurningWorker.TaskLoad;
import io.raftoral.benchmarks.load.CappedProcess;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A {@link BurningCluster} with {@link BurningWorker} processes. CPU quotas apply only during a
 * throughput measurement.
 */
public final class WorkerCluster implements AutoCloseable {
  private static final int STARTUP_SECONDS = 120;

  private final BurningCluster cluster;
  private final Path directory;
  private final List<CappedProcess> workers = new ArrayList<>();

  /** The CPU quota of each node and of each worker, in cores. */
  public record Quotas(double nodeCores, double workerCores) {}

  /**
   * The result of a throughput measurement.
   *
   * @param nodeCores the CPU use of each node
   * @param workerCores the mean CPU use of the workers in the pool
   */
  public record Throughput(double tasksPerSecond, List<Double> nodeCores, double workerCores) {}

  /** The cumulative counters of all processes at one time. */
  private record Sample(
      long nanos, long tasks, List<Double> nodeCpuSeconds, double workerCpuSeconds) {}

  private WorkerCluster(BurningCluster cluster, Path directory) {
    this.cluster = cluster;
    this.directory = directory;
  }

  /**
   * Starts the processes, and waits until the workers are connected. Closing deletes the directory.
   */
  public static WorkerCluster start(Path directory) throws IOException, InterruptedException {
    WorkerCluster started =
        new WorkerCluster(BurningCluster.start(Owners.EVERY_NODE, directory), directory);
    try {
      started.startWorkers();
      return started;
    } catch (IOException | InterruptedException | RuntimeException failed) {
      started.close();
      throw failed;
    }
  }

  private void startWorkers() throws IOException, InterruptedException {
    String addresses = String.join(",", cluster.addresses());
    for (int number = 1; number <= BurningWorker.POOL_SIZES.getLast(); number++) {
      String name = BurningWorker.name(number);
      List<String> arguments = List.of(String.valueOf(number), addresses, directory.toString());
      Redirect log = Redirect.appendTo(directory.resolve(name + ".log").toFile());
      workers.add(CappedProcess.start(name, BurningWorker.class, arguments, log));
    }
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(STARTUP_SECONDS);
    while (cluster.client().tasks().status().workers().size() < workers.size()) {
      if (System.nanoTime() - endNanos > 0) {
        throw new IllegalStateException(
            "the workers did not connect within " + STARTUP_SECONDS + " s");
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  /** Runs a load without CPU quotas, for the JIT compilers. */
  public void warm(TaskLoad load, int workflows, int seconds)
      throws IOException, InterruptedException {
    try (var _ = cluster.load(BurningWorker.TYPE, load, workflows)) {
      TimeUnit.SECONDS.sleep(seconds);
    }
  }

  /** Measures a load under CPU quotas. */
  public Throughput measure(TaskLoad load, int workflows, Quotas quotas, int seconds)
      throws IOException, InterruptedException {
    List<CappedProcess> pool = workers.subList(0, load.workers());
    try (var _ = cluster.load(BurningWorker.TYPE, load, workflows)) {
      cap(cluster.processes(), quotas.nodeCores());
      cap(pool, quotas.workerCores());
      TimeUnit.SECONDS.sleep(BurningCluster.SETTLING_SECONDS);
      Sample first = sample(pool);
      TimeUnit.SECONDS.sleep(seconds);
      Sample last = sample(pool);
      double elapsedSeconds = (last.nanos() - first.nanos()) / 1e9;
      return new Throughput(
          (last.tasks() - first.tasks()) / elapsedSeconds,
          IntStream.range(0, BurningCluster.NAMES.size())
              .mapToObj(
                  i ->
                      (last.nodeCpuSeconds().get(i) - first.nodeCpuSeconds().get(i))
                          / elapsedSeconds)
              .toList(),
          (last.workerCpuSeconds() - first.workerCpuSeconds()) / elapsedSeconds / pool.size());
    } finally {
      for (CappedProcess worker : pool) {
        worker.uncap();
      }
    }
  }

  private static void cap(Collection<CappedProcess> processes, double cores) throws IOException {
    for (CappedProcess process : processes) {
      process.cap(cores);
    }
  }

  private Sample sample(List<CappedProcess> pool) throws IOException {
    long nanos = System.nanoTime();
    long tasks = 0;
    for (int number = 1; number <= pool.size(); number++) {
      tasks += BurningNode.effects(directory, BurningWorker.name(number));
    }
    return new Sample(
        nanos,
        tasks,
        cluster.processes().stream().map(CappedProcess::cpuSeconds).toList(),
        pool.stream().mapToDouble(CappedProcess::cpuSeconds).sum());
  }

  /** Times one workflow of empty local side effects; see {@link BurningCluster#lone}. */
  public Optional<Lone> timeLocalEffects(int count) {
    return cluster.lone(count);
  }

  /** Times one workflow of empty tasks; see {@link BurningCluster#lone}. */
  public Optional<Lone> timeTasks(int count) {
    return cluster.lone(BurningWorker.TIMED, count);
  }

  @Override
  public void close() throws IOException {
    try (cluster) {
      for (CappedProcess worker : workers) {
        worker.close();
      }
    }
  }
}
