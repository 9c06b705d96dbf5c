package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.BranchTransfers;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.ValueReference;
import io.raftoral.workflow.wire.Result;
import java.util.concurrent.TimeUnit;

/**
 * Moves the large input and result of a task's attempt through the payload store. Created on the
 * branch's thread, and then used by the attempt's body.
 */
final class TaskTransfers {
  /** Transfers are deleted after a day, and a task may wait longer than that for a worker. */
  private static final long INPUT_LIFETIME_MS = TimeUnit.HOURS.toMillis(12);

  private static final long RESULT_GRACE_MS = TimeUnit.DAYS.toMillis(30);

  private final RunContext context;
  private final Branch branch;
  private final BranchTransfers transfers;
  private final Envelopes envelopes;
  private final byte[] json;
  private final byte[] uploaded;
  private final long uploadedMs;
  private boolean handlerReturned;

  /** Uploads a large input before the task is offered, so that an outage uses no attempts. */
  TaskTransfers(RunContext context, byte[] json) {
    this.context = context;
    this.json = json;
    branch = context.branch();
    transfers = branch.transfers();
    envelopes = context.services().config().envelopes().forTransfer();
    uploaded = transfers.upload(envelopes, json);
    uploadedMs = context.services().clock().nowMs();
  }

  /** Returns the input, or its reference. */
  byte[] input() {
    return context.services().clock().nowMs() - uploadedMs < INPUT_LIFETIME_MS
        ? uploaded
        : envelopes.offload(json);
  }

  /** Suspends the attempt's timeouts, which would repeat a task that has done its work. */
  void onHandlerReturned(ProgressReporter attempt) {
    handlerReturned = true;
    var _ = branch.effects().beginCommit(attempt, RESULT_GRACE_MS);
  }

  Result result(
      String what,
      ValueReference reference,
      ProgressReporter attempt,
      EngineRuntime.EngineThread self) {
    onHandlerReturned(attempt);
    return new Result.Value(transfers.downloadInEffect(what, reference, self));
  }

  void end(ProgressReporter attempt, boolean accepted) {
    if (handlerReturned) {
      branch.effects().endCommit(attempt, accepted);
    }
  }
}
