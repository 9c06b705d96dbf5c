package io.raftoral.workflow;

import java.util.Map;

/** Describes one thread of a run to a {@link WorkflowInterceptor}. Use it only on that thread. */
public interface InterceptedRun {
  /** Returns the workflow ID. */
  String workflowId();

  /** Returns the name of the run's workflow type. */
  String workflowType();

  /** Returns the version of the workflow type with which the run was started. */
  int workflowVersion();

  /** Returns the run's headers, sorted by name; see {@link StartOptions#withHeader}. */
  Map<String, String> headers();

  /**
   * Returns the path of the parallel branch that this thread executes, such as {@code 3.0.}, or an
   * empty string for the main branch.
   */
  String branch();

  /**
   * Returns whether the code is executing for the first time on the run's owner, rather than as a
   * shadow or in a replay. Before the interceptor calls the workflow code, true means that the code
   * is starting for the first time. After that call, true means that the code finished on this
   * node. During a failover, two nodes may both see true.
   */
  boolean isLive();
}
