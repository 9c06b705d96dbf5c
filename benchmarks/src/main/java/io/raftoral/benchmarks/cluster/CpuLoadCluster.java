package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.cluster.CpuLoadNode.StepStart;
import io.raftoral.benchmarks.cluster.CpuLoadNode.StepStarts;
import io.raftoral.benchmarks.load.QuotaProcesses;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Three {@link CpuLoadNode}s, optional {@link CpuLoadWorker}s, and their client. CPU quotas apply
 * only during a throughput measurement.
 */
public final class CpuLoadCluster implements AutoCloseable {

  /** The time for the load to saturate the nodes before each measurement. */
  public static final int SETTLING_SECONDS = 2;

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final QuotaProcesses processes;
  private final RaftoralClient client;
  private final AtomicLong ids = new AtomicLong();

  /** The side effects or tasks that one process completed per second, and its CPU usage. */
  public record Throughput(double perSecond, double cores) {}

  private record Counters(long completed, double cpuSeconds) {
    Throughput since(Counters earlier, double seconds) {
      return new Throughput(
          (completed - earlier.completed) / seconds, (cpuSeconds - earlier.cpuSeconds) / seconds);
    }
  }

  /** Step latencies in nanoseconds, by the role of the workflow's owner. */
  public record Latencies(Histogram onLeader, Histogram onFollower) {
    public Latencies() {
      this(new Histogram(3), new Histogram(3));
    }

    public boolean isComplete() {
      return onLeader.getTotalCount() > 0 && onFollower.getTotalCount() > 0;
    }
  }

  private CpuLoadCluster(Path directory) throws IOException {
    processes = new QuotaProcesses(ScratchDirectories.create(directory));
    client = RaftoralClient.connect(ClientOptions.of(processes.addresses()).withTimeout(TIMEOUT));
  }

  /** Starts the processes, and waits until ownership is balanced and the workers are connected. */
  public static CpuLoadCluster start(Owners policy, int workers, Path directory)
      throws IOException, InterruptedException {
    CpuLoadCluster cluster = new CpuLoadCluster(directory);
    try {
      cluster.launch(policy, workers);
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException failed) {
      cluster.close();
      throw failed;
    }
  }

  private void launch(Owners policy, int workers) throws IOException, InterruptedException {
    for (String name : NAMES) {
      processes.launch(name, CpuLoadNode.class, NodeArguments.of(processes, name, policy));
    }
    await(
        "balanced ownership", () -> hasOwners(policy.equals(Owners.EVERY_NODE) ? NAMES.size() : 1));
    String addresses = String.join(",", processes.addresses());
    for (String name : CpuLoadWorker.pool(workers)) {
      processes.launch(
          name, CpuLoadWorker.class, List.of(name, addresses, processes.directory().toString()));
    }
    await("the workers", () -> workers == 0 || client.tasks().status().workers().size() >= workers);
  }

  private void await(String what, BooleanSupplier condition) throws InterruptedException {
    long endNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      requireAlive();
      if (System.nanoTime() - endNanos > 0) {
        throw new IllegalStateException("timed out after " + TIMEOUT + " waiting for " + what);
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  private void requireAlive() {
    processes.names().forEach(name -> processes.process(name).requireAlive());
  }

  private boolean hasOwners(int count) {
    try {
      List<NodeStatus> nodes = client.clusterStatus().nodes();
      return nodes.stream().filter(node -> node.share() > 0.9 / count).count() == count;
    } catch (RaftoralException noLeaderYet) {
      return false;
    }
  }

  /** Runs concurrent workflows without CPU quotas, to warm up the JIT compilers. */
  public <I> void warm(WorkflowType<I, String> type, I input, int workflows, int seconds)
      throws IOException, InterruptedException {
    try (var _ = new Callers(id -> client.start(type, id, input), workflows)) {
      TimeUnit.SECONDS.sleep(seconds);
    }
  }

  /** Sets the CPU quota of each of these processes until the end of the next measurement. */
  public void limit(List<String> names, double cores) throws IOException {
    for (String name : names) {
      processes.quota(name).limit(cores);
    }
  }

  /** Runs concurrent workflows, and returns the throughput of the nodes followed by the workers. */
  public <I> List<Throughput> measure(
      WorkflowType<I, String> type, I input, int workflows, int seconds)
      throws IOException, InterruptedException {
    try (var _ = new Callers(id -> client.start(type, id, input), workflows)) {
      TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
      List<Counters> first = counters();
      long startNanos = System.nanoTime();
      TimeUnit.SECONDS.sleep(seconds);
      List<Counters> last = counters();
      double elapsed = (System.nanoTime() - startNanos) / 1e9;
      requireAlive();
      return IntStream.range(0, last.size())
          .mapToObj(i -> last.get(i).since(first.get(i), elapsed))
          .toList();
    } finally {
      for (String name : processes.names()) {
        processes.quota(name).removeLimit();
      }
    }
  }

  private List<Counters> counters() throws IOException {
    List<Counters> counters = new ArrayList<>();
    for (String name : processes.names()) {
      long completed = CpuLoadNode.completedCount(processes.directory(), name);
      counters.add(new Counters(completed, processes.process(name).cpuSeconds()));
    }
    return counters;
  }

  /** Times the steps of one workflow. Records nothing if its owner or the leader changes. */
  public void time(WorkflowType<Integer, StepStarts> type, int count, Latencies latencies) {
    List<String> leaders = leaders();
    List<StepStart> steps =
        client.start(type, "lone-" + ids.incrementAndGet(), count).result().effects();
    String owner = steps.getFirst().node();
    if (leaders.size() == 1
        && leaders.equals(leaders())
        && steps.stream().allMatch(step -> step.node().equals(owner))) {
      Histogram nanos = leaders.contains(owner) ? latencies.onLeader() : latencies.onFollower();
      for (int i = 1; i < count; i++) {
        nanos.recordValue(steps.get(i).nanos() - steps.get(i - 1).nanos());
      }
    }
  }

  /**
   * Returns the names of the active leaders. The status request omits the state digests, whose
   * computation would disturb the next workflow.
   */
  private List<String> leaders() {
    return client.clusterStatus(false).nodes().stream()
        .filter(NodeStatus::active)
        .map(NodeStatus::node)
        .toList();
  }

  /**
   * Threads that each run one workflow after another. Closing terminates the open workflows, which
   * could take minutes, and removes the nodes' CPU quotas.
   */
  private final class Callers implements AutoCloseable {
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Set<WorkflowHandle<String>> openRuns = ConcurrentHashMap.newKeySet();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private volatile boolean stopped;

    private Callers(Function<String, WorkflowHandle<String>> start, int count) {
      for (int i = 0; i < count; i++) {
        threads.execute(() -> {
          try {
            call(start);
          } catch (RuntimeException failed) {
            failure.compareAndSet(null, failed);
          }
        });
      }
    }

    private void call(Function<String, WorkflowHandle<String>> start) {
      while (!stopped) {
        WorkflowHandle<String> run = start.apply("burn-" + ids.incrementAndGet());
        openRuns.add(run);
        try {
          if (stopped) {
            terminate(run);
          }
          run.result();
        } catch (WorkflowFailedException failed) {
          if (!stopped) {
            throw failed;
          }
        }
        openRuns.remove(run);
      }
    }

    private static void terminate(WorkflowHandle<String> run) {
      try {
        run.terminate("the series is over");
      } catch (RefusedException ended) {
        // The run has already ended.
      }
    }

    @Override
    public void close() throws IOException {
      stopped = true;
      for (String name : NAMES) {
        // Unlimited high-priority nodes would starve this process, which must end their workflows.
        processes.quota(name).setHighPriority(false);
        processes.quota(name).removeLimit();
      }
      openRuns.forEach(run -> threads.execute(() -> terminate(run)));
      threads.close();
      for (String name : NAMES) {
        processes.quota(name).setHighPriority(true);
      }
      RuntimeException failed = failure.get();
      if (failed != null) {
        throw new IllegalStateException("a workflow failed, so the measurement is invalid", failed);
      }
    }
  }

  @Override
  public void close() {
    client.close();
    processes.close();
  }
}
