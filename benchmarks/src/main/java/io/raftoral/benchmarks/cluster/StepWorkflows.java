package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Workflows that only checkpoint. Their input and result is the number of steps. */
public final class StepWorkflows {
  /** The kind of step. */
  public enum Kind {
    /** Assigns a replicated variable, without waiting for the commit. */
    ASSIGN,
    /** Calls a side effect, and waits for its result. */
    EFFECT
  }

  private final SampleOrders values;

  /** Creates workflows whose steps each store an order with a JSON size of {@code valueBytes}. */
  public StepWorkflows(int valueBytes) {
    values = new SampleOrders(valueBytes);
  }

  public WorkflowType<Integer, Integer> type(Kind kind) {
    return WorkflowType.of(
        "steps-" + kind.name().toLowerCase(Locale.ROOT),
        1,
        Integer.class,
        Integer.class,
        (context, steps) -> run(context, kind, steps));
  }

  public List<WorkflowType<?, ?>> all() {
    return List.of(type(Kind.ASSIGN), type(Kind.EFFECT), sleeper());
  }

  private int run(WorkflowContext context, Kind kind, int steps) {
    ReplicatedVar<SampleOrder> variable =
        context.replicated("v", SampleOrder.class, new SampleOrder("", List.of()));
    Effect<SampleOrder> effect =
        context
            .sideEffect("e", SampleOrder.class, _ -> values.next())
            .withTimeout(Duration.ofMinutes(1));
    for (int i = 0; i < steps; i++) {
      if (kind == Kind.ASSIGN) {
        variable.set(values.forStep(context.workflowId(), i));
      } else {
        effect.call();
      }
    }
    return steps;
  }

  /** Sleeps for the given number of hours. */
  public WorkflowType<Integer, Integer> sleeper() {
    return WorkflowType.of(
        "sleeper",
        1,
        Integer.class,
        Integer.class,
        (context, hours) -> {
          context.sleep(Duration.ofHours(hours));
          return hours;
        });
  }
}
