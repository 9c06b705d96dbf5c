package io.raftoral.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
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
import org.slf4j.Logger;

/**
 * Completes the futures that the application holds, so that its callbacks block neither the server
 * nor each other. Thread-safe.
 *
 * <p>One thread completes futures in order, which costs one wake-up per batch. If blocking
 * callbacks stall it for a quarter of a second, every waiting future gets a virtual thread, and a
 * new thread takes over the queue. A backlog of short callbacks keeps its order, until it exceeds
 * ten seconds or 64 MiB. Idle threads end, so there is nothing to close.
 */
final class CallbackDispatcher {
  private static final Logger log = QueuedLog.of(CallbackDispatcher.class);

  private static final long CHECK_MS = 25;

  /**
   * The delay is counted in checks and not by the clock, so that a pause of the whole process does
   * not count.
   */
  private static final int MAX_DELAY_CHECKS = 10;

  /** The thread is stalled if it starts no more completions than this between two checks. */
  private static final int STALLED_COMPLETIONS = 2;

  private static final int MAX_BACKLOG_CHECKS = 400;
  private static final long MAX_BACKLOG_BYTES = 64 << 20;

  /** The estimated size of a future and its callback, without the result. */
  private static final long COMPLETION_BYTES = 256;

  private final ThreadFactory overflow;
  private final ExecutorService threads;
  private final ScheduledThreadPoolExecutor watchdog;

  @GuardedBy("this")
  private final Deque<QueuedCompletion> queue = new ArrayDeque<>();

  /** Identifies the task that drains the queue; null if there is none. */
  @GuardedBy("this")
  private @Nullable Object drainer;

  @GuardedBy("this")
  private long completionsSinceCheck;

  /** Rises while the thread is stalled, and falls while it makes progress. */
  @GuardedBy("this")
  private int delayChecks;

  @GuardedBy("this")
  private long backlogBytes;

  @GuardedBy("this")
  private long checks;

  @GuardedBy("this")
  private boolean warned;

  @GuardedBy("this")
  private boolean watching;

  private record QueuedCompletion(Runnable task, long bytes, long check) {}

  CallbackDispatcher(String threadPrefix) {

    this(threadPrefix, Thread.ofPlatform().daemon().name(threadPrefix + "-callbacks").factory());
  }

  CallbackDispatcher(String threadPrefix, ThreadFactory factory) {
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
        source.whenComplete((value, failure) ->
            add(
                failure == null
                    ? () -> target.complete(value)
                    : () -> target.completeExceptionally(failure),
                COMPLETION_BYTES + (value instanceof byte[] result ? result.length : 0)));
    return target;
  }

  /**
   * Waits until the queued futures have been completed or have their own threads. A callback may
   * call this.
   */
  void flush() {
    dispatch(CompletableFuture.completedFuture(true)).join();
  }

  private synchronized void add(Runnable task, long bytes) {
    queue.add(new QueuedCompletion(task, bytes, checks));
    backlogBytes += bytes;
    if (drainer == null) {
      Object token = new Object();
      try {
        threads.execute(() -> drain(token));
      } catch (OutOfMemoryError noPlatformThread) {
        overflow.newThread(() -> drain(token)).start();
      }
      drainer = token;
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
    QueuedCompletion next = queue.poll();
    if (next == null) {
      delayChecks = 0;
    } else {
      completionsSinceCheck++;
      backlogBytes -= next.bytes();
    }
    return next;
  }

  private synchronized void check() {
    int change = completionsSinceCheck <= STALLED_COMPLETIONS ? 1 : -1;
    delayChecks = queue.isEmpty() ? 0 : Math.max(0, delayChecks + change);
    completionsSinceCheck = 0;
    checks++;
    long age = queue.isEmpty() ? 0 : checks - queue.element().check();
    if (delayChecks > MAX_DELAY_CHECKS
        || age > (backlogBytes < MAX_BACKLOG_BYTES ? MAX_BACKLOG_CHECKS : MAX_DELAY_CHECKS)) {
      if (!warned) {
        warned = true;
        log.warn(
            "Slow callbacks have delayed {} futures, which now complete concurrently and out of order. Register such callbacks with an Async method, and with a single-threaded executor if their order matters",
            queue.size());
      }

      queue.forEach(each -> overflow.newThread(each.task()).start());
      queue.clear();
      backlogBytes = 0;
      delayChecks = 0;
      drainer = null;
    }
    watching = false;
    if (!queue.isEmpty()) {
      // If the thread cannot start, the next completion tries again.
      watchdog.prestartCoreThread();
      var ignored = watchdog.schedule(this::check, CHECK_MS, TimeUnit.MILLISECONDS);
      watching = true;
    }
  }
}
