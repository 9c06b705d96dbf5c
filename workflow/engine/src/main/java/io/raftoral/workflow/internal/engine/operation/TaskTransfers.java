package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchTransfers;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Result;
import java.util.concurrent.TimeUnit;

/**
 * Exchanges a task's input and result with its worker through the payload store, if they are too
 * large to send directly. Each attempt has one instance, which is created on the workflow branch's
 * thread and then used by {@link RemoteBody}.
 */
final class TaskTransfers {
  /**
   * An input that is older than this is uploaded again. Temporary objects are deleted from the
   * payload store after a day, and a task may wait longer than that for a worker.
   */
  private static final long INPUT_LIFETIME_MS = TimeUnit.HOURS.toMillis(12);

  private static final long RESULT_GRACE_MS = TimeUnit.DAYS.toMillis(30);

  private final RunEnvironment context;
  private final Branch branch;
  private final BranchTransfers transfers;
  private final Envelopes envelopes;
  private final byte[] inputJson;
  private final byte[] inputOrReference;
  private final long uploadedMs;
  private boolean handlerReturned;

  /**
   * Uploads a large input before the task is offered to workers, so that an outage of the payload
   * store does not consume the task's retry attempts.
   */
  TaskTransfers(RunEnvironment context, byte[] inputJson) {
    this.context = context;
    this.inputJson = inputJson;
    branch = context.branch();
    transfers = branch.transfers();
    envelopes = context.services().config().envelopes().forTransfer();
    inputOrReference = transfers.upload(envelopes, inputJson);
    uploadedMs = context.services().clock().nowMs();
  }

  /** Returns the input, or a reference to it if it is in the payload store. */
  byte[] input() {
    return context.services().clock().nowMs() - uploadedMs < INPUT_LIFETIME_MS
        ? inputOrReference
        : envelopes.offload(context.info().workflowId(), inputJson);
  }

  /**
   * Suspends the attempt's timeouts while its result is transferred. The worker's handler has
   * already returned, so a timeout would repeat finished work.
   */
  void onHandlerReturned(ProgressReporter attempt) {
    handlerReturned = true;
    var _ = branch.effects().beginCommit(attempt.running(), RESULT_GRACE_MS);
  }

  Result result(
      String what,
      ValueReference reference,
      ProgressReporter attempt,
      EngineRuntime.EngineThread bodyThread) {
    onHandlerReturned(attempt);
    return new Result.Value(transfers.downloadInEffect(what, reference, bodyThread));
  }

  void end(ProgressReporter attempt, boolean accepted) {
    if (handlerReturned) {
      branch.effects().endCommit(attempt.running(), accepted);
    }
  }
}
