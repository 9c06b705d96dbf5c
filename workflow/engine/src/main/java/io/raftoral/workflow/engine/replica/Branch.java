package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.Current;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.engine.limiter.Lingering;
import io.raftoral.workflow.engine.quarantine.CrashGuard;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.runtime.ThreadStacks;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import java.lang.reflect.Type;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One branch of an incarnation, with the thread that executes its operations. Its {@link BranchJournal} decides
 * whether an outcome is read from the journal or produced here. Its {@link BranchScope} holds the variables, handlers
 * and cancellation state.
 *
 * <p>The thread always waits in the same way: it evaluates a condition under the run's lock, and again whenever it is
 * woken. Code that changes anything a condition depends on marks the thread as woken under the same lock, so no wakeup
 * is lost.
 */
public final class Branch implements Lingering.Sender {
  /** The idle deadline of a thread that is not waiting for an external event. */
  public static final long NOT_IDLE = -1;

  /**
   * A discarded thread that starts this many operations is catching the errors that should unwind it. The value
   * exceeds the default journal limit.
   */
  private static final int MAX_OPERATIONS_AFTER_DISCARD = 100_000;

  /** The branch of the current thread. */
  private static final ScopedValue<Branch> CURRENT = ScopedValue.newInstance();

  private final Incarnation incarnation;
  private final RunHost host;
  private final RunServices services;
  private final BranchPath path;
  private final @Nullable Branch parent;
  private final BranchJournal journal;
  private final BranchScope scope;
  private final EffectSlot effects;
  private final CrashGuard.Tracker tracker;

  // Written by the branch's thread, read by any thread.

  /** When the thread last returned from the engine to workflow code, on the monotonic clock. */
  private volatile long movedNanos;

  /** Whether the thread has ever waited for an external event or called a side effect. */
  private volatile boolean waited;

  /** The long-running operation in progress, or null. */
  private volatile @Nullable Operation asked;

  /** Confined to the branch's thread. */
  private int operationsAfterDiscard;

  // Guarded by the run's lock.

  private EngineRuntime.@Nullable EngineThread thread;
  private boolean parked;

  /** Whether a deferred wakeup is pending in {@link Laggards}. */
  private boolean lags;

  /** The deadline of the current wait, on the group's clock; {@link #NOT_IDLE} for a wait on this node's own work. */
  private long idleUntilMs = NOT_IDLE;

  /** When the branch's effect last reported progress, on the group's clock; 0 if it never has. */
  private long reportedMs;

  private boolean over;
  private boolean abandoned;

  /** Whether the watchdog has found the thread overdue, and the thread has not parked since. */
  private boolean seenOverdue;

  /** The event that a branch waits for at the end of its journal, on the active node. */
  @FunctionalInterface
  public interface Waiting {
    /**
     * Returns the event's outcome, or null if it has not occurred. Reads applied state, and is called again whenever
     * something is applied to the run.
     */
    @Nullable Outcome poll();

    /**
     * Like {@link #poll}, but called while earlier outcomes of the run may be uncommitted. Returns only an outcome
     * that is valid whether or not they commit, and otherwise null.
     */
    default @Nullable Outcome pollBeforeCommit() {
      return null;
    }

    /** When to poll again even if nothing is applied, on the group's clock. */
    default long untilMs() {
      return RunHead.NEVER;
    }

    /** The workflow ID of the awaited child, or empty. A child's end wakes only the threads that name it here. */
    default String child() {
      return "";
    }

    /** The type that the signal's payload will be decoded as, or null if the signal is not awaited. */
    default @Nullable Type signalType(String signal) {
      return null;
    }
  }

  /**
   * Creates a branch without starting its thread.
   *
   * @param head the branch's applied head
   * @param emptyBase see {@link BranchJournal}
   */
  Branch(
      Incarnation incarnation,
      RunHost host,
      RunServices services,
      BranchPath path,
      BranchHead head,
      @Nullable Branch parent,
      long emptyBase) {
    this.incarnation = incarnation;
    this.host = host;
    this.services = services;
    this.path = path;
    this.parent = parent;
    long startedMs = host.info().startedMs();
    long begunMs = parent == null ? startedMs : parent.journal.filledMs();
    journal = new BranchJournal(this, host, services, head, emptyBase, begunMs);
    scope =
        new BranchScope(
            this, host, services, parent == null ? null : parent.scope, parent == null ? startedMs : parent.scope.latestMs);
    effects = new EffectSlot(host, services, this);
    tracker = newTracker();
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

  public EffectSlot effects() {
    return effects;
  }

  /** Starts the thread. The caller must hold the run's lock. */
  public void start(String name, Runnable body) {
    moves();
    host.runs();
    thread = services.runtime().spawn(name, () -> run(body));
  }

  // -------------------------------------------------------------------------------- on the branch's thread

  private void run(Runnable body) {
    moves();
    tracker.enter(journal.position());
    try (WorkflowLog.Context _ = WorkflowLog.Context.of(host.info())) {
      binding().run(body);
    } catch (Incarnation.ThreadDiscarded discarded) {
      // Either another incarnation takes over, or none is needed.
    } catch (Throwable unexpected) {
      incarnation.failed(unexpected);
    } finally {
      tracker.leave();
    }
  }

  /** Runs {@code body} on the calling thread, which is not the branch's own, with this branch's context bound. */
  void lend(Runnable body) {
    CrashGuard.Tracker lent = newTracker();
    lent.enter(journal.position());
    try (WorkflowLog.Context _ = WorkflowLog.Context.of(host.info())) {
      binding().run(body);
    } finally {
      lent.leave();
    }
  }

  /**
   * The scoped values that workflow code sees. They are bound in one call, because each nested call would add frames
   * to the stack of every waiting thread.
   */
  private ScopedValue.Carrier binding() {
    return ScopedValue.where(CURRENT, this).where(Current.CONTEXT, incarnation.context());
  }

  /** Performs an operation: reads its outcome from the journal, or calls {@code action} to produce it. */
  public Outcome perform(Operation operation, Supplier<Outcome> action) {
    return perform(operation, action, null);
  }

  /**
   * Performs an operation during which signals and updates may be handled.
   *
   * @param meanwhile handles the signals and updates that precede the outcome in the journal; null if there can be
   *     none
   */
  public Outcome perform(Operation operation, Supplier<Outcome> action, @Nullable Consumer<Outcome.Received> meanwhile) {
    parkIfIgnoringDiscard();
    scope.checkMayBegin(operation);
    if (!operation.lasts()) {
      return outcome(operation, action, meanwhile);
    }
    // A handler may perform other operations while an effect runs.
    Operation before = asked;
    asked = operation;
    try {
      return outcome(operation, action, meanwhile);
    } finally {
      asked = before;
    }
  }

  /** A retry loop that catches {@link Throwable} would spin forever once it is discarded. Parked, it at least uses no CPU. */
  private void parkIfIgnoringDiscard() {
    if (!incarnation.isAlive() && ++operationsAfterDiscard > MAX_OPERATIONS_AFTER_DISCARD) {
      tracker.leave();
      while (true) {
        services.runtime().park();
      }
    }
  }

  private Outcome outcome(
      Operation operation, Supplier<Outcome> action, @Nullable Consumer<Outcome.Received> meanwhile) {
    Outcome outcome = journal.take(operation);
    while (meanwhile != null && outcome instanceof Outcome.Received received) {
      meanwhile.accept(received);
      outcome = journal.take(operation);
    }
    if (outcome == null) {
      // An effect with a recorded intent may already have run. Record that before the cancellation.
      String cancel = operation.isCancellable() && !journal.holdsIntent() ? scope.pendingCancel() : null;
      outcome = cancel != null ? new Outcome.Cancelled(cancel) : scope.act(operation, action);
      journal.produce(outcome);
    }
    tracker.advance(journal.position());
    return scope.passed(outcome);
  }

  /** Performs an operation that waits for an event, and returns its outcome. */
  public Outcome await(Operation operation, Waiting waiting) {
    parkIfIgnoringDiscard();
    scope.checkMayBegin(operation);
    asked = operation;
    Outcome arrived = journal.await(operation, waiting);
    asked = null;
    tracker.advance(journal.position());
    return scope.passed(arrived);
  }

  /**
   * Runs {@code work}, which encrypts or decrypts values. A codec failure never reaches the workflow's code.
   *
   * <p>An incarnation that only follows the journal is discarded, and rebuilt when the codec works again. One that has
   * been active waits in place: it may hold the only copy of a side effect's outcome, or have side effects in flight
   * in other branches, and a rebuilt incarnation would run them again.
   */
  public <T> T withKeys(Supplier<T> work) {
    try {
      return work.get();
    } catch (PayloadException withoutKey) {
      boolean hasActed;
      try (ShortLock _ = host.hold()) {
        incarnation.checkAlive();
        hasActed = incarnation.hasActed();
        if (hasActed) {
          host.blockage().beginKeyWait(withoutKey);
        } else {
          // Under the same lock, so that no other branch becomes active in between.
          incarnation.lacksKey(withoutKey, work);
        }
      }
      if (!hasActed) {
        throw new Incarnation.ThreadDiscarded(String.valueOf(withoutKey.getMessage()));
      }
      return retryUntilCodecWorks(work);
    }
  }

  private <T> T retryUntilCodecWorks(Supplier<T> work) {
    try {
      for (int failures = 1; ; failures++) {
        pause(services.backoffMs(failures));
        try {
          return work.get();
        } catch (PayloadException _) {
          // The first failure was reported, and stays visible until the wait ends.
        }
      }
    } finally {
      moves();
      try (ShortLock _ = host.hold()) {
        host.blockage().endKeyWait();
      }
    }
  }

  /**
   * On a branch's thread, blocks the replica after a failed state read and unwinds the thread; elsewhere does nothing.
   * If the exception reached workflow code, it would be recorded as the workflow's failure.
   */
  public static void readFailed(RuntimeException failure) {
    if (CURRENT.isBound()) {
      throw CURRENT.get().cannotRead(failure);
    }
  }

  /** Blocks the replica after a failed state read for this branch, and returns the error to throw. Any thread. */
  public Incarnation.ThreadDiscarded cannotRead(RuntimeException failure) {
    if (incarnation.isAlive()) {
      incarnation.failed(failure);
    }
    return new Incarnation.ThreadDiscarded("the state cannot be read");
  }

  /** Waits until {@code ready} is true. For conditions that this node's own work fulfils. */
  public void until(BooleanSupplier ready) {
    until(ready, RunHead.NEVER, false);
    moves();
  }

  /** Waits for {@code ms} milliseconds, without recording a timer. */
  public void pause(long ms) {
    until(() -> false, services.clock().nowMs() + ms, false);
  }

  /**
   * Waits until {@code ready} is true or the deadline passes.
   *
   * @param ready evaluated under the run's lock; may modify the state that the lock guards
   * @param untilMs the deadline on the group's clock, or {@link RunHead#NEVER}
   * @param idle whether the thread waits for an external event, such as a signal or a timer. An idle run may be put to
   *     sleep, and its activation may be deferred when this node becomes its owner
   */
  public void until(BooleanSupplier ready, long untilMs, boolean idle) {
    while (true) {
      EngineRuntime.@Nullable Cancellable alarm = null;
      try (ShortLock _ = host.hold()) {
        incarnation.checkAlive();
        boolean holds = ready.getAsBoolean();
        // The condition may have had a proposal refused, which discards the incarnation. Nothing would wake us then.
        incarnation.checkAlive();
        long leftMs = untilMs == RunHead.NEVER ? Long.MAX_VALUE : untilMs - services.clock().nowMs();
        if (holds || leftMs <= 0) {
          return;
        }
        parks(idle, untilMs);
        host.dismissIfThrough();
        if (untilMs != RunHead.NEVER) {
          // Scheduled under the lock: an alarm that fired before the thread is marked as parked would be lost.
          alarm = services.runtime().schedule(Math.min(leftMs, services.runtime().longestWaitMs()), this::wakeUp);
        }
      }
      tracker.leave();
      services.runtime().park();
      tracker.enter(journal.position());
      if (alarm != null) {
        alarm.cancel();
      }
    }
  }

  private void parks(boolean idle, long untilMs) {
    journal.sendLingering();
    parked = true;
    seenOverdue = false;
    idleUntilMs = idle ? untilMs : NOT_IDLE;
    if (idle) {
      waited = true;
      host.waits();
    }
  }

  /** Records that the thread is returning to workflow code. */
  public void moves() {
    movedNanos = services.runtime().nanoTime();
  }

  /** Records that the thread has reached an operation that waits. */
  public void waits() {
    waited = true;
  }

  /** Marks the branch as finished and notifies its parent. */
  public void ended() {
    try (ShortLock _ = host.hold()) {
      over = true;
      tellParent();
      host.dismissIfThrough();
    }
  }

  private void tellParent() {
    if (parent != null) {
      host.somethingChanged();
      parent.wakeUp();
    }
  }

  // -------------------------------------------------------------------------------- any thread

  /** The long-running operation in progress, or null. */
  public @Nullable Operation asked() {
    return asked;
  }

  /** When the thread last returned from the engine to workflow code, on the monotonic clock. */
  public long movedNanos() {
    return movedNanos;
  }

  /** Whether the thread has ever waited for an external event or called a side effect. */
  public boolean hasWaited() {
    return waited;
  }

  /** Schedules a deferred wakeup for a shadow that has new entries. Returns false if the caller must wake it now. */
  boolean lags() {
    if (!lags && services.laggards().allowed()) {
      lags = true;
      services.laggards().add(this);
    }
    return lags;
  }

  /** Sends an outcome that was held back to be batched with the next one. */
  @Override
  public void sendLingering() {
    try (ShortLock _ = host.hold()) {
      journal.sendLingering();
    }
  }

  /** Delivers the deferred wakeup, so that the thread reads the entries that have accumulated. */
  void catchUp() {
    try (ShortLock _ = host.hold()) {
      lags = false;
      wakeUp();
    }
  }

  /** Wakes the thread if it is parked. */
  public void wakeUp() {
    try (ShortLock lock = host.hold()) {
      EngineRuntime.EngineThread waiting = takeParked();
      if (waiting != null) {
        lock.wakeAfter(waiting);
      }
    }
  }

  // -------------------------------------------------------------------------------- under the run's lock

  /** Marks the thread as woken and returns it for the caller to wake. Returns null if it is not parked. */
  EngineRuntime.@Nullable EngineThread takeParked() {
    boolean waiting = parked;
    parked = false;
    if (waiting) {
      host.runs();
    }
    return waiting ? thread : null;
  }

  /** Leaves the thread parked forever, so that its code does not unwind. */
  void abandon() {
    abandoned = true;
    parked = false;
  }

  void interrupt() {
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Asks the runtime to report the thread as leaked unless it ends soon. */
  void expectEnd() {
    if (thread != null && !abandoned) {
      thread.discard(!effects.occupiesThread());
    }
  }

  /** Drops unsent outcomes and makes the thread unwind at its next operation. */
  void die() {
    journal.drop();
    expectEnd();
    effects.die();
    wakeUp();
  }

  /** Called when this incarnation's outcomes for positions {@code first} to {@code last} have been applied. */
  void confirmed(long first, long last) {
    journal.confirmed(first, last);
    if (over) {
      tellParent();
    }
  }

  /** Whether the thread waits only for a queue permit, and so need not be woken when its outcomes commit. */
  boolean waitsForPlace() {
    return effects.awaited() != null && idleUntilMs() != NOT_IDLE;
  }

  /** Called when this incarnation's intent has been applied. */
  void intentHeld(long position) {
    effects.intentHeld();
    journal.applied(position);
  }

  /** Records that the branch's effect has reported progress. */
  void reported(long atMs) {
    reportedMs = atMs;
  }

  /** When the branch's effect last reported progress, on the group's clock; 0 if it never has. */
  public long reportedMs() {
    return reportedMs;
  }

  public boolean isFinished() {
    return over;
  }

  /** Whether the thread has finished, or is parked with nothing left to read. */
  boolean isThrough() {
    return over || parked && !lags;
  }

  /** Whether the thread is running or has been woken. */
  public boolean busy() {
    return !parked;
  }

  /** The deadline of the thread's wait; {@link #NOT_IDLE} unless it is parked waiting for an external event. */
  public long idleUntilMs() {
    return parked ? idleUntilMs : NOT_IDLE;
  }

  /**
   * The thread that is executing for this branch: the effect's separate thread, else its own unless parked, else null.
   */
  public EngineRuntime.@Nullable EngineThread workingThread() {
    EngineRuntime.EngineThread beside = effects.beside();
    return beside == null && !parked ? thread : beside;
  }

  /**
   * The thread's stack if it has been in workflow code since before {@code sinceNanos}; otherwise null. A thread that is found inside
   * the engine may have just been woken, so it counts only if it has not parked since the previous call. That catches loops that spend
   * most of their time in engine methods, such as reading a variable.
   */
  public StackTraceElement @Nullable [] stuckSince(long sinceNanos) {
    if (parked || thread == null || effects.occupiesThread() || movedNanos - sinceNanos > 0) {
      seenOverdue = false;
      return null;
    }
    StackTraceElement[] stack = thread.stackTrace();
    boolean inEngine = !ThreadStacks.isSuspendedInEngine(stack) && ThreadStacks.applicationFrame(stack).isPresent();
    boolean stuck = ThreadStacks.isInApplicationCode(stack) || seenOverdue && inEngine;
    seenOverdue = !ThreadStacks.isSuspendedInEngine(stack);
    if (stuck) {
      thread.markStuck();
    }
    return stuck ? stack : null;
  }
}
