package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.StartWorkflowOptions;
import dev.dbos.transact.workflow.Queue;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Benchmarks DBOS Transact with queued workflows. Its handles poll for results only once per
 * second, so the workflow code reports completion instead, just before its result is stored.
 */
public final class DbosQueueTrial implements Workload {
  /** The default is a second. */
  private static final Duration POLLING_INTERVAL = Duration.ofMillis(10);

  private final Postgres postgres;
  private final DBOS dbos;
  private final Queue queue;
  private final Queued workflows;
  private final QueuedWorkflow workflow;
  private final boolean awaitResults;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();

  private DbosQueueTrial(TrialPlan plan) throws Exception {
    awaitResults = plan.variant().equals(Trial.THROUGH_QUEUE);
    postgres = Postgres.start(plan.directory());
    dbos = new DBOS(DbosTrial.config(postgres));
    Queue baseQueue = new Queue("bench");
    // The enqueue-only variant effectively disables polling.
    queue =
        awaitResults
            ? baseQueue
                .withConcurrency(Trial.QUEUE_CONCURRENCY)
                .withPollingInterval(POLLING_INTERVAL)
            : baseQueue.withPollingInterval(Duration.ofHours(1));
    dbos.registerQueue(queue);
    workflow = new QueuedWorkflow(dbos, new SampleOrders(plan.valueBytes()));
    workflows = dbos.registerProxy(Queued.class, workflow);
    dbos.launch();
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, DbosQueueTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    ClosedLoop loop =
        new ClosedLoop(outstanding, (number, self) -> clients.execute(() -> work(number, self)));
    workflow.report(loop);
    return loop.run(warmSeconds, seconds);
  }

  private void work(long number, ClosedLoop loop) {
    try {
      var _ =
          dbos.startWorkflow(
              () -> workflows.run(number), new StartWorkflowOptions().withQueue(queue));
      if (!awaitResults) {
        loop.completed(number);
      }
    } catch (RuntimeException e) {
      loop.failed(e);
    }
  }

  @Override
  public void close() {
    clients.shutdownNow();
    dbos.shutdown();
    postgres.close();
  }
}
