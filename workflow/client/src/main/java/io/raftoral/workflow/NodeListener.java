package io.raftoral.workflow;

/**
 * Receives events of a node: one at a time, in their order, on a thread of its own, so that a method may log or open a connection.
 * While one blocks, later events wait. Only {@link #checkpointApplied} is called by the thread that applies, which it must not hold
 * up.
 */
public interface NodeListener {
  /** Ignores all events. */
  NodeListener NONE = new NodeListener() {};

  /**
   * This node leads from now on, in {@code term}, and runs all workflows actively. With {@link Owners#EVERY_NODE} this is still told on the
   * leader alone, while side effects run on all nodes.
   */
  default void activated(String node, long term) {}

  /** This node does not lead any more, as it did in {@code term}. */
  default void deactivated(String node, long term) {}

  /**
   * A checkpoint, a start or an end of a run was committed and applied on this node, which does nothing else meanwhile: must be quick
   * and wait for nothing, not even for a log.
   */
  default void checkpointApplied(String node, String workflowId, long position, long term) {}

  /** The replica of a run on this node cannot go on. */
  default void runBlocked(String node, String workflowId, String problem) {}

  /** The replica of a run on this node cannot go on, with all that is known of the problem. Tells its message unless overridden. */
  default void runBlocked(String node, String workflowId, RunProblem problem) {
    runBlocked(node, workflowId, problem.message());
  }

  /**
   * A run's thread has neither called the engine nor returned for a while: it loops, or blocks outside a side effect.
   *
   * @param problem of kind {@code STUCK}
   */
  default void runStuck(String node, String workflowId, RunProblem problem) {}

  /** The node was removed from its cluster, serves nothing any more, and can be closed. */
  default void removed(String node) {}

  /** The node stopped by itself, because going on would have been unsafe. */
  default void failed(String node, Throwable cause) {}
}
