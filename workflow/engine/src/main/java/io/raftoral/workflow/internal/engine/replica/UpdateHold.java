package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.HashSet;
import java.util.Set;

/**
 * Keeps updates in the inbox while the run's fields do not show what has already been decided, so
 * that no caller is told "confirmed" for a seat that is being released. Updates wait:
 *
 * <ul>
 *   <li>from the start of a saga's compensation until its code carries on, which is when it waits
 *       or opens a saga outside a shield. If the run ends first, they are refused;
 *   <li>while a decided join waits for its cancelled branches.
 * </ul>
 *
 * <p>They do run while cleanup waits for a message. Replay follows the journal, so the hold is not
 * part of the format. The holder of the turn changes it, and any thread may read it.
 */
public final class UpdateHold {
  private final RunHost host;

  /** The branches that have compensated, or are about to end the run, and have not carried on. */
  @GuardedByRun private Set<Branch> unwinding = Set.of();

  @GuardedByRun private int decidedJoins;

  /** The waits of cleanup that a message may have to end. */
  @GuardedByRun private int messageWaits;

  /** How often cleanup has slept since the hold began. */
  @GuardedByRun private int sleeps;

  private volatile boolean isNeeded;
  private volatile boolean isActive;

  UpdateHold(RunHost host) {
    this.host = host;
  }

  boolean isActive() {
    return isActive;
  }

  /** Holds updates until this branch carries on or ends. */
  public void begin(Branch branch) {
    if (host.info().cooperative()) {
      try (ShortLock _ = host.hold()) {
        unwinding = unwinding.isEmpty() ? new HashSet<>() : unwinding;
        unwinding.add(branch);
        onChanged(branch);
      }
    }
  }

  /** Returns whether the ending branch has compensated, so that its parent continues the hold. */
  public boolean onBranchEnded(Branch branch) {
    try (ShortLock _ = host.hold()) {
      boolean wasUnwinding = !unwinding.isEmpty() && unwinding.remove(branch);
      onChanged(branch);
      return wasUnwinding;
    }
  }

  /** Called when a branch waits or opens a saga. */
  void onCarryingOn(Branch branch) {
    if (isNeeded && !isCleanup(branch)) {
      BranchScope scope = branch.scope();
      try (ShortLock _ = host.hold()) {
        if (!unwinding.isEmpty()) {
          unwinding.removeIf(each ->
              scope.isWithin(each.scope())
                  && scope.belongsToHandler() == each.scope().belongsToHandler());
        }
        onChanged(branch);
      }
    }
  }

  /** Called when a join cancels its open branches, and again when they have ended. */
  public void setJoinDecided(Branch parent, boolean isDecided) {
    try (ShortLock _ = host.hold()) {
      decidedJoins += isDecided ? 1 : -1;
      onChanged(parent);
    }
  }

  /** Called before a wait. If it returns true, {@link #endMessageWait} must follow. */
  public boolean beginWait(Branch branch, Operation.Purpose purpose) {
    if (purpose == Operation.Purpose.RETRY) {
      return false;
    }
    if (!isCleanup(branch)) {
      onCarryingOn(branch);
      return false;
    }

    try (ShortLock _ = host.hold()) {
      boolean awaitsMessage =
          purpose == Operation.Purpose.TIMER
              ? isNeeded && ++sleeps >= HandlerGate.POLLING_SLEEPS
              : purpose != Operation.Purpose.CHILD;
      if (awaitsMessage) {
        messageWaits++;
        onChanged(branch);
      }
      return awaitsMessage;
    }
  }

  public void endMessageWait(Branch branch) {
    try (ShortLock _ = host.hold()) {
      messageWaits--;
      onChanged(branch);
    }
  }

  private static boolean isCleanup(Branch branch) {
    return branch.cancellation().isShielded() || branch.cancellation().wasCancelled();
  }

  /** Requires the lock. */
  private void onChanged(Branch caller) {
    boolean wasActive = isActive;
    isNeeded = !unwinding.isEmpty() || decidedJoins > 0;
    isActive = isNeeded && messageWaits == 0;
    sleeps = isNeeded ? sleeps : 0;

    BranchTurn turn = caller.turn();
    if (wasActive && !isActive && turn != null) {
      turn.turns().eventOrder().wakeDispatchers();
    }
  }
}
