package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.MapCluster;
import io.raftoral.benchmarks.cluster.OrderWorkflow;
import io.raftoral.benchmarks.cluster.ProcessLoad;
import io.raftoral.benchmarks.cluster.QueueLoad;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The main class of Raftoral's own {@linkplain Trial trials} in a comparison with other systems.
 * The plan's variant selects the workload.
 */
final class RaftoralTrial {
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

  static Workload start(TrialPlan plan)
      throws IOException, InterruptedException, Trial.UnavailableException {
    if (!plan.durable() && !plan.variant().equals("assignments")) {
      throw new Trial.UnavailableException(
          "workflow nodes always sync their logs; omit --durable false");
    }
    return switch (plan.variant()) {
      case "assignments" ->
          MapCluster.start(
              new MapCluster.Options(NODES, 1, plan.durable(), false, plan.valueBytes()),
              plan.directory());
      case "assign-steps" -> workflows(plan, StepWorkflows.Kind.ASSIGN);
      case "effect-steps" -> workflows(plan, StepWorkflows.Kind.EFFECT);
      case "service-effects" -> service(plan, effects(plan));
      case "defaults" -> cluster(plan, effects(plan), _ -> {});
      case "segments" -> cluster(plan, effects(plan), node -> node.logStore(LogStoreType.SEGMENTS));
      case "processes" -> new ProcessLoad(plan.directory(), plan.steps(), plan.valueBytes());
      case "orders" -> orders(plan, NODES, EngineCluster::client);
      case "orders-single" -> orders(plan, 1, EngineCluster::client);
      case "orders-remote" -> orders(plan, 1, EngineCluster::connect);
      case Trial.WORKERS -> withWorker(plan);
      case Trial.INTO_QUEUE -> queue(plan, false);
      case Trial.THROUGH_QUEUE -> queue(plan, true);
      default -> throw new IllegalArgumentException("unknown variant " + plan.variant());
    };
  }

  private static WorkflowType<Integer, Integer> effects(TrialPlan plan) {
    return new StepWorkflows(plan.valueBytes()).type(StepWorkflows.Kind.EFFECT);
  }

  /** Finished runs are deleted, because a long warm-up would otherwise fill the disk. */
  private static WorkflowLoad workflows(TrialPlan plan, StepWorkflows.Kind kind) {
    return new WorkflowLoad(NODES, plan.directory(), kind, plan.steps(), plan.valueBytes(), false);
  }

  /** Starts a cluster that is configured like a production service. */
  private static WorkflowLoad service(TrialPlan plan, WorkflowType<Integer, Integer> type) {
    return cluster(plan, type, RaftoralTrial::configureService);
  }

  private static void configureService(NodeBuilder node) {
    node.owners(Owners.EVERY_NODE).retention(RETENTION);
  }

  private static Workload orders(
      TrialPlan plan, int nodes, Function<EngineCluster, RaftoralClient> connect) {
    EngineCluster cluster =
        EngineCluster.start(
            nodes,
            EngineCluster.ELECTION_TIMEOUT,
            plan.directory(),
            _ -> List.of(WorkflowType.of(OrderWorkflow.class)),
            RaftoralTrial::configureService);
    RaftoralClient client = connect.apply(cluster);
    return new OrderLoad(
        plan,
        (id, order) -> client.start(OrderWorkflow::run, id, order).result(),
        id -> client.handle(id).query("status", String.class),
        cluster::kill);
  }

  /**
   * Starts a cluster whose steps are tasks, and one worker in this JVM that takes them over TCP.
   */
  private static Workload withWorker(TrialPlan plan) {
    TaskType<Integer, SampleOrder> step =
        TaskType.of("step", Integer.class, SampleOrder.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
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
    SampleOrders values = new SampleOrders(plan.valueBytes());
    client
        .worker()
        .handle(step, (_, _) -> values.next())
        .concurrency(Trial.WORKER_CONCURRENCY)
        .start();
    return workflows;
  }

  private static WorkflowLoad cluster(
      TrialPlan plan, WorkflowType<Integer, Integer> type, Consumer<NodeBuilder> settings) {
    return new WorkflowLoad(NODES, plan.directory(), type, plan.steps(), settings);
  }

  private static Workload queue(TrialPlan plan, boolean awaitResults) {
    return new QueueLoad(
        NODES, plan.directory(), Trial.QUEUE_CONCURRENCY, plan.valueBytes(), awaitResults);
  }
}
