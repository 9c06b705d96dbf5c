package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.cluster.QueueLoad;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;

/**
 * Raftoral as one of the contenders: three nodes and their client, as in all other benchmarks here.
 */
final class RaftoralTrial {
  static final String ASSIGNMENTS = "assignments";
  static final String ASSIGN_STEPS = "assign-steps";
  static final String EFFECT_STEPS = "effect-steps";
  static final String SERVICE_EFFECTS = "service-effects";

  private static final int NODES = 3;

  /**
   * Shorter than the default warm-up, so that the measurement includes the deletion of finished
   * runs.
   */
  private static final Duration RETENTION = Duration.ofSeconds(10);

  private RaftoralTrial() {}

  public static void main(String[] arguments) {
    Trial.main(arguments, RaftoralTrial::start);
  }

  private static Contender start(TrialPlan plan) {
    return switch (plan.variant()) {
      case ASSIGNMENTS ->
          new Assigning(
              MapCluster.start(
                  new MapCluster.Options(NODES, 1, plan.durable(), false, plan.valueBytes()),
                  plan.directory()));
      case ASSIGN_STEPS -> new Working(workflows(plan, StepWorkflows.Kind.ASSIGN));
      case EFFECT_STEPS -> new Working(workflows(plan, StepWorkflows.Kind.EFFECT));
      case SERVICE_EFFECTS ->
          new Working(
              service(plan, new StepWorkflows(plan.valueBytes()).type(StepWorkflows.Kind.EFFECT)));
      case Contender.WORKERS -> withWorker(plan);
      case Contender.INTO_QUEUE, Contender.THROUGH_QUEUE ->
          new Queueing(
              new QueueLoad(
                  NODES,
                  plan.directory(),
                  Contender.QUEUE_LETS_RUN,
                  plan.valueBytes(),
                  plan.variant().equals(Contender.THROUGH_QUEUE)));
      default -> throw new IllegalArgumentException("unknown variant " + plan.variant());
    };
  }

  private static WorkflowLoad workflows(TrialPlan plan, StepWorkflows.Kind kind) {
    return new WorkflowLoad(NODES, plan.directory(), kind, plan.steps(), plan.valueBytes(), true);
  }

  /** Starts a cluster that is configured like a production service. */
  private static WorkflowLoad service(TrialPlan plan, WorkflowType<Integer, Integer> type) {
    return new WorkflowLoad(
        NODES,
        plan.directory(),
        type,
        plan.steps(),
        node -> node.owners(Owners.EVERY_NODE).retention(RETENTION));
  }

  /**
   * Starts a cluster whose steps are tasks, and one worker in this JVM that takes them over TCP.
   */
  private static Contender withWorker(TrialPlan plan) {
    TaskType<Integer, String> step =
        TaskType.of("step", Integer.class, String.class).withRetry(RetryPolicy.NONE);
    WorkflowType<Integer, Integer> type =
        WorkflowType.of(
            "steps-task",
            1,
            Integer.class,
            Integer.class,
            (context, steps) -> {
              for (int i = 0; i < steps; i++) {
                context.task(step, i).call();
              }
              return steps;
            });
    WorkflowLoad workflows = service(plan, type);
    RaftoralClient client = workflows.connect();
    String value = "x".repeat(plan.valueBytes() - 2);
    client.worker().handle(step, (_, _) -> value).concurrency(Contender.WORKER_CONCURRENCY).start();
    return new Dispatching(workflows, client);
  }

  private record Dispatching(WorkflowLoad workflows, RaftoralClient workerClient)
      implements Contender {
    @Override
    public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
        throws InterruptedException {
      return workflows.run(outstanding, warmSeconds, seconds);
    }

    @Override
    public void close() {
      workerClient.close();
      workflows.close();
    }
  }

  private record Assigning(MapCluster cluster) implements Contender {
    @Override
    public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
        throws InterruptedException {
      return cluster.run(outstanding, warmSeconds, seconds);
    }

    @Override
    public void close() {
      cluster.close();
    }
  }

  private record Queueing(QueueLoad queue) implements Contender {
    @Override
    public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
        throws InterruptedException {
      return queue.run(outstanding, warmSeconds, seconds);
    }

    @Override
    public void close() {
      queue.close();
    }
  }

  private record Working(WorkflowLoad workflows) implements Contender {
    @Override
    public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
        throws InterruptedException {
      return workflows.run(outstanding, warmSeconds, seconds);
    }

    @Override
    public void close() {
      workflows.close();
    }
  }
}
