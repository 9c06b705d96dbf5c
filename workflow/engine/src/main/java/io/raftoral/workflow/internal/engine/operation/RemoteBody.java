package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchEffects;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.UnknownProperties;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.GatewayFailures;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The body of one attempt of a task: it hands the input to a worker, and waits for the result.
 * Everything else about the attempt, such as its intent, timeouts and retries, is the same as for a
 * local side effect.
 */
final class RemoteBody<T extends @Nullable Object> implements EffectBody<T>, AutoCloseable {
  private static final long CODEC_RETRY_MS = 250;

  /** A task with its input. */
  record Call(TaskType<?, ?> type, @Nullable Object input) {}

  /**
   * A result that does not fit its type. The work is done, so a failure would make the workflow
   * compensate for it or repeat it. The JSON is recorded instead, and blocks the run.
   */
  record Mismatch(Result.Value result, String reason) {}

  /**
   * Carries a worker's failure to the attempt, which records it unchanged (rule <b>Same
   * failures</b>).
   */
  static final class WorkerFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient Result.Failure failure;

    WorkerFailure(Result.Failure failure) {
      super(failure.text());
      this.failure = failure;
    }

    Result.Failure failure() {
      return failure;
    }
  }

  private final RunEnvironment context;
  private final Branch branch;
  private final TaskType<?, ?> type;
  private final Envelopes envelopes;
  private final byte[] input;
  private final TaskBoard.Offer offer;
  private final TaskTransfers transfers;
  private final TaskTimeout timeout;
  private final ExecutionRecorder recorder;

  /** Whether a worker already has the input, from an earlier owner or incarnation. */
  private final boolean adopted;

  private volatile boolean finishesOnCancel;

  /**
   * Why the worker's result will never come; null unless the attempt has timed out for that reason.
   */
  private volatile @Nullable String workerLossReason;

  /** The JSON of the value that the worker returned; null until it has been accepted. */
  private volatile byte @Nullable [] resultJson;

  /** The result if this build encodes its value to the same bytes; otherwise null. */
  private volatile Result.@Nullable Value canonicalResult;

  private volatile @Nullable Mismatch mismatch;

  /**
   * Offers the attempt to workers. The input counts towards the run's memory until {@link #close}.
   *
   * @param input the input as plain JSON
   * @param sinceMs since when the attempt has waited, on the group's clock
   */
  RemoteBody(
      RunEnvironment context,
      TaskType<?, ?> type,
      byte[] input,
      long sinceMs,
      TaskTimeout timeout,
      ExecutionRecorder recorder) {
    this.context = context;
    this.type = type;
    this.input = input;
    this.timeout = timeout;
    this.recorder = recorder;
    adopted = false;
    branch = context.branch();
    envelopes = context.services().config().envelopes();
    branch.incarnation().chargeJsonBytes(input.length);
    transfers = new TaskTransfers(context, input);
    offer =
        context
            .services()
            .tasks()
            .offer(type.name(), context.workflowId(), sinceMs, branch::wakeUp);
    branch.effects().setAwaitedWorker(offer);
  }

  /** Waits for an execution that the board has {@linkplain TaskBoard#adopt adopted}. */
  RemoteBody(
      RunEnvironment context,
      TaskType<?, ?> type,
      TaskBoard.Offer offer,
      ExecutionRecord record,
      TaskTimeout timeout) {
    this.context = context;
    this.type = type;
    this.offer = offer;
    input = new byte[0];
    branch = context.branch();
    envelopes = context.services().config().envelopes();
    this.timeout = timeout;
    recorder = new ExecutionRecorder(context, record);
    transfers = new TaskTransfers(context, input);
    adopted = true;
  }

  /** Exempts the attempt from cancellation whenever a worker has it. Called before it begins. */
  void finishOnCancel(BranchEffects.RunningEffect running) {
    finishesOnCancel = true;
    setFinishing(running, adopted);
  }

  private void setFinishing(BranchEffects.RunningEffect running, boolean hasWorker) {
    if (finishesOnCancel) {
      branch.effects().setFinishing(running, hasWorker);
    }
  }

  boolean isAdopted() {
    return adopted;
  }

  /**
   * Starts the attempt's timeout. An adopted task does not time out if its worker has already
   * returned the result, which may happen long before the run has finished replaying.
   */
  EngineRuntime.Cancellable startTimeout(Runnable onTimeout) {
    return timeout.start(() -> {
      if (!adopted || !offer.hasReturned()) {
        onTimeout.run();
      }
    });
  }

  /** Withdraws the offer, and returns whether it is certain that no worker has started the task. */
  boolean withdrawUnstarted() {
    withdraw();
    return !offer.mayHaveStarted();
  }

  private void withdraw() {
    offer.withdraw(!branch.incarnation().isAlive());
  }

  /** See {@link TaskBoard.Offer#markResultUsed}. */
  void markResultUsed() {
    offer.markResultUsed();
  }

  /** Returns the result if it can be recorded as it is. An interceptor may change its value. */
  Result.@Nullable Value verifiedResult() {
    return context.services().config().interceptors().isEmpty() ? canonicalResult : null;
  }

  @Nullable Mismatch mismatch() {
    return mismatch;
  }

  /** Returns whether a worker wants the task. */
  boolean hasWorker() {
    return offer.isReserved();
  }

  /** Returns the name of the worker that has executed the attempt; empty if none has. */
  String worker() {
    return offer.worker();
  }

  /** Returns the reason for a timeout that the loss of the worker has caused, or null. */
  @Nullable String timeoutReason() {
    return workerLossReason;
  }

  /**
   * Adds the properties that only the worker knows to this build's encoding of its result, because
   * a later build may need them. They are dropped if they would exceed the payload limit.
   */
  Result withUnknownProperties(Result encoded) {
    byte[] original = resultJson;
    if (original == null
        || !(encoded instanceof Result.Value value)
        || Arrays.equals(original, value.json())) {
      return encoded;
    }
    // Merging would add the new name of a renamed property as null, and so hide the rename.
    boolean renamed = TaskResults.isRenamed(context, type, original);
    byte[] merged =
        renamed
            ? original
            : UnknownProperties.carryOver(
                context.payloads(), type.resultType(), original, value.json());
    return merged.length > maxPayloadBytes() || Arrays.equals(merged, value.json())
        ? encoded
        : new Result.Value(merged);
  }

  @Override
  public void close() {
    branch.effects().setAwaitedWorker(null);
    withdraw();
    branch.incarnation().chargeJsonBytes(-input.length);
  }

  @Override
  public T run(EffectContext effect) throws WorkerFailure, InterruptedException {
    ProgressReporter progress = (ProgressReporter) effect.progress();
    branch.effects().setAwaitedWorker(null);
    try {
      EngineRuntime.EngineThread bodyThread = branch.effects().bodyThread(progress.running());
      if (bodyThread == null) {
        throw interrupted();
      }
      if (adopted) {
        offer.resume(bodyThread::wake);
      } else {
        start(
            withCodec(progress, bodyThread, () -> prepare(effect, progress)), progress, bodyThread);
      }
      TaskReport report = awaitReport(progress);
      Result result =
          withCodecOrMalformed(progress, bodyThread, Objects.requireNonNull(report.result()));
      // After an interrupt or a lost reply, the called service may still be busy.
      if (result instanceof Result.Failure failure
          && !branch.effects().isStopping()
          && !new FailureFacts(failure, RetryPolicy.NONE).mayStillRun()) {
        recorder.onResult();
      }
      return accept(report, effect, result);
    } finally {
      transfers.end(progress, resultJson != null);

      withdraw();
    }
  }

  private void start(
      TaskExecution execution, ProgressReporter progress, EngineRuntime.EngineThread bodyThread)
      throws InterruptedException {
    if (timeout.isPastFinalDeadline() || branch.effects().isStopping()) {
      timeOut(progress);
      throw interrupted();
    }
    setFinishing(progress.running(), true);
    if (progress.running().cancelled()) {
      throw interrupted();
    }
    offer.start(
        execution,
        context.info().ownerSlot(),
        type.isAdoptable() ? recorder.epoch() : Epoch.NONE,
        bodyThread::wake);
  }

  /** Rule <b>Sealed</b>: the input and the progress leave the node only through the value codec. */
  private TaskExecution prepare(EffectContext effect, ProgressReporter progress) {
    byte[] sealedInput = sealInput();
    byte[] savedProgress = effect.mayHaveBegun() ? progress.lastJson() : null;
    byte[] sealedProgress = savedProgress == null ? new byte[0] : envelopes.seal(savedProgress);
    // Both may be as large as a payload. Progress is allowed to be lost.
    boolean fits = sealedInput.length + sealedProgress.length <= TaskProtocol.MAX_BATCH_BYTES;
    return new TaskExecution(
        "",
        sealedInput,
        fits ? sealedProgress : new byte[0],
        effect,
        effect.attemptKey(),
        effect.counts().sums(),
        context.services().config().limits().maxPayloadBytes());
  }

  private byte[] sealInput() {
    return envelopes.seal(transfers.input());
  }

  private int maxPayloadBytes() {
    return context.services().maxValueBytes(context.info());
  }

  private TaskReport awaitReport(ProgressReporter progress) throws InterruptedException {
    boolean declined = false;
    while (true) {
      boolean stopping = branch.effects().isStopping();
      if (stopping && !offer.requestStop()) {
        throw interrupted();
      }
      TaskBoard.News news = offer.takeNews();
      if (news.declined() != declined) {
        declined = news.declined();
        timeout.setPaused(declined);
        setFinishing(progress.running(), !declined);
        progress.setHeartbeatPaused(declined);
      }
      if (news.toRecord() != null) {
        ExecutionRecord record = recorder.prepare(news.toRecord(), timeout);
        offer.markProposed(record);

        // The next incarnation may have looked for the record already.
        if (branch.incarnation().isAlive()) {
          recorder.propose(record);
        }
      } else if (news.recorded()) {
        recorder.onRecorded();
      }
      if (Arrays.equals(news.progress(), TaskProtocol.uploadingResult())) {
        transfers.onHandlerReturned(progress);
      } else if (news.progress() != null) {
        progress.reportSealed(news.progress());
      }
      if (news.report() != null) {
        if (news.report().result() instanceof Result.Value) {
          recorder.onResult();
        }
        return news.report();
      }
      if (news.lost() != null) {
        workerLossReason = news.lost();
        timeOut(progress);
        throw interrupted();
      }
      park(progress);
    }
  }

  /**
   * Rule <b>Silence is a timeout</b>: the worker's call may still be in flight, so the queue permit
   * is retained, and the outcome of an at-most-once task is unknown.
   */
  private void timeOut(ProgressReporter progress) {
    branch.effects().onTimeout(progress.running());
  }

  /** Parks the body. The runtime consumes interrupts, so the attempt's state is checked instead. */
  private void park(ProgressReporter progress) throws InterruptedException {
    if (branch.effects().bodyThread(progress.running()) == null
        && !branch.effects().isCommitting(progress.running())) {
      throw interrupted();
    }
    context.services().runtime().park();
  }

  private InterruptedException interrupted() {
    return new InterruptedException(type + " was interrupted while it waited for its worker");
  }

  /**
   * Retries while the codec is failing, so that an outage of a key service neither consumes the
   * task's retry attempts nor loses results.
   */
  private <R> R withCodec(
      ProgressReporter progress, EngineRuntime.EngineThread bodyThread, Supplier<R> call)
      throws InterruptedException {
    while (true) {
      try {
        return call.get();
      } catch (PayloadException failed) {
        if (!Envelopes.isCodecOutage(failed) && !Envelopes.isEncryptionFailure(failed)) {
          throw failed;
        }
        EngineRuntime.Cancellable retryTimer =
            context.services().runtime().schedule(CODEC_RETRY_MS, bodyThread::wake);
        park(progress);
        retryTimer.cancel();
      }
    }
  }

  private Result withCodecOrMalformed(
      ProgressReporter progress, EngineRuntime.EngineThread bodyThread, Result sealed)
      throws WorkerFailure, InterruptedException {
    try {
      ValueReference reference =
          sealed instanceof Result.Value value ? ValueReference.of(value.json()) : null;
      if (reference != null && envelopes.offloads() && reference.jsonBytes() > maxPayloadBytes()) {
        throw reject(
            Tasks.Verdict.TOO_LARGE,
            TaskProtocol.oversized(type.toString(), reference.jsonBytes(), maxPayloadBytes()));
      }
      return reference != null
          ? transfers.result("the result of " + type, reference, progress, bodyThread)
          : withCodec(
              progress,
              bodyThread,
              () -> SealedResults.open(envelopes, "the result of " + type, sealed));
    } catch (PayloadException unreadable) {
      throw malformed(unreadable);
    }
  }

  /** Validates a worker's result, and returns its value or throws its failure. */
  @SuppressWarnings({
    "unchecked",
    "NullAway"
  }) // The value is decoded as T, and is null only if T allows that.
  private T accept(TaskReport report, EffectContext effect, Result result) throws WorkerFailure {
    if (result instanceof Result.Value value && value.json().length > maxPayloadBytes()) {
      throw reject(
          Tasks.Verdict.TOO_LARGE,
          TaskProtocol.oversized(type.toString(), value.json().length, maxPayloadBytes()));
    }
    try {
      report.counts().forEach(effect.counts()::add);
      if (result instanceof Result.Value value) {
        return (T) read(value);
      }
      checkFailure((Result.Failure) result);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (RuntimeException | Error invalid) {
      throw malformed(invalid);
    }
    throw new WorkerFailure(GatewayFailures.unwrap((Result.Failure) result));
  }

  /** Decodes a worker's value. Returns null if it is a {@link Mismatch}. */
  private @Nullable Object read(Result.Value value) {
    String what = "the result of " + type;
    Object decoded = null;
    try {
      decoded = context.decoder().decode(what, type.resultType(), value.json());
      TaskResults.check(context, type, input, value.json());
      boolean canonical =
          context.encodeResult(
                      "what effect " + type.name() + " returned", type.resultType(), decoded)
                  instanceof Result.Value again
              && Arrays.equals(again.json(), value.json());
      canonicalResult = canonical ? value : null;
    } catch (PayloadException unfit) {
      // Only plain JSON may be recorded.
      var _ = Payloads.ofRequests().decode(what, Object.class, value.json());
      // The message may quote the value, and neither warnings nor responses are sealed.
      String reason =
          envelopes.areSecret()
              ? what + " does not fit " + type.resultType().getTypeName()
              : Texts.cut(String.valueOf(unfit.getMessage()), Result.Failure.MAX_MESSAGE);
      mismatch = new Mismatch(value, reason);
      offer.rejectResult(
          new Tasks.Receipt(
              Tasks.Verdict.MALFORMED, reason + ". The result is recorded, and blocks its run"));
    }
    resultJson = value.json();
    return mismatch == null ? decoded : null;
  }

  /**
   * Rejects a failure that would not fit into the journal, or that every replica's retry loop would
   * fail to read.
   */
  private void checkFailure(Result.Failure failure) {
    int bytes = failure.encodeFailure().getSerializedSize();
    if (bytes > TaskProtocol.MAX_FAILURE_BYTES) {
      throw new PayloadException(
          "the failure of "
              + type
              + " has "
              + bytes
              + " bytes, and may have "
              + TaskProtocol.MAX_FAILURE_BYTES);
    }
    if (failure.type().isEmpty()) {
      throw new PayloadException("the failure of " + type + " has no type");
    }
    if (failure.type().equals(RetryLaterException.class.getName())
        && !failure.origin().fields().getOrDefault("delayMs", "0").matches("\\d{1,18}")) {
      throw new PayloadException(
          "the failure of " + type + " has a retry delay that is not a number of milliseconds");
    }
  }

  private WorkerFailure malformed(Throwable cause) {
    return reject(Tasks.Verdict.MALFORMED, TaskProtocol.unrecordable(Result.Failure.of(cause)));
  }

  private WorkerFailure reject(Tasks.Verdict verdict, Result.Failure failure) {
    // A decoding error may quote the value, and responses are not sealed.
    boolean mayRevealValue = verdict == Tasks.Verdict.MALFORMED && envelopes.areSecret();
    String message =
        mayRevealValue
            ? "the result of " + type + " cannot be read: see the workflow's description"
            : failure.message();
    offer.rejectResult(new Tasks.Receipt(verdict, message));
    return new WorkerFailure(failure);
  }
}
