package io.raftoral.workflow.engine.task;

import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.wire.TaskReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One execution on a worker, as its owner sees it. Guarded by the board's lock. */
final class TaskLease {
  /** The attempt that waits for an execution. */
  interface Listener {
    /** The execution has progress, or should be recorded, or has been recorded. */
    void onNews();

    /** The worker has sent its final report, or is lost. */
    void onEnded(TaskLease lease);
  }

  final String id;
  final String task;
  final String worker;

  /** All tasks that the worker is known to handle. */
  final List<String> workerTasks;

  final long leaseMs;

  /**
   * Null while the run of a recorded execution has not replayed up to the attempt, and after the
   * attempt.
   */
  @Nullable Listener listener;

  long expiryMs;
  EngineRuntime.@Nullable Cancellable timer;
  boolean stopRequested;
  byte @Nullable [] progress;

  /** The worker's result, or its release of the execution. */
  @Nullable TaskReport report;

  /** Why the execution's result will never be used, or null. */
  @Nullable String lost;

  /** The request that waits for the verdict on the result. */
  TaskLeases.@Nullable Reporter reporter;

  /** Whether that request has repeated the result. */
  boolean repeated;

  /** Why the result is invalid, or null. */
  Tasks.@Nullable Receipt rejection;

  /** Whether the attempt's outcome is derived from the result. */
  boolean resultUsed;

  /** The size of a result that arrived while there was no listener. */
  long bufferedBytes;

  /** When the attempt should next propose the record; never if it exists or is not wanted. */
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
