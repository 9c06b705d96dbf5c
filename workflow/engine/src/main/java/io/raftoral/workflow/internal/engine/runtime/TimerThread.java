package io.raftoral.workflow.internal.engine.runtime;

import io.raftoral.proto.log.QueuedLog;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs delayed tasks on one platform thread, which starts with the first task. Scheduling and
 * cancelling take no lock, and wake the thread only if a task is due before it would wake anyway.
 *
 * <p>Neither JDK scheduler has both properties. A virtual thread that waits for the lock of a
 * {@code ScheduledThreadPoolExecutor} may not get a carrier again for seconds, and blocks the
 * node's threads behind it. A {@code ForkJoinPool} wakes its scheduler for every call, which then
 * preempts a caller that holds a {@link ShortLock}.
 */
public final class TimerThread implements AutoCloseable {
  private static final Logger LOG = QueuedLog.of(TimerThread.class);

  /** Over a century. Longer delays could overflow. */
  private static final long MAX_DELAY_NANOS = Long.MAX_VALUE / 2;

  private record Due(long nanos, long sequence) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      return nanos != other.nanos
          ? Long.compare(nanos, other.nanos)
          : Long.compare(sequence, other.sequence);
    }
  }

  private final ConcurrentSkipListMap<Due, Runnable> tasks = new ConcurrentSkipListMap<>();
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicBoolean started = new AtomicBoolean();
  private final long originNanos = System.nanoTime();
  private final Thread thread;

  /** When the thread will next check the tasks without being woken. */
  private volatile long wakeAtNanos = Long.MAX_VALUE;

  private volatile boolean closed;
  private volatile @Nullable Throwable failure;

  public TimerThread(String name) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
    thread.setUncaughtExceptionHandler((_, cause) -> failure = cause);
  }

  /** Schedules a short task. It does not run if the timer is closed before it is due. */
  public EngineRuntime.Cancellable schedule(long delayMs, Runnable task) {
    if (closed) {
      return () -> {};
    }
    long delayNanos = Math.clamp(TimeUnit.MILLISECONDS.toNanos(delayMs), 0, MAX_DELAY_NANOS);
    Due due = new Due(nowNanos() + delayNanos, sequence.incrementAndGet());
    tasks.put(due, task);
    if (!started.get() && started.compareAndSet(false, true)) {
      try {
        thread.start();
      } catch (OutOfMemoryError noNativeThread) {
        // The next call tries again.
        started.set(false);
        throw noNativeThread;
      }
    } else if (due.nanos < wakeAtNanos) {
      LockSupport.unpark(thread);
    }
    return () -> tasks.remove(due);
  }

  /**
   * Returns the error that has ended the thread or made a task run out of memory, or null. Periodic
   * tasks schedule their own successors, so they may have stopped. Allocates nothing.
   */
  public @Nullable Throwable failure() {
    return failure;
  }

  private long nowNanos() {
    return System.nanoTime() - originNanos;
  }

  private void run() {
    while (!closed) {
      // Written before the read, so that any task that the read misses wakes the thread.
      wakeAtNanos = Long.MAX_VALUE;
      Map.Entry<Due, Runnable> first = tasks.firstEntry();
      if (first == null) {
        LockSupport.park(this);
      } else if (first.getKey().nanos > nowNanos()) {
        wakeAtNanos = first.getKey().nanos;
        LockSupport.parkNanos(this, wakeAtNanos - nowNanos());
      } else if (tasks.remove(first.getKey()) != null) {
        runTask(first.getValue());
      }
      // An interrupt would make every later park return at once.
      var _ = Thread.interrupted();
    }
    tasks.clear();
  }

  private void runTask(Runnable task) {
    try {
      task.run();
    } catch (OutOfMemoryError e) {
      failure = e;
    } catch (RuntimeException | Error e) {
      // Later tasks must still run. Failures are expected while the node is stopping.
      if (!closed) {
        LOG.warn("A scheduled task failed on {}", thread.getName(), e);
      }
    }
  }

  /** Drops the waiting tasks, and interrupts a running one. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
