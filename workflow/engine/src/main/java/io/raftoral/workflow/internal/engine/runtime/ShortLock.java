package io.raftoral.workflow.internal.engine.runtime;

import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A lock for short critical sections that workflow threads share with the node's own threads. A
 * class that owns its lock uses {@link #lock} and {@link #unlock} with {@code try} and {@code
 * finally}, the only form in which Error Prone checks {@code @GuardedBy}. State that several
 * objects share under a run's lock cannot be checked, and uses the shorter {@link #hold}.
 *
 * <p>A virtual thread that waits for a monitor releases its carrier. It gets one again only after
 * the CPU-bound side effects ahead of it, which can take seconds. In the meantime it keeps the
 * locks that it already holds, and the threads queued behind it wait although the monitor is free.
 * So virtual threads poll this lock instead of queueing for it. Platform threads block as usual.
 *
 * <p>The holder must not wait for anything except another {@code ShortLock}. The only exception is
 * the lock of the applier's open batch, which is also held while the state store is read and
 * written.
 */
public final class ShortLock extends ReentrantLock implements AutoCloseable {
  /**
   * Spins for tens of milliseconds, which is longer than a busy system leaves a runnable thread
   * descheduled.
   */
  private static final int MAX_SPINS = 2_000_000;

  private static final long PAUSE_NANOS = 50_000;
  private static final long serialVersionUID = 1;

  private final boolean outer;

  /** The thread to wake when the lock is released. Guarded by this lock. */
  private transient EngineRuntime.@Nullable EngineThread pendingWakeup;

  private ShortLock(boolean outer) {
    this.outer = outer;
  }

  /**
   * Creates a lock that is acquired before any other. A virtual thread that waits for it releases
   * its carrier.
   */
  public static ShortLock outer() {
    return new ShortLock(true);
  }

  /**
   * Creates a lock that is acquired while another is held. A virtual thread that waits for it keeps
   * its carrier, because the other lock would stay held until it gets one again.
   */
  public static ShortLock inner() {
    return new ShortLock(false);
  }

  /** Acquires the lock, waiting if necessary. {@link #close()} releases it. */
  public ShortLock hold() {
    lock();
    return this;
  }

  @Override
  public void lock() {
    if (tryLock()) {
      return;
    }
    if (Thread.currentThread().isVirtual()) {
      acquireByPolling();
    } else {
      super.lock();
    }
  }

  /**
   * Acquires the lock as a virtual thread does. Not private, because the model checker has only
   * platform threads.
   */
  void acquireByPolling() {
    if (outer) {
      boolean interrupted = false;
      while (!tryLock()) {
        // An interrupted thread would not park, and would keep a carrier that the holder may need.
        interrupted |= Thread.interrupted();
        LockSupport.parkNanos(this, PAUSE_NANOS);
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
      return;
    }
    for (int i = 0; i < MAX_SPINS; i++) {
      if (!isLocked() && tryLock()) {
        return;
      }
      Thread.onSpinWait();
    }
    super.lock();
  }

  /**
   * Wakes a thread that will acquire this lock, which the caller must hold. The first such wakeup
   * is deferred until the lock is released; further ones happen immediately. A woken thread often
   * preempts its waker, and would then find the lock held by a descheduled thread and have to
   * pause.
   */
  public void wakeAfterUnlock(EngineRuntime.EngineThread thread) {
    if (pendingWakeup == null) {
      pendingWakeup = thread;
    } else {
      thread.wake();
    }
  }

  @Override
  public void unlock() {
    EngineRuntime.EngineThread woken = pendingWakeup;
    if (woken == null || getHoldCount() > 1) {
      super.unlock();
      return;
    }
    pendingWakeup = null;
    super.unlock();
    woken.wake();
  }

  @Override
  public void close() {
    unlock();
  }
}
