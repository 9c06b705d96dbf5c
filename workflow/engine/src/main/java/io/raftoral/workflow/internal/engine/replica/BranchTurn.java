package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.internal.engine.replica.Turns.Grant;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.spi.Current;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One branch's side of the cooperative scheduler: how it yields the turn, and gets it back from
 * {@link Turns}. The <i>turn</i> is the right to execute workflow code, which only one branch of a
 * run holds at a time. A waiting branch polls for its event and runs its side effect without the
 * turn. It takes the turn to record the event, and then calls {@link #resume} before its code
 * continues.
 */
public final class BranchTurn {
  /** The maximum number of handlers of a run that wait at the same time. */
  private static final int MAX_WAITING_HANDLERS = 10_000;

  private final Turns turns;
  private final Branch branch;
  private final RunHost host;
  private final @Nullable BranchTurn parent;

  /** The outermost handler that this branch belongs to, which may be itself; or null. */
  private final @Nullable BranchTurn handler;

  /**
   * Why the branch has received the turn, until its thread has noticed. Guarded by the run's lock.
   */
  @GuardedByRun private @Nullable Grant grant;

  /** When the event that ends this wait became due; {@link RunHead#NEVER} until it is found. */
  private volatile long dueMs = RunHead.NEVER;

  /** Whether this branch's thread is evaluating a condition for the scheduler. */
  private boolean evaluating;

  // Confined to the holder of the turn.

  /** The unfinished branches and handlers that this branch has started. */
  private final Set<BranchTurn> children = new LinkedHashSet<>(2);

  /** The branches whose timers have to follow this branch's. */
  private final Set<BranchTurn> followers = new LinkedHashSet<>(2);

  /** The branch that this one's entries name. Until a handler waits, that is its parent. */
  private BranchPath entryPath;

  /** The branch that gets the turn back when this one yields, or null. */
  private @Nullable BranchTurn lender;

  private EventOrder.@Nullable Waiter waiter;
  private @Nullable BooleanSupplier condition;
  private long evaluatedAt;
  private boolean conditionMet;
  private boolean cancelledWhileDeferred;
  private int cleanupSleeps;

  /** For a handler, the number of unfinished side effect calls in all its branches. */
  private int openEffects;

  /** Aborts a condition that needs its own branch's context. */
  private static final class NeedsOwnThread extends Error {
    private static final long serialVersionUID = 1L;

    NeedsOwnThread() {
      super(null, null, false, false);
    }
  }

  BranchTurn(Turns turns, Branch branch, @Nullable BranchTurn parent) {
    this.turns = turns;
    this.branch = branch;
    this.parent = parent;
    host = branch.incarnation().host();
    boolean isHandler = branch.scope().isHandler();
    handler = parent != null && parent.handler != null ? parent.handler : isHandler ? this : null;
    entryPath = isHandler && parent != null ? parent.entryPath : branch.path();
  }

  Turns turns() {
    return turns;
  }

  Branch branch() {
    return branch;
  }

  @Nullable BranchTurn handler() {
    return handler;
  }

  BranchPath entryPath() {
    return entryPath;
  }

  // Starting and ending branches.

  /**
   * Starts a branch, which runs after those that are ready already.
   *
   * @param item whether it is an item of a bounded {@code all}
   */
  public Branch fork(BranchPath path, boolean item, Runnable body) {
    BranchTurn child =
        startChild(path, item ? BranchScope.Kind.ITEM : BranchScope.Kind.BRANCH, body);
    turns.addReady(child);
    return child.branch;
  }

  /**
   * Starts the handler of the message at the current position, and returns once it waits or has
   * ended.
   */
  public void callHandler(Runnable body) {
    turns.onHandlerStarted();
    BranchPath path = branch.path().child(branch.journal().position(), 0);
    lendTo(startChild(path, BranchScope.Kind.HANDLER, body), Grant.READY);
  }

  private BranchTurn startChild(BranchPath path, BranchScope.Kind kind, Runnable body) {
    try (ShortLock _ = host.hold()) {
      BranchTurn child = branch.incarnation().forkCooperative(path, branch, kind).requireTurn();
      children.add(child);
      child.branch.start(host.info().workflowId() + "/" + path.label(), () -> child.run(body));
      return child;
    }
  }

  private void run(Runnable body) {
    awaitGrant();
    turns.onResumed(this);
    body.run();
    branch.incarnation().checkAlive();
    if (Invariants.ENABLED) {
      host.checkInvariant(children.isEmpty(), "no branch outlives its parent");
    }
    Objects.requireNonNull(parent).children.remove(this);
    if (branch.scope().isHandler()) {
      turns.onHandlerFinished(this);
    }
    var _ = branch.incarnation().updateHold().onBranchEnded(branch.scope());
    turns.passOn(this);
    branch.incarnation().removeCooperative(branch);
  }

  private void lendTo(BranchTurn other, Grant reason) {
    other.lender = this;
    turns.grant(other, reason);
    awaitGrant();
  }

  @Nullable BranchTurn takeLender() {
    BranchTurn taken = lender;
    lender = null;
    return taken;
  }

  /** Whether a branch or handler that this branch started is unfinished. */
  public boolean hasChildren() {
    return !children.isEmpty();
  }

  /** For a handler, the position of its message. */
  long messagePosition() {
    return branch.path().path().getLast().position();
  }

  public boolean belongsToHandler() {
    return handler != null;
  }

  boolean hasRecordedEnd() {
    return branch.scope().isHandler() && turns.hasRecordedEnd(this);
  }

  /**
   * Notes in the latest entry that this handler has returned. Returns false if that is sent
   * already.
   */
  public boolean tryNoteHandlerEnd() {
    try (ShortLock _ = host.hold()) {
      return branch
          .journal()
          .writer()
          .tryAnnotateLast(EntryNotes.newBuilder().addEndedHandlers(messagePosition()).build());
    }
  }

  /** Whether every descendant waits for a condition without a timeout, or for such branches. */
  public boolean areChildrenAwaitingConditions() {
    return children.stream()
        .allMatch(child -> child.awaitsCondition() && child.areChildrenAwaitingConditions());
  }

  /** Whether a descendant awaits a condition with a timeout. */
  public boolean hasChildInTimedAwait() {
    return children.stream()
        .anyMatch(child -> child.isInTimedAwait() || child.hasChildInTimedAwait());
  }

  private boolean isInTimedAwait() {
    return waiter != null
        && waiter.operation() instanceof Operation.Wait wait
        && wait.purpose() == Operation.Purpose.CONDITION
        && wait.span().untilMs() != RunHead.NEVER;
  }

  private boolean awaitsCondition() {
    return waiter != null
        && (waiter.operation() instanceof Operation.AwaitJoin
            || waiter.operation() instanceof Operation.Wait wait
                && wait.purpose() == Operation.Purpose.CONDITION
                && wait.span().untilMs() == RunHead.NEVER);
  }

  /** Called when a message has left the inbox without a handler, which a condition may observe. */
  public void onMessageIgnored() {
    turns.invalidateConditions();
  }

  /** Whether the branch holds the turn and its thread has noticed that. Requires the lock. */
  boolean isExecuting() {
    return turns.holder() == this && grant == null;
  }

  /** Checks an access to the state that is confined to the holder of the turn. */
  public void checkIsHolder() {
    try (ShortLock _ = host.hold()) {
      host.checkInvariant(
          isExecuting() || !branch.incarnation().isAlive(), "only the holder of the turn acts");
    }
  }

  /** Whether no handler is open, except the one that this branch belongs to. */
  public boolean areOtherHandlersFinished() {
    return turns.openHandlers() == (handler == null ? 0 : 1);
  }

  /** Cancels the open handlers that this branch has registered, except for one branch. */
  public void cancelHandlersExcept(Branch spared) {
    for (BranchTurn child : children) {
      if (child.branch != spared && child.branch.scope().isHandler()) {
        child.cancel("the workflow code ended while the handler was waiting");
      }
    }
  }

  /** Whether a cancelled branch or handler that this branch started is unfinished. */
  public boolean hasCancelledChildren() {
    return children.stream().anyMatch(child -> child.branch.cancellation().hasOwnCancel());
  }

  /** Whether all descendants wait for conditions, and no cancellation is about to end a wait. */
  public boolean areChildrenStuck() {
    return children.stream()
        .allMatch(
            child -> child.awaitsCondition() && !child.isLosing() && child.areChildrenStuck());
  }

  int countCleanupSleep() {
    return ++cleanupSleeps;
  }

  private void cancelChildren(String reason) {
    children.forEach(child -> child.cancel(reason));
  }

  /** Cancels this branch, and its descendants unless they are part of its cleanup. */
  public void cancel(String reason) {
    branch.cancellation().cancel(reason);
    if (branch.cancellation().isOwnCancelPending()) {
      cancelChildren(reason);
    }
    if (waiter != null) {
      turns.eventOrder().noteIfCancelled(waiter);
    }
    branch.effects().interruptIfCancelled();
    pollAgain();
  }

  /** Called before an operation that waits, or prepares a wait. */
  void beforeWait() {
    if (!entryPath.equals(branch.path()) && turns.openHandlers() > MAX_WAITING_HANDLERS) {
      throw new LimitExceededException(
          host.info().workflowId()
              + " already has "
              + MAX_WAITING_HANDLERS
              + " waiting handlers; let the handler store the message for the main code instead");
    }
    entryPath = branch.path();
  }

  /**
   * Runs a side effect call with all its attempts. If a handler makes the call, it stays exclusive,
   * so no other handler starts meanwhile.
   */
  public <T extends @Nullable Object> T callEffect(Supplier<T> attempts) {
    branch.scope().checkNotNested();
    if (handler == null) {
      return attempts.get();
    }
    handler.openEffects++;
    try {
      return attempts.get();
    } finally {
      handler.openEffects--;
    }
  }

  boolean hasOpenEffects() {
    return openEffects > 0;
  }

  // Conditions.

  /** Has the scheduler evaluate a condition, which is false now, while the branch waits. */
  public void watch(BooleanSupplier watchedCondition) {
    condition = watchedCondition;
    evaluatedAt = turns.addCondition(this);
  }

  /** Ends {@link #watch}. */
  public void unwatch() {
    if (condition != null && branch.incarnation().isAlive()) {
      condition = null;
      turns.removeCondition(this);
    }
  }

  /** Whether the last wait ended because the scheduler found the condition true. */
  public boolean isConditionMet() {
    return conditionMet;
  }

  /**
   * Evaluates the condition on the evaluator's thread. Returns null if the branch keeps waiting.
   */
  @Nullable Grant evaluateCondition(BranchTurn evaluator, long resumptions) {
    BooleanSupplier watchedCondition = condition;
    if (watchedCondition == null || evaluatedAt == resumptions || !isInWait() || isLosing()) {
      return null;
    }
    evaluatedAt = resumptions;
    evaluator.evaluating = true;
    try {
      return watchedCondition.getAsBoolean() ? Grant.CONDITION : null;
    } catch (Throwable _) {
      // The branch evaluates it again, so that operations and exceptions belong to that branch.
      return Grant.READY;
    } finally {
      evaluator.evaluating = false;
    }
  }

  /** Whether a lost race or the end of the parent is about to cancel the current wait. */
  private boolean isLosing() {
    return branch.cancellation().isOwnCancelPending()
        && waiter != null
        && waiter.operation().isCancellable();
  }

  /**
   * Aborts a condition that uses the workflow context while the scheduler evaluates it, because it
   * may be running on another branch's thread. The condition's own branch then evaluates it again.
   */
  public void checkOwnCode() {
    if (evaluating && !Current.EFFECT.isBound()) {
      throw new NeedsOwnThread();
    }
  }

  /** Makes the branch ready if it is in a wait, so that it checks again what it waits for. */
  public void interruptWait() {
    if (isInWait()) {
      turns.addReady(this);
    }
  }

  // Yielding and resuming.

  /** Whether the branch waits for an event, which may be the outcome of a side effect. */
  boolean isWaiting() {
    return waiter != null;
  }

  private boolean isInWait() {
    return waiter != null && !(waiter.operation() instanceof Operation.Effect);
  }

  /** Yields the turn while the branch waits in its current operation. */
  public void yieldTurn() {
    branch.incarnation().checkAlive();
    waiter = turns.eventOrder().add(this, Objects.requireNonNull(branch.currentOperation()));
    turns.passOn(this);
  }

  private void stopWaiting() {
    if (waiter != null) {
      turns.eventOrder().remove(waiter);
      turns.removeReady(this);
      waiter = null;
    }
    wakeFollowers();
  }

  private void wakeFollowers() {
    followers.forEach(BranchTurn::pollAgain);
    followers.clear();
  }

  void pollAgain() {
    branch.pollAgain();
  }

  /**
   * Returns when the timer or child that ends this branch's wait became due. An event without a
   * time, such as an operator's retry, is due when it is first found. Reads the store.
   */
  public long onEventDue(Outcome event) {
    EventOrder.Waiter wait = Objects.requireNonNull(waiter);
    if (wait.drainsInbox()) {
      return RunHead.NEVER;
    }

    long timeMs = Math.min(wait.deadlineMs(), branch.services().clock().nowMs());
    if (event instanceof Outcome.ChildEnded) {
      long endedMs = turns.eventOrder().endedMs(wait);
      timeMs = Math.min(wait.deadlineMs(), endedMs == RunHead.NEVER ? timeMs : endedMs);
    }
    timeMs = Math.min(dueMs, timeMs);
    dueMs = timeMs;
    return timeMs;
  }

  /** The last result of {@link #onEventDue} in the current or latest wait. */
  public long dueMs() {
    return dueMs;
  }

  /** Called when the code begins a wait. */
  public void forgetDueEvent() {
    dueMs = RunHead.NEVER;
  }

  /** Whether a signal that several branches await may go to this one. */
  public boolean mayReceive(String signal) {
    return handler != null && handler == turns.exclusive()
        || turns.eventOrder().firstReceiver(signal) == this;
  }

  /** Waits until the branch may run workflow code again. */
  public void resume() {
    branch.incarnation().checkAlive();
    if (isWaiting()) {
      // An error, such as a stack overflow, has ended the wait.
      acquire();
    }
    if (lender != null || !turns.mayResume(this)) {
      turns.addDeferred(this);
      turns.passOn(this);
      awaitGrant();
    }
    turns.onResumed(this);
    branch.markProgress();
  }

  /**
   * Resumes after a wait. A branch that was cancelled while its event was deferred sees the
   * cancellation instead.
   */
  public void resumeAfterWait() {
    boolean wasCancelled = branch.cancellation().isOwnCancelPending();
    resume();
    if (!wasCancelled && !branch.cancellation().isPursuing()) {
      branch.cancellation().throwIfOwnCancelPending();
    }
  }

  void resumeAfterEffect() {
    boolean wasCancelled = branch.cancellation().isOwnCancelPending();
    resume();
    cancelledWhileDeferred = !wasCancelled && branch.cancellation().isOwnCancelPending();
  }

  /**
   * Whether the branch was cancelled after its last attempt was recorded, but before it resumed.
   */
  public boolean wasCancelledWhileDeferred() {
    return cancelledWhileDeferred;
  }

  /** Lets all branches run that can do so without another event. */
  public void yieldToOthers() {
    turns.addDeferred(this);
    turns.passOn(this);
    awaitGrant();
    turns.onResumed(this);
  }

  /**
   * Yields for a side effect. Returns its next recorded entry, or null if this node has to run it.
   */
  @Nullable Outcome replayEffect(Operation operation) {
    branch.journal().checkMayYield();
    yieldTurn();
    if (awaitGrantOr(branch.journal()::tryActivate, false) == null) {
      branch.journal().blocker().checkMayContinue();
      branch.incarnation().guard().beforeNewStep(branch, operation);
      return null;
    }
    stopWaiting();
    return branch.journal().replayEntry(operation);
  }

  /** Yields until the event occurs and returns it. Returns null if the scheduler ends the wait. */
  @Nullable Outcome await(Operation operation, Branch.AwaitedEvent event) {
    BranchJournal journal = branch.journal();
    journal.checkMayYield();
    yieldTurn();
    while (true) {
      long lastChangeCount = branch.changeCount();
      Grant granted = awaitGrantOr(journal::canProduce, true);
      if (granted != null) {
        stopWaiting();
        conditionMet = granted == Grant.CONDITION;
        if (granted == Grant.ENTRY && journal.reader().next().outcome() instanceof Outcome.Joined) {
          // A join is never an event: it is recorded once all its branches have ended.
          throw journal.blockOnUnexpectedBranch();
        }
        return granted == Grant.ENTRY ? journal.replayEntry(operation) : null;
      }
      journal.blocker().checkMayContinue();
      boolean cancelled = branch.cancellation().isOwnCancelPending();
      Outcome eventOutcome = journal.poll(operation, event, this::isGranted);
      if (eventOutcome != null
          && journal.lockAndTryActivate()
          && tryAcquireFor(eventOutcome, cancelled)) {
        return journal.produceEvent(eventOutcome);
      }
      journal.parkForEvent(
          event,
          lastChangeCount,
          eventOutcome == null ? event.deadlineMs() : RunHead.NEVER,
          this::isGranted);
    }
  }

  /**
   * Takes the turn and claims a message that arrives during a side effect. If that fails, the
   * branch's change count increases when the caller should try again.
   */
  public boolean tryAcquireFor(InboxEntry message) {
    return tryAcquireFor(new Outcome.Received(message), branch.cancellation().isOwnCancelPending());
  }

  /** Takes the turn to append an event, unless the event is outdated or another one comes first. */
  private boolean tryAcquireFor(Outcome event, boolean wasCancelled) {
    contend();
    try (ShortLock _ = host.hold()) {
      if (grant != Grant.APPEND) {
        return false;
      }
      grant = null;
    }
    // The loser of a race must not consume a message.
    BranchTurn predecessor =
        wasCancelled != branch.cancellation().isOwnCancelPending()
                || !Objects.requireNonNull(waiter).isCurrent()
            ? this
            : turns
                .eventOrder()
                .predecessor(Objects.requireNonNull(waiter), event, turns.exclusive());
    if (predecessor != null && predecessor != this) {
      if (!turns.eventOrder().isPostponed(this)) {
        predecessor.followers.add(this);
      }
    } else if (!turns.isHalted()) {
      if (predecessor == null && branch.journal().tryClaim(event)) {
        stopWaiting();
        return true;
      }
      pollAgain();
    }
    turns.release();
    return false;
  }

  /** Takes the turn to append an entry of the current side effect. */
  void acquire() {
    contend();
    var _ = takeGrant();
    stopWaiting();
  }

  private void contend() {
    try (ShortLock _ = host.hold()) {
      if (grant == null) {
        turns.contend(this);
      }
    }
    branch.parkUntil(this::isGranted);
  }

  private void awaitGrant() {
    var _ = awaitGrantOr(() -> false, true);
  }

  /**
   * Waits for the turn, and returns null if {@code other} becomes true first. If the turn is free
   * and the journal has new entries, any waiting thread loads them.
   */
  private @Nullable Grant awaitGrantOr(BooleanSupplier other, boolean idle) {
    JournalReader reader = branch.journal().reader();
    boolean[] mustLoadEntries = {false};
    while (true) {
      branch.parkUntil(
          () -> {
            mustLoadEntries[0] = !reader.isAtEnd() && turns.tryTake(this) && reader.takeTail();
            return mustLoadEntries[0] || isGranted() || other.getAsBoolean();
          },
          RunHead.NEVER,
          idle);
      if (!mustLoadEntries[0]) {
        return takeGrant();
      }
      reader.readFromStore();
      turns.release();
    }
  }

  private @Nullable Grant takeGrant() {
    Grant taken;
    try (ShortLock _ = host.hold()) {
      taken = grant;
      grant = null;
    }
    if (taken == Grant.UNEXPECTED_ENTRY) {
      throw branch.journal().blockOnUnexpectedBranch();
    }
    if (taken != null) {
      branch.markProgress();
    }
    return taken;
  }

  /** Lets another branch replay an entry that was recorded in the middle of this turn. */
  void replayOutOfTurn(JournalEntry entry) {
    letEffectCallerYield();
    BranchTurn target = turns.waitingBranch(entry);
    if (target == null) {
      throw branch.journal().blockOnUnexpectedBranch();
    }
    lendTo(target, Grant.ENTRY);
  }

  /**
   * If this branch holds the turn on the owner, stops all workflow code, so that the effects in
   * flight can be recorded before the replica blocks. Returns whether it did.
   */
  boolean haltIfHolder() {
    boolean isHolder;
    try (ShortLock _ = host.hold()) {
      isHolder = turns.holder() == this;
    }
    if (isHolder && branch.journal().hasBeenActive()) {
      letEffectCallerYield();
    }
    try (ShortLock _ = host.hold()) {
      boolean halts = turns.holder() == this && branch.journal().hasBeenActive();
      if (halts) {
        turns.halt();
      }
      return halts;
    }
  }

  /**
   * If this handler has interrupted the wait for an at-most-once effect, lets the caller return to
   * that wait, where it can record or replay the outcome. No workflow code runs meanwhile.
   */
  private void letEffectCallerYield() {
    BranchTurn caller = lender;
    if (caller != null
        && caller.branch.currentOperation() instanceof Operation.Effect effect
        && effect.recordsIntent()) {
      lender = null;
      lendTo(caller, Grant.READY);
    }
  }

  /** Requires the lock. */
  private boolean isGranted() {
    return grant != null;
  }

  /** Requires the lock. */
  void onGranted(Grant reason) {
    if (Invariants.ENABLED) {
      host.checkInvariant(grant == null, "a grant is noticed before the next one");
    }
    grant = reason;
    branch.wakeUp();
  }
}
