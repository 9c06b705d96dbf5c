package io.raftoral.proto.log;

import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool with a lock-free FIFO queue. With a locking queue, a virtual thread that waits for
 * the lock may not get a carrier while the CPUs are busy, and would block the node's own threads
 * behind it.
 */
public final class Workers extends ThreadPoolExecutor {
  private static final int IDLE_SECONDS = 5;

  private final int maxWaiting;
  private final AtomicInteger unfinishedTasks = new AtomicInteger();

  /**
   * Creates a pool that starts threads on demand.
   *
   * @param maxWaiting the queue capacity; further tasks are rejected
   */
  public Workers(int threads, int maxWaiting, ThreadFactory factory) {
    super(threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedTransferQueue<>(), factory);
    this.maxWaiting = maxWaiting;
  }

  /** Creates a pool with one thread, which exits after a few idle seconds. */
  public static Workers occasional(int maxWaiting, ThreadFactory factory) {
    Workers pool = new Workers(1, maxWaiting, factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    if (unfinishedTasks.incrementAndGet() - getCorePoolSize() > maxWaiting) {
      unfinishedTasks.decrementAndGet();
      throw new RejectedExecutionException(maxWaiting + " tasks are already queued");
    }
    try {
      super.execute(task);
    } catch (OutOfMemoryError noThread) {
      unfinishedTasks.decrementAndGet();
      throw noThread;
    }
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    unfinishedTasks.decrementAndGet();
  }
}
