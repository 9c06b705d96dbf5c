package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import io.temporal.client.WorkflowClient;
import io.temporal.client.WorkflowOptions;
import io.temporal.serviceclient.WorkflowServiceStubs;
import io.temporal.serviceclient.WorkflowServiceStubsOptions;
import io.temporal.worker.Worker;
import io.temporal.worker.WorkerFactory;
import io.temporal.worker.WorkerOptions;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Benchmarks the real Temporal server in its development configuration (one process on SQLite),
 * with a worker in this JVM. A step is a local activity, or a regular activity in the variant
 * {@link Trial#WORKERS}.
 */
public final class TemporalServerTrial implements Workload {
  private static final String QUEUE = "bench";

  /**
   * The default is 5 for each kind of task, which could limit throughput before the server does.
   */
  private static final int POLLERS = 16;

  private final int steps;
  private final DevServer server;
  private final WorkflowServiceStubs service;
  private final WorkflowClient client;
  private final WorkerFactory workers;
  private final LongAdder completedSteps = new LongAdder();
  private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();

  private TemporalServerTrial(TrialPlan plan)
      throws IOException, InterruptedException, UnavailableException {
    steps = plan.steps();
    server = new DevServer(plan.directory());
    service =
        WorkflowServiceStubs.newServiceStubs(
            WorkflowServiceStubsOptions.newBuilder().setTarget(server.address()).build());
    client = WorkflowClient.newInstance(service);
    workers = WorkerFactory.newInstance(client);
    Worker worker =
        workers.newWorker(
            QUEUE,
            WorkerOptions.newBuilder()
                .setMaxConcurrentWorkflowTaskPollers(POLLERS)
                .setMaxConcurrentActivityTaskPollers(POLLERS)
                .setMaxConcurrentWorkflowTaskExecutionSize(Trial.WORKER_CONCURRENCY)
                .setMaxConcurrentActivityExecutionSize(Trial.WORKER_CONCURRENCY)
                .setMaxConcurrentLocalActivityExecutionSize(Trial.WORKER_CONCURRENCY)
                .build());
    worker.registerWorkflowImplementationTypes(
        plan.variant().equals(Trial.WORKERS) ? ActivitiesWorkflow.class : StepsWorkflow.class);
    SampleOrders values = new SampleOrders(plan.valueBytes());
    worker.registerActivitiesImplementations(
        (Step)
            () -> {
              completedSteps.increment();
              return values.next();
            });
    workers.start();
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, TemporalServerTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return ClosedLoop.blocking(outstanding, callers, this::runWorkflow)
        .counting(completedSteps::sum)
        .run(warmSeconds, seconds);
  }

  private void runWorkflow() {
    String id = "run-" + runs.getAndIncrement();
    WorkflowOptions options =
        WorkflowOptions.newBuilder().setTaskQueue(QUEUE).setWorkflowId(id).build();
    client.newWorkflowStub(Steps.class, options).run(steps);
  }

  @Override
  public void close() {
    callers.shutdownNow();
    workers.shutdownNow();
    service.shutdownNow();
    server.close();
  }
}
