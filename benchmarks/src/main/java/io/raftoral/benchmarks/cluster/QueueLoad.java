package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** A cluster whose embedded client puts workflows into a queue, each with one side effect. */
public final class QueueLoad implements Workload {
  private static final String QUEUE = "bench";

  private final EngineCluster cluster;
  private final RaftoralClient client;
  private final WorkflowType<Integer, Integer> type;
  private final boolean awaitResults;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();

  /**
   * Starts the nodes.
   *
   * @param running the queue's concurrency limit
   * @param valueBytes the JSON size of the side effect's result
   * @param awaitResults whether to await each workflow's result; otherwise the queue is paused
   */
  public QueueLoad(int nodes, Path directory, int running, int valueBytes, boolean awaitResults) {
    type = new StepWorkflows(valueBytes).type(StepWorkflows.Kind.EFFECT);
    cluster = EngineCluster.start(nodes, directory, _ -> List.of(type), _ -> {});
    client = cluster.client();
    this.awaitResults = awaitResults;
    cluster.putQueue(QUEUE, QueueLimits.atMost(running).withWaiting(Integer.MAX_VALUE));
    if (!awaitResults) {
      client.queues().pause(QUEUE);
    }
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return ClosedLoop.blocking(outstanding, clients, this::enqueue).run(warmSeconds, seconds);
  }

  private void enqueue() {
    StartOptions queued = StartOptions.DEFAULT.withQueue(QueueEntry.in(QUEUE));
    var handle = client.start(type, "run-" + runs.getAndIncrement(), 1, queued);
    if (awaitResults) {
      handle.result();
    }
  }

  @Override
  public void close() {
    clients.shutdownNow();
    cluster.kill();
  }
}
