package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchEffects;
import io.raftoral.workflow.internal.engine.replica.HandoffBarrier;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Result;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Takes an {@link EffectAttempt} through the waits that precede its body: for a slot move, the end
 * of a pause, a queue or step permit, a thread or a worker, the commit of earlier outcomes, and the
 * <i>intent</i> of an at-most-once effect. Confined to the branch's thread.
 */
final class AttemptRunner<T extends @Nullable Object> {
  private static final long MOVE_POLL_MS = 20;
  private static final long DRAIN_POLL_MS = 100;
  private static final long MEMORY_POLL_MS = 250;
  private static final int MAX_MEMORY_POLLS = 20;

  private static final Logger LOG = QueuedLog.of(AttemptRunner.class);

  private final RunContext context;
  private final EffectOptions<T> options;
  private final EffectAttempt<T> attempt;
  private final Branch branch;
  private final AttemptOutcomes<T> outcomes;
  private final UnsentMark mark;

  /** By how much this attempt's waits have postponed the deadline. */
  private long postponedMs;

  /** The body of a task, once the attempt has been offered to workers. */
  private @Nullable RemoteBody<T> remote;

  /** Whether earlier outcomes are committed, and the attempt has handled no message since. */
  private boolean isCommitted;

  AttemptRunner(
      RunContext context,
      EffectOptions<T> options,
      EffectAttempt<T> attempt,
      AttemptOutcomes<T> outcomes) {
    this.outcomes = outcomes;
    this.context = context;
    this.options = options;
    this.attempt = attempt;
    branch = context.branch();
    mark = new UnsentMark(context, attempt, attempt.deadlineMs != EffectCall.NO_LIMIT);
  }

  /** Runs the attempt and returns the outcome to record. */
  Outcome run() {
    outcomes.recordInput();
    branch.effects().prepareAttempt(attempt.position, options.readOnly());
    Outcome adopted = options.task() == null ? null : adopt(options.task());
    if (adopted != null) {
      return adopted;
    }
    if (mayMove() && !awaitMove()) {
      return cancelBeforeStart();
    }
    boolean held = isHeldByPause();
    while (true) {
      Outcome unstarted = held ? awaitResume() : null;
      if (unstarted != null) {
        return unstarted;
      }
      try {
        if (options.queueEntry() != null) {
          return runInQueue(options.queueEntry());
        }
        return options.task() != null || branch.journal().hasIntent()
            ? runWhenThreadIsFree(null, held ? waitedMs() : 0)
            : runWithinStepLimit(held ? waitedMs() : 0);
      } catch (BranchEffects.TypePaused _) {
        // The attempt has returned its permit, thread and worker, which other types may need.
        held = true;
      }
    }
  }

  /** Whether the attempt became due before the end of a pause, and has yet to wait for its turn. */
  private boolean isHeldByPause() {
    QueueEntry entry = options.queueEntry();
    return context.services().permits().pauses().holds(context.workflowType(), attempt.sinceMs)
        && !branch.journal().hasIntent()
        // A permit that has woken the run would be idle until the attempt claims it.
        && !(entry != null
            && claimsPosition()
            && context
                .services()
                .reader()
                .hasParkedWaiter(context.info(), entry.queue(), options.name()));
  }

  /**
   * Waits until the type's pause queue dispatches the attempt (decision 0127).
   *
   * @return null then, or the outcome if an operator or a cancellation has ended the attempt
   */
  private @Nullable Outcome awaitResume() {
    String type = context.workflowType();
    boolean maySuspend = context.services().permits().pauses().isPaused(type) || !isLateClaim();
    EffectPermits.PermitRequest request =
        requestPermit(QueueEntry.in(PauseQueues.nameOf(type)), true);
    try {
      // An operator who sees the hold must also see the entries before it.
      branch.journal().awaitOutputCommit();
      branch.effects().setAwaitedPermit(request);
      HeldAttempt<T> held = new HeldAttempt<>(context, options, attempt, outcomes);
      Outcome decided;
      do {
        attempt.handleSignalsUntil(
            () -> request.isGranted() || isCancelled() || held.hasRequest(), maySuspend);
        decided = held.poll();
      } while (decided == null && !request.isGranted() && !isCancelled());
      return decided == null && isCancelled() ? cancelBeforeStart() : decided;
    } catch (Incarnation.ThreadDiscarded discarded) {
      request.detach();
      throw discarded;
    } finally {
      branch.effects().setAwaitedPermit(null);
      request.release();
    }
  }

  private boolean isCancelled() {
    return branch.cancellation().pendingCancel() != null;
  }

  /** Whether a cancellation ends the wait for a permit, a thread or a worker. A pause throws. */
  private boolean isStopped() {
    if (isCancelled()) {
      return true;
    }
    branch.effects().throwIfTypePaused();
    return false;
  }

  /** Includes the time for which a previous owner may have waited. */
  private long waitedMs() {
    return context.services().clock().nowMs() - attempt.sinceMs;
  }

  private boolean claimsPosition() {
    return branch.incarnation().host().hasRetainedQueuePositions()
        && !branch.journal().followsOwnOutcome(attempt.position);
  }

  /**
   * A run that is slow to replay must not be suspended again: it would miss every permit that wakes
   * it.
   */
  private boolean isLateClaim() {
    return claimsPosition() && branch.incarnation().host().ageMs() > EffectPermits.LATE_CLAIM_MS;
  }

  private EffectPermits.PermitRequest requestPermit(QueueEntry entry, boolean claimsPosition) {
    return context
        .services()
        .permits()
        .request(
            entry,
            context.info(),
            options.name(),
            branch.path(),
            attempt.position,
            claimsPosition,
            branch::wakeUp);
  }

  private boolean mayMove() {
    return (attempt.number > 1 || attempt.inheritsKey())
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
    BooleanSupplier cancelled = () -> branch.cancellation().pendingCancel() != null;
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
      BodyExecution<T> execution =
          outcomes.execute(
              body,
              record.deadlineMs() == RunHead.NEVER
                  ? options.timeoutMs()
                  : Math.max(1, record.deadlineMs() - record.startedMs()),
              null);
      String lost = body.timeoutReason();
      if (lost == null || execution.cancelled()) {
        return outcomes.conclude(execution);
      }
      outcomes.onWorkerLost(execution);
      return onAdoptedWorkerLost(lost);
    }
  }

  private @Nullable Outcome onAdoptedWorkerLost(String reason) {
    LOG.warn(
        "{} of {} has lost its adopted execution: {}",
        attempt.description(),
        context.workflowId(),
        reason);
    // Verifying needs no permit, and the execution record's permit is still retained.
    return options.delivery() == Delivery.AT_MOST_ONCE
        ? outcomes.conclude(AttemptFacts.LOST)
        : null;
  }

  /** Waits for memory and for a permit of the {@link StepLimiter}, then runs the attempt. */
  private Outcome runWithinStepLimit(long pausedMs) {
    branch.journal().awaitOutputCommit();
    boolean hasWaited = awaitMemory();
    StepLimiter.Permit permit =
        branch.effects().requestStepPermit(options.qualifiedName(context.workflowType()));
    StepLimiter.Signal signal = StepLimiter.Signal.NONE;
    try {
      long extensionMs = pausedMs;
      hasWaited |= permit.isDelayed();
      if (hasWaited) {
        if (!permit.isGranted()) {
          mark.set(true);
        }
        attempt.handleSignalsUntil(() -> isStopped() || permit.isGranted(), true);
        if (isCancelled()) {
          return cancelBeforeStart();
        }
        // An older release would take a postponed deadline for a change of the code.
        if (context.services().capabilities().format() >= Format.ELEVENTH) {
          postponeDeadline();
          extensionMs = 0;
        } else {
          extensionMs = waitedMs();
        }
      }
      isCommitted = !hasWaited && !options.platformThread();
      Outcome outcome = runWhenThreadIsFree(null, extensionMs);
      signal = signalOf(outcome);
      return outcome;
    } finally {
      isCommitted = false;
      // An evicted run keeps its permit.
      if (branch.effects().takeStepPermit() != null) {
        permit.release(signal);
      }
    }
  }

  private void postponeDeadline() {
    long waitedMs = waitedMs();
    attempt.postponeDeadline(waitedMs - postponedMs);
    postponedMs = waitedMs;
  }

  /**
   * Waits while a drain holds an unsent attempt. If it has waited, here or on another node, its
   * total timeout starts now.
   *
   * @return false if the branch was cancelled while it waited
   */
  private boolean awaitDrain() {
    boolean hasWaited = false;
    while (mark.isSet() || isHeldByDrain()) {
      hasWaited = true;
      isCommitted = false;
      mark.set(isHeldByDrain());
      if (mark.isSet()) {
        attempt.handleSignalsUntil(
            this::isStopped, context.services().clock().nowMs() + DRAIN_POLL_MS, false);
      }
      if (isCancelled()) {
        return false;
      }
    }
    if (hasWaited) {
      postponeDeadline();
      attempt.extendDeadline(0);
    }
    return true;
  }

  private boolean isHeldByDrain() {
    String step = localStep();
    long timeoutMs = Math.min(options.timeoutMs(), options.totalTimeoutMs());
    return step != null && context.services().effectAdmission().isHeldByDrain(step, timeoutMs);
  }

  private @Nullable String localStep() {
    return options.task() == null ? options.qualifiedName(context.workflowType()) : null;
  }

  /**
   * Gives the memory budget time to evict this run or others, if many loaded runs have continued at
   * once. The wait is bounded, because they may all be impossible to evict.
   *
   * @return whether it has waited
   */
  private boolean awaitMemory() {
    int polls = 0;
    while (!branch.effects().tryReserveGrowth() && !isCancelled() && polls++ < MAX_MEMORY_POLLS) {
      mark.set(true);
      attempt.handleSignalsUntil(
          this::isCancelled, context.services().clock().nowMs() + MEMORY_POLL_MS, true);
    }
    return polls > 0;
  }

  private StepLimiter.Signal signalOf(Outcome outcome) {
    BodyExecution<T> body = outcomes.body();
    if (body == null || body.wasSkipped() || !(outcome instanceof Outcome.EffectDone done)) {
      return StepLimiter.Signal.NONE;
    }
    boolean timedOut =
        body.timedOut()
            || done.result() instanceof Result.Unknown
            || done.result() instanceof Result.Failure failure
                && new FailureFacts(failure, options.retry()).hasTimedOut();
    return timedOut ? StepLimiter.Signal.TIMED_OUT : StepLimiter.Signal.FINISHED;
  }

  /** Waits for a queue permit, then runs the attempt. */
  private Outcome runInQueue(QueueEntry entry) {
    boolean claimsPosition = claimsPosition();
    boolean late = isLateClaim();
    if (!claimsPosition && context.services().permits().isLikelyCached(entry)) {
      // A permit request can overlap with this commit, but a cached permit would be held unused
      // during it.
      branch.journal().awaitOutputCommit();
      if (branch.cancellation().pendingCancel() != null) {
        return cancelBeforeStart();
      }
    }
    EffectPermits.PermitRequest request = requestPermit(entry, claimsPosition);
    try {
      branch.effects().setAwaitedPermit(request);
      attempt.handleSignalsUntil(() -> isStopped() || request.isGranted(), !late);
      branch.effects().setAwaitedPermit(null);
      return request.isGranted() || branch.cancellation().pendingCancel() == null
          ? runWhenThreadIsFree(request, waitedMs())
          : cancelBeforeStart();
    } catch (Incarnation.ThreadDiscarded discarded) {
      if (!isReleasedByBody(request)) {
        request.detach();
      }
      throw discarded;
    } finally {
      if (!isReleasedByBody(request)) {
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
    attempt.extendDeadline(waitedMs);
    if (options.task() != null) {
      return runWhenWorkerIsFree(options.task(), request);
    }
    if (!options.platformThread()) {
      return run(request);
    }
    long requestedMs = context.services().clock().nowMs();
    try (EngineRuntime.PlatformPermit permit =
        context.services().runtime().requestPlatformPermit(branch::wakeUp)) {
      attempt.handleSignalsUntil(() -> isStopped() || permit.isGranted(), false);
      attempt.extendDeadline(waitedMs + context.services().clock().nowMs() - requestedMs);
      return branch.cancellation().pendingCancel() == null ? run(request) : cancelBeforeStart();
    }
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
      return outcomes.toOutcome(
          RetryRules.markNonRetryable((Result.Failure) encoded, "; the task was not run"));
    }
    // The queue has already ordered the attempts that hold its permits.
    long waitingSinceMs = request == null ? attempt.sinceMs : context.services().clock().nowMs();
    TaskTimeout timeout =
        new TaskTimeout(context.services(), options.timeoutMs(), attempt.finalDeadlineMs());
    ExecutionRecorder recorder =
        new ExecutionRecorder(context, options.name(), attempt.position, request);
    try (RemoteBody<T> remoteBody =
        new RemoteBody<>(context, call.type(), json.json(), waitingSinceMs, timeout, recorder)) {
      remote = remoteBody;
      // An evicted run would lose its permit.
      awaitWorker(remoteBody, attempt.finalDeadlineMs(), request == null);
      if (branch.cancellation().pendingCancel() != null) {
        return cancelBeforeStart();
      }
      return run(request);
    }
  }

  private void awaitWorker(RemoteBody<T> remoteBody, long deadlineMs, boolean mayEvict) {
    attempt.handleSignalsUntil(() -> isStopped() || remoteBody.hasWorker(), deadlineMs, mayEvict);
  }

  /**
   * Returns the outcome of an attempt that was cancelled while waiting. If its intent is recorded,
   * it may have run on another node, so it is verified first; that needs no permit.
   */
  private Outcome cancelBeforeStart() {
    if (!branch.journal().hasIntent()) {
      return outcomes.conclude(AttemptFacts.CANCELLED_WHILE_WAITING);
    }
    branch.journal().awaitOutputCommit();
    return outcomes.conclude(AttemptFacts.LOST);
  }

  /**
   * Runs the attempt on this node.
   *
   * @param permitRequest the permit to release when the body returns; null if none is needed
   */
  private Outcome run(EffectPermits.@Nullable PermitRequest permitRequest) {
    if (mark.isUnsent() && !awaitDrain()) {
      return cancelBeforeStart();
    }
    if (!isCommitted) {
      branch.journal().awaitOutputCommit();
    }
    if (branch.turn() != null && branch.cancellation().pendingCancel() != null) {
      // A branch that took its turn in the meantime may have decided the join, which cancels this
      // branch.
      return cancelBeforeStart();
    }
    if (attempt.isPastFinalDeadline() && !branch.journal().hasIntent()) {
      return outcomes.conclude(AttemptFacts.EXPIRED_WHILE_WAITING);
    }
    if (options.delivery() == Delivery.AT_MOST_ONCE
        && !branch
            .effects()
            .acquireExecutionRight(options.name(), localStep(), attempt.effectiveTimeoutMs())) {
      return outcomes.conclude(AttemptFacts.LOST);
    }
    return outcomes.run(
        Objects.requireNonNull(options.body() == null ? remote : options.body()), permitRequest);
  }

  private boolean isReleasedByBody(EffectPermits.PermitRequest request) {
    BodyExecution<T> body = outcomes.body();
    return body != null && body.releases(request);
  }
}
