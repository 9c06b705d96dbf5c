package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.wire.Result;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks the side effect that a branch is running, and the branch's right to run an at-most-once
 * effect.
 *
 * <p>All state is guarded by the run's lock. The methods of the first section are called on the
 * branch's thread.
 */
public final class BranchEffects {
  /** A cancellation wait that only the attempt's own timeouts limit. */
  public static final long UNTIL_BODY_ENDS = Long.MAX_VALUE;

  /** How long an interrupted effect has to return before the workflow abandons it. */
  static final long ABANDON_AFTER_MS = 250;

  /** If a new thread has to wait this long for a carrier, that time starts again. */
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_BUSY_EXTENSIONS = 8;

  /** The delay before another try to abandon an effect, if too many are abandoned already. */
  private static final long ABANDON_RETRY_MS = 1_000;

  /** Stands for the position of an outcome in a shared journal until it is appended. */
  private static final long NOT_APPENDED = Long.MAX_VALUE;

  private static final String STUCK_REASON = "an effect did not return after an interrupt";

  private static final Logger LOG = QueuedLog.of(BranchEffects.class);

  private final RunHost host;
  private final RunServices services;

  /**
   * The start of the last unsuccessful attempt that may have begun earlier, which format 6 cannot
   * record; 0 if none. Confined to the branch's thread.
   */
  private long doubtedPosition;

  private final Branch branch;

  @GuardedByRun private ExecutionRight executionRight = ExecutionRight.NONE;

  /**
   * The position of the effect to which the execution right applies; 0 if none was ever requested.
   */
  @GuardedByRun private long executionRightPosition;

  /** The position of the outcome of the most recently started effect. */
  @GuardedByRun private long lastEffectPosition;

  /** The same for effects whose bodies run on this node. */
  @GuardedByRun private long lastLocalPosition;

  @GuardedByRun private @Nullable RunningEffect running;

  /** The step permit that the current attempt holds or is waiting for, or null. */
  @GuardedByRun private StepLimiter.@Nullable Permit stepPermit;

  /** The queue permit that the next effect is waiting for, or null. */
  @GuardedByRun private EffectPermits.@Nullable PermitRequest awaitedPermit;

  /** The task for which the next effect is waiting for a worker, or null. */
  @GuardedByRun private TaskBoard.@Nullable Offer awaitedWorker;

  private volatile boolean mayRepeatAttempt;

  /** The state of the right to run an at-most-once effect. */
  private enum ExecutionRight {
    NONE,
    PROPOSED,
    HELD,
    /**
     * The effect has started and must not run again, even if an error prevented its outcome from
     * being recorded.
     */
    USED
  }

  /** Ends the waits of an attempt that has not started, because its workflow type is paused. */
  public static final class TypePaused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private TypePaused() {
      super(null, null, false, false);
    }
  }

  /** An effect in flight. */
  public static final class RunningEffect {
    private final String name;
    private final boolean cancellable;
    private final long timeoutMs;

    /** How long a cancellation waits for the body; 0 for the default. */
    private final long cancellationWaitMs;

    /**
     * Supplies the outcome to record if the effect times out and does not return; null if the next
     * incarnation determines the outcome.
     */
    private @Nullable Supplier<Outcome> timeoutOutcome;

    /** The effect's own thread; null if it runs on the branch's thread. */
    private EngineRuntime.@Nullable EngineThread thread;

    /** The start time and the deadline. */
    private Operation.@Nullable Span span;

    /** The queue permit to release when the body returns; null if there is none. */
    private final EffectPermits.@Nullable PermitRequest permit;

    /** The workflow type and step of a body that runs on this node; otherwise null. */
    private @Nullable String localStep;

    private long chargedBytes;
    private long token;
    private volatile boolean finished;

    /** Written under the run's lock. */
    private volatile StopState state = StopState.RUNNING;

    /** Whether the workflow stopped waiting for the effect while the body was still running. */
    private volatile boolean abandoned;

    @GuardedByRun private boolean returned;

    @GuardedByRun private EngineRuntime.@Nullable Cancellable stopTimer;

    /**
     * By how long an interrupt may be deferred while the body commits a transaction; null if no
     * commit is in flight.
     */
    @GuardedByRun private @Nullable Long commitGraceMs;

    /** Delivers an interrupt that a commit has deferred; null if there is none. */
    @GuardedByRun private EngineRuntime.@Nullable Cancellable graceTimer;

    private boolean committed;

    /**
     * Creates an effect that has yet to {@linkplain BranchEffects#begin begin}.
     *
     * @param name describes the effect in log messages
     * @param cancellable whether cancelling the branch interrupts the effect
     * @param timeoutMs the timeout, or {@code EffectCall.NO_LIMIT}
     */
    public RunningEffect(
        String name,
        boolean cancellable,
        long timeoutMs,
        long cancellationWaitMs,
        EffectPermits.@Nullable PermitRequest permit) {
      this.permit = permit;
      this.name = name;
      this.cancellable = cancellable;
      this.timeoutMs = timeoutMs;
      this.cancellationWaitMs = cancellationWaitMs;
    }

    /** Declares, before the effect begins, that it is the body of a local step. */
    public void setLocalStep(String step) {
      localStep = step;
    }

    public boolean hasQueuePermit() {
      return permit != null;
    }

    /** Returns the fencing token. */
    public long token() {
      return token;
    }

    /** Returns whether the branch has stopped waiting for the body to return. */
    public boolean isAbandoned() {
      return abandoned;
    }

    /**
     * Returns whether the effect's own thread has ended or the effect was abandoned. Any thread.
     */
    public boolean isFinished() {
      return finished;
    }

    public boolean timedOut() {
      return state.isTimedOut();
    }

    /** Whether the body has committed a transaction while the workflow was still waiting for it. */
    public boolean committedInTime() {
      return committed && !abandoned;
    }

    /** Returns whether the effect was interrupted because its branch was cancelled. */
    public boolean cancelled() {
      return state.isCancelled();
    }
  }

  BranchEffects(RunHost host, RunServices services, Branch branch) {
    this.host = host;
    this.services = services;
    this.branch = branch;
  }

  // The following methods run on the branch's thread.

  /** Abandons the next attempt if its type is paused, unless its intent puts it in flight. */
  public void throwIfTypePaused() {
    if (services.permits().pauses().isPaused(host.info().type()) && !branch.journal().hasIntent()) {
      services.effectAdmission().unregister(branch);
      throw new TypePaused();
    }
  }

  /**
   * Waits for the right to run an at-most-once effect. Rule <b>At most once</b>: only the
   * incarnation that proposed the intent may run the effect, once, after the intent has been
   * applied. The rule does not depend on clocks.
   *
   * @param localStep names the step if its body runs on this node
   * @return false if another incarnation holds the right, so the outcome is unknown
   */
  public boolean acquireExecutionRight(String effect, @Nullable String localStep, long timeoutMs) {
    BooleanSupplier mayPropose = () -> mayProposeIntent(localStep, timeoutMs);
    BranchTurn turn = branch.turn();
    if (turn != null) {
      return appendIntent(turn, effect, mayPropose);
    }
    branch.parkUntil(() -> tryResolveRight(mayPropose));
    try (ShortLock _ = host.hold()) {
      return rightAtNextPosition() == ExecutionRight.HELD;
    }
  }

  /**
   * Records the intent of an at-most-once effect in a cooperative run. The intent is a journal
   * entry of its own, because other branches may take the next position of the shared journal.
   */
  private boolean appendIntent(BranchTurn turn, String effect, BooleanSupplier mayPropose) {
    if (branch.journal().hasIntent()) {
      return false;
    }
    branch.parkUntil(() -> {
      boolean admitted = mayPropose.getAsBoolean();
      if (admitted) {
        executionRightPosition = NOT_APPENDED;
      }
      return admitted;
    });
    turn.acquire();
    branch.journal().produce(new Outcome.EffectIntent(effect));
    turn.yieldTurn();
    branch.journal().awaitOutputCommit();
    return true;
  }

  private boolean mayProposeIntent(@Nullable String localStep, long timeoutMs) {
    throwIfTypePaused();
    return !services.handoffBarrier().tryMarkReady(branch)
        && services.effectAdmission().admitsAtMostOnce(branch, localStep, timeoutMs);
  }

  private long outcomePosition() {
    return branch.turn() == null ? branch.journal().position() + 1 : NOT_APPENDED;
  }

  /** Called when an attempt has its outcome in a shared journal, or will record none. */
  public void onAttemptEnded() {
    try (ShortLock _ = host.hold()) {
      long position = branch.journal().position();
      executionRightPosition = Math.min(executionRightPosition, position);
      lastEffectPosition = Math.min(lastEffectPosition, position);
      lastLocalPosition = Math.min(lastLocalPosition, position);
    }
  }

  /**
   * Keeps counting the effects of a removed branch as in flight until their outcomes are confirmed.
   * Requires the lock.
   */
  void inheritUnconfirmed(BranchEffects removed) {
    executionRightPosition = Math.max(executionRightPosition, removed.executionRightPosition);
    lastEffectPosition = Math.max(lastEffectPosition, removed.lastEffectPosition);
    lastLocalPosition = Math.max(lastLocalPosition, removed.lastLocalPosition);
  }

  /** Returns the state of the execution right for the branch's next position. */
  private ExecutionRight rightAtNextPosition() {
    return executionRightPosition == branch.journal().position() + 1
        ? executionRight
        : ExecutionRight.NONE;
  }

  private boolean tryResolveRight(BooleanSupplier mayPropose) {
    return switch (rightAtNextPosition()) {
      case NONE -> {
        if (branch.journal().hasIntent()) {
          yield true;
        }
        long next = branch.journal().position() + 1;
        if (mayPropose.getAsBoolean() && branch.journal().writer().tryProposeIntent(next)) {
          executionRight = ExecutionRight.PROPOSED;
          executionRightPosition = next;
        }
        yield false;
      }
      case PROPOSED -> false;
      case HELD -> branch.journal().allConfirmed();
      case USED -> true;
    };
  }

  /**
   * Waits for the lease and registers an effect as running. All earlier outcomes must be committed.
   *
   * @param timeoutOutcome supplies the outcome to record if the effect times out and its body keeps
   *     this thread; null if the next incarnation determines the outcome
   * @param isNewWork false if the attempt is in flight already, so that a pause does not hold it
   */
  public void begin(
      RunningEffect effect, @Nullable Supplier<Outcome> timeoutOutcome, boolean isNewWork) {
    effect.timeoutOutcome = timeoutOutcome;
    var attempt =
        new Object() {
          boolean hasWaited;
          boolean hasBegun;
        };
    // An ancestor may have ended during any wait: for a permit, a worker or the lease.
    while (!attempt.hasBegun) {
      CascadeWait.await(branch, host, services);
      attempt.hasWaited = false;
      branch.parkUntil(() -> {
        if (attempt.hasWaited && services.capabilities().hasDeferredWork()) {
          return true;
        }
        if (isNewWork) {
          throwIfTypePaused();
        }
        attempt.hasWaited = true;
        attempt.hasBegun = tryBegin(effect);
        return attempt.hasBegun;
      });
    }
  }

  /**
   * Notes in the next entry how a cancellation or a failover has met an attempt, and returns the
   * outcome to record.
   *
   * @param position the journal's next position when the attempt started
   */
  Outcome noteCancellation(Operation.Effect effect, long position, Outcome outcome) {
    BranchJournal journal = branch.journal();
    if (effect.isReadOnly()) {
      journal.annotateNext(EntryNotes.newBuilder().setReadOnly(true).build());
    }
    boolean hasFailed =
        outcome instanceof Outcome.EffectDone done && done.result() instanceof Result.Failure;
    if ((hasFailed || outcome instanceof Outcome.Cancelled)
        && mayHaveBegunEarlier(effect, position)) {
      doubtedPosition = position;
      journal.annotateNext(EntryNotes.newBuilder().setEffectMayHaveBegun(true).build());
    }
    String cancel = effect.finishesOnCancel() ? branch.cancellation().pendingCancel() : null;
    if (cancel == null || !(outcome instanceof Outcome.EffectDone)) {
      return outcome;
    }
    journal.annotateNext(EntryNotes.newBuilder().setOutlastedCancel(true).build());
    return outcome;
  }

  /** Defers cancellations for an attempt that a lost owner may have begun, if its step does. */
  void pursueIfBegun(Operation.Effect effect, long position) {
    if (mayHaveBegunEarlier(effect, position) && !branch.cancellation().isPursuing()) {
      branch.cancellation().setPursuit(effect.pursuit().get());
    }
  }

  /**
   * Checks the rules <b>Output commit</b> and <b>At most once</b> for an attempt that has begun.
   */
  public void checkBegun(long position, boolean needsIntent) {
    try (ShortLock _ = host.hold()) {
      host.checkInvariant(
          branch.journal().writer().isConfirmed(position - 1),
          "an effect follows committed outcomes");
      host.checkInvariant(
          !needsIntent || branch.journal().hasIntent(), "an at-most-once effect has an intent");
    }
  }

  /** Whether the last entry ends an attempt that may have been running, here or on another node. */
  public boolean wasInFlight(long position) {
    EntryNotes notes = branch.journal().lastNotes();
    return notes.getEffectInFlight()
        || notes.getEffectMayHaveBegun()
        || position == doubtedPosition;
  }

  /** Whether an earlier owner or incarnation may have started an attempt without recording it. */
  private boolean mayHaveBegunEarlier(Operation.Effect effect, long position) {
    return !effect.recordsIntent()
        && !branch.journal().followsOwnOutcome(position)
        && host.mayHaveLostEffects()
        && !services.permits().pauses().hasHeldSince(host.info().type(), effect.span().sinceMs());
  }

  /** Called on the owner before the attempt at a position waits for a permit or a worker. */
  public void prepareAttempt(long position, boolean readOnly) {
    mayRepeatAttempt =
        !readOnly
            && branch.currentOperation() instanceof Operation.Effect effect
            && (branch.journal().hasIntent() || mayHaveBegunEarlier(effect, position));
  }

  /** Whether the latest attempt may have changed something under an earlier owner. Any thread. */
  public boolean mayRepeatAttempt() {
    return mayRepeatAttempt;
  }

  /** See {@link TaskBoard#adopt}. */
  public TaskBoard.@Nullable Offer adopt(ExecutionRecord record) {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return services.tasks().adopt(record);
    }
  }

  /** Records the queue permit that the next effect is waiting for; null clears it. */
  public void setAwaitedPermit(EffectPermits.@Nullable PermitRequest permit) {
    try (ShortLock _ = host.hold()) {
      awaitedPermit = permit;
    }
  }

  /** Requests a permit of the {@link StepLimiter}, or claims the one from before an eviction. */
  public StepLimiter.Permit requestStepPermit(String step) {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      StepLimiter.Permit permit = host.residency().claimPermit(branch.path(), step);
      if (permit == null) {
        permit = services.stepLimiter().request(step, branch::wakeUp);
      } else {
        permit.onGranted(branch::wakeUp);
      }
      stepPermit = permit;
      return permit;
    }
  }

  /** Returns the step permit, which the caller then has to release; null if there is none. */
  public StepLimiter.@Nullable Permit takeStepPermit() {
    try (ShortLock _ = host.hold()) {
      StepLimiter.Permit taken = stepPermit;
      stepPermit = null;
      return taken;
    }
  }

  /** Returns whether the run has the memory to execute a step. */
  public boolean tryReserveGrowth() {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return host.residency().tryReserveGrowth();
    }
  }

  /** Records the task for which the next effect is waiting for a worker; null clears it. */
  public void setAwaitedWorker(TaskBoard.@Nullable Offer offer) {
    try (ShortLock _ = host.hold()) {
      awaitedWorker = offer;
    }
  }

  /**
   * Returns the thread that runs the body of an attempt, or null once that attempt has been
   * interrupted or has ended. Any thread.
   */
  public EngineRuntime.@Nullable EngineThread bodyThread(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      boolean awaited = running == effect && effect.state.isAwaited() && !effect.abandoned;
      return awaited ? branch.workingThread() : null;
    }
  }

  /**
   * Returns whether the running effect is cancelled, and the workflow waits for it to end. Any
   * thread.
   */
  public boolean isStopping() {
    try (ShortLock _ = host.hold()) {
      return running != null && running.state == StopState.CANCELLING;
    }
  }

  /**
   * Sets whether a cancellation lets an attempt finish, unless that is interrupted already. Any
   * thread.
   */
  public void setFinishing(RunningEffect effect, boolean finishing) {
    try (ShortLock _ = host.hold()) {
      effect.state = effect.state.withFinishing(finishing);
      if (running == effect && !finishing) {
        interruptIfCancelled();
      }
    }
  }

  private boolean tryBegin(RunningEffect effect) {
    // Read the fencing token on every try, because it may increase during the wait. Read it before
    // the lease check, because a token read afterwards could be the next owner's.
    long token = services.ownership().fencingToken(epoch());
    if (effect.permit != null && !effect.permit.isSafeToStart()
        || !isInFlight()
            && (services.effectAdmission().isDrainingAll()
                || services.handoffBarrier().tryMarkReady(branch))
        || !services
            .effectAdmission()
            .tryStart(
                branch, epoch(), effect.localStep, effect.timeoutMs, hasUnconfirmedAtMostOnce())) {
      return false;
    }
    if (Invariants.ENABLED) {
      host.checkInvariant(running == null, "a branch runs one effect at a time");
      host.checkInvariant(epoch().equals(host.activeEpoch()), "only the owner starts an effect");
    }
    if (effect.permit != null) {
      effect.permit.markStarted();
    }
    effect.token = branch.incarnation().beginEffect(token);
    effect.span = Operation.Span.of(services.clock().nowMs(), effect.timeoutMs);
    running = effect;
    lastEffectPosition = outcomePosition();
    if (effect.localStep != null) {
      effect.chargedBytes = branch.incarnation().callBytes(branch);
      branch.incarnation().chargeBytes(effect.chargedBytes);
    }
    if (executionRight == ExecutionRight.HELD) {
      executionRight = ExecutionRight.USED;
    }
    interruptIfCancelled();
    return true;
  }

  /** Runs a started effect on a separate thread, and wakes the branch when it has finished. */
  public void runOnSeparateThread(
      RunningEffect effect, String name, boolean platform, Runnable body) {
    Runnable task =
        () -> {
          if (isStillAwaited(effect)) {
            branch.runInContext(body);
          } else {
            onBodyReturned(effect, false, false);
          }
          try (ShortLock _ = host.hold()) {
            effect.finished = true;
            branch.wakeUp();
          }
        };
    try (ShortLock _ = host.hold()) {
      effect.thread =
          platform
              ? services.runtime().spawnPlatform(name, task)
              : services.runtime().spawn(name, task);
      if (effect.state.isInterrupted()) {
        effect.thread.interrupt();
        clearInterrupt();
      }
    }
  }

  /**
   * Returns whether the workflow still waits for the effect. A busy machine may take so long to
   * start the thread that another node owns the run by then.
   */
  private boolean isStillAwaited(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      return !effect.abandoned;
    }
  }

  /**
   * Records that the body has returned, and releases its queue permit. Any thread.
   *
   * @param failed whether the body started and threw; after an interrupt, the remote service may
   *     still be processing the call
   * @param lostReply whether the exception shows that even without an interrupt
   */
  public void onBodyReturned(RunningEffect effect, boolean failed, boolean lostReply) {
    boolean mayStillRun;
    try (ShortLock _ = host.hold()) {
      mayStillRun = failed && (lostReply || effect.state.isInterrupted() || effect.abandoned);
      if (Invariants.ENABLED) {
        host.checkInvariant(!effect.returned, "a body releases its permit once");
      }
      effect.returned = true;
      if (effect.stopTimer != null) {
        effect.stopTimer.cancel();
      }
      if (effect.abandoned) {
        services.abandonedEffects().onReturned();
      }
    }
    if (effect.permit != null && mayStillRun && effect.span != null) {
      effect.permit.releaseAfterInterrupt(effect.span.sinceMs());
    } else if (effect.permit != null) {
      effect.permit.passOnOrRelease();
    }
  }

  /** Returns the epoch under which this branch produces outcomes. */
  public Epoch epoch() {
    try (ShortLock _ = host.hold()) {
      return branch.journal().writer().author().epoch();
    }
  }

  /**
   * Ends the running effect. Afterwards this thread receives no more interrupts meant for the
   * effect.
   */
  public void end() {
    try (ShortLock _ = host.hold()) {
      if (running != null && running.localStep != null) {
        lastLocalPosition = outcomePosition();
        branch.incarnation().chargeBytes(-running.chargedBytes);
      }
      running = null;
      branch.incarnation().endEffect();
      // Signals and updates handled during the effect have taken the preceding positions.
      lastEffectPosition = outcomePosition();
      branch.markProgress();
      services.effectAdmission().unregister(branch);
      clearInterrupt();
      branch.incarnation().checkAlive();
    }
  }

  /**
   * Clears the thread's interrupt flag, because the interrupt was meant for the effect, not for the
   * workflow.
   */
  private static void clearInterrupt() {
    boolean ignored = Thread.interrupted();
  }

  // The following methods run under the run's lock.

  /**
   * Returns whether this node has proposed the intent of an at-most-once effect whose outcome is
   * not confirmed yet. No other node can know that outcome.
   */
  boolean hasUnconfirmedAtMostOnce() {
    return !branch.journal().writer().isConfirmed(executionRightPosition);
  }

  /**
   * Returns whether an effect would be lost or repeated if another process resumed from the current
   * journal.
   */
  boolean isInFlight() {
    return running != null
        || hasUnconfirmedAtMostOnce()
        || !branch.journal().writer().isConfirmed(lastEffectPosition);
  }

  boolean isLocalOrAtMostOnceInFlight() {
    return running != null && running.localStep != null
        || hasUnconfirmedAtMostOnce()
        || !branch.journal().writer().isConfirmed(lastLocalPosition);
  }

  /** Whether the next effect is waiting for a queue permit, a worker or a step permit. */
  boolean isWaitingToStart() {
    return awaitedPermit != null
        || awaitedWorker != null
        || stepPermit != null && !stepPermit.isGranted();
  }

  StepLimiter.@Nullable Permit stepPermit() {
    return stepPermit;
  }

  /** Returns the queue permit that the next effect is waiting for, or null. */
  public EffectPermits.@Nullable PermitRequest awaitedPermit() {
    return awaitedPermit;
  }

  /** Returns the task for which the next effect is waiting for a worker, or null. */
  public TaskBoard.@Nullable Offer awaitedWorker() {
    return awaitedWorker;
  }

  /** Returns the start time and deadline of the running effect, or null if none is running. */
  public Operation.@Nullable Span span() {
    return running == null ? null : running.span;
  }

  /**
   * Returns the effect's own thread, or null if no effect is running or it runs on the branch's
   * thread.
   */
  EngineRuntime.@Nullable EngineThread effectThread() {
    return running == null ? null : running.thread;
  }

  /** Whether an attempt is running that only its own timeout interrupts. */
  boolean isFinishing() {
    return running != null && running.state == StopState.FINISHING;
  }

  /** Whether an attempt's own thread has ended, and the branch has yet to notice. */
  boolean hasBodyEnded() {
    return running != null && running.finished;
  }

  /**
   * Whether code is running that a cancellation waits for: a verifier, or an attempt that may
   * finish.
   */
  boolean outlastsCancel() {
    return running != null && (!running.cancellable || running.state.outlastsCancel());
  }

  /** Whether an effect runs on the branch's thread. */
  public boolean occupiesBranchThread() {
    return running != null && running.thread == null;
  }

  private void interrupt(RunningEffect effect) {
    if (effect.thread == null) {
      branch.interrupt();
    } else {
      effect.thread.interrupt();
    }
  }

  /** Called when this incarnation's intent has been applied. */
  void onIntentApplied() {
    if (Invariants.ENABLED) {
      host.checkInvariant(
          executionRight == ExecutionRight.PROPOSED, "only an intent's proposer gets the right");
    }
    executionRight = ExecutionRight.HELD;
  }

  /**
   * Called when the lease has ended or leadership is being transferred. Does nothing if no effect
   * is running.
   */
  void onLeaseLost() {
    try (ShortLock _ = host.hold()) {
      if (running != null) {
        branch.incarnation().onLeaseLost();
      }
    }
  }

  /** Interrupts an effect that has exceeded its timeout, if it is still running. */
  public void onTimeout(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      if (effect.state == StopState.CANCELLING && effect.cancellationWaitMs == UNTIL_BODY_ENDS) {
        endCancellationWait(effect);
      } else if (running == effect) {
        transition(effect, effect.state.onTimeout());
      }
    }
  }

  /**
   * Interrupts the running effect if this branch has a cancellation that has not been delivered
   * yet.
   */
  void interruptIfCancelled() {
    try (ShortLock _ = host.hold()) {
      if (running != null && running.cancellable && branch.cancellation().pendingCancel() != null) {
        transition(running, running.state.onCancel(running.cancellationWaitMs > 0));
      }
    }
  }

  private void transition(RunningEffect effect, StopState next) {
    if (next == effect.state) {
      return;
    }
    effect.state = next;
    if (next == StopState.CANCELLING && effect.cancellationWaitMs != UNTIL_BODY_ENDS) {
      effect.stopTimer =
          services.runtime().schedule(effect.cancellationWaitMs, () -> endCancellationWait(effect));
    }
    stop(effect);
  }

  private void endCancellationWait(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      effect.state = effect.state.onCancellationWaitEnded();
      if (running == effect && !effect.returned) {
        stop(effect);
      }
    }
  }

  /** Interrupts an effect and abandons it if it does not return. A commit in flight defers both. */
  private void stop(RunningEffect effect) {
    if (effect.commitGraceMs == null) {
      interrupt(effect);
      if (!effect.state.isAwaited()) {
        scheduleAbandon(effect, ABANDON_AFTER_MS);
      }
    } else if (effect.graceTimer == null) {
      effect.graceTimer =
          services.runtime().schedule(effect.commitGraceMs, () -> endCommit(effect, false));
    }
  }

  /** Implements {@code CommitGuard.beginCommit} for an attempt. Any thread. */
  public boolean beginCommit(RunningEffect effect, long graceMs) {
    try (ShortLock _ = host.hold()) {
      if (running != effect || effect.abandoned) {
        return false;
      }
      effect.commitGraceMs = graceMs;
      return true;
    }
  }

  /** Implements {@code CommitGuard.endCommit} for an attempt. Any thread. */
  public void endCommit(RunningEffect effect, boolean committed) {
    try (ShortLock _ = host.hold()) {
      if (running != effect) {
        return;
      }
      effect.committed |= committed;
      effect.commitGraceMs = null;
      if (effect.graceTimer != null) {
        effect.graceTimer.cancel();
        effect.graceTimer = null;
        if (!effect.returned) {
          stop(effect);
        }
      }
    }
  }

  /** Whether interrupts of an attempt are being deferred. Any thread. */
  public boolean isCommitting(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      return running == effect && !effect.abandoned && effect.commitGraceMs != null;
    }
  }

  private void scheduleAbandon(RunningEffect effect, long delayMs) {
    scheduleAbandon(effect, delayMs, MAX_BUSY_EXTENSIONS);
  }

  /** On a busy node, a body that honours its interrupt may still be waiting for a carrier. */
  private void scheduleAbandon(RunningEffect effect, long delayMs, int extensions) {
    EngineRuntime runtime = services.runtime();
    long dueNanos = runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    Runnable check =
        () -> {
          if (extensions > 0 && runtime.nanoTime() - dueNanos > BUSY_NANOS) {
            scheduleAbandon(effect, ABANDON_AFTER_MS, extensions - 1);
          } else {
            abandonIfStuck(effect);
          }
        };
    runtime.schedule(delayMs, () -> runtime.runAfterReadyThreads(check));
  }

  /** Lets the branch continue without an effect that was interrupted and has not returned. */
  private void abandonIfStuck(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      if (running != effect || effect.returned || !host.isCurrent(branch.incarnation())) {
        return;
      }
      if (effect.commitGraceMs != null) {
        // The body ignored the interrupt and has started to commit since.
        stop(effect);
        return;
      }
      String id = host.info().workflowId();
      if (!services.abandonedEffects().hasCapacity()) {
        if (services.repeatedLines().admit(LOG, "runs that wait for interrupted effects")) {
          LOG.warn(
              "{} waits for {}, which has not returned after an interrupt: the limit of {} abandoned effects is reached",
              id,
              effect.name,
              AbandonedEffects.LIMIT);
        }
        scheduleAbandon(effect, ABANDON_RETRY_MS);
        return;
      }
      if (services.repeatedLines().admit(LOG, "abandoned effects")) {
        LOG.warn("{} abandons {}, which has not returned after an interrupt", id, effect.name);
      }
      markAbandoned(effect);
      if (effect.thread == null) {
        // The body keeps the branch's thread. Rebuild the run on a new thread, which replays the
        // journal.
        Supplier<Outcome> outcome = effect.timedOut() ? effect.timeoutOutcome : null;
        if (outcome == null) {
          host.discardAndRebuild(STUCK_REASON);
        } else {
          // The codec may be slow, so it runs neither on the timer thread nor under the lock.
          var _ =
              services
                  .runtime()
                  .spawn(id + "/timeout", () -> recordTimeoutAndRebuild(effect, outcome));
        }
      } else {
        effect.finished = true;
        branch.wakeUp();
      }
    }
  }

  private void recordTimeoutAndRebuild(RunningEffect effect, Supplier<Outcome> outcome) {
    Outcome sealed = null;
    try {
      sealed = services.seal(outcome.get());
    } catch (PayloadException withoutKey) {
      LOG.warn(
          "{}; {} resumes as after a failover", withoutKey.getMessage(), host.info().workflowId());
    }
    try (ShortLock _ = host.hold()) {
      // A body that has returned in the meantime records its timeout itself.
      if (effect.returned || !host.isCurrent(branch.incarnation())) {
        return;
      }
      if (sealed != null) {
        Outcome.EntryTag tag = Outcome.EntryTag.NONE.withNotes(branch.journal().takeNotes());
        branch.journal().writer().addToBatch(OutcomeCodec.encode(sealed, tag));
        branch.journal().writer().flush();
      }
      host.discardAndRebuild(STUCK_REASON);
    }
  }

  private void markAbandoned(RunningEffect effect) {
    if (!effect.abandoned && !effect.returned) {
      effect.abandoned = true;
      services.abandonedEffects().onAbandoned();
      if (effect.thread != null) {
        effect.thread.discard(false);
      }
    }
  }

  /** Abandons and interrupts the running effect, if there is one. */
  void abort() {
    services.effectAdmission().unregister(branch);
    if (running != null) {
      markAbandoned(running);
      interrupt(running);
    }
  }
}
