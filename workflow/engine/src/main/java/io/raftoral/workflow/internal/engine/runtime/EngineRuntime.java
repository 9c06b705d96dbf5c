package io.raftoral.workflow.internal.engine.runtime;

/**
 * The engine's only source of time, randomness and threads, and its only way to block. Production
 * uses {@link VirtualThreadRuntime}; the simulation uses a deterministic scheduler.
 *
 * <p>All methods may be called on any thread.
 */
public interface EngineRuntime {

  /**
   * Returns the wall-clock time in milliseconds since the epoch. It may jump; the engine only needs
   * it to be roughly correct.
   */
  long nowMs();

  /**
   * Returns the longest wait for a wall-clock deadline before the clock is read again, in case it
   * was adjusted.
   */
  default long longestWaitMs() {
    return 60_000;
  }

  /** Returns the monotonic time, on the same clock as {@code Group.leaseUntilNanos()}. */
  long nanoTime();

  /** Returns a random number for use in identifiers. */
  long randomLong();

  /**
   * Runs {@code body} on a new thread. This method may return before or after the body has started.
   *
   * @param body must not throw
   */
  EngineThread spawn(String name, Runnable body);

  /**
   * Like {@link #spawn}, but on a platform thread. For a side effect, the caller must hold a
   * {@linkplain #requestPlatformPermit permit}.
   */
  default EngineThread spawnPlatform(String name, Runnable body) {
    return spawn(name, body);
  }

  /** Runs a short task once the threads that are ready to run have had the chance. */
  default void runAfterReadyThreads(Runnable task) {
    task.run();
  }

  /**
   * Requests a permit to run a side effect on a platform thread, without blocking.
   *
   * @param onGranted called if the permit is granted after this method has returned
   */
  default PlatformPermit requestPlatformPermit(Runnable onGranted) {
    return new PlatformPermit() {
      @Override
      public boolean isGranted() {
        return true;
      }

      @Override
      public void close() {}
    };
  }

  /** A request for a platform thread. */
  interface PlatformPermit extends AutoCloseable {
    /** Whether the thread may be started. */
    boolean isGranted();

    /** Releases the permit or withdraws the request. The caller must not hold a run's lock. */
    @Override
    void close();
  }

  /**
   * Parks the calling thread until it is woken. An earlier wakeup is not lost, and spurious returns
   * are allowed. Clears a pending interrupt.
   */
  void park();

  /**
   * Runs a short task after a delay. The task must not block.
   *
   * @param delayMs the minimum delay
   */
  Cancellable schedule(long delayMs, Runnable task);

  /**
   * Like {@link #schedule}, for one iteration of a polling task that recurs even when there is no
   * work. A simulation that skips idle time does not wait for such tasks.
   */
  default void schedulePoll(long delayMs, Runnable task) {
    schedule(delayMs, task);
  }

  /**
   * Returns a runtime whose timers cannot be delayed by workflows. Unlike other timer tasks, its
   * tasks must not take a run's lock.
   */
  default EngineRuntime isolatedTimers() {
    return this;
  }

  /**
   * Runs application code on the calling thread. The code may compute or block indefinitely without
   * stalling other threads.
   */
  default void runApplicationCode(Runnable body) {
    body.run();
  }

  /**
   * Identifies one execution of a side effect on this node.
   *
   * @param run the run number
   * @param branch the label of the branch
   * @param position the position that the outcome will have in the branch's journal
   */
  record EffectRun(String name, long run, String branch, long position) {}

  /**
   * Called immediately before and after the body of a side effect. A simulation may crash the node
   * at these points.
   *
   * @param returned whether the body has finished
   */
  default void onEffectBoundary(EffectRun effect, boolean returned) {}

  /** Makes the current test or search fail, and returns. See {@link Invariants}. Any thread. */
  default void onInvariantViolated(AssertionError violation) {
    Invariants.record(violation);
  }

  /**
   * Runs a task that blocks on disk I/O on a dedicated thread. The tasks of one runtime run
   * sequentially.
   */
  void runInBackground(Runnable task);

  /**
   * Whether the search index has a thread of its own. Otherwise each search first updates the
   * index, and searches must not overlap.
   */
  default boolean indexesInBackground() {
    return true;
  }

  /** A thread created by the runtime. */
  interface EngineThread {
    /** Ends this thread's current or next {@link EngineRuntime#park()}. */
    void wake();

    /** Interrupts the thread, like {@link Thread#interrupt()}. */
    void interrupt();

    /** Returns the thread's stack trace; empty if the thread has ended. */
    StackTraceElement[] stackTrace();

    /**
     * Declares that the thread's result is no longer needed. If the thread does not end soon, it is
     * reported as leaked.
     *
     * @param mayInterrupt whether to interrupt it then; false for a side effect, whose interrupt
     *     the engine sends itself
     */
    default void discard(boolean mayInterrupt) {}

    /** Declares that the thread is stuck in workflow code and may never release its carrier. */
    default void markStuck() {}
  }

  /** A handle for cancelling a scheduled task. */
  @FunctionalInterface
  interface Cancellable {
    /** Cancels the task if it has not run yet. */
    void cancel();
  }
}
