package io.raftoral.benchmarks.count;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.count.Meter.Traffic;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.node.Measurements;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

  private static final String SIGNAL = "next";

  private final EngineCluster cluster;

  /** Signals that the active node has received. */
  private final Semaphore receivedSignals = new Semaphore(0);

  private int startedRuns;

  /** The kind and number of a workflow's steps, and the JSON size of each value. */
  record Work(CountedStep step, int steps, int valueBytes) {}

  CountedWorkflows(Path directory) {
    cluster =
        EngineCluster.start(
            NODES, ELECTION_TIMEOUT, directory, active -> List.of(type(active)), node -> {});
  }

  private WorkflowType<Work, Integer> type(BooleanSupplier active) {
    return WorkflowType.of(
        "counted", 1, Work.class, Integer.class, (context, work) -> run(context, work, active));
  }

  private int run(WorkflowContext context, Work work, BooleanSupplier active) {
    String value = value(work.valueBytes());
    ReplicatedVar<String> variable = context.replicated("v", String.class, "");
    Effect<String> effect =
        context.sideEffect("e", String.class, effectContext -> body(work, value));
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
        case RAW_ENTRY -> throw new IllegalArgumentException("workflows make no " + work.step());
      }
    }
    return work.steps();
  }

  /**
   * Pauses inside the side effect. A pause between side effects would race with the batching delay
   * of outcomes, which is equally long.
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
