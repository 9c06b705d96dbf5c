package io.raftoral.benchmarks.peers.temporal;

import io.temporal.workflow.WorkflowInterface;
import io.temporal.workflow.WorkflowMethod;

/** A workflow of sequential steps. */
@WorkflowInterface
public interface Steps {
  /** Runs the given number of steps, and returns that number. */
  @WorkflowMethod
  int run(int steps);
}
