package io.raftoral.workflow;

import java.util.Map;

/** A thread of a run, as a {@link WorkflowInterceptor} sees it. To be used on that thread. */
public interface InterceptedRun {
  /** The id under which the run was started. */
  String workflowId();

  /** The run's type. */
  String workflowType();

  /** The version of the type that the run was started with. */
  int workflowVersion();

  /** The run's headers, in the order of their names; see {@link StartOptions#withHeader}. */
  Map<String, String> headers();

  /** Which parallel branch the thread is, such as {@code 3.0.}; empty for the run's main code. */
  String branch();

  /**
   * Whether the code does now what it has not done before, on the node that acts for the run. False on those that shadow it,
   * and while the run is rebuilt from its journal. Asked before the code it says whether this is its first beginning, and asked after
   * it whether it came to its end here. A failover in that moment may give two nodes the same answer.
   */
  boolean isLive();
}
