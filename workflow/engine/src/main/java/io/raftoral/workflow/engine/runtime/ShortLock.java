package io.raftoral.workflow.engine.runtime;

import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A lock that is held for moments, by workflows' threads and the node's own: {@code try (ShortLock _ = lock.hold()) { … }}.
 *
 * <p>A virtual thread that waits for a monitor gives its carrier back, and gets the next one only after all side effects that compute
 * just then, which may take seconds. Meanwhile nobody gets what it had locked before, and threads that came to the monitor after it
 * stand behind it, though it is free. So with this lock virtual threads do not stand in line: they look again until they get it. The
 * others wait as usual.
 *
 * <p>Whoever holds it must not wait for anything but another lock of this kind. The lock of the applier's open batch alone is also held
 * while the state store is read and written.
 */
public final class ShortLock extends ReentrantLock implements AutoCloseable {
  /** Some microseconds. */
  private static final int LOOKS = 100;

  /** Some tens of milliseconds: longer than a busy system leaves out a thread that could run. */
  private static final int MAX_LOOKS = 2_000_000;

  private static final int MAX_YIELDS = 10;
  private static final long PAUSE_NANOS = 50_000;
  private static final long serialVersionUID = 1;

  private final boolean first;

  /** Is woken when the lock is free. Guarded by it. */
  private transient EngineRuntime.@Nullable EngineThread sleeper;

  private ShortLock(boolean first) {
    this.first = first;
  }

  /** A lock that is taken before any other: a virtual thread that waits for it lets others run. */
  public static ShortLock first() {
    return new ShortLock(true);
  }

  /** A lock that is taken with another one held: a virtual thread that waits for it keeps its carrier. */
  public static ShortLock inner() {
    return new ShortLock(false);
  }

  /** Waits until the lock is free, and takes it until {@link #close()}. */
  public ShortLock hold() {
    if (!tryLock()) {
      if (!Thread.currentThread().isVirtual()) {
        lock();
      } else if (first) {
        lookNowAndThen();
      } else if (!isFreeWithin(MAX_LOOKS)) {
        lock();
      }
    }
    return this;
  }

  @SuppressWarnings("ThreadPriorityCheck") // Only sooner or later depends on what a yield does.
  private void lookNowAndThen() {
    for (int times = 0; !isFreeWithin(LOOKS); times++) {
      if (times < MAX_YIELDS) {
        Thread.yield();
      } else {
        LockSupport.parkNanos(this, PAUSE_NANOS);
      }
    }
  }

  /** Takes it if it is free at one of so many looks. */
  private boolean isFreeWithin(int looks) {
    for (int i = 0; i < looks; i++) {
      if (!isLocked() && tryLock()) {
        return true;
      }
      Thread.onSpinWait();
    }
    return false;
  }

  /**
   * Wakes a thread that will take this lock, which the caller holds: the first one when it is free, any more at once. A thread that is
   * woken often takes the processor of the one that wakes it: it would find the lock held by one that does not run, and pause.
   */
  public void wakeAfter(EngineRuntime.EngineThread thread) {
    if (sleeper == null) {
      sleeper = thread;
    } else {
      thread.wake();
    }
  }

  @Override
  public void close() {
    EngineRuntime.EngineThread woken = sleeper;
    if (woken == null || getHoldCount() > 1) {
      unlock();
      return;
    }
    sleeper = null;
    unlock();
    woken.wake();
  }
}
