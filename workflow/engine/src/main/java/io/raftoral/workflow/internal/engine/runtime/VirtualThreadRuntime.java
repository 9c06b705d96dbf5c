package io.raftoral.workflow.internal.engine.runtime;

import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The production runtime. Engine threads are virtual threads; timers and disk I/O each have a
 * dedicated platform thread.
 */
public final class VirtualThreadRuntime implements EngineRuntime, AutoCloseable {
  /** A secure generator, because workflows derive tokens from it that must be unguessable. */
  private static final SecureRandom RANDOM = new SecureRandom();

  /** How many side effects may run on platform threads at once. */
  private static final int PLATFORM_THREADS =
      Math.max(8, 4 * Runtime.getRuntime().availableProcessors());

  private static final ThreadLocal<@Nullable TrackedThread> CURRENT = new ThreadLocal<>();

  private final String name;
  private final LongSupplier wallClock;
  private final TimerThread timers;
  private final ExecutorService background;
  private final @Nullable VirtualThreadRuntime isolatedRuntime;
  private final PlatformPermits platformPermits = new PlatformPermits(PLATFORM_THREADS);
  private final LeakedThreads leakedThreads;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable Throwable failure;

  /**
   * Creates the runtime of one node.
   *
   * @param name the prefix of its thread names
   */
  public VirtualThreadRuntime(String name) {
    this(name, System::currentTimeMillis);
  }

  /** Creates the runtime of one node with a custom wall clock. */
  public VirtualThreadRuntime(String name, LongSupplier wallClock) {
    this(name, wallClock, new VirtualThreadRuntime(name + "-steady", wallClock, null));
  }

  /** Threads are started lazily. */
  private VirtualThreadRuntime(
      String name, LongSupplier wallClock, @Nullable VirtualThreadRuntime isolatedRuntime) {
    this.isolatedRuntime = isolatedRuntime;
    this.name = name;
    this.wallClock = wallClock;
    timers = new TimerThread(name + "-timers");
    background =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name(name + "-background").factory());
    leakedThreads = new LeakedThreads(this);
    CarrierCompensator.INSTANCE.attach();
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
    return new TrackedThread(Thread.ofVirtual(), threadName, body).start();
  }

  @Override
  public EngineThread spawnPlatform(String threadName, Runnable body) {
    return new TrackedThread(Thread.ofPlatform().daemon(), threadName, body).start();
  }

  @Override
  public void runAfterReadyThreads(Runnable task) {
    var _ = spawn("after-ready-threads", task);
  }

  @Override
  public PlatformPermit requestPlatformPermit(Runnable onGranted) {
    return platformPermits.request(onGranted);
  }

  /** Returns the error that has made the engine lose a task, or null. Allocates nothing. */
  public @Nullable Throwable failure() {
    Throwable own = failure != null ? failure : timers.failure();
    return own != null || isolatedRuntime == null ? own : isolatedRuntime.failure();
  }

  /** Errors of application code are handled within the task, and do not get here. */
  private void runWatched(Runnable task) {
    try {
      task.run();
    } catch (OutOfMemoryError e) {
      failure = e;
    }
  }

  /** The threads of this runtime that were discarded and do not end. */
  public LeakedThreads leakedThreads() {
    return leakedThreads;
  }

  /** Why virtual threads get no carrier; null if they do. */
  public @Nullable Starvation starvation() {
    List<CarrierCompensator.CarrierHolder> holders = CarrierCompensator.INSTANCE.starvedBy();
    if (holders == null) {
      return null;
    }
    long effects = holders.stream().filter(CarrierCompensator.CarrierHolder::runsEffect).count();
    long workflows =
        holders.stream()
            .filter(holder -> !holder.runsEffect() && holder.threadName().startsWith(name + "/"))
            .count();
    long host = holders.size() - effects - workflows;
    Starvation.Cause cause =
        workflows >= Math.max(effects, host)
            ? Starvation.Cause.WORKFLOW_CODE
            : effects >= host ? Starvation.Cause.SIDE_EFFECTS : Starvation.Cause.HOST_THREADS;
    return new Starvation(
        cause,
        holders.stream().map(CarrierCompensator.CarrierHolder::threadName).sorted().toList());
  }

  @Override
  public void park() {
    // With the flag set, LockSupport.park returns at once, and a loop around it would spin.
    if (Thread.interrupted()) {
      return;
    }
    TrackedThread current = CURRENT.get();
    if (current == null) {
      LockSupport.park(this);
      return;
    }
    while (!current.woken.getAndSet(false) && !current.thread.isInterrupted()) {
      LockSupport.park(this);
    }
  }

  @Override
  public Cancellable schedule(long delayMs, Runnable task) {
    return timers.schedule(delayMs, task);
  }

  @Override
  public EngineRuntime isolatedTimers() {
    return isolatedRuntime == null ? this : isolatedRuntime;
  }

  @Override
  public void runApplicationCode(Runnable body) {
    CarrierCompensator.INSTANCE.runCompensated(body);
  }

  @Override
  public void runInBackground(Runnable task) {
    try {
      background.execute(() -> runWatched(task));
    } catch (RejectedExecutionException stopped) {
      // The node is shutting down.
    }
  }

  /** Stops timers and background work. Spawned threads are not affected. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      CarrierCompensator.INSTANCE.detach();
    }
    timers.close();
    background.shutdown();
    if (isolatedRuntime != null) {
      isolatedRuntime.close();
    }
  }

  private final class TrackedThread implements EngineThread, Runnable {
    private final Thread thread;
    private final Runnable body;

    /**
     * The pending wakeup. The permit of {@link LockSupport} cannot hold it: any lock or codec that
     * the thread waits for before it parks would consume that.
     */
    private final AtomicBoolean woken = new AtomicBoolean();

    private volatile boolean discarded;
    private volatile boolean ended;

    TrackedThread(Thread.Builder builder, String threadName, Runnable body) {
      this.body = body;
      thread = builder.name(name + "/" + threadName).unstarted(this);
    }

    TrackedThread start() {
      submit(thread::start);
      return this;
    }

    private void submit(Runnable wakeup) {
      if (thread.isVirtual()) {
        WakeupRounds.INSTANCE.submit(wakeup);
      } else {
        wakeup.run();
      }
    }

    @Override
    public void run() {
      CURRENT.set(this);
      try {
        runWatched(body);
      } finally {
        ended = true;
        if (discarded) {
          leakedThreads.ended(thread);
        }
      }
    }

    @Override
    public void discard(boolean mayInterrupt) {
      if (!ended && !discarded) {
        discarded = true;
        leakedThreads.discarded(thread, mayInterrupt);
        if (ended) {
          leakedThreads.ended(thread);
        }
      }
    }

    @Override
    public void markStuck() {
      CarrierCompensator.INSTANCE.markRunaway(thread);
    }

    @Override
    public void wake() {
      submit(() -> {
        woken.set(true);
        LockSupport.unpark(thread);
      });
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
