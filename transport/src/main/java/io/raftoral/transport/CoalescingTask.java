package io.raftoral.transport;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs a task on an event loop once for any number of requests. After each call of {@link
 * #schedule} the task starts at least once more, so it sees everything that the caller has queued.
 * Lock-free.
 */
final class CoalescingTask {
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Executor loop;
  private final Runnable run;

  CoalescingTask(Executor loop, Runnable task) {
    this.loop = loop;
    run =
        () -> {
          // Cleared first: whatever is queued from now on schedules another run.
          scheduled.set(false);
          task.run();
        };
  }

  /**
   * Schedules the task unless it is scheduled already.
   *
   * @throws RejectedExecutionException if the loop has ended. The caller then has to handle
   *     everything that is queued, because a concurrent caller may have returned normally
   */
  void schedule() {
    if (scheduled.compareAndSet(false, true)) {
      try {
        loop.execute(run);
      } catch (RejectedExecutionException | OutOfMemoryError e) {
        scheduled.set(false);
        throw e;
      }
    }
  }
}
