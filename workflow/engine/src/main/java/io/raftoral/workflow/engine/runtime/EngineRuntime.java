package io.raftoral.workflow.engine.runtime;

/**
 * The one seam through which the engine knows time, chance and threads, and the only way in which it blocks.
 * Production: {@link VirtualThreadRuntime}. Simulation: a deterministic scheduler.
 *
 * <p>All methods may be called on any thread.
 */
public interface EngineRuntime {

  /**
   * Wall clock, in milliseconds since the epoch. May jump; the engine never relies on more than its being about right.
   */
  long nowMs();

  /** How long to wait for a moment of the wall clock at most before looking at that again: it may have been set meanwhile. */
  default long longestWaitMs() {
    return 60_000;
  }

  /** Monotonic clock; the one on which {@code Group.leaseUntilNanos()} is stated. */
  long nanoTime();

  /** A random number for identifiers. */
  long randomLong();

  /**
   * Runs {@code body} on a thread of its own. Returns before or after it has begun.
   *
   * @param body never throws
   */
  EngineThread spawn(String name, Runnable body);

  /** Like {@link #spawn}, but on a platform thread. The caller must hold a {@linkplain #requestPlatformPermit permit}. */
  default EngineThread spawnPlatform(String name, Runnable body) {
    return spawn(name, body);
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
   * Parks the calling thread until it is woken. A wake that came before is not lost; returning without one is allowed.
   * Clears an interrupt that was pending.
   */
  void park();

  /**
   * Runs a short task later. It must not block.
   *
   * @param delayMs at least so long from now
   */
  Cancellable schedule(long delayMs, Runnable task);

  /**
   * Runs a short task later that comes again and again, whether there is anything to do or not. A simulation that leaps over idle time
   * does not wait for it.
   */
  default void pulse(long delayMs, Runnable task) {
    schedule(delayMs, task);
  }

  /** The same, with timers that no workflow can hold up. Their tasks must not take the lock of a run, as others do. */
  default EngineRuntime steady() {
    return this;
  }

  /**
   * Runs an application's code on the calling thread. It may compute or block for as long as it likes; the others go on
   * meanwhile.
   */
  default void lend(Runnable body) {
    body.run();
  }

  /**
   * A side effect's body that runs here.
   *
   * @param run the engine's number of the run
   * @param branch its branch, as people see it
   * @param position where the outcome will stand in that branch's journal
   */
  record EffectRun(String name, long run, String branch, long position) {}

  /**
   * The calling strand is about to run a side effect's body, or has run it. A simulation may let the node die there.
   *
   * @param returned whether the body is over
   */
  default void atEffect(EffectRun effect, boolean returned) {}

  /** Runs a task that blocks on the disk, off every other thread; tasks of one runtime run one after the other. */
  void background(Runnable task);

  /** A thread of the runtime. */
  interface EngineThread {
    /** Ends the present or the next {@link EngineRuntime#park()} of this thread. */
    void wake();

    /** Interrupts whatever it blocks on, as {@link Thread#interrupt()} does. */
    void interrupt();

    /** Where it is; empty if it has ended. */
    StackTraceElement[] stackTrace();

    /**
     * Declares that the thread's result is no longer needed. If the thread does not end soon, it is reported as leaked.
     *
     * @param mayInterrupt whether to interrupt it then; false for a side effect, whose interrupt the engine sends itself
     */
    default void discard(boolean mayInterrupt) {}

    /** Declares that the thread is stuck in workflow code and may never release its carrier. */
    default void markStuck() {}
  }

  /** A task that may still be called off. */
  @FunctionalInterface
  interface Cancellable {
    /** Calls it off, if it has not run yet. */
    void cancel();
  }
}
