package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import io.temporal.client.WorkflowClient;
import io.temporal.client.WorkflowOptions;
import io.temporal.client.WorkflowStub;
import io.temporal.testing.TestWorkflowEnvironment;
import io.temporal.worker.Worker;
import java.util.concurrent.atomic.LongAdder;

/**
 * Benchmarks Temporal's in-memory test server with a worker in this JVM: nothing is durable and
 * nothing is replicated. A step is a local activity, the cheapest that Temporal has.
 */
public final class TemporalTrial implements Workload {
  private static final String QUEUE = "bench";

  private final int steps;
  private final LongAdder completedSteps = new LongAdder();
  private final TestWorkflowEnvironment environment = TestWorkflowEnvironment.newInstance();
  private long runs;

  private TemporalTrial(TrialPlan plan) {
    steps = plan.steps();
    SampleOrders values = new SampleOrders(plan.valueBytes());
    Worker worker = environment.newWorker(QUEUE);
    worker.registerWorkflowImplementationTypes(StepsWorkflow.class);
    worker.registerActivitiesImplementations(
        (Step)
            () -> {
              completedSteps.increment();
              return values.next();
            });
    environment.start();
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, TemporalTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return new ClosedLoop(outstanding, this::start)
        .counting(completedSteps::sum)
        .run(warmSeconds, seconds);
  }

  private void start(long number, ClosedLoop loop) {
    Steps workflow =
        environment
            .getWorkflowClient()
            .newWorkflowStub(
                Steps.class,
                WorkflowOptions.newBuilder()
                    .setTaskQueue(QUEUE)
                    .setWorkflowId("run-" + runs++)
                    .build());
    WorkflowClient.start(workflow::run, steps);
    loop.endsWith(number, WorkflowStub.fromTyped(workflow).getResultAsync(Integer.class));
  }

  @Override
  public void close() {
    environment.close();
  }
}
