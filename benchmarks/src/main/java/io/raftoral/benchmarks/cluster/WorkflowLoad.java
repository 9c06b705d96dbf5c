package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.cluster.EngineCluster.ELECTION_TIMEOUT;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A benchmark workload that keeps a number of workflows running on a cluster in this JVM. The
 * embedded client starts a new workflow whenever one returns its result.
 */
public final class WorkflowLoad implements Workload.Paced {

  /** Long enough that a run is not deleted before its client has read the result. */
  private static final Duration RETENTION = Duration.ofSeconds(20);

  private static final double RAMP_UP_SECONDS = 2;

  /** A run has a checkpoint for each step, and one each for its start and its end. */
  private static final int OTHER_CHECKPOINTS = 2;

  private final EngineCluster cluster;
  private final WorkflowType<Integer, Integer> type;
  private final int steps;
  private final List<RaftoralClient> remoteClients = new ArrayList<>();
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();

  /**
   * Starts the nodes.
   *
   * @param valueBytes the JSON size of each step's value
   * @param keep whether to keep finished runs, as nodes do by default
   */
  public WorkflowLoad(
      int nodes, Path directory, StepWorkflows.Kind kind, int steps, int valueBytes, boolean keep) {
    this(nodes, directory, new StepWorkflows(valueBytes).type(kind), steps, keep);
  }

  /** Uses a custom workflow, whose input is its number of steps. Each step is one checkpoint. */
  public WorkflowLoad(
      int nodes, Path directory, WorkflowType<Integer, Integer> type, int steps, boolean keep) {
    this(nodes, directory, type, steps, keep ? node -> {} : node -> node.retention(RETENTION));
  }

  /** Starts the nodes, after applying {@code settings} to the builder of each. */
  public WorkflowLoad(
      int nodes,
      Path directory,
      WorkflowType<Integer, Integer> type,
      int steps,
      Consumer<NodeBuilder> settings) {
    cluster = EngineCluster.start(nodes, ELECTION_TIMEOUT, directory, _ -> List.of(type), settings);
    this.type = type;
    this.steps = steps;
  }

  /** Skips the time until the first workflows complete, which would look like a stall. */
  @Override
  public ClosedLoop.Outcome runPaced(int concurrent, double perSecond, double seconds)
      throws InterruptedException {
    return loop(concurrent).pace(perSecond).run(RAMP_UP_SECONDS, seconds);
  }

  @Override
  public ClosedLoop.Outcome run(int concurrent, double warmSeconds, double seconds)
      throws InterruptedException {
    return loop(concurrent).run(warmSeconds, seconds);
  }

  /** Like {@link #run}, but leaves workflows open at the end. Only {@link #close} may follow. */
  public ClosedLoop.Outcome runLast(int concurrent, double warmSeconds, double seconds)
      throws InterruptedException {
    return loop(concurrent).withoutDraining().run(warmSeconds, seconds);
  }

  private ClosedLoop loop(int concurrent) {
    RaftoralClient client = cluster.client();
    Runnable workflow = () -> client.start(type, "run-" + runs.getAndIncrement(), steps).result();
    return ClosedLoop.blocking(concurrent, clients, workflow)
        .counting(() -> cluster.activeCheckpoints() * steps / (steps + OTHER_CHECKPOINTS));
  }

  /** Connects a client over TCP, which is closed with this load. */
  public RaftoralClient connect() {
    remoteClients.add(cluster.connect());
    return remoteClients.getLast();
  }

  public void putQueue(String name, QueueLimits limits) {
    cluster.putQueue(name, limits);
  }

  /** How many workflows have been started. */
  public long runs() {
    return runs.get();
  }

  @Override
  public void close() {
    remoteClients.forEach(RaftoralClient::close);
    clients.shutdownNow();
    cluster.kill();
  }
}
