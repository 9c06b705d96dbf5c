package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.Current;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.runtime.ThreadStacks;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import java.lang.reflect.Type;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One branch of an incarnation, and its thread: carries out what the workflow's code asks for. Whether an outcome is taken from
 * the journal or produced here is up to its {@link BranchJournal}; what the code has made and been told is in its {@link
 * BranchScope}.
 *
 * <p>All waits of the thread are one: a condition is looked at under the run's lock, and again whenever the thread is woken. Code
 * that changes what a condition may depend on marks the thread as woken under the same lock, so that nothing is missed.
 */
final class Branch implements Lingering.Sender {
  /** Says that the thread does not wait for something to come. */
  static final long NOT_IDLE = -1;

  /** A discarded thread that starts this many operations is catching the errors that should unwind it. More than a journal holds by default. */
  private static final int MAX_OPERATIONS_AFTER_DISCARD = 100_000;

  /** The branch whose thread is running. */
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

  // Written by the thread, read by any.

  /** When it last came out of the engine, on the monotonic clock. */
  private volatile long movedNanos;

  /** Whether it ever has waited for something to come, or asked for a side effect. */
  private volatile boolean waited;

  /** What it has asked for that may take its time, null while it does something else. */
  private volatile @Nullable Operation asked;

  /** Confined to the thread. */
  private int operationsAfterDiscard;

  // Guarded by the run's lock.

  private EngineRuntime.@Nullable EngineThread thread;
  private boolean parked;

  /** Whether it is to be woken soon. */
  private boolean lags;

  /** For which time it waits, on the group's clock; {@link #NOT_IDLE} if it waits for what this node does. */
  private long idleUntilMs = NOT_IDLE;

  /** When the effect that it runs has reported progress, on the group's clock; 0 if it never has. */
  private long reportedMs;

  private boolean over;
  private boolean abandoned;

  /** Whether the watchdog has found the thread overdue, and the thread has not parked since. */
  private boolean seenOverdue;

  /** What a branch waits for at the end of its journal, on the node that is active. */
  @FunctionalInterface
  interface Waiting {
    /** What has come, null if nothing has. Called again when something was applied to the run; reads applied state. */
    @Nullable Outcome poll();

    /**
     * What has come while earlier outcomes of the run are not committed yet. So it may say only what is true whatever becomes
     * of these; null if that is not known.
     */
    default @Nullable Outcome pollBeforeCommit() {
      return null;
    }

    /** When to look again even if nothing is applied, on the group's clock. */
    default long untilMs() {
      return RunHead.NEVER;
    }

    /** The id of the child whose end is waited for, empty for none: only then is the thread woken by it. */
    default String child() {
      return "";
    }

    /** As what a signal will be read; null if it is not waited for. */
    default @Nullable Type signalType(String signal) {
      return null;
    }
  }

  /**
   * A branch that has yet to be started.
   *
   * @param head where it stands, as it was applied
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

  /** The branch whose thread this is, or null. */
  static @Nullable Branch current() {
    return CURRENT.isBound() ? CURRENT.get() : null;
  }

  RunServices services() {
    return services;
  }

  Incarnation incarnation() {
    return incarnation;
  }

  BranchPath path() {
    return path;
  }

  BranchJournal journal() {
    return journal;
  }

  BranchScope scope() {
    return scope;
  }

  EffectSlot effects() {
    return effects;
  }

  /** Starts the thread. Needs the run's lock. */
  void start(String name, Runnable body) {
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
      // Another incarnation takes over, or none has to.
    } catch (Throwable unexpected) {
      incarnation.failed(unexpected);
    } finally {
      tracker.leave();
    }
  }

  /** Runs something for this branch on another thread. */
  void lend(Runnable body) {
    CrashGuard.Tracker lent = newTracker();
    lent.enter(journal.position());
    try (WorkflowLog.Context _ = WorkflowLog.Context.of(host.info())) {
      binding().run(body);
    } finally {
      lent.leave();
    }
  }

  /** What the workflow's code finds on its thread. Bound once: each call in between would lie on every stack that waits. */
  private ScopedValue.Carrier binding() {
    return ScopedValue.where(CURRENT, this).where(Current.CONTEXT, incarnation.context());
  }

  /** Carries out an operation: takes its outcome from the journal, or makes {@code action} produce it. */
  Outcome perform(Operation operation, Supplier<Outcome> action) {
    return perform(operation, action, null);
  }

  /**
   * Likewise.
   *
   * @param meanwhile handles signals and updates that the journal may hold before the outcome; null if it holds none
   */
  Outcome perform(Operation operation, Supplier<Outcome> action, @Nullable Consumer<Outcome.Received> meanwhile) {
    parkIfIgnoringDiscard();
    scope.checkMayBegin(operation);
    if (!operation.lasts()) {
      return outcome(operation, action, meanwhile);
    }
    // While an effect runs, a handler may ask for something else.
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
      // An effect whose intent is recorded may have happened: that is to be said first.
      String cancel = operation.isCancellable() && !journal.holdsIntent() ? scope.pendingCancel() : null;
      outcome = cancel != null ? new Outcome.Cancelled(cancel) : scope.act(operation, action);
      journal.produce(outcome);
    }
    tracker.advance(journal.position());
    return scope.passed(outcome);
  }

  /** Waits for one of several things. */
  Outcome await(Operation operation, Waiting waiting) {
    parkIfIgnoringDiscard();
    scope.checkMayBegin(operation);
    asked = operation;
    Outcome arrived = journal.await(operation, waiting);
    asked = null;
    tracker.advance(journal.position());
    return scope.passed(arrived);
  }

  /**
   * Encrypts or decrypts values. A codec failure never reaches the workflow's code.
   *
   * <p>An incarnation that only follows the journal is discarded, and rebuilt when the codec works again. One that has acted waits in
   * place: it may hold the only copy of a side effect's outcome, or have side effects in flight in other branches, and a rebuilt
   * incarnation would run them again.
   */
  <T> T withKeys(Supplier<T> work) {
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
          // Under the same lock, so that no other branch begins to act in between.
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

  /** Ends the replica whose thread this is, if it is one's. Thrown at its code, the failure would be recorded as the workflow's. */
  static void readFailed(RuntimeException failure) {
    if (CURRENT.isBound()) {
      throw CURRENT.get().cannotRead(failure);
    }
  }

  /** The same for a read on behalf of this branch, on any thread. Returns what to throw. */
  Incarnation.ThreadDiscarded cannotRead(RuntimeException failure) {
    if (incarnation.isAlive()) {
      incarnation.failed(failure);
    }
    return new Incarnation.ThreadDiscarded("the state cannot be read");
  }

  /** Waits until {@code ready} holds, which is something that this node brings about. */
  void until(BooleanSupplier ready) {
    until(ready, RunHead.NEVER, false);
    moves();
  }

  /** Waits for a time. */
  void pause(long ms) {
    until(() -> false, services.clock().nowMs() + ms, false);
  }

  /**
   * Waits until {@code ready} holds, or for a time.
   *
   * @param ready is looked at under the run's lock, and may change what the lock guards
   * @param untilMs on the group's clock, {@link RunHead#NEVER} if {@code ready} has to hold
   * @param idle whether there is nothing to do before something comes, a signal or the time: meanwhile the run may be laid
   *     to sleep, and need not be the first to hear that its node is active
   */
  void until(BooleanSupplier ready, long untilMs, boolean idle) {
    while (true) {
      EngineRuntime.@Nullable Cancellable alarm = null;
      try (ShortLock _ = host.hold()) {
        incarnation.checkAlive();
        boolean holds = ready.getAsBoolean();
        // Looking may have ended the incarnation, if a proposal was refused: then nothing would wake this thread.
        incarnation.checkAlive();
        long leftMs = untilMs == RunHead.NEVER ? Long.MAX_VALUE : untilMs - services.clock().nowMs();
        if (holds || leftMs <= 0) {
          return;
        }
        parks(idle, untilMs);
        host.dismissIfThrough();
        if (untilMs != RunHead.NEVER) {
          // Under the lock: an alarm that went off before the thread counts as parked would be lost.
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

  /** The thread goes on with the workflow's code. */
  void moves() {
    movedNanos = services.runtime().nanoTime();
  }

  /** The thread has come to something that takes its time. */
  void waits() {
    waited = true;
  }

  /** The thread has nothing more to do. */
  void ended() {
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

  /** What the thread has asked for that may take its time; null if it does something else. */
  @Nullable Operation asked() {
    return asked;
  }

  /** Since when the thread has been in the workflow's code, or waits since then, on the monotonic clock. */
  long movedNanos() {
    return movedNanos;
  }

  /** Whether the thread ever has waited for something to come, or asked for a side effect. */
  boolean hasWaited() {
    return waited;
  }

  /** There is something to read for this shadow's thread. Returns false if it has to be woken for that at once. */
  boolean lags() {
    if (!lags && services.laggards().allowed()) {
      lags = true;
      services.laggards().add(this);
    }
    return lags;
  }

  /** Sends an outcome that has waited for another one. */
  @Override
  public void sendLingering() {
    try (ShortLock _ = host.hold()) {
      journal.sendLingering();
    }
  }

  /** Has the thread read what has gathered. */
  void catchUp() {
    try (ShortLock _ = host.hold()) {
      lags = false;
      wakeUp();
    }
  }

  /** Wakes the thread if it waits. */
  void wakeUp() {
    try (ShortLock lock = host.hold()) {
      EngineRuntime.EngineThread waiting = takeParked();
      if (waiting != null) {
        lock.wakeAfter(waiting);
      }
    }
  }

  // -------------------------------------------------------------------------------- under the run's lock

  /** The thread if it waits, to be woken by the caller. */
  EngineRuntime.@Nullable EngineThread takeParked() {
    boolean waiting = parked;
    parked = false;
    if (waiting) {
      host.runs();
    }
    return waiting ? thread : null;
  }

  /** Leaves the thread where it is. */
  void abandon() {
    abandoned = true;
    parked = false;
  }

  /** Interrupts whatever the thread blocks on. */
  void interrupt() {
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Has the thread reported as leaked unless it ends soon. */
  void expectEnd() {
    if (thread != null && !abandoned) {
      thread.discard(!effects.occupiesThread());
    }
  }

  /** Ends the thread at its next operation. */
  void die() {
    journal.drop();
    expectEnd();
    effects.die();
    wakeUp();
  }

  /** Own outcomes of these positions were applied. */
  void confirmed(long first, long last) {
    journal.confirmed(first, last);
    if (over) {
      tellParent();
    }
  }

  /** Whether the thread waits for a place of a queue and nothing else: that its outcomes are committed is no news to it. */
  boolean waitsForPlace() {
    return effects.awaited() != null && idleUntilMs() != NOT_IDLE;
  }

  /** The own intent was applied. */
  void intentHeld(long position) {
    effects.intentHeld();
    journal.applied(position);
  }

  /** The thread's effect has reported progress. */
  void reported(long atMs) {
    reportedMs = atMs;
  }

  /** When its effect reported progress last, on the group's clock; 0 if it never has. */
  long reportedMs() {
    return reportedMs;
  }

  boolean isFinished() {
    return over;
  }

  /** Whether the thread has ended, or waits and has nothing left to read. */
  boolean isThrough() {
    return over || parked && !lags;
  }

  /** Whether the thread runs, or is about to. */
  boolean busy() {
    return !parked;
  }

  /** For which time the thread waits; {@link #NOT_IDLE} if it does not wait, or for what this node does. */
  long idleUntilMs() {
    return parked ? idleUntilMs : NOT_IDLE;
  }

  /** The thread that does more than wait for this branch: its own, or that of its effect; null if none does. */
  EngineRuntime.@Nullable EngineThread workingThread() {
    EngineRuntime.EngineThread beside = effects.beside();
    return beside == null && !parked ? thread : beside;
  }

  /**
   * The thread's stack if it has been in workflow code since before {@code sinceNanos}; otherwise null. A thread that is found inside
   * the engine may have just been woken, so it counts only if it has not parked since the previous call. That catches loops that spend
   * most of their time in engine methods, such as reading a variable.
   */
  StackTraceElement @Nullable [] stuckSince(long sinceNanos) {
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
