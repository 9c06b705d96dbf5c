package io.raftoral.workflow.internal.engine.task;

import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one execution of a task on a worker, kept by the node that owns the task's run.
 * {@link TaskLeases} explains the terms. Guarded by the {@link TaskBoard}'s lock.
 */
final class TaskLease {
  /** The side effect attempt that waits for the execution's result. */
  interface Listener {
    /**
     * Called when the execution reports progress, becomes due for recording, or has been recorded.
     */
    void onNews();

    /** Called when the worker has sent its final report, or the execution is lost. */
    void onEnded(TaskLease lease);
  }

  final String id;
  final String task;
  final String worker;

  /** All tasks that the worker is known to handle. */
  final List<String> workerTasks;

  final long leaseMs;

  /**
   * The waiting attempt. Null after the attempt has ended, and while the run of a recorded
   * execution has not yet replayed up to the attempt.
   */
  @Nullable Listener listener;

  /** Whether the listener is not the attempt that started the execution. */
  boolean adopted;

  long expiryMs;
  EngineRuntime.@Nullable Cancellable timer;
  boolean stopRequested;
  byte @Nullable [] progress;

  /** The worker's result, or its release of the execution. */
  @Nullable TaskReport report;

  /** Why the execution's result will never be used, or null. */
  @Nullable String lost;

  /** The worker's request that waits to learn whether its result was accepted. */
  TaskLeases.@Nullable Reporter reporter;

  /** Whether the worker has sent its result more than once. */
  boolean repeated;

  /** Why the result is invalid, or null. */
  Tasks.@Nullable Receipt rejection;

  /** Whether the attempt's outcome is derived from the result. */
  boolean resultUsed;

  /** The size of a result that arrived while there was no listener. */
  long bufferedBytes;

  /**
   * When the attempt should next propose the execution's record; {@code Long.MAX_VALUE} if the
   * record exists or is not needed.
   */
  long recordAtMs = Long.MAX_VALUE;

  int recordProposals;
  boolean recordDue;
  int ownerSlot;

  /** The epoch in which the record was proposed or adopted; none before that. */
  Epoch epoch = Epoch.NONE;

  TaskLease(String id, String task, String worker, List<String> workerTasks, long leaseMs) {
    this.id = id;
    this.task = task;
    this.worker = worker;
    this.workerTasks = workerTasks;
    this.leaseMs = leaseMs;
  }

  boolean isRunning() {
    return report == null && lost == null;
  }

  boolean hasResult() {
    return report != null && !report.released();
  }

  /** Whether another owner could adopt the execution. */
  boolean mayBeRecorded() {
    return !epoch.isNone();
  }
}
