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
 *   <li>likewise from the start of cancelled code's shielded cleanup;
 *   <li>from a step of a {@code finally} block, or of a {@code catch} block that leaves its method,
 *       until the code takes another step or carries on;
 *   <li>while a decided join waits for its cancelled branches.
 * </ul>
 *
 * <p>They do run while cleanup waits for a message. Replay follows the journal, so the hold is not
 * part of the format. The holder of the turn changes it, and any thread may read it.
 */
public final class UpdateHold {
  /** Cleanup that sleeps this often is polling for a condition. */
  static final int POLLING_SLEEPS = 100;

  /** A block that takes this many steps is a fallback or a loop, and must not starve updates. */
  private static final int MAX_STEPS = 100;

  /** What the hold needs from a branch. */
  public interface Code {
    /** Whether the code is shielded or cancelled. */
    boolean isCleanup();

    /** Whether this code carries on after the other's compensation. */
    boolean continues(Code other);

    /** Wakes the branches that may take an update. */
    void wakeDispatchers();
  }

  private final RunLock host;
  private final boolean isCooperative;

  /** The branches that have compensated, or are about to end the run, and have not carried on. */
  @GuardedByRun private Set<Code> unwinding = Set.of();

  /** The branches whose latest step was in a {@code finally} or {@code catch} block. */
  @GuardedByRun private final Set<Code> inBlocks = new HashSet<>(0);

  @GuardedByRun private int decidedJoins;

  /** The waits of cleanup that a message may have to end. */
  @GuardedByRun private int messageWaits;

  /** How often cleanup has slept since the hold began. */
  @GuardedByRun private int sleeps;

  /** How many steps the blocks have taken since the hold began. */
  @GuardedByRun private int steps;

  private volatile boolean isNeeded;
  private volatile boolean isActive;

  UpdateHold(RunLock host, boolean isCooperative) {
    this.isCooperative = isCooperative;
    this.host = host;
  }

  boolean isActive() {
    return isActive;
  }

  /** Holds updates until this branch carries on or ends. */
  public void begin(Code branch) {
    if (isCooperative) {
      try (ShortLock _ = host.hold()) {
        unwinding = unwinding.isEmpty() ? new HashSet<>() : unwinding;
        unwinding.add(branch);
        onChanged(branch);
      }
    }
  }

  /** Called before a step or a fork. */
  public void onStep(Code branch, boolean isInBlock) {
    if (isCooperative && (isInBlock || isNeeded)) {
      try (ShortLock _ = host.hold()) {
        if (isInBlock && ++steps >= MAX_STEPS) {
          inBlocks.clear();
          onChanged(branch);
        } else if (isInBlock ? inBlocks.add(branch) : inBlocks.remove(branch)) {
          onChanged(branch);
        }
      }
    }
  }

  /** Returns whether the ending branch has compensated, so that its parent continues the hold. */
  public boolean onBranchEnded(Code branch) {
    try (ShortLock _ = host.hold()) {
      boolean wasUnwinding = !unwinding.isEmpty() && unwinding.remove(branch);
      inBlocks.remove(branch);
      onChanged(branch);
      return wasUnwinding;
    }
  }

  /** Called when a branch waits or opens a saga. */
  void onCarryingOn(Code branch) {
    if (isNeeded && !branch.isCleanup()) {
      try (ShortLock _ = host.hold()) {
        if (!unwinding.isEmpty()) {
          unwinding.removeIf(branch::continues);
        }
        inBlocks.removeIf(branch::continues);
        onChanged(branch);
      }
    }
  }

  /** Called when a join cancels its open branches, and again when they have ended. */
  public void setJoinDecided(Code parent, boolean isDecided) {
    try (ShortLock _ = host.hold()) {
      decidedJoins += isDecided ? 1 : -1;
      onChanged(parent);
    }
  }

  /** Called before a wait. If it returns true, {@link #endMessageWait} must follow. */
  public boolean beginWait(Code branch, Operation.Purpose purpose) {
    if (purpose == Operation.Purpose.RETRY) {
      return false;
    }
    if (!branch.isCleanup()) {
      onCarryingOn(branch);
      return false;
    }

    try (ShortLock _ = host.hold()) {
      boolean awaitsMessage =
          purpose == Operation.Purpose.TIMER
              ? isNeeded && ++sleeps >= POLLING_SLEEPS
              : purpose != Operation.Purpose.CHILD;
      if (awaitsMessage) {
        messageWaits++;
        onChanged(branch);
      }
      return awaitsMessage;
    }
  }

  public void endMessageWait(Code branch) {
    try (ShortLock _ = host.hold()) {
      messageWaits--;
      onChanged(branch);
    }
  }

  /** Requires the lock. */
  private void onChanged(Code caller) {
    boolean wasActive = isActive;
    isNeeded = !unwinding.isEmpty() || !inBlocks.isEmpty() || decidedJoins > 0;
    isActive = isNeeded && messageWaits == 0;
    sleeps = isNeeded ? sleeps : 0;
    steps = inBlocks.isEmpty() ? 0 : steps;

    if (wasActive && !isActive) {
      caller.wakeDispatchers();
    }
  }
}
