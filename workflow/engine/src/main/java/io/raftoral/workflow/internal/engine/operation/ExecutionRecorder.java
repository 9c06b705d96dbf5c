package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the {@link ExecutionRecord}s of one attempt of a task. A record states which worker is
 * executing the task, so that a new owner can wait for that worker instead of repeating the task.
 * The record also takes over the attempt's queue permit.
 *
 * <p>This class is called on the thread of the effect's body, so its commands precede the attempt's
 * outcome.
 */
final class ExecutionRecorder {
  private final RunEnvironment context;
  private final RunServices services;
  private final String task;
  private final long position;
  private final Epoch epoch;
  private final EffectPermits.@Nullable PermitRequest permit;

  /** The executions whose records may hold the permit. */
  private final Set<String> permitHolders = new LinkedHashSet<>();

  /** The adopted execution's record, which may have to be proposed again; otherwise null. */
  private @Nullable ExecutionRecord adopted;

  ExecutionRecorder(
      RunEnvironment context,
      String task,
      long position,
      EffectPermits.@Nullable PermitRequest permit) {
    this.context = context;
    this.task = task;
    this.position = position;
    this.permit = permit;
    services = context.services();
    epoch = context.branch().effects().epoch();
  }

  /** Continues with an existing record. */
  ExecutionRecorder(RunEnvironment context, ExecutionRecord adopted) {
    this(context, adopted.task(), adopted.position(), null);
    this.adopted = adopted;
    if (adopted.permit() != ExecutionRecord.NO_PERMIT) {
      permitHolders.add(adopted.id());
    }
  }

  /** Returns the epoch of the records. */
  Epoch epoch() {
    return epoch;
  }

  /** Returns an execution's record, and takes its permit out of the cache. */
  ExecutionRecord prepare(TaskBoard.Lessee lessee, TaskTimeout timeout) {
    if (adopted != null) {
      return adopted;
    }
    long number = ExecutionRecord.NO_PERMIT;
    if (permit != null) {
      number = permit.uncache();
      permitHolders.add(lessee.execution());
    }
    RunInfo run = context.info();
    return new ExecutionRecord(
        lessee.execution(),
        new Command.RunRef(run.run(), run.slot()),
        run.ownerSlot(),
        context.branch().path(),
        position,
        task,
        lessee.worker(),
        lessee.leaseMs(),
        timeout.startedMs(),
        timeout.deadlineMs(),
        number);
  }

  void propose(ExecutionRecord record) {
    services.propose(
        new Command.RecordExecution(
            services.clock().nowMs(), epoch, services.ownership().self(), record));
  }

  /** Closes this process's permit request, whose permit now belongs to the record. */
  void onRecorded() {
    if (permit != null) {
      permit.release();
    }
  }

  /**
   * Releases the record's permit. If the command is lost, the permit is retained as after a
   * timeout.
   */
  void onResult() {
    permitHolders.forEach(id ->
        services.propose(new Command.EndExecution(services.clock().nowMs(), epoch, id, true)));
  }
}
