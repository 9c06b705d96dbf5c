package io.raftoral.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Completes the futures that the application holds, so that its callbacks block neither the server
 * nor each other. Thread-safe.
 *
 * <p>One thread completes futures in order, which costs one wake-up per batch. If callbacks keep a
 * future waiting for a quarter of a second, every waiting future gets a virtual thread, and a new
 * thread takes over the queue. That also bounds the queue. Idle threads end, so there is nothing to
 * close.
 */
final class CallbackDispatcher {
  private static final long CHECK_MS = 25;

  /**
   * The delay is counted in checks and not by the clock, so that a pause of the whole process does
   * not count.
   */
  private static final int MAX_DELAY_CHECKS = 10;

  private final ThreadFactory overflow;
  private final ExecutorService threads;
  private final ScheduledThreadPoolExecutor watchdog;

  @GuardedBy("this")
  private final Deque<QueuedCompletion> queue = new ArrayDeque<>();

  /** Identifies the task that drains the queue; null if there is none. */
  @GuardedBy("this")
  private @Nullable Object drainer;

  @GuardedBy("this")
  private long checks;

  @GuardedBy("this")
  private boolean watching;

  private record QueuedCompletion(Runnable task, long check) {}

  CallbackDispatcher(String threadPrefix) {
    ThreadFactory factory =
        Thread.ofPlatform().daemon().name(threadPrefix + "-callbacks").factory();
    overflow = Thread.ofVirtual().name(threadPrefix + "-callbacks").factory();
    threads =
        new ThreadPoolExecutor(
            0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    watchdog = new ScheduledThreadPoolExecutor(1, factory);
    watchdog.setKeepAliveTime(1, TimeUnit.SECONDS);
    watchdog.allowCoreThreadTimeOut(true);
  }

  /** Returns a future for the application that completes like {@code source}. */
  <T extends @Nullable Object> CompletableFuture<T> dispatch(CompletableFuture<T> source) {
    if (source.isCompletedExceptionally()) {
      return source;
    }
    CompletableFuture<T> target = new CompletableFuture<>();
    var ignored =
        source.whenComplete(
            (value, failure) ->
                add(
                    failure == null
                        ? () -> target.complete(value)
                        : () -> target.completeExceptionally(failure)));
    return target;
  }

  /**
   * Waits until the queued futures have been completed or have their own threads. A callback may
   * call this.
   */
  void flush() {
    dispatch(CompletableFuture.completedFuture(true)).join();
  }

  private synchronized void add(Runnable task) {
    queue.add(new QueuedCompletion(task, checks));
    if (drainer == null) {
      Object token = new Object();
      drainer = token;
      threads.execute(() -> drain(token));
    }
    if (!watching) {
      check();
    }
  }

  private void drain(Object token) {
    for (QueuedCompletion next = take(token); next != null; next = take(token)) {
      next.task().run();
      // One callback's interrupt must not reach the next.
      Thread.interrupted();
    }
  }

  private synchronized @Nullable QueuedCompletion take(Object token) {
    if (!token.equals(drainer)) {
      return null;
    }
    drainer = queue.isEmpty() ? null : token;
    return queue.poll();
  }

  private synchronized void check() {
    checks++;
    if (!queue.isEmpty() && checks - queue.element().check() > MAX_DELAY_CHECKS) {
      queue.forEach(each -> overflow.newThread(each.task()).start());
      queue.clear();
      drainer = null;
    }
    watching = !queue.isEmpty();
    if (watching) {
      var ignored = watchdog.schedule(this::check, CHECK_MS, TimeUnit.MILLISECONDS);
    }
  }
}
