package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A cluster whose embedded client puts workflows into a queue, each with one side effect. */
public final class QueueLoad implements AutoCloseable {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);
  private static final String QUEUE = "bench";

  private final EngineCluster cluster;
  private final RaftoralClient client;
  private final WorkflowType<Integer, Integer> type;
  private final boolean through;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private long runs;

  /**
   * Starts the nodes.
   *
   * @param running how many the queue lets run at a time
   * @param valueBytes what the side effect returns, as JSON
   * @param through whether workflows begin, and their results are awaited; otherwise they are put in and wait
   */
  public QueueLoad(int nodes, Path directory, int running, int valueBytes, boolean through) {
    type = new StepWorkflows(valueBytes).type(StepWorkflows.Kind.EFFECT);
    cluster = EngineCluster.start(nodes, ELECTION_TIMEOUT, directory, List.of(type));
    client = cluster.client();
    this.through = through;
    cluster.putQueue(QUEUE, QueueLimits.atMost(running).withWaiting(Integer.MAX_VALUE));
    if (!through) {
      client.queues().pause(QUEUE);
    }
  }

  /** Keeps {@code outstanding} operations going, and measures. May be called again. */
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds) throws InterruptedException {
    long first = runs;
    ClosedLoop loop = new ClosedLoop(outstanding, (number, self) -> clients.execute(() -> one(first + number, number, self)));
    try {
      return loop.run(warmSeconds, seconds);
    } finally {
      runs += loop.begun();
    }
  }

  private void one(long run, long number, ClosedLoop loop) {
    try {
      var handle = client.start(type, "run-" + run, 1, StartOptions.DEFAULT.withQueue(QueueEntry.in(QUEUE)));
      if (through) {
        handle.result();
      }
      loop.completed(number);
    } catch (RuntimeException e) {
      loop.failed(e);
    }
  }

  @Override
  public void close() {
    clients.shutdownNow();
    cluster.kill();
  }
}
