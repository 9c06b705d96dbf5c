package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto.Doubt;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.operation.AttemptFacts.Body;
import io.raftoral.workflow.internal.engine.operation.AttemptFacts.Verdict;
import io.raftoral.workflow.internal.engine.owners.EffectStats;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.Cause;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.WorkflowLog;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs an {@linkplain AttemptRunner admitted} attempt, and builds the outcome that {@link
 * AttemptFacts} selects. If that is unknown, the effect's {@link EffectVerifier} determines what
 * happened.
 */
final class AttemptOutcomes<T extends @Nullable Object> {
  /** The maximum number of calls to a verifier that keeps failing. */
  static final int MAX_VERIFY_ATTEMPTS = 5;

  static final long VERIFY_RETRY_DELAY_MS = 1_000;

  private static final Logger LOG = QueuedLog.of(AttemptRunner.class);

  private final RunContext context;
  private final EffectOptions<T> options;
  private final RetryRules rules;
  private final EffectAttempt<T> attempt;
  private final Branch branch;

  /** The latest execution of the body; null if there is none. */
  private volatile @Nullable BodyExecution<T> body;

  /** The body of that execution, if it is a task. */
  private volatile @Nullable RemoteBody<T> remote;

  /** When the latest execution began; {@link RunHead#NEVER} if there is none. */
  private volatile long sentMs = RunHead.NEVER;

  /** The input shown to operators. Set before the body starts. */
  private volatile byte[] recordedInputJson = Outcome.EffectDone.NO_INPUT;

  AttemptOutcomes(RunContext context, EffectOptions<T> options, EffectAttempt<T> attempt) {
    this.context = context;
    this.options = options;
    rules = new RetryRules(context, options);
    this.attempt = attempt;
    branch = context.branch();
  }

  void recordInput() {
    if (attempt.number == 1 && options.input() != null) {
      recordedInputJson = options.input().json(context, options.name());
    }
  }

  @Nullable BodyExecution<T> body() {
    return body;
  }

  /** Runs the body, and returns the outcome to record. */
  Outcome run(EffectBody<T> code, EffectPermits.@Nullable PermitRequest permit) {
    String unreadable = context.checkedPayloads().unreadable(options.type());
    if (unreadable != null) {
      String message =
          "effect "
              + options.name()
              + " was not run because its return type cannot be deserialized: "
              + unreadable;
      return toOutcome(
          RetryRules.markNonRetryable(markNoEffect(logFailure(new PayloadException(message))), ""));
    }
    attempt.warnIfKeyMayBeForgotten();
    // A worker does not report whether it has read the key.
    if (options.task() != null && attempt.isKeyExpired()) {
      return holdForExpiredKey();
    }
    try {
      BodyExecution<T> execution = execute(code, attempt.effectiveTimeoutMs(), permit);
      return execution.hasFailedForItsKey() ? holdForExpiredKey() : conclude(execution);
    } finally {
      if (body != null) {
        // Has no effect if the attempt has succeeded or failed.
        body.report(EffectStats.Attempt::ignore);
      }
    }
  }

  private Outcome holdForExpiredKey() {
    return toOutcome(
        new Result.Failure(
            RetryRules.KEY_EXPIRED,
            "a request without an answer is over 24 hours old, so its service may have forgotten the key."
                + " Check the outcome there, and then complete the step, fail it, or confirm a retry",
            List.of(RetryRules.NO_EFFECT)));
  }

  BodyExecution<T> execute(
      EffectBody<T> code, long limitMs, EffectPermits.@Nullable PermitRequest permit) {
    RemoteBody<T> task = code instanceof RemoteBody<T> remoteBody ? remoteBody : null;
    BodyExecution<T> execution =
        task == null
            ? new BodyExecution.Local<>(context, options, attempt, code, limitMs, permit)
            : new BodyExecution.Remote<>(context, options, attempt, task, limitMs, permit);
    body = execution;
    remote = task;
    sentMs = context.services().clock().nowMs();
    if (task == null && attempt.isKeyExpired()) {
      execution.expireKey();
    }
    try {
      execution.run(
          options.delivery() == Delivery.AT_LEAST_ONCE ? () -> concludeStuck(execution) : null);
      return execution;
    } catch (Incarnation.ThreadDiscarded discarded) {
      execution.recordLatency(LatencyRecorder.EffectEnd.INTERRUPTED);
      throw discarded;
    }
  }

  /** Drops an adopted execution that will have no result. */
  void onWorkerLost(BodyExecution<T> execution) {
    execution.recordLatency(LatencyRecorder.EffectEnd.INTERRUPTED);
    remote = null;
  }

  /** Returns the outcome of an attempt whose body has not run here. */
  Outcome conclude(AttemptFacts facts) {
    return buildOutcome(verdictOf(facts), Result.UNKNOWN);
  }

  /** Returns the outcome of an attempt whose body has ended. */
  Outcome conclude(BodyExecution<T> execution) {
    AttemptFacts facts = collectFacts(execution);
    Verdict verdict = verdictOf(facts);
    Result result =
        switch (verdict) {
          case VALUE -> toResult(execution.value());
          case FAILURE, DOUBTFUL_FAILURE, REPORTED_FAILURE, UNKNOWN ->
              toFailure(facts, Objects.requireNonNull(execution.thrown()));
          case EXPIRED_BEFORE_START, CANCELLED_BEFORE_START, CANCELLED_IN_FLIGHT -> Result.UNKNOWN;
        };
    if (facts.body() == Body.FAILED && options.task() == null) {
      branch.incarnation().chargeCallStack();
    }
    execution.recordLatency(classifyEnd(verdict, result, facts.timedOut()));
    if (verdict == Verdict.VALUE) {
      execution.report(EffectStats.Attempt::succeeded);
    } else if (result instanceof Result.Failure failure
        && !facts.cancelled()
        && (verdict == Verdict.UNKNOWN || !rules.factsOf(failure).isRejection())) {
      execution.report(EffectStats.Attempt::failed);
    }
    return buildOutcome(verdict, result);
  }

  /** Returns the outcome of a timeout while the body still occupies the branch's thread. */
  private Outcome concludeStuck(BodyExecution<T> execution) {
    AttemptFacts facts = new AttemptFacts(Body.FAILED, false, true, null);
    execution.recordLatency(LatencyRecorder.EffectEnd.TIMED_OUT);
    execution.report(EffectStats.Attempt::failed);
    return buildOutcome(verdictOf(facts), toFailure(facts, execution.timeoutException()));
  }

  private Verdict verdictOf(AttemptFacts facts) {
    return facts.verdict(options.delivery(), options.verifiesAllFailures());
  }

  /** Also tells a task's board whether the worker's result is used. */
  private AttemptFacts collectFacts(BodyExecution<T> execution) {
    RemoteBody<T> task = remote;
    Throwable thrown = execution.thrown();
    boolean cancelled = execution.cancelled();
    if (execution.wasSkipped()) {
      return cancelled ? AttemptFacts.CANCELLED_WHILE_WAITING : AttemptFacts.EXPIRED_WHILE_WAITING;
    }
    if (thrown != null && (cancelled || execution.timedOut())) {
      return new AttemptFacts(
          task != null && task.withdrawUnstarted() ? Body.NOT_STARTED : Body.FAILED,
          cancelled,
          execution.timedOut(),
          null);
    }
    if (task != null) {
      task.markResultUsed();
    }
    return thrown == null
        ? new AttemptFacts(Body.RETURNED, cancelled, false, null)
        : new AttemptFacts(
            Body.FAILED, false, false, rules.factsOf(logFailure(thrown)).unwrapped());
  }

  private Outcome buildOutcome(Verdict verdict, Result bodyResult) {
    if (verdict == Verdict.CANCELLED_IN_FLIGHT) {
      branch.journal().noteEffectInFlight();
    }
    return switch (verdict) {
      case VALUE -> toOutcome(bodyResult);
      case FAILURE -> toOutcome(unlessFoundByVerifier(bodyResult));
      case DOUBTFUL_FAILURE -> toOutcome(verifyFailure(bodyResult));
      case REPORTED_FAILURE -> toOutcome(warnAboutFailure((Result.Failure) bodyResult));
      case UNKNOWN -> toOutcome(verify());
      case EXPIRED_BEFORE_START -> timeOutBeforeStart();
      case CANCELLED_BEFORE_START, CANCELLED_IN_FLIGHT ->
          new Outcome.Cancelled(String.valueOf(branch.cancellation().pendingCancel()));
    };
  }

  private static LatencyRecorder.EffectEnd classifyEnd(
      Verdict verdict, Result result, boolean timedOut) {
    return switch (verdict) {
      case VALUE ->
          result instanceof Result.Value
              ? LatencyRecorder.EffectEnd.COMPLETED
              : LatencyRecorder.EffectEnd.FAILED;
      case FAILURE, DOUBTFUL_FAILURE, REPORTED_FAILURE ->
          timedOut ? LatencyRecorder.EffectEnd.TIMED_OUT : LatencyRecorder.EffectEnd.FAILED;
      case UNKNOWN -> LatencyRecorder.EffectEnd.UNKNOWN;
      case EXPIRED_BEFORE_START -> LatencyRecorder.EffectEnd.TIMED_OUT;
      case CANCELLED_BEFORE_START, CANCELLED_IN_FLIGHT -> LatencyRecorder.EffectEnd.CANCELLED;
    };
  }

  private Result.Failure toFailure(AttemptFacts facts, Throwable thrown) {
    if (facts.failure() != null) {
      return facts.failure().failure();
    }
    return facts.timedOut() ? logTimeout(thrown, true) : logFailure(thrown);
  }

  private Result toResult(@Nullable T value) {
    RemoteBody<T> remoteBody = remote;
    RemoteBody.Mismatch mismatch = remoteBody == null ? null : remoteBody.mismatch();
    if (mismatch != null) {
      // An unreadable result blocks the run anyway, and only until a deployment can read it.
      if (attempt.codec.canRead(mismatch.result())) {
        attempt.blockAtOutcome(RunWarning.CODE, mismatch.reason());
      }
      return mismatch.result();
    }
    Result verified = remoteBody == null ? null : remoteBody.verifiedResult();
    if (verified != null) {
      attempt.codec.setVerified(verified, value);
      return verified;
    }
    Result result = encodeResult("what effect " + options.name() + " returned", value);
    return remoteBody == null ? result : remoteBody.withUnknownProperties(result);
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
        markNoEffect(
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
                mayHaveRun)));
  }

  /** Logs an exception and converts it to the form that the journal stores. */
  private Result.Failure logFailure(Throwable thrown) {
    try (WorkflowLog.MdcScope _ =
        WorkflowLog.MdcScope.open(context.info(), options.name(), attempt.number)) {
      Result.Failure failure = context.logFailure(options.name(), attempt.description(), thrown);
      // Another attempt would repeat the part of the work that may have taken effect, or pay
      // for the same answer.
      return thrown instanceof OutcomeUnknownException
              || rules.factsOf(failure).isFinalModelAnswer()
          ? RetryRules.markNonRetryable(failure, "")
          : failure;
    }
  }

  /**
   * Like {@link #logFailure}. Under a total timeout, the last other error becomes the cause. It is
   * only suppressed if an attempt may have run since, because code may conclude from a cause such
   * as a refused connection that nothing has happened. The cause is then that attempt's own
   * timeout, since released code expects a cause.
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
    boolean isAlreadySuppressed =
        cause != null && cause.type().equals(timeout.type()) && !suppressed.isEmpty();
    Result.Origin origin =
        mayHaveRun && cause != null && !isAlreadySuppressed
            ? new Result.Origin(timeout.origin().lines(), timeout, List.of(cause))
            : new Result.Origin(timeout.origin().lines(), cause, suppressed);
    return new Result.Failure(timeout.type(), timeout.message(), timeout.supertypes(), origin);
  }

  Outcome toOutcome(Result ended) {
    Doubt.Builder doubt = findDoubt(ended);
    Result result =
        doubt != null && options.needsAnswer() && ended instanceof Result.Unknown
            ? new Result.Failure(
                RetryRules.UNKNOWN,
                "its outcome is unknown. Check with its service, and then complete or fail the step",
                List.of())
            : ended;
    ArgumentFingerprints fingerprints = attempt.number == 1 ? options.argumentFingerprints() : null;
    BodyExecution<T> execution = body;
    Map<String, Long> counterValues = execution == null ? Map.of() : execution.counts();

    FailureHandling handling =
        result instanceof Result.Failure failure ? handle(failure, doubt) : null;
    attempt.doubt = doubt == null ? null : doubt.build();
    if (doubt != null) {
      branch.journal().annotateNext(EntryNotes.newBuilder().setDoubt(doubt).build());
    }
    RemoteBody<T> task = remote;
    return new Outcome.EffectDone(
        options.name(),
        attempt.number,
        attempt.passesKeyOn() && result instanceof Result.Failure failure
            ? RetryRules.mark(failure, RetryRules.KEEPS_KEY, "")
            : result,
        fingerprints == null ? ArgumentFingerprints.UNKNOWN : fingerprints.prints(),
        recordedInputJson,
        counterValues,
        handling,
        task == null ? "" : task.worker());
  }

  /** Returns the doubt in which an attempt's result leaves its step, or null. */
  private Doubt.@Nullable Builder findDoubt(Result result) {
    if (result instanceof Result.Value || options.leavesNothing() || !attempt.resolvesDoubt()) {
      return null;
    }
    BodyExecution<T> execution = body;
    FailureFacts failure = result instanceof Result.Failure thrown ? rules.factsOf(thrown) : null;
    DoubtFacts facts =
        new DoubtFacts(
            options,
            failure,
            attempt.mayHaveTakenEffect(),
            execution != null && options.task() == null && execution.hasReadKey(),
            attempt.isInSaga());
    if (!facts.isInDoubt()) {
      return null;
    }
    // A step that polls may ask for retries for days.
    boolean isUnanswered = facts.isUnanswered() && (failure == null || !failure.isPoll());
    long sinceMs = Math.min(attempt.unansweredSinceMs(), isUnanswered ? sentMs : RunHead.NEVER);
    boolean mayExpire = sinceMs != RunHead.NEVER;
    Doubt.Builder doubt =
        Doubt.newBuilder().setSinceMs(mayExpire ? sinceMs : 0).setPursuit(attempt.pursuit());
    if (options.delivery() == Delivery.AT_MOST_ONCE) {
      doubt.setUnsafeFromMs(attempt.sinceMs);
    } else if (mayExpire && needsRememberedKey(failure) && !DoubtFacts.outlastsKeys(options)) {
      doubt.setUnsafeFromMs(sinceMs + DoubtFacts.KEY_LIFETIME_MS);
    }
    return doubt;
  }

  /** Whether any attempt has shown that the step sends its key to a service that may forget it. */
  private boolean needsRememberedKey(@Nullable FailureFacts failure) {
    BodyExecution<T> execution = body;
    Doubt earlier = attempt.earlierDoubt;
    return options.task() != null
        || execution != null && execution.hasSentKey()
        || earlier != null && earlier.getUnsafeFromMs() != 0
        || failure != null && failure.failure().type().equals(RetryRules.KEY_EXPIRED);
  }

  /** Applies the retry policy, unless that would end a step which needs an operator. */
  private FailureHandling handle(Result.Failure failure, Doubt.@Nullable Builder doubt) {
    FailureHandling handling = applyPolicy(failure, doubt != null);
    boolean isExpired = failure.type().equals(RetryRules.KEY_EXPIRED);
    if (doubt == null
        || !isExpired && (!options.needsAnswer() || RetryRules.wasNeverRun(failure))) {
      return handling;
    }
    doubt.setOverridesPolicy(true);
    boolean retries = !isExpired && RetryRules.retries(handling, context.services().clock()::nowMs);
    return new FailureHandling(
        retries ? handling.backoffMs() : FailureHandling.UNLIMITED,
        FailureHandling.NO_DEADLINE,
        handling.rebuildable(),
        handling.call());
  }

  private FailureHandling applyPolicy(Result.Failure failure, boolean isInDoubt) {
    boolean rebuildable = rules.canRebuild(failure);
    FailedCall call = failedCall(failure);
    if (options.mayGiveUpAfter(attempt.number)
        && !isInDoubt
        && !attempt.mayHaveTakenEffect()
        && !rules.factsOf(failure).mayTakeEffectLater(options.thenWait())) {
      return new FailureHandling(
          FailureHandling.NO_RETRY, FailureHandling.NO_DEADLINE, rebuildable, call);
    }
    return rules.applyRetryPolicy(
        attempt.number, attempt.key(), attempt.deadlineMs, failure, rebuildable, call);
  }

  /**
   * Encodes a value for the journal. If that fails, returns a failure stating that the effect has
   * happened.
   */
  private Result encodeResult(String what, @Nullable T value) {
    Result result = attempt.codec.encode(what, value);
    String loss =
        context.has(RecordedRule.UNRECORDED_STATE_BLOCKS) ? findLoss(value, result) : null;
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
      VerifierExecution<T> execution =
          new VerifierExecution<>(context, options, attempt, effectVerifier);
      execution.run();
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

  /**
   * Keeps the exception, which released programs catch, unless the verifier finds a result or
   * allows a retry.
   */
  private Result verifyFailure(Result failure) {
    Result verified = verify();
    if (verified instanceof Result.Unknown) {
      return warnAboutFailure((Result.Failure) failure);
    }
    boolean mayRetry =
        (attempt.number < options.retry().maxAttempts() || options.thenWait())
            && !rules.factsOf((Result.Failure) failure).isRejection();
    return isRuledOut(verified) && !mayRetry ? markNoEffect((Result.Failure) failure) : verified;
  }

  /**
   * Asks a declared verifier even about a definite failure, which may be that of a client's second
   * request. Only a result overrules the failure.
   */
  private Result unlessFoundByVerifier(Result failure) {
    if (options.delivery() != Delivery.AT_MOST_ONCE || !options.verifiesAllFailures()) {
      return failure;
    }
    Result verified = verify();
    if (isRuledOut(verified)) {
      return markNoEffect((Result.Failure) failure);
    }
    return verified instanceof Result.Unknown ? failure : verified;
  }

  private static boolean isRuledOut(Result verified) {
    return verified instanceof Result.Failure other && other.type().equals(RetryRules.RULED_OUT);
  }

  static Result.Failure markNoEffect(Result.Failure failure) {
    return RetryRules.mark(failure, RetryRules.NO_EFFECT, "");
  }

  private Result warnAboutFailure(Result.Failure failure) {
    if (!options.leavesNothing() && !options.needsAnswer()) {
      context.ledger().onStepFailing(context.work(), options.subject(false), Cause.UNVERIFIED);
    }
    return failure;
  }

  /** Returns what an operator's retry needs to know. */
  private FailedCall failedCall(Result.Failure failure) {
    int maxAttempts = options.retry().maxAttempts();
    boolean recordsLimit = maxAttempts != Integer.MAX_VALUE;
    return FailedCall.newBuilder()
        .setMaxAttempts(recordsLimit ? maxAttempts : 0)
        .setKind(
            rules
                .factsOf(failure)
                .kind(
                    options.delivery() == Delivery.AT_MOST_ONCE,
                    options.task() != null,
                    attempt.isFirstExecution()))
        .setOperationKey(attempt.operationKey())
        .setFirstPosition(attempt.firstPosition)
        .setDeadlineMs(
            attempt.deadlineMs == FailureHandling.NO_DEADLINE ? 0 : attempt.firstDeadlineMs)
        .build();
  }
}
