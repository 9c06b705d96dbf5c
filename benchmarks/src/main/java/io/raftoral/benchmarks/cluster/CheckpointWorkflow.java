package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * An endless workflow that only makes checkpoints. Its input is the number of assignments per
 * commit, or {@link #SIDE_EFFECTS}. {@link #plain} is the same code on the plain API.
 */
@DistributedWorkflow(name = AssigningWorkflows.TYPE)
public class CheckpointWorkflow {
  /** The input that selects side effects instead of assignments. */
  public static final int SIDE_EFFECTS = 0;

  private final Meter meter;

  @SuppressWarnings("UnusedVariable") // the engine records each assignment
  @Replicated
  private SampleOrder order = new SampleOrder("", List.of());

  /** Supplies the values, and releases a permit for each checkpoint that the leader commits. */
  @AllowNondeterminism(reason = "Counting does not affect the operations that a replica records")
  public record Meter(SampleOrders values, BooleanSupplier isLeader, Semaphore checkpoints) {
    SampleOrder value(String id, long step) {
      return values.forStep(id, step);
    }

    void count(int committed) {
      if (isLeader.getAsBoolean()) {
        checkpoints.release(committed);
      }
    }

    /** A side effect starts only after the previous result is committed, so it counts that one. */
    SampleOrder process(SampleOrder argument) {
      checkpoints.release();
      return values.forStep(argument.id(), 1);
    }
  }

  public CheckpointWorkflow(Meter meter) {
    this.meter = meter;
  }

  public int run(int batch) {
    String id = Workflow.id();
    for (long step = 0; Workflow.journalLength() < AssigningWorkflows.MAX_JOURNAL_LENGTH; ) {
      if (batch == SIDE_EFFECTS) {
        process(meter.value(id, step++));
      } else {
        for (int i = 0; i < batch; i++) {
          order = meter.value(id, step++);
        }
        Workflow.commit();
        meter.count(batch);
      }
    }
    return Workflow.continueAsNew(batch);
  }

  @SideEffect(timeout = "1m")
  private SampleOrder process(SampleOrder argument) {
    return meter.process(argument);
  }

  static WorkflowType<Integer, Integer> plain(Meter meter) {
    return WorkflowType.<Integer, Integer>of(
        AssigningWorkflows.TYPE,
        1,
        Integer.class,
        Integer.class,
        (context, batch) -> runPlain(context, batch, meter));
  }

  private static int runPlain(WorkflowContext context, int batch, Meter meter) {
    var order = context.replicated("order", SampleOrder.class, new SampleOrder("", List.of()));
    String id = context.workflowId();
    for (long step = 0; context.journalLength() < AssigningWorkflows.MAX_JOURNAL_LENGTH; ) {
      if (batch == SIDE_EFFECTS) {
        SampleOrder argument = meter.value(id, step++);
        context
            .sideEffect("process", SampleOrder.class, _ -> meter.process(argument))
            .withTimeout(Duration.ofMinutes(1))
            .call();
      } else {
        for (int i = 0; i < batch; i++) {
          order.set(meter.value(id, step++));
        }
        context.commit();
        meter.count(batch);
      }
    }
    return context.continueAsNew(batch);
  }
}
