package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.util.List;

/**
 * The headline workflow, written as the README recommends. Each step takes and returns an order,
 * has a timeout, and is followed by a status change. The benchmarks never send the signal.
 */
@DistributedWorkflow
public class OrderWorkflow {
  public static final int STEPS = 5;

  @Replicated private String status = "NEW";
  @Replicated private boolean withdrawn;

  public SampleOrder run(SampleOrder order) {
    SampleOrder last = order;
    for (int step = 1; step <= STEPS && !withdrawn; step++) {
      last = process(last);
      status = "STEP_" + step;
    }
    return last;
  }

  /** Reverses the items, so that the result differs from the argument and has the same size. */
  @SideEffect(timeout = "1m", retry = @Retry(attempts = 3, backoff = "1s"))
  private SampleOrder process(SampleOrder order) {
    return new SampleOrder(order.id(), List.copyOf(order.items().reversed()));
  }

  @Signal
  public void withdraw() {
    withdrawn = true;
  }

  @Query
  public String status() {
    return status;
  }
}
