package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.engine.runtime.ThreadStacks;
import io.raftoral.workflow.internal.payload.Payloads;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Replaces request threads that are stuck in application code. Request threads deserialize inputs
 * and signals to validate them, which runs the constructors, deserializers and codecs of the
 * application. Thread-safe.
 */
final class StuckWorkers {
  /** A task counts as stuck when two consecutive checks find it in application code. */
  static final long CHECK_MS = 1_000;

  static final int MAX_REPLACED = 16;

  private static final Logger LOG = QueuedLog.of(StuckWorkers.class);

  private final @Nullable ThreadPoolExecutor pool;
  private final int basePoolSize;
  private final Map<Thread, WorkerTask> running = new ConcurrentHashMap<>();
  private volatile Map<Thread, WorkerTask> stuck = Map.of();

  private static final class WorkerTask {
    private final @Nullable Object key;

    // Written by the checking thread.
    private int checks;
    private boolean suspected;
    private volatile @Nullable String location;

    WorkerTask(@Nullable Object key) {
      this.key = key;
    }
  }

  /** Watches the threads of {@code pool}, which is null in the simulator. */
  StuckWorkers(@Nullable ThreadPoolExecutor pool) {
    this.pool = pool;
    basePoolSize = pool == null ? 0 : pool.getCorePoolSize();
  }

  /**
   * Runs a task on the calling request thread, under observation.
   *
   * @param key identifies retries of the same request; null if there is none
   */
  void run(@Nullable Object key, Runnable task) {
    running.put(Thread.currentThread(), new WorkerTask(key));
    try {
      task.run();
    } finally {
      running.remove(Thread.currentThread());
    }
  }

  /** Where a task with this key is stuck; null if none is. */
  @Nullable String location(Object key) {
    for (WorkerTask task : stuck.values()) {
      if (key.equals(task.key)) {
        return task.location;
      }
    }
    return null;
  }

  /** Describes the stuck threads; null if there are none. */
  @Nullable String problem() {
    Map<Thread, WorkerTask> stuckTasks = stuck;
    return stuckTasks.isEmpty()
        ? null
        : stuckTasks.size()
            + " request threads are stuck deserializing a value, such as at "
            + stuckTasks.values().iterator().next().location
            + ": fix the class and restart the node";
  }

  /** Whether every request thread is stuck and no more are added. */
  boolean isExhausted() {
    return stuck.size() >= basePoolSize + MAX_REPLACED;
  }

  /**
   * Finds stuck threads and resizes the pool. Call this every {@link #CHECK_MS}, from one thread.
   */
  void check() {
    Map<Thread, WorkerTask> found = new HashMap<>();
    running.forEach((thread, task) -> {
      if (task.location == null && ++task.checks > 1) {
        inspect(thread, task);
      }
      if (task.location != null) {
        found.put(thread, task);
      }
    });
    stuck = found;
    resize(basePoolSize + Math.min(found.size(), MAX_REPLACED));
  }

  /**
   * Marks a task as stuck if this check and the previous one found it in application code. Only
   * code called by the serializer counts. Digests, backups and searches may take long too, but they
   * end.
   */
  private static void inspect(Thread thread, WorkerTask task) {
    StackTraceElement[] stack = thread.getStackTrace();
    StackTraceElement[] callees =
        Arrays.stream(stack)
            .takeWhile(frame -> !frame.getClassName().startsWith(Payloads.class.getPackageName()))
            .toArray(StackTraceElement[]::new);
    boolean wasSuspected = task.suspected;
    task.suspected =
        callees.length < stack.length && ThreadStacks.applicationFrame(callees).isPresent();
    if (wasSuspected && task.suspected) {
      task.location = ThreadStacks.location(stack);
      LOG.warn(
          "Request thread {} is stuck deserializing a value at {}, and is replaced",
          thread.getName(),
          task.location);
    }
  }

  private void resize(int threads) {
    if (pool == null) {
      return;
    }
    if (threads > pool.getCorePoolSize()) {
      pool.setMaximumPoolSize(threads);
      pool.setCorePoolSize(threads);
    } else if (threads < pool.getCorePoolSize()) {
      pool.setCorePoolSize(threads);
      pool.setMaximumPoolSize(threads);
    }
  }
}
