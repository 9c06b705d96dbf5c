package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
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
public final class WorkflowLoad implements Workload {
  /** A run has a checkpoint for each step, and one each for its start and its end. */
  private static final int OTHER_CHECKPOINTS = 2;

  private final EngineCluster cluster;
  private final WorkflowType<Integer, Integer> type;
  private final int steps;
  private final List<RaftoralClient> remoteClients = new ArrayList<>();
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();

  /**
   * Starts the nodes, after applying {@code settings} to the builder of each. The workflow's input
   * is its number of steps, and each step is one checkpoint.
   */
  public WorkflowLoad(
      int nodes,
      Path directory,
      WorkflowType<Integer, Integer> type,
      int steps,
      Consumer<NodeBuilder> settings) {
    cluster = EngineCluster.start(nodes, directory, _ -> List.of(type), settings);
    this.type = type;
    this.steps = steps;
  }

  @Override
  public ClosedLoop.Outcome run(int concurrent, double warmSeconds, double seconds)
      throws InterruptedException {
    RaftoralClient client = cluster.client();
    Runnable workflow = () -> client.start(type, "run-" + runs.getAndIncrement(), steps).result();
    return ClosedLoop.blocking(concurrent, clients, workflow)
        .counting(() -> cluster.activeCheckpoints() * steps / (steps + OTHER_CHECKPOINTS))
        .run(warmSeconds, seconds);
  }

  /** Connects a client over TCP, which is closed with this load. */
  public RaftoralClient connect() {
    remoteClients.add(cluster.connect());
    return remoteClients.getLast();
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
