package io.raftoral.proto.log;

import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Threads that begin tasks in the order in which they came, and are given them without a lock. A
 * virtual thread that stands in line for the lock of a usual queue gets its next carrier after all
 * that computes just then, and a node's own threads stand behind it.
 */
public final class Workers extends ThreadPoolExecutor {
  private static final int IDLE_SECONDS = 5;

  private final int maxWaiting;
  private final AtomicInteger unfinished = new AtomicInteger();

  /**
   * Threads are started when they are needed.
   *
   * @param maxWaiting tasks for which no thread is free; more are rejected
   */
  public Workers(int threads, int maxWaiting, ThreadFactory factory) {
    super(threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedTransferQueue<>(), factory);
    this.maxWaiting = maxWaiting;
  }

  /** One thread, which ends whenever it has had nothing to do for some seconds. */
  public static Workers occasional(int maxWaiting, ThreadFactory factory) {
    Workers one = new Workers(1, maxWaiting, factory);
    one.allowCoreThreadTimeOut(true);
    return one;
  }

  @Override
  public void execute(Runnable task) {
    if (unfinished.incrementAndGet() - getCorePoolSize() > maxWaiting) {
      unfinished.decrementAndGet();
      throw new RejectedExecutionException(maxWaiting + " tasks are already queued");
    }
    super.execute(task);
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    unfinished.decrementAndGet();
  }
}
