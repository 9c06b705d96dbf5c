package io.raftoral.workflow;

/**
 * Receives the events of a node. Events are delivered sequentially and in order on a dedicated
 * thread, so a callback may log or open a connection; blocking delays later events. The exception
 * is {@link #checkpointApplied}, which runs on the apply thread and must not block.
 */
public interface NodeListener {
  /** Ignores all events. */
  NodeListener NONE = new NodeListener() {};

  /**
   * Called when this node becomes the leader in {@code term} and starts executing all workflows.
   * With {@link Owners#EVERY_NODE} it is still called only on the leader, although side effects run
   * on all nodes.
   */
  default void activated(String node, long term) {}

  /** Called when this node loses the leadership that it held in {@code term}. */
  default void deactivated(String node, long term) {}

  /**
   * Called after a checkpoint, or the start or end of a run, is committed and applied on this node.
   * The node applies nothing else during the call, so it must be fast and must not block, even for
   * logging.
   */
  default void checkpointApplied(String node, String workflowId, long position, long term) {}

  /** Called when a run's replica on this node becomes blocked. */
  default void runBlocked(String node, String workflowId, RunProblem problem) {}

  /**
   * Called when a run's thread has neither called the engine nor returned for some time. The code
   * is looping, or blocking outside a side effect.
   *
   * @param problem a problem of kind {@code STUCK}
   */
  default void runStuck(String node, String workflowId, RunProblem problem) {}

  /**
   * Called when this node has been removed from its cluster. It no longer serves requests and can
   * be closed.
   */
  default void removed(String node) {}

  /** Called when this node has stopped itself because continuing would have been unsafe. */
  default void failed(String node, Throwable cause) {}
}
