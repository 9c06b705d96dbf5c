package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.Doubt;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.operation.EffectOptions.KeyScope;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.weave.ExceptionRebuilder;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single attempt of a side effect. Its outcome is read from the journal or, on the active
 * replica, produced by running the body.
 *
 * <p>If the branch handles signals or updates, the body runs on a separate thread, and the messages
 * handled in the meantime take the positions before the outcome. An exception from a signal handler
 * is rethrown to the workflow code only once the outcome is in the journal, because the effect
 * happens regardless. No further messages are handled until then.
 */
final class EffectAttempt<T extends @Nullable Object> implements ExecutableAttempt {
  final int number;

  /** The deadline for all attempts when the call began, on the group clock. */
  final long firstDeadlineMs;

  /** That deadline, postponed by the time for which attempts were throttled. */
  volatile long deadlineMs;

  /** Describes the preceding failed attempts; null for the first attempt. */
  final Operation.@Nullable FailedAttempts failing;

  /** The journal's next position when the attempt started. Its outcome may have a later one. */
  final long position;

  /** The position of the first attempt, which identifies the effect. */
  final long firstPosition;

  /** The position of the attempt whose key this one uses, unless all attempts share a key. */
  private final long keyPosition;

  /** When the attempt started, on the group clock. */
  final long sinceMs;

  /** Names of the signals and updates that may be handled while it runs. */
  final Set<String> signals;

  final ResultCodec<T> codec;

  private final RunContext context;
  private final EffectOptions<T> options;
  private final Branch branch;

  /** The failure of the preceding attempt; null for the first. */
  final Result.@Nullable Failure previousFailure;

  /** The variables as the body sees them, if other branches may assign them before it starts. */
  private final @Nullable InheritedVariables variables;

  /** The key of the failed step in whose place this call is made; null if there is none. */
  private final @Nullable InheritedKey inherited;

  private final boolean inheritsKey;

  /** Whether an earlier attempt may have taken effect. Set before the attempt is performed. */
  boolean followsDoubt;

  /** Whether an operator has confirmed that the step may take effect twice. Set likewise. */
  boolean isConfirmed;

  /** The doubt that the preceding attempt or run has recorded, or null. */
  final @Nullable Doubt earlierDoubt;

  /** The doubt that this attempt's entry records, or null. */
  volatile @Nullable Doubt doubt;

  private @Nullable FailureHandling handling;

  /** The JSON that an operator has supplied instead of the body's result; otherwise null. */
  private byte @Nullable [] supplied;

  private boolean ranHere;

  /** Whether this owner has found the attempt still waiting in its queue. */
  private volatile boolean wasParked;

  private boolean mayHaveRunEarlier;

  /** Since when a request with the operation key may have taken effect. */
  private long doubtedSinceMs;

  /** The {@link #keyPosition} of the first attempt that may have reached its service. */
  private long doubtedKeyPosition;

  // The replayed outcome's entry. Messages may be replayed before the code receives the outcome.
  private long outcomePosition;
  private long outcomeMs;
  private EntryNotes notes = EntryNotes.getDefaultInstance();

  /** The end of the total timeout on the group's clock, extended by the wait for a permit. */
  private volatile long finalDeadlineMs = RunHead.NEVER;

  /** Creates the first attempt, at the branch's next position. */
  EffectAttempt(RunContext context, EffectOptions<T> options, long deadlineMs) {
    this(context, options, deadlineMs, null, null, null);
  }

  /** Creates the attempt that follows {@code previous}, at the branch's next position. */
  EffectAttempt(
      EffectAttempt<T> previous,
      long deadlineMs,
      Operation.FailedAttempts failing,
      Result.@Nullable Failure previousFailure) {
    this(previous.context, previous.options, deadlineMs, previous, failing, previousFailure);
  }

  private EffectAttempt(
      RunContext context,
      EffectOptions<T> options,
      long deadlineMs,
      @Nullable EffectAttempt<T> previous,
      Operation.@Nullable FailedAttempts failing,
      Result.@Nullable Failure previousFailure) {
    this.context = context;
    this.options = options;
    this.deadlineMs = deadlineMs;
    firstDeadlineMs = previous == null ? deadlineMs : previous.firstDeadlineMs;
    this.failing = failing;
    this.previousFailure = previousFailure;
    branch = context.branch();
    number = previous == null ? 1 : previous.number + 1;
    position = branch.journal().position() + 1;
    firstPosition = previous == null ? position : previous.firstPosition;
    keyPosition =
        previous != null && previousFailure != null && previousFailure.isA(RetryRules.KEEPS_KEY)
            ? previous.keyPosition
            : position;
    inherited =
        previous == null
            ? context.inheritedKeys().take(branch, position, options.name())
            : previous.inherited;
    // Decided once, because the arguments may be mutated later.
    inheritsKey =
        previous != null
            ? previous.inheritsKey
            : inherited != null && InheritedKeys.matches(inherited, options, context);
    sinceMs = branch.journal().operationStartMs();
    doubtedSinceMs =
        previous != null
            ? previous.doubtedSinceMs
            : inherited != null && inheritsKey() ? inherited.getFirstUsedMs() : RunHead.NEVER;
    doubtedKeyPosition =
        previous != null
            ? previous.doubtedKeyPosition
            : doubtedSinceMs == RunHead.NEVER ? Long.MAX_VALUE : position;
    signals =
        context.signals().canRunHandlers()
            ? context.incarnation.handlerGate().acceptedBy(branch)
            : Set.of();
    earlierDoubt =
        previous != null
            ? previous.doubt
            : doubtedSinceMs == RunHead.NEVER
                ? null
                : Doubt.newBuilder().setSinceMs(doubtedSinceMs).build();
    variables =
        previous != null && context.has(RecordedRule.ONE_REQUEST_PER_STEP)
            ? previous.variables
            : branch.turn() == null ? null : branch.scope().captureInheritedVariables();
    codec =
        new ResultCodec<>(
            context,
            "effect",
            options.name(),
            options.type(),
            options.task() != null,
            () -> options.body() instanceof ExceptionRebuilder woven && woven.allowsNull());
  }

  @Override
  public int number() {
    return number;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public long firstPosition() {
    return firstPosition;
  }

  @Override
  public boolean handlesSignals() {
    return !signals.isEmpty();
  }

  @Override
  public RunCounts.AttemptCounts newCounts() {
    return context.counts().new AttemptCounts();
  }

  /** The attempt's own key. Computed on demand: shadows rarely need it. */
  @Override
  public String key() {
    return context.services().operationKey(context.info(), branch.path(), position);
  }

  /** Returns the idempotency key, given the attempt's own key and the operation key. */
  @Override
  public String idempotencyKey(String ownKey, String operationKey) {
    if (options.keyScope() == KeyScope.CALL
        || keyPosition == firstPosition
            && (number > 1 || options.keyScope() == KeyScope.REMAINING_ATTEMPTS)) {
      return operationKey;
    }
    return keyPosition == position
        ? ownKey
        : context.services().operationKey(context.info(), branch.path(), keyPosition);
  }

  /** The key that all attempts of the effect share. */
  @Override
  public String operationKey() {
    return inherited != null && inheritsKey()
        ? inherited.getKey()
        : context.services().operationKey(context.info(), branch.path(), firstPosition);
  }

  /** Whether the call retries a step of an earlier run, under that step's key. */
  @Override
  public boolean inheritsKey() {
    return inheritsKey;
  }

  /** The snapshot of the variables for a body that runs on a separate thread. */
  @Override
  public InheritedVariables variables() {
    return variables == null ? branch.scope().captureInheritedVariables() : variables;
  }

  /** Whether neither an earlier run nor another incarnation can have started this attempt. */
  @Override
  public boolean isFirstExecution() {
    return !inheritsKey() && branch.journal().followsOwnOutcome(position);
  }

  /** Whether the journal ends this attempt with a cancellation that may have interrupted it. */
  boolean wasInterrupted() {
    return branch.journal().position() >= position && branch.effects().wasInFlight(position);
  }

  /** Whether an earlier owner may have started this failed attempt without recording it. */
  boolean mayHaveRunEarlier() {
    return mayHaveRunEarlier;
  }

  /** Whether the call may have taken effect before this execution. Only the owner knows. */
  boolean mayHaveTakenEffect() {
    return followsDoubt || inheritsKey() || branch.effects().mayRepeatAttempt();
  }

  /** Whether the run's entries record the doubts of its steps. */
  boolean resolvesDoubt() {
    return context.has(RecordedRule.SAGAS_RESOLVE_DOUBT);
  }

  boolean isInSaga() {
    return branch.incarnation().ledger().isEnclosed(branch.sagas().work());
  }

  /** Which cancellations wait for the step while it is in doubt. Only the owner may ask. */
  Doubt.Pursuit pursuit() {
    if (!options.isPursuable() || !isInSaga()) {
      return Doubt.Pursuit.PURSUIT_NONE;
    }
    if (options.needsAnswer()) {
      return Doubt.Pursuit.PURSUIT_ALWAYS;
    }
    return options.rejectsLateRequests()
            && context.ledger().isNextStepCovered(branch.sagas().work())
        ? Doubt.Pursuit.PURSUIT_NONE
        : Doubt.Pursuit.PURSUIT_UNLESS_RACE_IS_LOST;
  }

  /** Whether the step's queue shows that a lost owner was still waiting, or would be. */
  private boolean isWaitingForPermit() {
    QueueEntry entry = options.queueEntry();
    if (entry == null) {
      return false;
    }
    StateReader reader = context.services().reader();
    wasParked = reader.hasParkedWaiter(context.info(), entry.queue(), options.name());
    return wasParked || reader.isQueuePaused(entry.queue());
  }

  /** When an unanswered request was first sent before this execution. Only the owner knows. */
  long unansweredSinceMs() {
    long earlierMs =
        earlierDoubt == null || earlierDoubt.getSinceMs() == 0 || isConfirmed
            ? RunHead.NEVER
            : Math.max(earlierDoubt.getSinceMs(), confirmedMs());
    if (!branch.effects().mayRepeatAttempt() || wasParked) {
      return earlierMs;
    }
    long startMs = context.services().permits().pauses().startMs(context.workflowType(), sinceMs);
    return Math.min(earlierMs, startMs);
  }

  /** A confirmed retry of a finished run renews the key, also for the attempts that it keeps. */
  private long confirmedMs() {
    return inherited != null && inheritsKey() ? inherited.getFirstUsedMs() : 0;
  }

  /** Whether the called service may have forgotten a request that it has carried out. */
  boolean isKeyExpired() {
    return resolvesDoubt()
        && options.delivery() == Delivery.AT_LEAST_ONCE
        && !options.leavesNothing()
        && context.services().clock().nowMs() - DoubtFacts.KEY_LIFETIME_MS >= unansweredSinceMs()
        && (previousFailure == null || !new FailureFacts(previousFailure, options.retry()).isPoll())
        && !DoubtFacts.outlastsKeys(options);
  }

  @Override
  public String description() {
    return "attempt " + number + " of effect " + options.name();
  }

  /** Postpones the deadline for later attempts too. A failure records both deadlines. */
  void postponeDeadline(long waitedMs) {
    deadlineMs = deadlineMs == EffectCall.NO_LIMIT ? EffectCall.NO_LIMIT : deadlineMs + waitedMs;
  }

  private void restoreDeadline(@Nullable FailureHandling recorded) {
    if (recorded != null
        && recorded.call() != null
        && recorded.call().getDeadlineMs() != 0
        && recorded.deadlineMs() != FailureHandling.NO_DEADLINE) {
      deadlineMs = firstDeadlineMs;
      postponeDeadline(recorded.deadlineMs() - recorded.call().getDeadlineMs());
    }
  }

  void extendDeadline(long waitedMs) {
    finalDeadlineMs = deadlineMs == EffectCall.NO_LIMIT ? RunHead.NEVER : deadlineMs + waitedMs;
  }

  @Override
  public boolean isPastFinalDeadline() {
    return finalDeadlineMs != RunHead.NEVER
        && context.services().clock().nowMs() >= finalDeadlineMs;
  }

  /** Returns the timeout of an attempt that starts now. */
  long effectiveTimeoutMs() {
    long remainingMs =
        deadlineMs == EffectCall.NO_LIMIT
            ? EffectCall.NO_LIMIT
            : Math.max(1, finalDeadlineMs - context.services().clock().nowMs());
    return Math.min(options.timeoutMs(), remainingMs);
  }

  long finalDeadlineMs() {
    return finalDeadlineMs;
  }

  /** Whether this incarnation produced the outcome. */
  boolean ranHere() {
    return ranHere;
  }

  /** The recorded handling of the attempt's failure; null if there is none. */
  @Nullable FailureHandling handling() {
    return handling;
  }

  /** Accounts for code that would handle the attempt's failure differently than recorded. */
  void onToleratedDifference(String recorded, String current) {
    branch
        .journal()
        .onToleratedDifference(
            outcomeMs, () -> Operation.nonDeterminism(outcomePosition, recorded, current));
  }

  /** Makes the attempt record an operator's result instead of running the body. */
  void supply(byte[] json) {
    supplied = json;
  }

  EntryNotes notes() {
    return notes;
  }

  /** Runs or replays the attempt and returns its result. */
  Result perform(Consumer<Outcome> beforeRecording) {
    HandlerBranches.throwHandlerFailure(branch, false);
    context.lastTurn().onYield(branch);
    Operation.Span span =
        new Operation.Span(
            sinceMs,
            Math.min(Operation.Span.of(sinceMs, options.timeoutMs()).untilMs(), deadlineMs));
    Operation.Effect operation =
        new Operation.Effect(
            options.name(),
            number,
            signals,
            span,
            failing,
            number == 1 ? options.argumentFingerprints() : null,
            options.delivery() == Delivery.AT_MOST_ONCE,
            options.finishOnCancel(),
            options.readOnly(),
            supplied != null,
            () -> isWaitingForPermit() ? Doubt.Pursuit.PURSUIT_NONE : pursuit(),
            beforeRecording);
    Outcome.EffectDone done;
    try {
      done = (Outcome.EffectDone) branch.perform(operation, this::execute, this::handleSignal);
    } catch (Throwable thrown) {
      branch.journal().blocker().blockIfPostponed();
      // A cancellation takes precedence over the exception of a handler.
      var _ = branch.handlerFailures().takeHandlerFailure(false);
      throw thrown;
    }
    branch.journal().blocker().blockIfPostponed();
    notes = branch.journal().lastNotes();
    doubt = notes.hasDoubt() ? notes.getDoubt() : null;
    branch.cancellation().setPursuit(notes.getDoubt().getPursuit());
    outcomePosition = branch.journal().position();
    outcomeMs = branch.journal().replayedEntryMs();
    mayHaveRunEarlier = branch.effects().wasInFlight(position);
    BranchTurn turn = branch.turn();
    boolean outlastedCancel =
        notes.getOutlastedCancel()
            || turn != null
                && turn.wasCancelledWhileDeferred()
                && context.has(RecordedRule.LATE_LOSERS_COMPENSATE);
    if (outlastedCancel) {
      branch.sagas().markOutlastedCancel();
    }
    boolean hasTakenEffect = done.result() instanceof Result.Value && !options.leavesNothing();
    if (hasTakenEffect) {
      boolean isLate =
          outlastedCancel
              || branch.cancellation().isOwnCancelPending()
              || ranHere && branch.cancellation().pendingCancel() != null;
      context
          .ledger()
          .onStepSucceeded(
              context.work(),
              options.subject(isLate && !outlastedCancel && !options.finishOnCancel()),
              isLate);
    }
    context.counts().add(done.counts());
    handling = done.handling();
    restoreDeadline(handling);
    blockOnUnrecordedState();
    // Otherwise the code gets the result first, because it may register the compensation
    // afterwards.
    boolean returnsFirst = context.has(RecordedRule.CONTINUATIONS_COMPENSATE);
    if (!returnsFirst) {
      HandlerBranches.throwHandlerFailure(branch, false);
    }
    try {
      var _ = context.waits().handleOvertakingMessages(branch);
    } catch (ContinueAsNew continuation) {
      if (!returnsFirst) {
        throw continuation;
      }
      branch.handlerFailures().addHandlerFailure(continuation);
    }
    if (hasTakenEffect
        && !branch.sagas().isPartOfCompensation()
        && !branch.scope().belongsToHandler()
        && !branch.cancellation().hasObservedCancel()
        && context.incarnation.handlerGate().isPreempting()) {
      context.ledger().onStepOvertaken(context.work());
    }
    context.lastTurn().onStepEnded(branch);
    return done.result();
  }

  /**
   * Keeps the code from continuing with state that only one replica has. An exception could make it
   * repeat the effect, and no deployment restores that state, so an operator has to decide.
   */
  private void blockOnUnrecordedState() {
    EntryNotes notes = branch.journal().lastNotes();
    if (notes.getBlocks()) {
      throw branch
          .journal()
          .blocker()
          .block(
              RunProblem.of(
                  RunProblem.Kind.DIVERGED,
                  notes.getWarningsList().getLast().getMessage()
                      + ". Deploy corrected code, and restart the run from position "
                      + (firstPosition - 1)
                      + " to repeat the effect, or from position "
                      + branch.journal().position()
                      + " to continue with its recorded outcome"));
    }
  }

  /** Reports state that the effect has produced and that its outcome lacks. */
  void reportUnrecordedState(String kind, String problem) {
    if (context.has(RecordedRule.UNRECORDED_STATE_BLOCKS)) {
      blockAtOutcome(kind, problem);
    } else {
      context.warn(kind, problem);
    }
  }

  /** Makes the next outcome wait for an operator. Runs of every edition obey this note. */
  void blockAtOutcome(String kind, String problem) {
    branch
        .journal()
        .annotateNext(
            EntryNotes.newBuilder()
                .addWarnings(WarningCodec.encode(new RunWarning(kind, problem, 1)))
                .setBlocks(true)
                .build());
  }

  private Outcome execute() {
    AttemptOutcomes<T> outcomes = new AttemptOutcomes<>(context, options, this);
    if (supplied != null) {
      try {
        return outcomes.toOutcome(codec.encodeSupplied(supplied));
      } catch (PayloadException changedType) {
        // Another build has accepted the value. It is treated like any result of that build.
        return outcomes.toOutcome(new Result.Value(supplied));
      }
    }
    ranHere = true;
    if (inheritsKey() && options.delivery() == Delivery.AT_MOST_ONCE) {
      // Older formats do not record the delivery, so the request to retry could not be refused.
      return outcomes.toOutcome(Result.UNKNOWN);
    }
    boolean oldKeyIsInDoubt = isOldKeyInDoubt();
    boolean mayRunTwice =
        options.delivery() == Delivery.AT_MOST_ONCE && earlierDoubt != null && !isConfirmed;
    // A body that has returned is never run again.
    Outcome outcome =
        previousFailure != null && (previousFailure.isA(RetryRules.RETURNED) || mayRunTwice)
            ? outcomes.toOutcome(previousFailure)
            : new AttemptRunner<>(context, options, this, outcomes).run();
    if (supplied != null) {
      // A pause has held the attempt, and an operator has completed it.
      ranHere = false;
      return outcome;
    }

    if (inheritsKey()) {
      branch
          .journal()
          .annotateNext(EntryNotes.newBuilder().setInheritedKey(operationKey()).build());
      warnIfArgumentsWereEdited();
    } else {
      warnIfKeyIsLost();
    }
    BodyExecution<T> body = outcomes.body();
    if (oldKeyIsInDoubt
        && !options.leavesNothing()
        // A worker does not report which key it has used.
        && options.task() == null
        && body != null
        && body.hasReadIdempotencyKey()) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + options.name()
              + " was retried with a new idempotencyKey() after an attempt that may have succeeded; check that it did not take effect twice."
              + " Send operationKey() until the runs that older releases started have ended");
    }
    String write =
        options.body() instanceof ExceptionRebuilder woven ? woven.unrecordedWrite() : null;
    if (write != null) {
      reportUnrecordedState(RunWarning.EFFECT_WRITE, write);
    }
    return outcome;
  }

  /**
   * Whether the next attempt of a stored run has to reuse this one's key. A call that has begun to
   * do so continues, even if a deployment has removed the class's opt-in.
   */
  boolean passesKeyOn() {
    return options.keyScope() == KeyScope.REMAINING_ATTEMPTS || keyPosition != position;
  }

  /** Notes that this attempt has just failed, and may have taken effect nevertheless. */
  void markDoubtful(FailureFacts facts) {
    if (mayHaveRunEarlier || !facts.isDefinite()) {
      doubtedKeyPosition = Math.min(doubtedKeyPosition, keyPosition);
    }
    doubtedSinceMs = Math.min(doubtedSinceMs, branch.journal().operationStartMs());
  }

  /**
   * Whether code of an older release may have sent another key than this attempt's idempotency key:
   * in an earlier attempt, or in an interrupted execution of this one.
   */
  private boolean isOldKeyInDoubt() {
    return options.keyScope() == KeyScope.REMAINING_ATTEMPTS
        && keyPosition != firstPosition
        && (doubtedKeyPosition < keyPosition
            || keyPosition == position && !branch.journal().followsOwnOutcome(position));
  }

  /** Called when the body is about to run, which a paused queue can delay for any time. */
  void warnIfKeyMayBeForgotten() {
    if (context.services().clock().nowMs() - DoubtFacts.KEY_LIFETIME_MS >= doubtedSinceMs
        && !resolvesDoubt()
        && !options.leavesNothing()) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + options.name()
              + " ran again more than 24 hours after an attempt that may have succeeded, so its service may have forgotten the operation key; check that it did not take effect twice");
    }
  }

  /** A hash does not tell an added property from one that was null, zero or empty. */
  private void warnIfArgumentsWereEdited() {
    if (inherited != null
        && !options.leavesNothing()
        && InheritedKeys.differs(inherited, options)) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "the retry of step "
              + options.name()
              + " keeps key "
              + inherited.getKey()
              + ", although its arguments have new, renamed or previously empty properties; its service may return the result of the earlier request");
    }
  }

  private void warnIfKeyIsLost() {
    InheritedKey lost =
        inherited == null
            ? context.inheritedKeys().movedTo(branch.path(), options.name())
            : inherited;
    if (lost != null && !(options.leavesNothing() && options.name().equals(lost.getEffect()))) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "the retry of step "
              + lost.getEffect()
              + " has a new operation key, because the code now calls "
              + options.name()
              + (options.name().equals(lost.getEffect())
                  ? " with other arguments or in another branch"
                  : " in its place")
              + "; check whether the call with key "
              + lost.getKey()
              + " took effect");
    }
  }

  /** Calls the handler of a signal or update that was received before the outcome. */
  private void handleSignal(Outcome.Received received) {
    try {
      branch.scope().runHandlerDuringEffect(() -> context.signals().handle(received));
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable failed) {
      branch.handlerFailures().addHandlerFailure(failed);
    }
  }

  /**
   * Handles incoming signals and updates until another thread makes a condition true.
   *
   * @param maySuspend whether the run may be suspended while it waits
   */
  @Override
  public void handleSignalsUntil(BooleanSupplier condition, boolean maySuspend) {
    handleSignalsUntil(condition, RunHead.NEVER, maySuspend);
  }

  /**
   * Like {@link #handleSignalsUntil(BooleanSupplier, boolean)}, but also returns at {@code untilMs}
   * on the group's clock. A suspended run is loaded again then.
   */
  void handleSignalsUntil(BooleanSupplier condition, long untilMs, boolean maySuspend) {
    while (true) {
      long lastChangeCount = branch.changeCount();
      boolean canHandleMessages =
          !signals.isEmpty()
              && !context.incarnation.handlerGate().isClosedFor(branch)
              && !branch.handlerFailures().hasHandlerFailure(false)
              && !branch.limit().isJournalFull()
              && !branch.journal().blocker().isPostponed();
      InboxEntry entry = canHandleMessages ? context.signals().claimNext(signals) : null;
      if (entry != null) {
        Supplier<Outcome.Received> read =
            () ->
                context
                    .signals()
                    .receivedOutcome(entry, context.signals().handlerArgumentType(entry));
        Outcome.Received received =
            branch.journal().hasIntent()
                ? branch.journal().blocker().postponeBlock(read)
                : read.get();
        if (received != null) {
          branch.journal().produce(received);
          handleSignal(received);
        }
        if (branch.turn() != null) {
          branch.requireTurn().yieldTurn();
        }
      } else {
        branch.parkUntil(
            () -> condition.getAsBoolean() || branch.changeCount() != lastChangeCount,
            untilMs,
            maySuspend);
        branch.markProgress();
        if (condition.getAsBoolean()
            || untilMs != RunHead.NEVER && context.services().clock().nowMs() >= untilMs) {
          return;
        }
      }
    }
  }
}
