package io.raftoral.simulation.workload;

import io.raftoral.workflow.QueueEntry;

/**
 * The naming conventions of the simulator's queued workflows. Derives the queue entries of children
 * and side effects from a workflow's ID, so that all replicas agree on them.
 */
final class QueuedWork {
  /** The queue of workflows and their children. */
  static final String QUEUE = "queue";

  /** The queue of their side effects. */
  static final String EFFECT_QUEUE = "places";

  /** Marks the ID of a workflow whose side effects have the highest priority. */
  static final String FIRST = "-first";

  /** Marks the ID of a workflow whose side effects have the lowest priority. */
  static final String LAST = "-last";

  private QueuedWork() {}

  /** Whether a workflow comes from the queue. */
  static boolean isQueued(String workflowId) {
    return workflowId.startsWith("q");
  }

  /**
   * Whether a workflow's side effects use their names as queue keys, with a concurrency of one per
   * key.
   */
  static boolean hasKeys(String workflowId) {
    return workflowId.startsWith("qk");
  }

  static QueueEntry ofEffect(String workflowId, String name) {
    int priority =
        workflowId.contains(FIRST)
            ? QueueEntry.FIRST
            : workflowId.contains(LAST) ? QueueEntry.LAST : QueueEntry.DEFAULT_PRIORITY;
    return QueueEntry.in(EFFECT_QUEUE)
        .withKey(hasKeys(workflowId) ? name : "")
        .withPriority(priority);
  }

  /**
   * Returns a child's queue entry. Its key differs from its parent's, which could otherwise
   * deadlock.
   */
  static QueueEntry ofChild(String childId) {
    return QueueEntry.in(QUEUE).withKey(childId.endsWith("T") ? "child" : "");
  }
}
