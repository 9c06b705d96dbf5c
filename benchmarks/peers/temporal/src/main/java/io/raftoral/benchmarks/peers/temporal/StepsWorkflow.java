package io.raftoral.benchmarks.peers.temporal;

import io.temporal.activity.LocalActivityOptions;
import io.temporal.workflow.Workflow;
import java.time.Duration;

/** Runs its steps sequentially as local activities. */
public final class StepsWorkflow implements Steps {
  private final Step step =
      Workflow.newLocalActivityStub(
          Step.class,
          LocalActivityOptions.newBuilder().setStartToCloseTimeout(Duration.ofMinutes(1)).build());

  @Override
  public int run(int steps) {
    for (int i = 0; i < steps; i++) {
      step.make();
    }
    return steps;
  }
}
