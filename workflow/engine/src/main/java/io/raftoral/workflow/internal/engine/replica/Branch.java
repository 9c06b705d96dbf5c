package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Doubt.Pursuit;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.engine.limiter.LingerBuffer;
import io.raftoral.workflow.internal.engine.quarantine.CrashGuard;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.runtime.ThreadStacks;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.spi.Current;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A sequential part of a run, with the thread that executes its operations. An {@link Incarnation}
 * has a main branch, which forks the others. Its {@link BranchJournal} decides whether an outcome
 * is read from the journal or produced here. Its {@link BranchScope} holds the variables, handlers
 * and cancellation state.
 *
 * <p>The thread always waits in the same way: it evaluates a condition under the run's lock, and
 * again whenever it is woken. Code that changes anything a condition depends on marks the thread as
 * woken under the same lock, so no wakeup is lost.
 */
public final class Branch implements LingerBuffer.Sender, EffectCaller {
  /** The idle deadline of a thread that is not waiting for an external event. */
  public static final long NOT_IDLE = -1;

  /**
   * A discarded thread that starts this many operations is catching the errors that should unwind
   * it. The value exceeds the default journal limit.
   */
  private static final int MAX_OPERATIONS_AFTER_DISCARD = 100_000;

  /**
   * Lengthens the backoff after a payload store failure, because a retry may transfer the whole
   * value again.
   */
  private static final int STORE_BACKOFF_FACTOR = 5;

  /** The branch of the current thread. */
  private static final ScopedValue<Branch> CURRENT = ScopedValue.newInstance();

  private final Incarnation incarnation;
  private final RunHost host;
  private final RunServices services;
  private final BranchPath path;
  private final @Nullable Branch parent;
  private final BranchJournal journal;
  private final BranchScope scope;
  private final BranchEffects effects;
  private final CrashGuard.Tracker tracker;

  /** Null unless the run is cooperative and has forked or registered a handler. */
  private volatile @Nullable BranchTurn turn;

  // Written by the branch's thread, read by any thread.

  /** When the thread last returned from the engine to workflow code, on the monotonic clock. */
  private volatile long lastProgressNanos;

  /** When the thread last got a carrier after it was parked, on the monotonic clock. */
  private volatile long resumedNanos;

  /** The last point at which the code paused, or null. */
  private volatile @Nullable YieldPoint lastYield;

  /** The long-running operation in progress, or null. */
  private volatile @Nullable Operation currentOperation;

  /** Null until the branch has a large value. */
  private volatile @Nullable BranchTransfers transfers;

  /** Whether the thread waits for a codec, or for another precondition of its replay. */
  private volatile boolean stalled;

  /** Confined to the branch's thread. */
  private int operationsAfterDiscard;

  /**
   * The journal's position when the latest operation started, not counting those of handlers during
   * an effect. Written before an effect's thread starts.
   */
  private long operationPosition;

  /** How many effect operations are on this thread's stack. Confined to that thread. */
  private int effectDepth;

  @GuardedByRun private EngineRuntime.@Nullable EngineThread thread;
  @GuardedByRun private boolean parked;

  /** Whether a deferred wakeup is pending in {@link ShadowWakeups}. */
  @GuardedByRun private boolean wakeupDeferred;

  /**
   * The deadline of the current wait, on the group's clock; {@link #NOT_IDLE} for a wait on this
   * node's own work.
   */
  @GuardedByRun private long idleUntilMs = NOT_IDLE;

  /** When the branch's effect last reported progress, on the group's clock; 0 if it never has. */
  @GuardedByRun private long progressReportedMs;

  /** Written under the run's lock. Replicated variables read it without the lock. */
  private volatile boolean finished;

  /** Counts the calls of {@link #pollAgain}. Written under the lock. */
  private volatile long ownChangeCount;

  @GuardedByRun private boolean abandoned;

  /** Whether the watchdog has found the thread overdue, and the thread has not parked since. */
  @GuardedByRun private boolean seenOverdue;

  /** The event that a branch waits for at the end of its journal, on the active node. */
  @FunctionalInterface
  public interface AwaitedEvent {
    /**
     * Returns the event's outcome, or null if it has not occurred. Reads applied state, and is
     * called again whenever the branch's change count increases.
     */
    @Nullable Outcome poll();

    /**
     * Like {@link #poll}, but called while earlier outcomes of the run may be uncommitted. Returns
     * only an outcome that is valid whether or not they commit, and otherwise null.
     */
    default @Nullable Outcome pollBeforeCommit() {
      return null;
    }

    /**
     * Whether the branch keeps waiting although a cancellation is pending. Checked whenever the
     * event is polled.
     */
    default boolean defersCancel() {
      return false;
    }

    /** When to poll again even if nothing is applied, on the group's clock. */
    default long deadlineMs() {
      return RunHead.NEVER;
    }

    /**
     * The workflow ID of the awaited child, or empty. A child's end wakes only the threads that
     * name it here.
     */
    default String awaitedChildId() {
      return "";
    }

    /**
     * The type that the signal's payload will be decoded as, or null if the signal is not awaited.
     */
    default @Nullable Type signalType(String signal) {
      return null;
    }
  }

  /**
   * Creates a branch without starting its thread.
   *
   * @param head the branch's applied head
   * @param emptyBase see {@link JournalWriter}
   */
  Branch(
      Incarnation incarnation,
      RunHost host,
      RunServices services,
      BranchPath path,
      BranchHead head,
      @Nullable Branch parent,
      long emptyBase,
      BranchScope.Kind kind) {
    this.incarnation = incarnation;
    this.host = host;
    this.services = services;
    this.path = path;
    this.parent = parent;
    long startedMs = host.info().startedMs();
    long begunMs = parent == null ? startedMs : parent.journal.reader().lastOutcomeMs();
    journal =
        parent != null && parent.turn != null
            ? new BranchJournal(
                this, host, services, parent.journal.reader(), parent.journal.writer())
            : new BranchJournal(
                this,
                host,
                services,
                new JournalReader(host, services.reader(), path, head, begunMs),
                new JournalWriter(this, host, services, emptyBase));
    scope =
        new BranchScope(
            this,
            host,
            services,
            parent == null ? null : parent.scope,
            parent == null ? startedMs : parent.scope.latestMs,
            kind);
    effects = new BranchEffects(host, services, this);
    tracker = newTracker();
    BranchTurn parentTurn = parent == null ? null : parent.turn;
    turn = parentTurn == null ? null : new BranchTurn(parentTurn.turns(), this, parentTurn);
  }

  private CrashGuard.Tracker newTracker() {
    return services.crashGuard().new Tracker(host.info(), path);
  }

  /** Returns the branch of the current thread, or null. */
  public static @Nullable Branch current() {
    return CURRENT.isBound() ? CURRENT.get() : null;
  }

  RunServices services() {
    return services;
  }

  public Incarnation incarnation() {
    return incarnation;
  }

  public BranchPath path() {
    return path;
  }

  public BranchJournal journal() {
    return journal;
  }

  public BranchScope scope() {
    return scope;
  }

  public BranchCancellation cancellation() {
    return scope.cancellation();
  }

  public BranchSagas sagas() {
    return scope.sagas();
  }

  public HandlerFailures handlerFailures() {
    return scope.handlerFailures();
  }

  public JournalLimit limit() {
    return scope.limit();
  }

  public BranchEffects effects() {
    return effects;
  }

  /** The branch's side of the cooperative scheduler; null if it does not take turns. */
  public @Nullable BranchTurn turn() {
    return turn;
  }

  /** Like {@link #turn}, for a branch that is known to take turns. */
  public BranchTurn requireTurn() {
    return Objects.requireNonNull(turn);
  }

  /** Starts the scheduler of a cooperative run. Sequential code without handlers never needs it. */
  public void enableTurns() {
    if (turn == null) {
      try (ShortLock _ = host.hold()) {
        BranchTurn first = new BranchTurn(new Turns(this), this, null);
        var _ = first.turns().tryTake(first);
        turn = first;
      }
    }
  }

  /**
   * The branch to wake when this one's journal advances: the holder of the turn, if there is one.
   * Requires the lock.
   */
  Branch journalFollower() {
    BranchTurn current = turn;
    BranchTurn holder = current == null ? null : current.turns().holder();
    return holder == null ? this : holder.branch();
  }

  /** Starts the thread. The caller must hold the run's lock. */
  public void start(String name, Runnable body) {
    if (Invariants.ENABLED) {
      host.checkInvariant(thread == null, "a branch has one thread");
    }
    markProgress();
    resumedNanos = lastProgressNanos;
    host.onThreadRunning();
    thread = services.runtime().spawn(name, () -> run(body));
  }

  // The following methods run on the branch's thread.

  private void run(Runnable body) {
    markProgress();
    tracker.enter(journal.position());
    try (WorkflowLog.MdcScope _ = WorkflowLog.MdcScope.open(host.info())) {
      scopedBindings().run(body);
    } catch (Incarnation.ThreadDiscarded discarded) {
      // Either another incarnation takes over, or none is needed.
    } catch (Throwable unexpected) {
      incarnation.onEngineFailure(unexpected);
    } finally {
      releaseTransfers();
      tracker.leave();
    }
  }

  /**
   * Runs {@code body} on the calling thread, which is not the branch's own, with this branch's
   * context bound.
   */
  void runInContext(Runnable body) {
    CrashGuard.Tracker threadTracker = newTracker();
    threadTracker.enter(operationPosition);
    try (WorkflowLog.MdcScope _ = WorkflowLog.MdcScope.open(host.info())) {
      scopedBindings().run(body);
    } finally {
      threadTracker.leave();
    }
  }

  /**
   * The scoped values that workflow code sees. They are bound in one call, because each nested call
   * would add frames to the stack of every waiting thread.
   */
  private ScopedValue.Carrier scopedBindings() {
    return ScopedValue.where(CURRENT, this).where(Current.CONTEXT, incarnation.context());
  }

  /**
   * Performs an operation: reads its outcome from the journal, or calls {@code action} to produce
   * it.
   */
  public Outcome perform(Operation operation, Supplier<Outcome> action) {
    return perform(operation, action, null);
  }

  /**
   * Performs an operation during which signals and updates may be handled.
   *
   * @param signalHandler handles the signals and updates that precede the outcome in the journal;
   *     null if there can be none
   */
  public Outcome perform(
      Operation operation,
      Supplier<Outcome> action,
      @Nullable Consumer<Outcome.Received> signalHandler) {
    parkIfIgnoringDiscard();
    BranchTransfers existingTransfers = transfers;
    if (existingTransfers != null) {
      existingTransfers.onNextOperation();
    }
    scope.checkAllowed(operation);
    if (operation.isStep() || operation instanceof Operation.SetTimer) {
      cancellation().refuseIfCancelled(operation);
    }
    if (operation.isStep() || operation instanceof Operation.Poll) {
      handlerFailures().throwIfPreempted();
    }
    journal.checkHandlerIsOpen(operation);
    incarnation.beforeOperation();
    if (effectDepth == 0) {
      operationPosition = journal.position();
    }
    if (!operation.isLongRunning()) {
      return replayOrExecute(operation, action, signalHandler);
    }
    // A handler may perform other operations while an effect runs.
    Operation outerOperation = currentOperation;
    currentOperation = operation;
    markYield();
    BranchTurn yielding = yieldingTurn(operation);
    int outerDepth = effectDepth;
    effectDepth += operation instanceof Operation.Effect ? 1 : 0;
    try {
      return replayOrExecute(operation, action, signalHandler);
    } finally {
      effectDepth = outerDepth;
      if (yielding != null) {
        effects.onAttemptEnded();
        yielding.resumeAfterEffect();
      }
      currentOperation = outerOperation;
    }
  }

  /** Checks that the caller may replay or append an entry. */
  void checkMayRecord() {
    host.checkInvariant(
        current() == this && !Current.EFFECT.isBound(),
        "only a branch's own thread uses its journal");
    if (turn != null) {
      requireTurn().checkIsHolder();
    }
  }

  /**
   * Parks a discarded thread forever if it keeps starting operations. A retry loop in workflow code
   * that catches {@link Throwable} would otherwise spin and waste CPU time.
   */
  private void parkIfIgnoringDiscard() {
    if (!incarnation.isAlive() && ++operationsAfterDiscard > MAX_OPERATIONS_AFTER_DISCARD) {
      tracker.leave();
      while (true) {
        services.runtime().park();
      }
    }
  }

  /**
   * The position for the crash guard. Handlers and other branches advance the journal during an
   * effect, which must not clear that effect of suspicion.
   */
  private long progressPosition() {
    return effectDepth == 0 ? journal.position() : operationPosition;
  }

  /** The branch's turn if it is yielded during the operation, otherwise null. */
  private @Nullable BranchTurn yieldingTurn(Operation operation) {
    return operation instanceof Operation.Effect ? turn : null;
  }

  private Outcome replayOrExecute(
      Operation operation,
      Supplier<Outcome> action,
      @Nullable Consumer<Outcome.Received> signalHandler) {
    BranchTurn yielding = yieldingTurn(operation);
    long keyPosition = journal.position() + 1;
    Outcome outcome;
    while (true) {
      outcome = yielding == null ? journal.replayNext(operation) : yielding.replayEffect(operation);
      if (signalHandler != null && outcome instanceof Outcome.Received received) {
        signalHandler.accept(received);
      } else if (!(outcome instanceof Outcome.EffectIntent)) {
        break;
      }
    }
    if (outcome == null) {
      var _ = host.awaitOverdueAncestors(this, operation, () -> false);
      if (operation instanceof Operation.Effect effect) {
        CascadeWait.await(this, host, services);
        effects.pursueIfBegun(effect, keyPosition);
      }
      var _ = host.awaitIfOverdue(this, operation, () -> mayRepeatSagaStep(operation, keyPosition));
      // An effect with a recorded intent may already have run. Record that before the cancellation.
      // The same holds for work that an operator has done instead.
      boolean isSupplied = operation instanceof Operation.Effect effect && effect.isSupplied();
      String cancel =
          operation.isCancellable() && !journal.hasIntent() && !isSupplied
              ? cancellation().pendingCancel()
              : null;
      // Likewise, a recorded task is still running, and the cancellation may have to wait for it.
      outcome =
          cancel != null
                  && services.tasks().findRecord(host.info().run(), path, keyPosition) == null
              ? new Outcome.Cancelled(cancel)
              : scope.execute(operation, action);
      if (yielding != null) {
        yielding.acquire();
      }
      if (operation instanceof Operation.Effect effect) {
        cancellation().setPursuit(Pursuit.PURSUIT_NONE);
        outcome = effects.noteCancellation(effect, keyPosition, outcome);
        effect.beforeRecording().accept(outcome);
      }
      journal.produce(outcome, yielding == null ? 0 : keyPosition);
    }
    boolean endsEffect = operation instanceof Operation.Effect && effectDepth == 1;
    tracker.advance(endsEffect ? journal.position() : progressPosition());
    return scope.deliver(outcome);
  }

  /**
   * Whether an earlier owner may have run this effect while a saga was open. Its compensation may
   * depend on the result, so an overdue run does not hold it back. Requires the lock.
   */
  private boolean mayRepeatSagaStep(Operation operation, long position) {
    return operation instanceof Operation.Effect
        && incarnation.openSagas() > 0
        && !journal.followsOwnOutcome(position);
  }

  /**
   * Performs an operation that waits for an event, and returns its outcome. A branch that takes
   * turns gets null if the scheduler has ended the wait, and must {@linkplain BranchTurn#resume
   * resume} before its code continues.
   */
  public @Nullable Outcome await(Operation operation, AwaitedEvent waiting) {
    parkIfIgnoringDiscard();
    scope.checkAllowed(operation);
    currentOperation = operation;
    markYield();
    BranchTurn current = turn;
    Outcome eventOutcome =
        current == null ? journal.await(operation, waiting) : current.await(operation, waiting);
    currentOperation = null;
    tracker.advance(progressPosition());
    if (eventOutcome == null) {
      scope.standing().onConditionMet();
    }
    return eventOutcome == null ? null : scope.deliver(eventOutcome);
  }

  /**
   * Runs {@code work}, which encrypts or decrypts values. A codec failure never reaches the
   * workflow's code.
   *
   * <p>An incarnation that only follows the journal is discarded, and rebuilt when the codec works
   * again. One that has been active waits in place: it may hold the only copy of a side effect's
   * outcome, or have side effects in flight in other branches, and a rebuilt incarnation would run
   * them again.
   */
  public <T> T withCodec(Supplier<T> work) {
    return withCodec(work, 0);
  }

  /** Like {@link #withCodec(Supplier)}, for work that downloads {@code downloadBytes} bytes. */
  <T> T withCodec(Supplier<T> work, int downloadBytes) {
    try {
      return work.get();
    } catch (PayloadException codecFailure) {
      boolean hasBeenActive;
      try (ShortLock _ = host.hold()) {
        incarnation.checkAlive();
        hasBeenActive = incarnation.hasBeenActive();
        if (hasBeenActive) {
          host.blockage().beginKeyWait(codecFailure);
        } else {
          // Under the same lock, so that no other branch becomes active in between.
          incarnation.blockOnMissingKey(codecFailure, work, downloadBytes);
        }
      }
      if (!hasBeenActive) {
        throw new Incarnation.ThreadDiscarded(String.valueOf(codecFailure.getMessage()));
      }
      return retryUntilCodecWorks(work);
    }
  }

  /** Returns the JSON of a stored value, which is downloaded and decrypted as necessary. */
  public byte[] open(String what, byte[] stored) {
    ValueReference reference = ValueReference.of(stored);
    return reference != null
        ? transfers().download(what, reference)
        : withCodec(() -> services.config().envelopes().open(what, stored));
  }

  /** Returns the branch's access to the payload store. */
  public BranchTransfers transfers() {
    BranchTransfers current = transfers;
    if (current == null) {
      current = new BranchTransfers(this);
      transfers = current;
    }
    return current;
  }

  private void releaseTransfers() {
    BranchTransfers current = transfers;
    if (current != null) {
      current.release();
    }
  }

  /** Whether the thread is transferring a large value. Any thread. */
  boolean isTransferring() {
    BranchTransfers current = transfers;
    return current != null && current.isBusy();
  }

  /** Whether a failure or a transfer delays the thread, possibly during its replay. Any thread. */
  boolean isStalled() {
    return stalled || isTransferring() || journal.blocker().isBlocking();
  }

  private <T> T retryUntilCodecWorks(Supplier<T> work) {
    stalled = true;
    try {
      for (int failures = 1; ; failures++) {
        pause(services.backoffMs(failures) * (isTransferring() ? STORE_BACKOFF_FACTOR : 1));
        try {
          return work.get();
        } catch (PayloadException _) {
          // The first failure was reported, and stays visible until the wait ends.
        }
      }
    } finally {
      stalled = false;
      markProgress();
      try (ShortLock _ = host.hold()) {
        host.blockage().endKeyWait();
      }
    }
  }

  /**
   * On a branch's thread, blocks the replica after a failed state read and unwinds the thread;
   * elsewhere does nothing. If the exception reached workflow code, it would be recorded as the
   * workflow's failure.
   */
  public static void abortCurrentOnReadFailure(RuntimeException failure) {
    if (CURRENT.isBound()) {
      throw CURRENT.get().abortOnReadFailure(failure);
    }
  }

  /**
   * Blocks the replica after a failed state read for this branch, and returns the error to throw.
   * Any thread.
   */
  public Incarnation.ThreadDiscarded abortOnReadFailure(RuntimeException failure) {
    if (incarnation.isAlive()) {
      incarnation.onEngineFailure(failure);
    }
    return new Incarnation.ThreadDiscarded("the state cannot be read");
  }

  /** Waits until {@code ready} is true. For conditions that this node's own work fulfils. */
  public void parkUntil(BooleanSupplier ready) {
    parkUntil(ready, RunHead.NEVER, false);
    markProgress();
  }

  /** Delays the replay while a condition holds. The run's timeout waits for that replay. */
  public void stallWhile(BooleanSupplier condition, long pollMs) {
    while (condition.getAsBoolean()) {
      stalled = true;
      pause(pollMs);
      markProgress();
    }
    stalled = false;
  }

  /** Waits for {@code ms} milliseconds, without recording a timer. */
  public void pause(long ms) {
    parkUntil(() -> false, services.clock().nowMs() + ms, false);
  }

  /**
   * Waits until {@code ready} is true or the deadline passes.
   *
   * @param ready evaluated under the run's lock; may modify the state that the lock guards
   * @param untilMs the deadline on the group's clock, or {@link RunHead#NEVER}
   * @param idle whether the thread waits for an external event, such as a signal or a timer. An
   *     idle run may be put to sleep, and its activation may be deferred when this node becomes its
   *     owner
   */
  public void parkUntil(BooleanSupplier ready, long untilMs, boolean idle) {
    if (Invariants.ENABLED) {
      host.checkUnlocked();
    }
    while (true) {
      EngineRuntime.@Nullable Cancellable alarm = null;
      try (ShortLock _ = host.hold()) {
        incarnation.checkAlive();
        boolean conditionMet = ready.getAsBoolean();
        // The condition may have had a proposal refused, which discards the incarnation. Nothing
        // would wake us then.
        incarnation.checkAlive();
        long remainingMs =
            untilMs == RunHead.NEVER ? Long.MAX_VALUE : untilMs - services.clock().nowMs();
        if (conditionMet || remainingMs <= 0) {
          return;
        }
        markParked(idle, untilMs);
        host.discardIfEndedAndCaughtUp();
        if (untilMs != RunHead.NEVER) {
          // Scheduled under the lock: an alarm that fired before the thread is marked as parked
          // would be lost.
          alarm =
              services
                  .runtime()
                  .schedule(
                      Math.min(remainingMs, services.runtime().longestWaitMs()), this::wakeUp);
        }
      }
      tracker.leave();
      services.runtime().park();
      resumedNanos = services.runtime().nanoTime();
      tracker.enter(progressPosition());
      if (alarm != null) {
        alarm.cancel();
      }
    }
  }

  private void markParked(boolean idle, long untilMs) {
    releaseTransfers();
    journal.writer().sendLingering();
    if (turn == null) {
      journal.writer().endTurn();
    }
    parked = true;
    seenOverdue = false;
    idleUntilMs = idle ? untilMs : NOT_IDLE;
    if (idle) {
      markYield();
      host.onThreadIdle();
    }
  }

  /** Records that the thread is returning to workflow code. */
  public void markProgress() {
    lastProgressNanos = services.runtime().nanoTime();
  }

  /** Records that the code has paused at the current position; see {@link Settlement}. */
  public void markYield(YieldPoint.Kind kind, Set<String> messages) {
    lastYield = new YieldPoint(kind, journal.position(), messages);
  }

  /** Records a yield point if the current operation is a wait or a side effect. */
  void markYield() {
    switch (currentOperation) {
      case Operation.Effect effect -> markYield(YieldPoint.Kind.EFFECT, effect.signals());
      case Operation.Wait wait -> markYield(YieldPoint.Kind.WAIT, wait.signals());
      case Operation.AwaitJoin join -> markYield(YieldPoint.Kind.JOIN, join.signals());
      case null, default -> {}
    }
  }

  /** Marks the branch as finished and notifies its parent. */
  public void markFinished() {
    try (ShortLock _ = host.hold()) {
      finished = true;
      notifyParent();
      host.discardIfEndedAndCaughtUp();
    }
  }

  private void notifyParent() {
    if (parent != null && turn == null) {
      parent.pollAgain();
    }
  }

  // The following methods may be called from any thread.

  /** Implements {@code RunOfFormat.turnCount} for the body of this branch's effect. */
  public long turnCount() {
    BranchTurn current = turn;
    if (current == null) {
      return parent == null && scope.handledNames().isEmpty() ? 0 : -1;
    }
    try (ShortLock _ = host.hold()) {
      return current.turns().resumptionsIfFree();
    }
  }

  /** The long-running operation in progress, or null. */
  public @Nullable Operation currentOperation() {
    return currentOperation;
  }

  /** When the thread last returned from the engine to workflow code, on the monotonic clock. */
  public long lastProgressNanos() {
    return lastProgressNanos;
  }

  /** The last point at which the code paused, or null. */
  @Nullable YieldPoint lastYield() {
    return lastYield;
  }

  /** Whether a cancellation is about to end the current operation. Requires the lock. */
  boolean isBeingCancelled() {
    Operation operation = currentOperation;
    return operation != null
        && operation.isCancellable()
        && cancellation().pendingCancel() != null
        && !effects.outlastsCancel();
  }

  /**
   * Schedules a deferred wakeup for a shadow that has new entries. Returns false if the caller must
   * wake it now.
   */
  boolean deferWakeup() {
    if (!wakeupDeferred && services.shadowWakeups().isEnabled()) {
      wakeupDeferred = true;
      services.shadowWakeups().add(this::catchUp);
    }
    return wakeupDeferred;
  }

  /** Sends an outcome that was held back to be batched with the next one. */
  @Override
  public void flushLingering() {
    try (ShortLock _ = host.hold()) {
      journal.writer().sendLingering();
      journal.writer().limitHold();
    }
  }

  /** Delivers the deferred wakeup, so that the thread reads the entries that have accumulated. */
  private void catchUp() {
    try (ShortLock _ = host.hold()) {
      wakeupDeferred = false;
      wakeUp();
    }
  }

  @Override
  public RunInfo runInfo() {
    return host.info();
  }

  @Override
  public int ownerSlot() {
    return host.info().ownerSlot();
  }

  @Override
  public void onLeaseLost() {
    effects.onLeaseLost();
  }

  /** A counter of the events, other than journal entries, that this branch may be waiting for. */
  public long changeCount() {
    return host.changeCount() + ownChangeCount;
  }

  /** Makes this branch, and no other, check again for the event that it awaits. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // written under the lock, read anywhere
  void pollAgain() {
    try (ShortLock _ = host.hold()) {
      ownChangeCount++;
      wakeUp();
    }
  }

  /** Wakes the thread if it is parked. */
  @Override
  public void wakeUp() {
    try (ShortLock lock = host.hold()) {
      EngineRuntime.EngineThread waiting = takeParked();
      if (waiting != null) {
        lock.wakeAfterUnlock(waiting);
      }
    }
  }

  // The following methods run under the run's lock.

  /**
   * Marks the thread as woken and returns it for the caller to wake. Returns null if it is not
   * parked.
   */
  EngineRuntime.@Nullable EngineThread takeParked() {
    boolean waiting = parked;
    parked = false;
    if (waiting) {
      host.onThreadRunning();
    }
    return waiting ? thread : null;
  }

  /** Leaves the thread parked forever, so that its code does not unwind. */
  void abandon() {
    abandoned = true;
    parked = false;
  }

  EngineRuntime.@Nullable EngineThread ownThread() {
    return thread;
  }

  void interrupt() {
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Asks the runtime to report the thread as leaked unless it ends soon. */
  void expectThreadExit() {
    if (thread != null && !abandoned) {
      thread.discard(!effects.occupiesBranchThread());
    }
  }

  /** Drops unsent outcomes and makes the thread unwind at its next operation. */
  void discard() {
    journal.writer().dropUnsent();
    expectThreadExit();
    effects.abort();
    wakeUp();
  }

  /**
   * Called when this incarnation's outcomes for positions {@code first} to {@code last} have been
   * applied.
   */
  void onConfirmed(long first, long last) {
    journal.writer().onConfirmed(first, last);
    if (finished) {
      notifyParent();
    }
  }

  /**
   * Whether the thread waits only for a queue permit, and so need not be woken when its outcomes
   * commit.
   */
  boolean isWaitingForPermit() {
    return effects.awaitedPermit() != null && idleUntilMs() != NOT_IDLE;
  }

  /** Called when this incarnation's intent has been applied. */
  void onIntentApplied(long position) {
    effects.onIntentApplied();
    journal.writer().onProposalApplied(position);
  }

  /** Records that the branch's effect has reported progress. */
  void onProgressReported(long atMs) {
    progressReportedMs = atMs;
  }

  /** When the branch's effect last reported progress, on the group's clock; 0 if it never has. */
  public long progressReportedMs() {
    return progressReportedMs;
  }

  public boolean isFinished() {
    return finished;
  }

  /** Whether the thread has finished, or is parked with nothing left to read. */
  boolean isCaughtUp() {
    return finished || parked && !wakeupDeferred;
  }

  /**
   * Until when a compensation or a shielded step of this branch has been retrying or queued, on the
   * group's clock; 0 if it is in no such step. An attempt that hangs counts only until its start.
   */
  long cleanupDelayedUntilMs(long nowMs) {
    Operation operation = currentOperation;
    if (finished || !cancellation().isShielded()) {
      return 0;
    }
    if (effects.isWaitingToStart()) {
      return nowMs;
    }
    Operation.Span attempt = effects.span();
    return switch (operation) {
      case Operation.Wait wait when wait.purpose() == Operation.Purpose.RETRY -> nowMs;
      case Operation.Effect effect when effect.attempt() > 1 ->
          attempt == null ? nowMs : attempt.sinceMs();
      case null, default -> 0;
    };
  }

  /** Whether the thread is running or has been woken. */
  public boolean isRunning() {
    return !parked;
  }

  /**
   * The deadline of the thread's wait; {@link #NOT_IDLE} unless it is parked waiting for an
   * external event.
   */
  public long idleUntilMs() {
    return parked ? idleUntilMs : NOT_IDLE;
  }

  /**
   * The thread that is executing for this branch: the effect's separate thread, else its own unless
   * parked, else null.
   */
  public EngineRuntime.@Nullable EngineThread workingThread() {
    EngineRuntime.EngineThread effectThread = effects.effectThread();
    return effectThread == null && !parked ? thread : effectThread;
  }

  /**
   * The thread's stack if it has been in workflow code since before {@code sinceNanos}; otherwise
   * null. A thread that is found inside the engine may have just been woken, so it counts only if
   * it has not parked since the previous call. That catches loops that spend most of their time in
   * engine methods, such as reading a variable.
   */
  public StackTraceElement @Nullable [] checkStuckSince(long sinceNanos) {
    if (parked
        || thread == null
        || effects.occupiesBranchThread()
        || isTransferring()
        || resumedNanos - sinceNanos > 0
        || lastProgressNanos - sinceNanos > 0) {
      seenOverdue = false;
      return null;
    }
    StackTraceElement[] stack = thread.stackTrace();
    if (ThreadStacks.isReadingState(stack)) {
      seenOverdue = false;
      return null;
    }
    boolean inEngine =
        !ThreadStacks.isSuspendedInEngine(stack)
            && ThreadStacks.applicationFrame(stack).isPresent();
    boolean stuck = ThreadStacks.isInApplicationCode(stack) || seenOverdue && inEngine;
    seenOverdue = !ThreadStacks.isSuspendedInEngine(stack);
    if (stuck) {
      thread.markStuck();
    }
    return stuck ? stack : null;
  }
}
