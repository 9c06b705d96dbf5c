package io.raftoral.benchmarks.count;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.OrderWorkflow;
import io.raftoral.benchmarks.count.Meter.Traffic;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.internal.metrics.Measurements;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Runs the workflows whose costs {@link StepCounts} measures, on three nodes. Each workflow repeats
 * one kind of {@link CountedStep}.
 */
final class CountedWorkflows implements AutoCloseable {
  private static final int NODES = 3;

  /** Long enough that a busy machine causes no election. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration SHADOW_DELAY = Duration.ofMillis(100);

  private static final String SIGNAL = "next";

  private static final WorkflowType<SampleOrder, SampleOrder> PLAIN_ORDER =
      WorkflowType.of(
          "plain-order", 1, SampleOrder.class, SampleOrder.class, CountedWorkflows::runPlainOrder);

  private final EngineCluster cluster;
  private final Map<Integer, SampleOrders> ordersBySize = new HashMap<>();

  /** Signals that the active node has received. */
  private final Semaphore receivedSignals = new Semaphore(0);

  private int startedRuns;

  /** The kind and number of a workflow's steps, and the JSON size of each value. */
  record Work(CountedStep step, int steps, int valueBytes) {}

  CountedWorkflows(Path directory) {
    cluster =
        EngineCluster.start(
            NODES,
            directory,
            active -> List.of(type(active)),
            node ->
                node.electionTimeout(ELECTION_TIMEOUT)
                    .register(OrderWorkflow.class)
                    .register(PLAIN_ORDER));
  }

  private WorkflowType<Work, Integer> type(BooleanSupplier active) {
    return WorkflowType.of(
        "counted", 1, Work.class, Integer.class, (context, work) -> run(context, work, active));
  }

  @AllowNondeterminism(
      reason = "The pauses only pace the owner; every replica records the same operations",
      rules = {"io", "sleep"})
  private int run(WorkflowContext context, Work work, BooleanSupplier active) {
    String value = value(work.valueBytes());
    ReplicatedVar<String> variable = context.replicated("v", String.class, "");
    Effect<String> effect =
        context
            .sideEffect("e", String.class, effectContext -> body(work, value))
            .withTimeout(Duration.ofMinutes(1));
    for (int i = 0; i < work.steps(); i++) {
      if (work.step() == CountedStep.LONE_ASSIGNMENT && active.getAsBoolean()) {
        LockSupport.parkNanos(StepCounts.PAUSE.toNanos());
      }
      switch (work.step()) {
        case LONE_ASSIGNMENT -> {
          variable.set(value);
          context.commit();
        }
        case MANY_ASSIGNMENTS -> variable.set(value);
        case LONE_EFFECT, MANY_EFFECTS -> effect.call();
        case SIGNAL -> {
          context.receive(SIGNAL, String.class);
          context.commit();
          if (active.getAsBoolean()) {
            receivedSignals.release();
          }
        }
        case LONE_ORDER, LONE_PLAIN_ORDER, SLOW_ORDER ->
            throw new IllegalArgumentException("this workflow makes no " + work.step());
      }
    }
    return work.steps();
  }

  /**
   * Pauses inside the side effect. A pause between side effects would race with the batching delay
   * of outcomes.
   */
  private static String body(Work work, String value) {
    if (work.step() == CountedStep.LONE_EFFECT) {
      LockSupport.parkNanos(StepCounts.PAUSE.toNanos());
    }
    return value;
  }

  private static String value(int bytes) {
    return "x".repeat(bytes - 2);
  }

  /** Runs the workflows to completion, and returns their total number of steps. */
  int runSteps(Work work) throws InterruptedException {
    return switch (work.step()) {
      case LONE_ORDER, LONE_PLAIN_ORDER -> runOrders(work, work.steps() / OrderWorkflow.STEPS);
      default -> runRepeatedSteps(work);
    };
  }

  private static SampleOrder runPlainOrder(WorkflowContext context, SampleOrder order) {
    ReplicatedVar<SampleOrder> last = context.replicated("last", SampleOrder.class, order);
    ReplicatedVar<String> status = context.replicated("status", String.class, "NEW");
    for (int step = 1; step <= OrderWorkflow.STEPS; step++) {
      last.set(
          context
              .sideEffect("process", SampleOrder.class, _ -> order)
              .withTimeout(Duration.ofMinutes(1))
              .call());
      status.set("STEP_" + step);
    }
    return last.get();
  }

  private int runOrders(Work work, int runs) throws InterruptedException {
    SampleOrders orders = ordersBySize.computeIfAbsent(work.valueBytes(), SampleOrders::new);
    RaftoralClient client = cluster.client();
    for (int i = 0; i < runs; i++) {
      String id = "run-" + startedRuns++;
      if (work.step() == CountedStep.LONE_PLAIN_ORDER) {
        client.start(PLAIN_ORDER, id, orders.next()).result();
      } else {
        client.start(OrderWorkflow::run, id, orders.next()).result();
      }
    }
    // Include the work of the shadows, which are woken after a delay.
    Thread.sleep(SHADOW_DELAY);
    return runs;
  }

  private int runRepeatedSteps(Work work) throws InterruptedException {
    List<WorkflowHandle<Integer>> runs = new ArrayList<>();
    for (int i = 0; i < work.step().workflows(); i++) {
      runs.add(cluster.client().start(type(() -> false), "run-" + startedRuns++, work));
    }
    if (work.step() == CountedStep.SIGNAL) {
      String value = value(work.valueBytes());
      for (int i = 0; i < work.steps(); i++) {
        Thread.sleep(StepCounts.PAUSE);
        runs.getFirst().signal(SIGNAL, value);
        receivedSignals.acquire();
      }
    }
    return runs.stream().mapToInt(WorkflowHandle::result).sum();
  }

  Traffic traffic() {
    List<Measurements> all = cluster.measurements();
    return new Traffic(
        all.stream().mapToLong(node -> node.driver().commands()).sum(),
        all.stream().mapToLong(node -> node.log().syncs()).sum(),
        all.stream().mapToLong(node -> node.log().bytes()).sum(),
        all.stream().mapToLong(node -> node.transport().framesSent()).sum(),
        all.stream().mapToLong(node -> node.transport().bytesSent()).sum());
  }

  @Override
  public void close() {
    cluster.kill();
  }
}
