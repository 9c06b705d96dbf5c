package io.raftoral.workflow.internal.engine.replica;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts and limits abandoned side effects. An effect is abandoned when its workflow continues
 * without it, because its body ignored the interrupt after a timeout, a cancellation or the loss of
 * the lease. Thread-safe.
 */
public final class AbandonedEffects {
  /** Beyond this number, workflows keep waiting for bodies that ignore interrupts. */
  static final int LIMIT = 100;

  private final AtomicInteger count = new AtomicInteger();

  /** Returns whether the limit allows one more effect to be abandoned. */
  boolean hasCapacity() {
    return count.get() < LIMIT;
  }

  /** Counts an effect that was abandoned while its body is still running. */
  void onAbandoned() {
    count.incrementAndGet();
  }

  /** Records that the body of an abandoned effect has returned. */
  void onReturned() {
    count.decrementAndGet();
  }

  /** Returns the number of abandoned bodies that are still running. */
  public int count() {
    return count.get();
  }
}
