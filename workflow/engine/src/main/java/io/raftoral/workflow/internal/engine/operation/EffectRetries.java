package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto.Doubt;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.replica.BranchCancellation;
import io.raftoral.workflow.internal.engine.replica.BranchSagas;
import io.raftoral.workflow.internal.engine.replica.Cause;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.EffectLookahead;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.Work;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.weave.ExceptionRebuilder;
import io.raftoral.workflow.internal.wire.Result;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the attempts of one side effect call until one succeeds or no retry is left.
 *
 * <p>Each attempt takes one journal position, and the backoff before the next attempt takes two,
 * for its start and its end. Attempts and backoff therefore survive node failures.
 */
final class EffectRetries<T extends @Nullable Object> {
  private static final Logger LOG = QueuedLog.of(EffectRetries.class);

  private final RunContext context;
  private final EffectOptions<T> options;
  private final RetryRules rules;

  /** Whether an attempt has failed, and none has succeeded since. */
  private boolean isFailing;

  /** Why a request may have taken effect without a result; null if none has. */
  private @Nullable Cause doubt;

  private boolean hasSucceeded;

  /** Whether only a limit of the retry policy can have ended the step after its last failure. */
  private boolean isAtLimit;

  /** Whether the run's memory estimate includes this call's retry. */
  private boolean isCharged;

  /** The notes of the latest attempt that has an outcome. */
  private EntryNotes notes = EntryNotes.getDefaultInstance();

  EffectRetries(RunContext context, EffectOptions<T> options) {
    this.context = context;
    this.options = options;
    rules = new RetryRules(context, options);
  }

  T call() {
    context.recordDeferredCheckpoint();
    context.branch().scope().checkNotNested();
    context.branch().sagas().onStep();
    context.holdUpdatesIfCleaningUp();
    return context.scheduler().<T>callEffect(options.delivery(), this::runAndReportFailure);
  }

  private T runAndReportFailure() {
    try {
      return runAttempts();
    } catch (RuntimeException | ContinueAsNew ended) {
      context.inheritedKeys().dropOvertaken(context.branch());
      boolean isCancelled = ended instanceof WorkflowCancelledException;
      if (isFailing) {
        context
            .branch()
            .sagas()
            .setFailedStep(new BranchSagas.FailedStep(options.name(), isCancelled));
      }
      if (!hasSucceeded && !options.leavesNothing()) {
        reportFailure(
            isCancelled
                || ended instanceof ContinueAsNew
                || context.branch().cancellation().isOwnCancelPending());
      }
      throw ended;
    } finally {
      context.branch().cancellation().setPursuit(Doubt.Pursuit.PURSUIT_NONE);
      if (isCharged) {
        context.incarnation.chargeRetry(false);
      }
    }
  }

  private void reportFailure(boolean wasStopped) {
    if (!wasStopped && mayBeHandled()) {
      context.ledger().onStepGaveUp(context.work(), options.subject(false));
      return;
    }
    boolean hasGivenUp = doubt == Cause.FAILED || doubt == Cause.UNKNOWN;
    // A library handles the failures of its steps, and the application cannot declare them.
    boolean isExpected = hasGivenUp && !wasStopped && options.body() instanceof LibraryStep;
    context
        .ledger()
        .onStepFailed(
            context.work(),
            options.subject(isExpected),
            hasGivenUp && wasStopped ? Cause.STOPPED : doubt,
            notes);
  }

  /** Whether the step has only reached its own limit, which code outside sagas may expect. */
  private boolean mayBeHandled() {
    return isAtLimit
        && doubt == Cause.FAILED
        && !(options.body() instanceof LibraryStep)
        && !context.ledger().isEnclosed(context.work());
  }

  /** Reports a step that gives up. Code that is being stopped records further entries anyway. */
  private void beforeRecording(EffectAttempt<T> attempt, Outcome outcome) {
    if (!(outcome instanceof Outcome.EffectDone done)
        || done.result() instanceof Result.Value
        || options.leavesNothing()
        || context.branch().cancellation().pendingCancel() != null
        || context.incarnation.handlerGate().isPreempting()) {
      return;
    }
    FailureHandling handling = done.handling();
    if (done.result() instanceof Result.Unknown
        || handling != null && !RetryRules.retries(handling, context.services().clock()::nowMs)) {
      noteDoubt(attempt, done.result());
      if ((doubt == Cause.FAILED || doubt == Cause.UNKNOWN) && !mayBeHandled()) {
        Work.Subject step = options.subject(options.body() instanceof LibraryStep);
        context.ledger().onStepFailing(context.work(), step, doubt);
      }
    }
  }

  private Result perform(EffectAttempt<T> attempt) {
    Result result;
    try {
      result = attempt.perform(outcome -> beforeRecording(attempt, outcome));
    } catch (WorkflowCancelledException cancelled) {
      if (attempt.wasInterrupted()) {
        doubt = options.finishOnCancel() ? Cause.CUT_OFF : Cause.INTERRUPTED;
      }
      throw cancelled;
    }
    hasSucceeded = result instanceof Result.Value;
    isFailing = !hasSucceeded;
    notes = attempt.notes();
    if (isFailing) {
      noteDoubt(attempt, result);
      context.branch().handlerFailures().throwIfPreempted();
    }
    BranchCancellation cancellation = context.branch().cancellation();
    if (attempt.doubt == null && !cancellation.isShielded() && !cancellation.isOwnCancelPending()) {
      context.ledger().onFailuresHandled(context.work());
    }
    return result;
  }

  private void noteDoubt(EffectAttempt<T> attempt, Result result) {
    if (!(result instanceof Result.Failure failure)) {
      doubt = Cause.UNKNOWN;
      return;
    }
    FailureFacts facts = rules.factsOf(failure);
    if (!attempt.resolvesDoubt()) {
      inferDoubt(attempt, facts);
    } else if (attempt.doubt == null) {
      doubt = null;
    } else if (options.delivery() == Delivery.AT_LEAST_ONCE) {
      doubt = Cause.FAILED;
      isAtLimit = !facts.isRejection() && !failure.isA(RetryRules.RETURNED);
    } else {
      boolean hasWarned = !options.needsAnswer() && DoubtFacts.isUnverified(options, facts);
      doubt = hasWarned ? Cause.UNVERIFIED : Cause.UNKNOWN;
    }
  }

  /** The entries of a stored run record no doubt. */
  private void inferDoubt(EffectAttempt<T> attempt, FailureFacts facts) {
    // A refused connection rules out only this node's execution of the attempt.
    boolean mayTakeEffect =
        facts.mayTakeEffectLater(options.thenWait())
            || facts.hadNoEffect() && (attempt.mayHaveRunEarlier() || attempt.inheritsKey());
    if (mayTakeEffect) {
      doubt = options.delivery() == Delivery.AT_MOST_ONCE ? Cause.UNKNOWN : Cause.FAILED;
      // A step that polls may ask for retries for days.
      if (!facts.failure().isA(RetryLaterException.class.getName())) {
        attempt.markDoubtful(facts);
      }
    }
    if (DoubtFacts.isUnverified(options, facts)) {
      doubt = Cause.UNVERIFIED;
    }
  }

  private T runAttempts() {
    EffectAttempt<T> attempt =
        new EffectAttempt<>(
            context,
            options,
            options.totalTimeoutMs() == EffectCall.NO_LIMIT
                ? EffectCall.NO_LIMIT
                : nowMs() + options.totalTimeoutMs());
    while (true) {
      Result result = perform(attempt);
      EffectAttempt<T> next =
          result instanceof Result.Failure failure ? awaitNextAttempt(attempt, failure) : null;
      if (next == null) {
        if (result instanceof Result.Failure failure) {
          checkRebuildable(attempt, failure);
        }
        boolean isUnknown =
            result instanceof Result.Failure failure && failure.type().equals(RetryRules.UNKNOWN);
        T value = attempt.codec.decodeOrThrow(isUnknown ? Result.UNKNOWN : result);
        if (!attempt.ranHere()) {
          runNoOp(value);
        }
        return value;
      }
      attempt = next;
    }
  }

  /**
   * Waits for the backoff after a failed attempt and returns the next attempt, or null if there is
   * no retry.
   */
  private @Nullable EffectAttempt<T> awaitNextAttempt(
      EffectAttempt<T> failed, Result.Failure failure) {
    FailureHandling handling = recordedOrCurrentHandling(failed, failure);
    if (!RetryRules.retries(handling, this::nowMs)) {
      return null;
    }
    if (!isCharged) {
      isCharged = true;
      context.incarnation.chargeRetry(true);
    }
    String error = Texts.cut(failure.causes().replaceAll("\\s+", " "), RunActivity.MAX_ERROR);
    long sinceMs = failed.failing == null ? failed.sinceMs : failed.failing.sinceMs();
    Operation.FailedAttempts failing =
        new Operation.FailedAttempts(
            failed.number, sinceMs, context.services().sealOrRedact(error));
    boolean asksForResult = overridesPolicy(failed) && handling.awaitsOperator();
    long dueMs = context.setTimer(handling.backoffMs());
    Outcome.TimerFired end =
        context
            .waits()
            .awaitRetry(
                options.name(),
                failing,
                handling.awaitsOperator() ? BranchWaits.NO_TIMER : dueMs,
                failed.codec.typeName(),
                offered -> {
                  failed.codec.checkSupplied(offered.getValue().toByteArray());
                  return offered.toBuilder()
                      .setInDoubt(doubt != null && !options.readOnly() && !asksForResult)
                      .build();
                });
    if (end.action() == StepAction.STEP_ACTION_FAIL) {
      isAtLimit = false;
      return null;
    }
    long deadlineMs =
        asksForResult && failed.deadlineMs != EffectCall.NO_LIMIT
            ? end.atMs() + options.totalTimeoutMs()
            : failed.deadlineMs;
    EffectAttempt<T> next = new EffectAttempt<>(failed, deadlineMs, failing, failure);
    next.isConfirmed = end.action() == StepAction.STEP_ACTION_REPEAT;
    next.followsDoubt = doubt != null;
    if (end.supplied() != null) {
      next.supply(end.supplied().getValue().toByteArray());
      // In case a lost race or a handler's failure keeps the result from the code.
      doubt = Cause.FAILED;
    }
    return next;
  }

  /**
   * Returns whether and when to retry a failed attempt. A recorded decision applies, even if the
   * retry policy has changed. Entries before format 4 record none, and the default policy did not
   * exist then, so it applies only if the journal shows the retry.
   */
  private FailureHandling recordedOrCurrentHandling(
      EffectAttempt<T> failed, Result.Failure failure) {
    FailureHandling recorded = failed.handling();
    if (recorded != null && overridesPolicy(failed)) {
      return recorded;
    }
    FailureHandling current =
        rules.applyRetryPolicy(
            failed.number,
            failed.key(),
            failed.deadlineMs,
            failure,
            false,
            recorded == null ? null : recorded.call());
    if (recorded == null) {
      return !options.hasDefaultRetry() || wasRetried(failed)
          ? current
          : new FailureHandling(FailureHandling.NO_RETRY, FailureHandling.NO_DEADLINE, false, null);
    }
    if (options.mayGiveUpAfter(failed.number) && !recorded.allowsRetry()) {
      return recorded;
    }
    // Jitter depends on the run, so it differs for the entries that a restart has copied.
    boolean sameBackoff =
        options.retry().jitter() > 0 || recorded.backoffMs() == current.backoffMs();
    if (recorded.allowsRetry() != current.allowsRetry()
        || !sameBackoff
        || recorded.deadlineMs() != current.deadlineMs()) {
      failed.onToleratedDifference(describe(recorded), describe(current));
    }
    return recorded;
  }

  private static boolean overridesPolicy(EffectAttempt<?> failed) {
    return failed.notes().getDoubt().getOverridesPolicy();
  }

  private boolean wasRetried(EffectAttempt<T> failed) {
    return context.branch().journal().peekNext() instanceof Outcome.TimerSet
        && EffectLookahead.nextAttemptIs(context.branch(), options.name(), failed.number + 1);
  }

  private String describe(FailureHandling handling) {
    return !handling.allowsRetry()
        ? "no retry of effect " + options.name()
        : "a retry of effect "
            + options.name()
            + " after "
            + handling.backoffMs()
            + " ms"
            + (handling.deadlineMs() == FailureHandling.NO_DEADLINE
                ? ""
                : ", until " + Instant.ofEpochMilli(handling.deadlineMs()));
  }

  /**
   * Blocks the replica if the code is about to receive a different exception than on the node that
   * recorded the failure, for example because its class was renamed. Catch blocks would no longer
   * match it.
   */
  private void checkRebuildable(EffectAttempt<T> failed, Result.Failure failure) {
    if (!(options.body() instanceof ExceptionRebuilder rebuilder)) {
      return;
    }
    String restriction =
        RunContext.toException("effect " + options.name(), failure)
                instanceof SideEffectFailedException thrown
            ? rebuilder.jvmRestriction(thrown)
            : null;
    if (restriction != null) {
      throw new UnreadableHistory(context, "the failure of effect " + options.name(), restriction)
          .block();
    }
    if (failed.ranHere()) {
      return;
    }
    UnreadableHistory history =
        new UnreadableHistory(
            context,
            "the failure of effect " + options.name(),
            failure.type()
                + " is missing or cannot be instantiated, or one of its fields has another name or type");
    FailureHandling handling = failed.handling();
    if (handling != null && handling.rebuildable() && !rules.canRebuild(failure)) {
      throw history.block();
    }
    if (handling == null
        && !failure.type().equals(RetryRules.RULED_OUT)
        && !rebuilder.hasClass(failure.type())) {
      history.blockUnlessRecorded();
    }
  }

  private long nowMs() {
    return context.now().toEpochMilli();
  }

  private void runNoOp(T value) {
    try {
      options.noOp().accept(value);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable failed) {
      // The no-op cannot influence the outcome, so its failure must not affect the run either.
      LOG.warn(
          "the no-op of effect {} of {} failed",
          options.name(),
          context.workflowId(),
          context.services().redact(failed));
    }
  }
}
