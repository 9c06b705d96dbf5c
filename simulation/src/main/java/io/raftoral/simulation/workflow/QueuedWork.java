package io.raftoral.simulation.workflow;

import io.raftoral.workflow.QueueEntry;

/** Where workflows of the queue, their children and their side effects wait. A workflow's id says that, so every replica knows it. */
final class QueuedWork {
  /** Where the workflows wait, and their children. */
  static final String QUEUE = "queue";

  /** Where their side effects wait. */
  static final String PLACES = "places";

  /** In an id: the side effects have the first priority. */
  static final String FIRST = "-first";

  /** In an id: they have the last one. */
  static final String LAST = "-last";

  private QueuedWork() {}

  /** Whether a workflow comes from the queue. */
  static boolean isQueued(String workflowId) {
    return workflowId.startsWith("q");
  }

  /** Whether the side effects of such a workflow have their names for keys, of each of which one may run at a time. */
  static boolean hasKeys(String workflowId) {
    return workflowId.startsWith("qk");
  }

  static QueueEntry ofEffect(String workflowId, String name) {
    int priority = workflowId.contains(FIRST) ? QueueEntry.FIRST : workflowId.contains(LAST) ? QueueEntry.LAST : QueueEntry.DEFAULT_PRIORITY;
    return QueueEntry.in(PLACES).withKey(hasKeys(workflowId) ? name : "").withPriority(priority);
  }

  /** No parent has the key of a child: it would wait for a place that it has itself. */
  static QueueEntry ofChild(String childId) {
    return QueueEntry.in(QUEUE).withKey(childId.endsWith("T") ? "child" : "");
  }
}
