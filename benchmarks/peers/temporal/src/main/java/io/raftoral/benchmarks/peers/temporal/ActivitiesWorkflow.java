package io.raftoral.benchmarks.peers.temporal;

import io.temporal.activity.ActivityOptions;
import io.temporal.workflow.Workflow;
import java.time.Duration;

/** Runs its steps sequentially as regular activities, which the server dispatches to a worker. */
public final class ActivitiesWorkflow implements Steps {
  private final Step step =
      Workflow.newActivityStub(
          Step.class,
          ActivityOptions.newBuilder().setStartToCloseTimeout(Duration.ofMinutes(1)).build());

  @Override
  public int run(int steps) {
    for (int i = 0; i < steps; i++) {
      step.make();
    }
    return steps;
  }
}
