package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps handlers from changing state that the next run's input can no longer reflect.
 *
 * <p>{@code continueAsNew} fixes that input, but {@code finally} blocks, compensations and open
 * handlers still run. The call therefore <i>closes</i> the gate: further messages stay in the
 * inbox, which the next run inherits. Three exceptions keep the run from hanging:
 *
 * <ul>
 *   <li>Handlers start while cleanup waits for a condition, which one of them may have to fulfil.
 *   <li>Likewise while the run's end waits for a handler that awaits a condition with a timeout.
 *   <li>The gate reopens if the code returns or waits without a shield. The engine cannot see
 *       whether an exception has replaced the continuation, and cleanup is expected to be shielded.
 * </ul>
 *
 * <p>A handler that finishes after the input was fixed is reported. Replay arrives at the same
 * state, which only the holder of the turn changes. Any thread may read it.
 */
public final class HandlerGate {
  private final Incarnation incarnation;

  /** The branch that a continuation unwinds, or is about to; null if the gate is open. */
  private volatile @Nullable Branch unwinding;

  private final AtomicInteger cleanupConditions = new AtomicInteger();
  private final AtomicLong finishedHandlers = new AtomicLong();
  private volatile String lastHandler = "";

  private volatile boolean isHandlerWaiting;

  /** The oldest message that was last found behind the closed gate, or null. */
  private volatile @Nullable String heldMessage;

  HandlerGate(Incarnation incarnation) {
    this.incarnation = incarnation;
  }

  /** The messages for which a branch starts handlers now. */
  public Set<String> acceptedBy(Branch branch) {
    return isClosedFor(branch) ? Set.of() : branch.scope().handledNames();
  }

  public boolean isClosedFor(Branch branch) {
    return unwinding != null
        && !isCleanupWaiting()
        && !isHandlerWaiting
        && branch.path().equals(BranchPath.MAIN);
  }

  /** Sets whether the main branch waits for a handler that may need a message. */
  public void setHandlerWaiting(boolean isWaiting) {
    isHandlerWaiting = isWaiting;
  }

  public void setHeldMessage(@Nullable String name) {
    heldMessage = name;
  }

  /** Does on a shadow what the owner does when it polls. Reads the store, without the lock. */
  void findHeldMessage() {
    RunHost host = incarnation.host();
    boolean isShadow;
    try (ShortLock _ = host.hold()) {
      isShadow = !host.isActive();
    }
    if (unwinding != null && isShadow) {
      Outcome.InboxEntry held =
          incarnation
              .inbox()
              .find(host.lastVisibleSignal(), main().scope().handledNames(), _ -> true);
      heldMessage = held == null ? null : held.name();
    }
  }

  /** Explains why a wait for a child may never end; empty unless a message is held back. */
  String describeHeldMessage() {
    String name = heldMessage;
    return name == null || unwinding == null || isCleanupWaiting()
        ? ""
        : "continueAsNew was called, so message "
            + name
            + " is left to the next run, which starts only when this child has ended. If the child needs that message, signal or cancel it directly."
            + " Let the handler set a flag, and continue as new in the entry method";
  }

  /** Whether shielded code waits for something that a handler may have to do. */
  public boolean isCleanupWaiting() {
    return cleanupConditions.get() > 0;
  }

  /**
   * Whether a branch has to wait before it keeps a saga's steps, because a handler's continuation
   * will interrupt it once that handler has cleaned up.
   */
  public boolean delaysSagaOf(Branch branch) {
    Branch unwound = unwinding;
    return unwound != null
        && unwound.scope().isHandler()
        && !isCleanupWaiting()
        && !branch.scope().belongsToHandler()
        && !branch.cancellation().isShielded()
        && !branch.cancellation().hasObservedCancel();
  }

  /** Whether a handler has fixed the next run's input, and the main code has yet to learn of it. */
  public boolean isPreempting() {
    Branch unwound = unwinding;
    return unwound != null
        && (unwound.scope().isHandler() || unwound.handlerFailures().hasPendingContinuation());
  }

  /** Called when code fixes the next run's input. Returns how many handlers that reflects. */
  public long onContinue(Branch caller) {
    BranchScope scope = caller.scope();
    if (scope.runningHandler != null) {
      onHandlerFinished(scope.runningHandler);
    }
    BranchTurn main = main().turn();
    if (main != null
        && closes()
        && !scope.answersUpdate
        && (unwinding == null || !scope.isHandler())) {
      if (!incarnation.host().info().has(RecordedRule.CONTINUATIONS_AWAIT_HANDLERS)) {
        main.cancelHandlersExcept(caller);
      }
      setUnwinding(caller);
    }
    return finishedHandlers.get();
  }

  /** Called when a handler's code has made all its changes. */
  public void onHandlerFinished(String name) {
    lastHandler = name;
    finishedHandlers.incrementAndGet();
  }

  /**
   * Called at the end of a handler's branch, which may have passed a continuation to the main one.
   */
  public void onHandlerEnded(Branch handler) {
    if (!closes()) {
      return;
    }
    if (main().handlerFailures().hasPendingContinuation()) {
      setUnwinding(main());
    } else if (handler.equals(unwinding)) {
      setUnwinding(null);
    }
  }

  /** Called before a wait. If it returns true, {@link #endCleanupWait} must follow. */
  public boolean beginWait(Branch branch, Operation.Purpose purpose) {
    BranchTurn turn = branch.turn();
    if (turn == null || purpose == Operation.Purpose.RETRY || purpose == Operation.Purpose.CHILD) {
      return false;
    }
    BranchCancellation cancellation = branch.cancellation();
    if (!cancellation.isShielded()) {
      if (!cancellation.isOwnCancelPending()) {
        onNormalCode(branch);
      }
      return false;
    }
    boolean polls =
        purpose == Operation.Purpose.TIMER
            && (unwinding != null || cancellation.wasCancelled())
            && turn.countCleanupSleep() >= UpdateHold.POLLING_SLEEPS;
    if (purpose != Operation.Purpose.CONDITION && !polls) {
      return false;
    }
    cleanupConditions.incrementAndGet();
    onCleanupWaitsChanged();
    return true;
  }

  public void endCleanupWait() {
    cleanupConditions.decrementAndGet();
    onCleanupWaitsChanged();
  }

  /** Reopens the gate if a continuation should have unwound the code that this branch executes. */
  public void onNormalCode(Branch branch) {
    Branch unwound = unwinding;
    if (unwound != null
        && (unwound.scope().isHandler()
            ? branch.scope().isWithin(unwound.scope())
            : !branch.scope().belongsToHandler())
        && !unwound.handlerFailures().hasPendingContinuation()) {
      setUnwinding(null);
    }
  }

  /**
   * Reports the handlers that have finished too late for the input with which the run continues.
   */
  public void warnIfOutdated(ContinueAsNew continuation) {
    if (finishedHandlers.get() > continuation.reflectedHandlers()) {
      incarnation.warn(
          RunWarning.LATE_MESSAGE,
          "the handler of message "
              + lastHandler
              + " finished after continueAsNew was called, so the next run's input lacks what it has changed since;"
              + " clean up first, await Workflow.handlersFinished(), and then continue as new in the entry method");
    }
  }

  private void setUnwinding(@Nullable Branch branch) {
    unwinding = branch;
    wakeMain();
  }

  private void onCleanupWaitsChanged() {
    if (unwinding != null) {
      wakeMain();
    }
  }

  /** Has the main branch check again which messages it accepts. */
  private void wakeMain() {
    if (incarnation.isAlive()) {
      main().requireTurn().interruptWait();
      main().pollAgain();
    }
  }

  private boolean closes() {
    return incarnation.host().info().has(RecordedRule.MESSAGES_FOLLOW_CONTINUATION);
  }

  private Branch main() {
    try (ShortLock _ = incarnation.host().hold()) {
      return Objects.requireNonNull(incarnation.branch(BranchPath.MAIN));
    }
  }
}
