package io.raftoral.workflow.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.engine.limiter.EffectPermits;
import io.raftoral.workflow.engine.owners.EffectStats;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.BranchEffects;
import io.raftoral.workflow.engine.replica.HandoffBarrier;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.WorkflowLog;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.task.TaskBoard;
import io.raftoral.workflow.payload.ArgumentFingerprints;
import io.raftoral.workflow.wire.FormatFeature;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.RunFeature;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Executes an {@link EffectAttempt} on the run's owner: waits for a permit, thread or worker, runs
 * the body or the verifier under the owner lease, and builds the outcome.
 *
 * <p>An at-most-once effect commits an <i>intent</i> before it starts. If an earlier owner left an
 * intent without an outcome, the effect's {@link EffectVerifier} determines what happened.
 */
final class AttemptRunner<T extends @Nullable Object> {
  /** The maximum number of calls to a verifier that keeps failing. */
  static final int MAX_VERIFY_ATTEMPTS = 5;

  static final long VERIFY_RETRY_DELAY_MS = 1_000;

  private static final long MOVE_POLL_MS = 20;

  private static final Logger LOG = QueuedLog.of(AttemptRunner.class);

  private final RunContext context;
  private final EffectOptions<T> options;
  private final RetryRules rules;
  private final EffectAttempt<T> attempt;
  private final Branch branch;

  /** The body of a task, once the attempt has been offered to workers. */
  private volatile @Nullable RemoteBody<T> remote;

  /**
   * Whether the body has started on this node. From then on the permit is released when the body
   * returns.
   */
  private boolean bodyStarted;

  /**
   * Whether the attempt was cancelled, or its total timeout passed, while it waited for its intent,
   * lease or thread.
   */
  private volatile boolean bodySkipped;

  /** The end of the total timeout on the group's clock, extended by the wait for a permit. */
  private volatile long finalDeadlineMs = RunHead.NEVER;

  /**
   * Whether the body's latency is being measured. The first thread that sees the attempt end
   * records it.
   */
  private final AtomicBoolean timerRunning = new AtomicBoolean();

  private volatile long startNanos;

  /** The attempt as the slow-node detector sees it; null unless the body runs on this node. */
  private volatile EffectStats.@Nullable Attempt observed;

  /** The counters that the body updates; null unless it runs on this node. */
  private volatile RunCounts.@Nullable AttemptCounts counts;

  /** The input shown to operators. Set before the body starts. */
  private volatile byte[] recordedInputJson = Outcome.EffectDone.NO_INPUT;

  AttemptRunner(RunContext context, EffectOptions<T> options, EffectAttempt<T> attempt) {
    this.context = context;
    this.options = options;
    rules = new RetryRules(context, options);
    this.attempt = attempt;
    branch = context.branch();
  }

  /** Runs the attempt and returns the outcome to record. */
  Outcome run() {
    if (attempt.number == 1 && options.input() != null) {
      recordedInputJson = options.input().json(context, options.name());
    }
    Outcome adopted = options.task() == null ? null : adopt(options.task());
    if (adopted != null) {
      return adopted;
    }
    if (mayMove() && !awaitMove()) {
      return cancelBeforeStart();
    }
    return options.queueEntry() == null
        ? runWhenThreadIsFree(null, 0)
        : runInQueue(options.queueEntry());
  }

  private boolean mayMove() {
    return attempt.number > 1
        && attempt.number <= 1 + HandoffBarrier.MOVED_RETRIES
        && options.task() == null
        && context.services().capabilities().avoidsSlowNodes();
  }

  /**
   * Delays a retry while its slot is about to move to another node, for at most half of what is
   * left of the total timeout. The move discards this thread.
   *
   * @return false if the branch was cancelled
   */
  private boolean awaitMove() {
    GroupClock clock = context.services().clock();
    BooleanSupplier cancelled = () -> branch.scope().pendingCancel() != null;
    long nowMs = clock.nowMs();
    long untilMs =
        nowMs + Math.min(HandoffBarrier.MAX_RETRY_DELAY_MS, (attempt.deadlineMs - nowMs) / 2);
    // The move is requested when the failure is applied.
    branch.journal().awaitOutputCommit();
    while (context.services().handoffBarrier().holdsRetries(branch.ownerSlot())
        && clock.nowMs() < untilMs
        && !cancelled.getAsBoolean()) {
      attempt.handleSignalsUntil(cancelled, Math.min(untilMs, clock.nowMs() + MOVE_POLL_MS), false);
    }
    return !cancelled.getAsBoolean();
  }

  /**
   * Adopts an execution of this task that a worker is already running, and waits for its result.
   * Such an execution has an {@link ExecutionRecord}, and already has its permit, its intent and
   * its input.
   *
   * @return null if there is none or its worker is lost, so that the attempt continues as after any
   *     failover
   */
  private @Nullable Outcome adopt(RemoteBody.Call call) {
    TaskBoard board = context.services().tasks();
    ExecutionRecord record =
        board.findRecord(context.info().run(), branch.path(), attempt.position);
    if (record == null || !record.task().equals(options.name())) {
      return null;
    }
    branch.journal().awaitOutputCommit();
    TaskBoard.Offer offer = branch.effects().adopt(record);
    if (offer == null) {
      return null;
    }
    TaskTimeout timeout =
        new TaskTimeout(context.services(), options.timeoutMs(), record.deadlineMs());
    try (RemoteBody<T> body = new RemoteBody<>(context, call.type(), offer, record, timeout)) {
      remote = body;
      Execution<T> execution =
          executeBody(
              record.deadlineMs() == RunHead.NEVER
                  ? options.timeoutMs()
                  : Math.max(1, record.deadlineMs() - record.startedMs()),
              null);
      String lost = body.timeoutReason();
      if (lost == null || execution.cancelled()) {
        return conclude(execution);
      }
      recordLatency(LatencyRecorder.EffectEnd.INTERRUPTED);
      remote = null;
      bodyStarted = false;
      return onAdoptedWorkerLost(lost);
    }
  }

  private @Nullable Outcome onAdoptedWorkerLost(String reason) {
    LOG.warn(
        "{} of {} has lost its adopted execution: {}", description(), context.workflowId(), reason);
    // Verifying needs no permit, and the execution record's permit is still retained.
    return options.delivery() == Delivery.AT_MOST_ONCE ? toOutcome(verify()) : null;
  }

  /** Waits for a queue permit, then runs the attempt. */
  private Outcome runInQueue(QueueEntry entry) {
    EffectPermits permits = context.services().permits();
    RunHost host = branch.incarnation().host();
    boolean claimsPosition =
        host.hasRetainedQueuePositions() && !branch.journal().followsOwnOutcome(attempt.position);
    // A run that is slow to replay must not be suspended again: it would miss every permit that
    // wakes it.
    boolean late = claimsPosition && host.ageMs() > EffectPermits.LATE_CLAIM_MS;
    if (!claimsPosition && permits.isLikelyCached(entry)) {
      // A permit request can overlap with this commit, but a cached permit would be held unused
      // during it.
      branch.journal().awaitOutputCommit();
      if (branch.scope().pendingCancel() != null) {
        return cancelBeforeStart();
      }
    }
    EffectPermits.PermitRequest request =
        permits.request(
            entry,
            context.info(),
            options.name(),
            branch.path(),
            attempt.position,
            claimsPosition,
            branch::wakeUp);
    try {
      branch.effects().setAwaitedPermit(request);
      attempt.handleSignalsUntil(
          () -> request.isGranted() || branch.scope().pendingCancel() != null, !late);
      branch.effects().setAwaitedPermit(null);
      return request.isGranted() || branch.scope().pendingCancel() == null
          // Includes the time for which a previous owner may have waited.
          ? runWhenThreadIsFree(request, context.services().clock().nowMs() - attempt.sinceMs)
          : cancelBeforeStart();
    } catch (Incarnation.ThreadDiscarded discarded) {
      if (!bodyStarted) {
        request.detach();
      }
      throw discarded;
    } finally {
      if (!bodyStarted) {
        branch.effects().setAwaitedPermit(null);
        request.release();
      }
    }
  }

  /**
   * Runs the attempt, first waiting for a platform thread if it needs one. Timeouts exclude that
   * wait.
   */
  private Outcome runWhenThreadIsFree(
      EffectPermits.@Nullable PermitRequest request, long waitedMs) {
    extendDeadline(waitedMs);
    if (options.task() != null) {
      return runWhenWorkerIsFree(options.task(), request);
    }
    if (!options.platformThread()) {
      return run(request);
    }
    long requestedMs = context.services().clock().nowMs();
    try (EngineRuntime.PlatformPermit permit =
        context.services().runtime().requestPlatformPermit(branch::wakeUp)) {
      attempt.handleSignalsUntil(
          () -> permit.isGranted() || branch.scope().pendingCancel() != null, false);
      extendDeadline(waitedMs + context.services().clock().nowMs() - requestedMs);
      return branch.scope().pendingCancel() == null ? run(request) : cancelBeforeStart();
    }
  }

  private void extendDeadline(long waitedMs) {
    finalDeadlineMs =
        attempt.deadlineMs == EffectCall.NO_LIMIT ? RunHead.NEVER : attempt.deadlineMs + waitedMs;
  }

  private boolean isPastFinalDeadline() {
    return finalDeadlineMs != RunHead.NEVER
        && context.services().clock().nowMs() >= finalDeadlineMs;
  }

  /**
   * Runs the attempt of a task, first waiting for a worker. Only the total timeout includes that
   * wait.
   */
  private Outcome runWhenWorkerIsFree(
      RemoteBody.Call call, EffectPermits.@Nullable PermitRequest request) {
    if (options.delivery() == Delivery.AT_MOST_ONCE && branch.journal().hasIntent()) {
      // An earlier owner has started the task, so its outcome can only be verified.
      return cancelBeforeStart();
    }
    Result encoded =
        context.encodeResult(
            context.checkedPayloads(),
            "the input of task " + options.name(),
            call.type().inputType(),
            call.input());
    if (!(encoded instanceof Result.Value json)) {
      return toOutcome(
          RetryRules.markNonRetryable((Result.Failure) encoded, "; the task was not run"));
    }
    // The queue has already ordered the attempts that hold its permits.
    long waitingSinceMs = request == null ? attempt.sinceMs : context.services().clock().nowMs();
    TaskTimeout timeout = new TaskTimeout(context.services(), options.timeoutMs(), finalDeadlineMs);
    ExecutionRecorder recorder =
        new ExecutionRecorder(context, options.name(), attempt.position, request);
    try (RemoteBody<T> remoteBody =
        new RemoteBody<>(context, call.type(), json.json(), waitingSinceMs, timeout, recorder)) {
      remote = remoteBody;
      // An evicted run would lose its permit.
      awaitWorker(remoteBody, finalDeadlineMs, request == null);
      if (branch.scope().pendingCancel() != null) {
        return cancelBeforeStart();
      }
      return run(request);
    }
  }

  private void awaitWorker(RemoteBody<T> remoteBody, long deadlineMs, boolean mayEvict) {
    attempt.handleSignalsUntil(
        () -> remoteBody.hasWorker() || branch.scope().pendingCancel() != null,
        deadlineMs,
        mayEvict);
  }

  /**
   * Fails an attempt that timed out before it started. Even an at-most-once effect then needs no
   * verification.
   */
  private Outcome timeOutBeforeStart() {
    boolean mayHaveRun =
        options.delivery() == Delivery.AT_LEAST_ONCE
            && !branch.journal().followsOwnOutcome(attempt.position);
    return toOutcome(
        logTimeout(
            new TimeoutException(
                options.task() == null
                    ? "the total timeout expired before attempt "
                        + attempt.number
                        + (attempt.isFirstExecution()
                            ? " could start"
                            : " could start here; it may have run before a failover")
                    : "the timeout expired while the task waited for a worker. Since release 0.5.0 a total"
                        + " timeout includes that wait: to allow for it, raise withTotalTimeout, and limit each"
                        + " attempt with withTimeout"),
            mayHaveRun));
  }

  /**
   * Returns the outcome of an attempt that was cancelled while waiting. If its intent is recorded,
   * it may have run on another node, so it is verified first; that needs no permit.
   */
  private Outcome cancelBeforeStart() {
    if (!branch.journal().hasIntent()) {
      return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
    }
    branch.journal().awaitOutputCommit();
    return toOutcome(verify());
  }

  /**
   * Runs the attempt on this node.
   *
   * @param permitRequest the permit to release when the body returns; null if none is needed
   */
  private Outcome run(EffectPermits.@Nullable PermitRequest permitRequest) {
    branch.journal().awaitOutputCommit();
    if (branch.turn() != null && branch.scope().pendingCancel() != null) {
      // A branch that took its turn in the meantime may have decided the join, which cancels this
      // branch.
      return cancelBeforeStart();
    }
    if (isPastFinalDeadline() && !branch.journal().hasIntent()) {
      return timeOutBeforeStart();
    }
    if (options.delivery() == Delivery.AT_MOST_ONCE
        && !branch.effects().acquireExecutionRight(options.name())) {
      return toOutcome(verify());
    }
    String unreadable = context.checkedPayloads().unreadable(options.type());
    if (unreadable != null) {
      String message =
          "effect "
              + options.name()
              + " was not run because its return type cannot be deserialized: "
              + unreadable;
      return toOutcome(RetryRules.markNonRetryable(logFailure(new PayloadException(message)), ""));
    }
    try {
      return conclude(executeBody(effectiveTimeoutMs(), permitRequest));
    } finally {
      // Has no effect if the attempt has succeeded or failed.
      report(EffectStats.Attempt::ignore);
    }
  }

  private Execution<T> executeBody(long limitMs, EffectPermits.@Nullable PermitRequest permit) {
    try {
      return execute(
          Objects.requireNonNull(options.body() == null ? remote : options.body()),
          limitMs,
          true,
          permit);
    } catch (Incarnation.ThreadDiscarded discarded) {
      recordLatency(LatencyRecorder.EffectEnd.INTERRUPTED);
      throw discarded;
    }
  }

  /** Returns the outcome of an attempt whose body has ended. */
  private Outcome conclude(Execution<T> execution) {
    RemoteBody<T> task = remote;
    if (task != null
        && execution.timedOut()
        && !execution.cancelled()
        && task.withdrawUnstarted()) {
      recordLatency(LatencyRecorder.EffectEnd.TIMED_OUT);
      return timeOutBeforeStart();
    }
    if (task != null
        && !execution.timedOut()
        && !(execution.cancelled() && execution.thrown() != null)) {
      task.markResultUsed();
    }
    if (execution.cancelled()
        && execution.thrown() != null
        && (bodySkipped || options.delivery() == Delivery.AT_LEAST_ONCE)) {
      recordLatency(LatencyRecorder.EffectEnd.CANCELLED);
      if (!bodySkipped && (task == null || !task.withdrawUnstarted())) {
        // The journal would otherwise not show that the body ran, which a restart must know.
        branch.journal().noteEffectInFlight();
      }
      return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
    }
    if (bodySkipped) {
      recordLatency(LatencyRecorder.EffectEnd.TIMED_OUT);
      return timeOutBeforeStart();
    }
    Result result = toResult(execution);
    recordLatency(classifyEnd(result, execution.timedOut()));
    if (execution.thrown() == null) {
      report(EffectStats.Attempt::succeeded);
    } else if (!execution.cancelled() && !rules.isRejection(result)) {
      report(EffectStats.Attempt::failed);
    }
    return toOutcome(result instanceof Result.Unknown ? verify() : result);
  }

  private Result toResult(Execution<T> execution) {
    Throwable thrown = execution.thrown();
    if (thrown != null) {
      return rules.classifyFailure(
          execution.timedOut() ? logTimeout(thrown, true) : logFailure(thrown),
          execution.timedOut() || execution.cancelled(),
          RetryRules.isInterruptOrTimeout(thrown));
    }
    RemoteBody<T> remoteBody = remote;
    Result verified = remoteBody == null ? null : remoteBody.verifiedResult();
    if (verified != null) {
      attempt.codec.setVerified(verified, execution.value());
      return verified;
    }
    Result result = encodeResult("what effect " + options.name() + " returned", execution.value());
    return remoteBody == null ? result : remoteBody.withUnknownProperties(result);
  }

  private static LatencyRecorder.EffectEnd classifyEnd(Result result, boolean timedOut) {
    return switch (result) {
      case Result.Value _ -> LatencyRecorder.EffectEnd.COMPLETED;
      case Result.Failure _ ->
          timedOut ? LatencyRecorder.EffectEnd.TIMED_OUT : LatencyRecorder.EffectEnd.FAILED;
      case Result.Unknown _ -> LatencyRecorder.EffectEnd.UNKNOWN;
    };
  }

  /** Logs an exception and converts it to the form that the journal stores. */
  private Result.Failure logFailure(Throwable thrown) {
    try (WorkflowLog.MdcScope _ =
        WorkflowLog.MdcScope.open(context.info(), options.name(), attempt.number)) {
      return context.logFailure(description(), thrown);
    }
  }

  /**
   * Like {@link #logFailure}. Under a total timeout, the last other error becomes the cause. It is
   * only suppressed if an attempt may have run since, because code may conclude from a cause such
   * as a refused connection that nothing has happened.
   */
  private Result.Failure logTimeout(Throwable thrown, boolean mayHaveRun) {
    Result.Failure timeout = logFailure(thrown);
    Result.Failure previous = attempt.previousFailure;
    if (previous == null || attempt.deadlineMs == EffectCall.NO_LIMIT) {
      return timeout;
    }
    boolean timedOutBefore = previous.type().equals(timeout.type());
    Result.Failure cause = timedOutBefore ? previous.origin().cause() : previous;
    List<Result.Failure> suppressed = timedOutBefore ? previous.origin().suppressed() : List.of();
    Result.Origin origin =
        mayHaveRun && cause != null
            ? new Result.Origin(timeout.origin().lines(), null, List.of(cause))
            : new Result.Origin(timeout.origin().lines(), cause, suppressed);
    return new Result.Failure(timeout.type(), timeout.message(), timeout.supertypes(), origin)
        .keptIn(context.info().format());
  }

  private void startTimer() {
    startNanos = context.services().runtime().nanoTime();
    timerRunning.set(true);
    if (options.task() == null) {
      observed =
          context
              .services()
              .ownership()
              .effectStats()
              .begin(
                  context.workflowType() + "." + options.name(),
                  context.info().run(),
                  attempt.number == 1);
    }
  }

  private void report(Consumer<EffectStats.Attempt> end) {
    EffectStats.Attempt local = observed;
    if (local != null) {
      end.accept(local);
    }
  }

  private void recordLatency(LatencyRecorder.EffectEnd endKind) {
    if (timerRunning.compareAndSet(true, false)) {
      long durationNanos = context.services().runtime().nanoTime() - startNanos;
      context
          .services()
          .latencies()
          .effectEnded(context.workflowType(), options.name(), endKind, durationNanos);
    }
  }

  /**
   * Returns the outcome to record after a timeout while the body still occupies the branch's
   * thread.
   */
  private Outcome recordTimeout(Throwable timeoutException) {
    recordLatency(LatencyRecorder.EffectEnd.TIMED_OUT);
    report(EffectStats.Attempt::failed);
    return toOutcome(logTimeout(timeoutException, true));
  }

  private String description() {
    return "attempt " + attempt.number + " of effect " + options.name();
  }

  Outcome toOutcome(Result result) {
    ArgumentFingerprints fingerprints = attempt.number == 1 ? options.argumentFingerprints() : null;
    RunCounts.AttemptCounts localCounts = counts;
    Map<String, Long> counterValues =
        localCounts == null
                || !FormatFeature.RUN_COUNTERS.isIn(context.services().capabilities().format())
            ? Map.of()
            : localCounts.own();
    FailureHandling handling =
        result instanceof Result.Failure failure
                && FormatFeature.RETRY_DECISIONS.isIn(context.services().capabilities().format())
            ? rules.applyRetryPolicy(attempt, failure, rules.canRebuild(failure))
            : null;
    RemoteBody<T> task = remote;
    return new Outcome.EffectDone(
        options.name(),
        attempt.number,
        result,
        fingerprints == null ? ArgumentFingerprints.UNKNOWN : fingerprints.prints(),
        recordedInputJson,
        counterValues,
        handling,
        task == null
                || !FormatFeature.EXECUTION_RECORDS.isIn(context.services().capabilities().format())
            ? ""
            : task.worker());
  }

  /**
   * Encodes a value for the journal. If that fails, returns a failure stating that the effect has
   * happened.
   */
  private Result encodeResult(String what, @Nullable T value) {
    Result result = attempt.codec.encode(what, value);
    String loss = context.has(RunFeature.UNRECORDED_STATE_BLOCKS) ? findLoss(value, result) : null;
    if (loss != null) {
      attempt.reportUnrecordedState(
          RunWarning.CODE, what + " does not survive a JSON round trip: " + loss);
    }
    return result instanceof Result.Failure lost
        ? RetryRules.markNonRetryable(lost, "; the effect was carried out, and is not run again")
        : result;
  }

  /** Returns why a result is not the value that the body returned, except for a size limit. */
  private @Nullable String findLoss(@Nullable T value, Result result) {
    if (result instanceof Result.Failure failure
        && !failure.type().equals(LimitExceededException.class.getName())) {
      // The message may quote the value, and warnings are not encrypted.
      return context.services().config().envelopes().areSecret()
          ? "the run's history has the reason"
          : failure.message();
    }
    return result instanceof Result.Value encoded
        ? context.payloads().findLoss(options.type(), value, encoded.json())
        : null;
  }

  /** How the execution of a body or verifier ended. */
  private record Execution<R>(
      @Nullable R value, @Nullable Throwable thrown, boolean timedOut, boolean cancelled) {}

  /**
   * Runs the body or the verifier under the lease.
   *
   * @param cancellable true for the body, false for the verifier
   * @param request the queue permit; null if none is needed
   */
  private <R> Execution<R> execute(
      EffectBody<? extends @Nullable R> what,
      long limitMs,
      boolean cancellable,
      EffectPermits.@Nullable PermitRequest request) {
    Epoch epoch = branch.effects().epoch();
    BranchEffects.RunningEffect running =
        new BranchEffects.RunningEffect(
            description(), cancellable, limitMs, options.cancellationWaitMs(), request);
    ProgressReporter progress =
        new ProgressReporter(context, branch, running, epoch, attempt.firstPosition);
    Supplier<TimeoutException> timeoutException =
        () -> new TimeoutException(timeoutReason(progress, limitMs));
    boolean repeatable = options.delivery() == Delivery.AT_LEAST_ONCE;
    if (what instanceof RemoteBody<?> task && options.finishOnCancel()) {
      task.finishOnCancel(running);
    }
    branch
        .effects()
        .begin(running, repeatable ? () -> recordTimeout(timeoutException.get()) : null);
    bodyStarted |= cancellable;
    RunCounts.AttemptCounts attemptCounts = context.counts().new AttemptCounts();
    if (cancellable) {
      counts = attemptCounts;
    }
    String key = attempt.key();
    EffectContext effect =
        new EffectContext(
            context.workflowId(),
            options.name(),
            attempt.number,
            key,
            attempt.firstPosition == attempt.position && !attempt.inheritsKey()
                ? key
                : attempt.operationKey(),
            running.token(),
            context.services().config().node(),
            progress,
            context.workflowType(),
            context.headers(),
            attempt.number > 1 || !attempt.isFirstExecution(),
            attemptCounts);
    if (cancellable) {
      startTimer();
    }
    EngineRuntime runtime = context.services().runtime();
    EngineRuntime.EffectRun effectRun =
        new EngineRuntime.EffectRun(
            options.name(), context.info().run(), branch.path().label(), attempt.position);
    AtomicReference<@Nullable R> value = new AtomicReference<>();
    AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
    Runnable work =
        () -> {
          EngineRuntime.@Nullable Cancellable timeoutTimer =
              startTimeout(what, limitMs, () -> branch.effects().onTimeout(running));
          progress.watchHeartbeat(
              options.heartbeatTimeoutMs(), () -> branch.effects().onTimeout(running));
          if (cancellable) {
            runtime.onEffectBoundary(effectRun, false);
          }
          runtime.runApplicationCode(
              () -> {
                try (WorkflowLog.MdcScope _ =
                    WorkflowLog.MdcScope.open(context.info(), options.name(), attempt.number)) {
                  if (cancellable && remote == null) {
                    admitBody(running);
                  }
                  value.set(
                      ScopedValue.where(Current.EFFECT, effect)
                          .call(() -> invoke(effect, what, cancellable)));
                } catch (Throwable any) {
                  thrown.set(any);
                }
              });
          if (cancellable) {
            runtime.onEffectBoundary(effectRun, true);
          }
          if (timeoutTimer != null) {
            timeoutTimer.cancel();
          }
          progress.end();
          branch.effects().onBodyReturned(running, thrown.get() != null);
        };
    boolean platform = options.platformThread() && cancellable;
    if (platform
        || !attempt.signals.isEmpty()
        || !branch.path().equals(BranchPath.MAIN)
        || !cancellable) {
      // A stuck body on the branch's thread forces a rebuild of the run. That must not affect
      // other branches or
      // restart a verifier.
      runOnSeparateThread(running, platform, work);
    } else {
      work.run();
    }
    branch.effects().end();
    // Reporting a timeout for a transaction that has committed would hide its rows from the
    // workflow.
    if (running.timedOut() && !(running.committedInTime() && thrown.get() == null)) {
      return new Execution<>(
          running.isAbandoned() ? null : value.get(),
          timeoutException.get(),
          true,
          running.cancelled());
    }
    return running.isAbandoned()
        ? new Execution<>(
            null, new InterruptedException("it was cancelled, and did not end"), false, true)
        : new Execution<>(value.get(), thrown.get(), false, running.cancelled());
  }

  /** Throws if a local body may no longer start. */
  private void admitBody(BranchEffects.RunningEffect running) throws InterruptedException {
    if (options.finishOnCancel()) {
      branch.effects().setFinishing(running, true);
    }
    if (running.cancelled() || isPastFinalDeadline()) {
      bodySkipped = true;
      throw new InterruptedException("it was stopped while it waited to start");
    }
  }

  private EngineRuntime.@Nullable Cancellable startTimeout(
      EffectBody<?> body, long limitMs, Runnable onTimeout) {
    if (body instanceof RemoteBody<?> task) {
      return task.startTimeout(onTimeout);
    }
    return limitMs == EffectCall.NO_LIMIT
        ? null
        : context.services().runtime().schedule(limitMs, onTimeout);
  }

  private String timeoutReason(ProgressReporter progress, long limitMs) {
    RemoteBody<T> remoteBody = remote;
    String lost = remoteBody == null ? null : remoteBody.timeoutReason();
    return lost != null
        ? lost
        : progress.heartbeatTimedOut()
            ? "no progress"
            : "no outcome within " + Duration.ofMillis(limitMs);
  }

  private <R extends @Nullable Object> R invoke(
      EffectContext effect, EffectBody<R> what, boolean isBody) throws Exception {
    boolean started = what instanceof RemoteBody<?> task && task.isAdopted();
    return isBody
        ? Interception.runEffect(context.services(), effect, () -> what.run(effect), !started)
        : what.run(effect);
  }

  /** Runs {@code work} on a separate thread while this thread handles signals and updates. */
  private void runOnSeparateThread(
      BranchEffects.RunningEffect running, boolean platform, Runnable work) {
    InheritedVariables inherited = attempt.variables();
    branch
        .effects()
        .runOnSeparateThread(
            running,
            context.workflowId() + "/" + options.name(),
            platform,
            () -> inherited.run(work));
    attempt.handleSignalsUntil(running::isFinished, false);
  }

  /** Returns the timeout of an attempt that starts now. */
  private long effectiveTimeoutMs() {
    long remainingMs =
        attempt.deadlineMs == EffectCall.NO_LIMIT
            ? EffectCall.NO_LIMIT
            : Math.max(1, finalDeadlineMs - context.services().clock().nowMs());
    return Math.min(options.timeoutMs(), remainingMs);
  }

  /**
   * Asks the verifier for the result of an attempt whose outcome was lost. The effect can run again
   * only if the verifier rules the attempt out. It is not enough that the called service has no
   * record of the attempt, because a request may still be in flight.
   */
  private Result verify() {
    EffectVerifier<T> effectVerifier = options.verifier();
    if (effectVerifier == null) {
      return Result.UNKNOWN;
    }
    for (int verifyAttempt = 1; ; verifyAttempt++) {
      // Not cancellable: a cancelled run needs to know what to compensate.
      Execution<Verified<T>> execution =
          execute(effectVerifier::verify, options.timeoutMs(), false, null);
      Throwable thrown = execution.thrown();
      Verified<T> verification = execution.value();
      if (verification != null) {
        return switch (verification) {
          case Verified.Happened<T> happened ->
              encodeResult(
                  "what the verification of effect " + options.name() + " returned",
                  happened.value());
          case Verified.RuledOut<T> _ ->
              new Result.Failure(
                  RetryRules.RULED_OUT,
                  "it was begun, did not happen, and cannot happen any more",
                  List.of());
          case Verified.Unknown<T> _ -> Result.UNKNOWN;
        };
      }
      LOG.warn(
          "effect {} of {} cannot be verified (attempt {})",
          options.name(),
          context.workflowId(),
          verifyAttempt,
          thrown == null ? null : context.services().redact(thrown));
      if (verifyAttempt == MAX_VERIFY_ATTEMPTS) {
        return Result.UNKNOWN;
      }
      branch.pause(VERIFY_RETRY_DELAY_MS);
    }
  }
}
