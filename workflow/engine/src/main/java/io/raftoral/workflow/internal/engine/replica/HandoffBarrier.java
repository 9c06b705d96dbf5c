package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.BitSet;

/**
 * Keeps side effects from starting in slots that are being handed off to another process.
 *
 * <p>An idle slot is <em>blocked</em> at once. A busy slot is first <em>pending</em>: its effects
 * still start, until one of its branches is about to start an effect while no other runs in the
 * slot. The slot then becomes blocked and <em>ready</em>, and {@code SlotHandoff} is notified.
 *
 * <p>Thread-safe. Shares the lock of {@link EffectAdmission}, so that no effect starts between
 * finding a slot idle and blocking it.
 */
public final class HandoffBarrier {
  /** How many retries of one call may move its slot, until an operator retries it. */
  public static final int MOVED_RETRIES = 2;

  /** How long a retry may wait for that move after its backoff. */
  public static final long MAX_RETRY_DELAY_MS = 1_000;

  /** How long ready slots are collected into one batch. */
  private static final long BATCH_MS = 2;

  private final ShortLock lock;
  private final EngineRuntime runtime;

  @GuardedBy("lock")
  private final EffectRegistry effects;

  /** Slots in which no effect may start. */
  @GuardedBy("lock")
  private final BitSet blockedSlots = new BitSet();

  /** Slots to hand off as soon as no effect runs in them. */
  @GuardedBy("lock")
  private BitSet pendingSlots = new BitSet();

  /** Formerly pending slots that are now blocked and can be handed off. */
  @GuardedBy("lock")
  private BitSet readySlots = new BitSet();

  /** Slots that are about to move because of a failed attempt. Only their retries wait. */
  @GuardedBy("lock")
  private final BitSet heldRetrySlots = new BitSet();

  /** The earliest time at which a pending slot may become ready. */
  @GuardedBy("lock")
  private long notBeforeNanos;

  /** The latest time at which a pending slot may become ready. */
  @GuardedBy("lock")
  private long deadlineNanos;

  @GuardedBy("lock")
  private Runnable readyCallback = () -> {};

  HandoffBarrier(ShortLock lock, EffectRegistry effects, EngineRuntime runtime) {
    this.lock = lock;
    this.effects = effects;
    this.runtime = runtime;
    notBeforeNanos = runtime.nanoTime();
  }

  /** Sets the callback that runs shortly after slots become ready. */
  public void setReadyCallback(Runnable callback) {
    lock.lock();
    try {
      readyCallback = callback;
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether no effect may start in the branch's slot. */
  boolean blocks(EffectCaller branch) {
    return blocks(branch.ownerSlot());
  }

  boolean blocks(int slot) {
    lock.lock();
    try {
      return blockedSlots.get(slot);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Blocks the slots among {@code candidates} that have no running effect.
   *
   * @return the slots that were newly blocked
   */
  public BitSet blockIdleSlots(BitSet candidates) {
    lock.lock();
    try {
      BitSet idle = (BitSet) candidates.clone();
      effects.removeBusySlots(idle);
      idle.andNot(blockedSlots);
      blockedSlots.or(idle);
      return idle;
    } finally {
      lock.unlock();
    }
  }

  /** Lets effects start in these slots again. */
  public void unblockSlots(BitSet slots) {
    lock.lock();
    try {
      blockedSlots.andNot(slots);
    } finally {
      lock.unlock();
    }
  }

  /** Sets whether the retries in a slot should wait for it to move. */
  public void setRetriesHeld(int slot, boolean held) {
    lock.lock();
    try {
      heldRetrySlots.set(slot, held);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the retries in a slot should wait for it to move. */
  public boolean holdsRetries(int slot) {
    lock.lock();
    try {
      return heldRetrySlots.get(slot);
    } finally {
      lock.unlock();
    }
  }

  /** Replaces the pending slots. They can become ready until {@code untilNanos}. */
  public void setPendingSlots(BitSet slots, long untilNanos) {
    lock.lock();
    try {
      pendingSlots = (BitSet) slots.clone();
      deadlineNanos = untilNanos;
    } finally {
      lock.unlock();
    }
  }

  /** Adds pending slots without extending the deadline. */
  public void addPendingSlots(BitSet slots) {
    lock.lock();
    try {
      pendingSlots.or(slots);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the slots whose handoff is waiting for effects to end. */
  public BitSet pendingSlots() {
    lock.lock();
    try {
      return (BitSet) pendingSlots.clone();
    } finally {
      lock.unlock();
    }
  }

  /** Sets the earliest time at which a pending slot may become ready. */
  public void delayUntil(long nanos) {
    lock.lock();
    try {
      notBeforeNanos = nanos;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Marks the branch's slot as ready if it is pending and no effect runs in it. The branch must
   * have no effect in flight.
   *
   * @return true if the slot was marked, so the branch must not start its effect
   */
  boolean tryMarkReady(EffectCaller branch) {
    lock.lock();
    try {
      int slot = branch.ownerSlot();
      // A blocked slot is part of another handoff, whose end would unblock it too early.
      if (!pendingSlots.get(slot)
          || blockedSlots.get(slot)
          || runtime.nanoTime() - deadlineNanos > 0
          || runtime.nanoTime() - notBeforeNanos < 0
          || effects.hasRunningIn(slot)) {
        return false;
      }
      if (readySlots.isEmpty()) {
        runtime.schedule(BATCH_MS, readyCallback);
      }
      pendingSlots.clear(slot);
      readySlots.set(slot);
      blockedSlots.set(slot);
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Returns and clears the set of ready slots. They remain blocked. */
  public BitSet takeReadySlots() {
    lock.lock();
    try {
      BitSet ready = readySlots;
      readySlots = new BitSet();
      return ready;
    } finally {
      lock.unlock();
    }
  }
}
