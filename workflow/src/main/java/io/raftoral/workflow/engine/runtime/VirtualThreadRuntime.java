package io.raftoral.workflow.engine.runtime;

import java.security.SecureRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The production runtime: a virtual thread for each of the engine's, one platform thread for timers and one for what blocks on
 * the disk.
 */
public final class VirtualThreadRuntime implements EngineRuntime, AutoCloseable {
  /** Workflows make tokens of it that must not be guessed. */
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String name;
  private final LongSupplier wallClock;
  private final ForkJoinPool timers;
  private final ExecutorService background;
  private final @Nullable VirtualThreadRuntime steady;

  /**
   * A runtime of its own for one node.
   *
   * @param name prefixes the names of its threads
   */
  public VirtualThreadRuntime(String name) {
    this(name, System::currentTimeMillis);
  }

  /** A runtime of its own for one node, with another wall clock than the system's. */
  public VirtualThreadRuntime(String name, LongSupplier wallClock) {
    this(name, wallClock, new VirtualThreadRuntime(name + "-steady", wallClock, null));
  }

  /** Threads are started when they are first needed. */
  private VirtualThreadRuntime(String name, LongSupplier wallClock, @Nullable VirtualThreadRuntime steady) {
    this.steady = steady;
    this.name = name;
    this.wallClock = wallClock;
    timers = timers(name + "-timers");
    background = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name(name + "-background").factory());
  }

  /**
   * One thread that runs what is due, one after the other. Setting a timer takes no lock: a virtual thread that had to wait for one
   * would give its carrier back, and get another one only after all side effects that compute just then, while it holds what others
   * wait for.
   */
  private static ForkJoinPool timers(String threadName) {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    ForkJoinPool pool =
        new ForkJoinPool(
            1,
            owner -> {
              ForkJoinWorkerThread thread = new ForkJoinWorkerThread(owner) {};
              thread.setName(threadName);
              thread.setContextClassLoader(loader);
              return thread;
            },
            null,
            true,
            1,
            1,
            0,
            _ -> true,
            1,
            TimeUnit.MINUTES);
    pool.cancelDelayedTasksOnShutdown();
    return pool;
  }

  @Override
  public long nowMs() {
    return wallClock.getAsLong();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long randomLong() {
    return RANDOM.nextLong();
  }

  @Override
  public EngineThread spawn(String threadName, Runnable body) {
    return new VirtualThread(Thread.ofVirtual().name(name + "/" + threadName).start(body));
  }

  @Override
  public void park() {
    // With the flag set, LockSupport.park returns at once, and a loop around it would spin.
    boolean interrupted = Thread.interrupted();
    if (!interrupted) {
      LockSupport.park(this);
    }
  }

  @Override
  public Cancellable schedule(long delayMs, Runnable task) {
    try {
      Future<?> future = timers.schedule(task, Math.max(0, delayMs), TimeUnit.MILLISECONDS);
      return () -> future.cancel(false);
    } catch (RejectedExecutionException closed) {
      // The node is going down; nothing that would have run later matters to it.
      return () -> {};
    }
  }

  @Override
  public EngineRuntime steady() {
    return steady == null ? this : steady;
  }

  @Override
  public void lend(Runnable body) {
    CarrierCompensator.OF_PROCESS.lend(body);
  }

  @Override
  public void background(Runnable task) {
    try {
      background.execute(task);
    } catch (RejectedExecutionException closed) {
      // As above.
    }
  }

  /** Stops timers and background work. Other threads are not touched. */
  @Override
  public void close() {
    timers.shutdownNow();
    background.shutdown();
    if (steady != null) {
      steady.close();
    }
  }

  private record VirtualThread(Thread thread) implements EngineThread {
    @Override
    public void wake() {
      LockSupport.unpark(thread);
    }

    @Override
    public void interrupt() {
      thread.interrupt();
    }

    @Override
    public StackTraceElement[] stackTrace() {
      return thread.getStackTrace();
    }
  }
}
