package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.OrderWorkflow;
import io.raftoral.benchmarks.cluster.QueueLoad;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.cluster.StepWorkflows.Kind;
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

  /** For assignments only, which would otherwise fill the disk during a long warm-up. */
  private static final Duration RETENTION = Duration.ofSeconds(20);

  private RaftoralTrial() {}

  private static void everyNode(NodeBuilder node) {
    node.owners(Owners.EVERY_NODE);
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, RaftoralTrial::start);
  }

  static Workload start(TrialPlan plan) {
    return switch (plan.variant()) {
      case "assign-steps" ->
          cluster(plan, steps(plan, Kind.ASSIGN), node -> node.retention(RETENTION));
      case "effects" -> cluster(plan, steps(plan, Kind.EFFECT), _ -> {});
      case Trial.EVERY_NODE -> cluster(plan, steps(plan, Kind.EFFECT), RaftoralTrial::everyNode);
      case "segments" ->
          cluster(plan, steps(plan, Kind.EFFECT), node -> node.logStore(LogStoreType.SEGMENTS));
      case "orders" -> orders(plan, NODES, _ -> {}, EngineCluster::client);
      case "orders-every-node" ->
          orders(plan, NODES, RaftoralTrial::everyNode, EngineCluster::client);
      case "orders-single" -> orders(plan, 1, _ -> {}, EngineCluster::client);
      case "orders-remote" -> orders(plan, 1, _ -> {}, EngineCluster::connect);
      case Trial.WORKERS -> withWorker(plan);
      case Trial.INTO_QUEUE -> queue(plan, false);
      case Trial.THROUGH_QUEUE -> queue(plan, true);
      default -> throw new IllegalArgumentException("unknown variant " + plan.variant());
    };
  }

  private static WorkflowType<Integer, Integer> steps(TrialPlan plan, Kind kind) {
    return new StepWorkflows(plan.valueBytes()).type(kind);
  }

  private static Workload orders(
      TrialPlan plan,
      int nodes,
      Consumer<NodeBuilder> settings,
      Function<EngineCluster, RaftoralClient> connect) {
    EngineCluster cluster =
        EngineCluster.start(
            nodes, plan.directory(), _ -> List.of(WorkflowType.of(OrderWorkflow.class)), settings);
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
    WorkflowLoad workflows = cluster(plan, type, _ -> {});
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
