package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The production {@link DriverHost}, with one platform thread that runs and ticks the driver loop,
 * and further threads that apply entries.
 *
 * <p><b>Ticks.</b> A tick is never early. If the thread was delayed by a long pump or a process
 * pause, it delivers one missed tick and drops the others, so the node's logical clock simply
 * pauses. Delivering all of them would cause two problems. A resuming follower would acknowledge a
 * queued heartbeat, count a second's worth of ticks at once, and vote for another candidate during
 * the lease that it has just confirmed. It would also campaign against a leader whose messages it
 * has not read yet. {@link LeaseClock} ensures that a paused clock does not extend a leader's own
 * lease.
 *
 * <p><b>Wake-ups.</b> The driver calls {@link #wake()} at most once per batch, which costs a system
 * call only if the thread is asleep. A {@link LentThread} runs the loop iteration itself instead.
 * The "loop thread" is therefore whichever single thread is currently running the loop.
 */
public final class DriverThread implements DriverHost, AutoCloseable {

  /** The timeout for a graceful shutdown in {@link #close()}. */
  private static final long GRACEFUL_SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long stopping waits for a thread which is inside the state machine, the transport or the
   * log store.
   */
  private static final long STOP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * The maximum number of consecutive loop iterations on a lent thread. The dedicated thread does
   * any remaining work.
   */
  private static final int MAX_LENT_ITERATIONS = 3;

  private static final long MEMORY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MEMORY_PROBE_BYTES = 256 << 10;
  private static final int MEMORY_PROBES = 3;
  private static final int MAX_REPORT_ATTEMPTS = 100;

  private final String name;
  private final long tickNanos;
  private final Consumer<Throwable> onFailure;
  private volatile Consumer<String> onWarning = message -> {};
  private volatile LongFunction<@Nullable String> names = node -> null;

  /** The apply and background threads, which must not wait for themselves. */
  private final Set<Thread> workers = ConcurrentHashMap.newKeySet();

  private final List<ThreadPoolExecutor> applyThreads = new ArrayList<>();

  /**
   * Runs background tasks. The driver bounds them per group: two received snapshot chunks, one read
   * per follower and one flush.
   */
  private final ThreadPoolExecutor background;

  private volatile @Nullable RaftDriver driver;
  private volatile @Nullable Thread thread;

  /**
   * Whether an input is waiting. A waking thread writes this flag and then reads {@code asleep},
   * while the loop writes {@code asleep} and then reads this flag, so no wake-up is lost.
   */
  private volatile boolean woken;

  private volatile boolean asleep;

  /** The time at which the dedicated thread wakes up by itself. */
  private volatile long asleepUntil;

  /** Held by the thread that runs the driver. */
  private final ReentrantLock loopLock = new ReentrantLock();

  private final Runnable lentIteration = this::runOnLentThread;

  /** The maximum sleep after the current iteration. Guarded by {@code loopLock}. */
  private long longestSleepNanos = Long.MAX_VALUE;

  /**
   * The maximum sleep requested by an iteration on a lent thread. Such requests tend to repeat, so
   * shortening the dedicated thread's next sleep in advance saves a wake-up. Guarded by {@code
   * loopLock}.
   */
  private long lentSleepNanos = Long.MAX_VALUE;

  private volatile boolean shuttingDown;
  private volatile @Nullable Throwable failure;

  /**
   * Creates a host without starting it.
   *
   * @param name the node's name, which is used in thread names
   * @param applyThreads the number of apply threads, which must be positive; each group is assigned
   *     to one of them
   * @param onFailure called once, on the loop thread, if the driver fails or one of its threads
   *     dies; called again only if it runs out of memory
   */
  public DriverThread(
      String name, DriverConfig config, int applyThreads, Consumer<Throwable> onFailure) {
    if (applyThreads <= 0) {
      throw new IllegalArgumentException("applyThreads must be positive, but is " + applyThreads);
    }
    this.name = name;
    this.tickNanos = config.tickNanos();
    this.onFailure = onFailure;
    for (int i = 0; i < applyThreads; i++) {
      this.applyThreads.add(singleThread("raftoral-" + name + "-apply-" + i));
    }
    this.background = singleThread("raftoral-" + name + "-background");
  }

  /** Creates an executor with an unbounded queue; the driver submits only a few tasks per group. */
  private ThreadPoolExecutor singleThread(String threadName) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        task -> {
          Thread worker = new Thread(task, threadName);
          worker.setUncaughtExceptionHandler((dead, cause) -> failed(cause));
          workers.add(worker);
          return worker;
        });
  }

  /**
   * Starts the loop of a driver that was created with this host. Call it once, after all groups are
   * opened.
   */
  public void start(RaftDriver driver) {
    if (this.driver != null) {
      throw new IllegalStateException("the driver of " + name + " has already been started");
    }
    // A later failure to start a thread would stop the node.
    applyThreads.forEach(ThreadPoolExecutor::prestartCoreThread);
    background.prestartCoreThread();
    this.driver = driver;
    Thread started =
        Thread.ofPlatform().name("raftoral-" + name + "-loop").unstarted(() -> run(driver));
    thread = started;
    started.start();
  }

  @Override
  public void wake() {
    woken = true;
    // The thread that is running the loop rechecks the flag after its iteration.
    if (asleep && !loopLock.isHeldByCurrentThread() && !LentThread.deferIteration(lentIteration)) {
      LockSupport.unpark(thread);
    }
  }

  /**
   * Runs the loop on a lent thread. If another thread holds the lock, that thread sees {@code
   * woken}.
   */
  private void runOnLentThread() {
    RaftDriver activeDriver = driver;
    if (activeDriver == null) {
      return;
    }
    // Reading a log on a thread that was interrupted would close its file.
    Thread.interrupted();
    boolean sleepsTooLong = false;
    for (int iterations = 0;
        woken && iterations < MAX_LENT_ITERATIONS && loopLock.tryLock();
        iterations++) {
      try {
        woken = false;
        longestSleepNanos = Long.MAX_VALUE;
        if (failure == null) {
          activeDriver.pump();
        }
        if (longestSleepNanos != Long.MAX_VALUE) {
          lentSleepNanos = longestSleepNanos;
          sleepsTooLong = System.nanoTime() + longestSleepNanos - asleepUntil < 0;
        }
      } catch (RuntimeException | Error e) {
        failed(e);
      } finally {
        loopLock.unlock();
      }
    }
    if (sleepsTooLong || woken || shuttingDown || failure != null) {
      LockSupport.unpark(thread);
    }
  }

  @Override
  public void wakeWithin(long nanos) {
    longestSleepNanos = Math.min(longestSleepNanos, nanos);
  }

  @Override
  public void runApply(long group, Runnable task) {
    applyThreads.get((int) Long.remainderUnsigned(group, applyThreads.size())).execute(task);
  }

  @Override
  public void runBackground(long group, Runnable task) {
    background.execute(task);
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long nowMs() {
    return System.currentTimeMillis();
  }

  /**
   * Sets the receiver of {@linkplain #warn warnings}, and the source of the members' names in
   * messages.
   */
  public void reportTo(Consumer<String> receiver, LongFunction<@Nullable String> memberNames) {
    onWarning = receiver;
    names = memberNames;
  }

  @Override
  public String nodeName(long node) {
    return Objects.requireNonNullElse(names.apply(node), DriverHost.super.nodeName(node));
  }

  @Override
  public void warn(String message) {
    onWarning.accept(message);
  }

  @Override
  public void failed(Throwable cause) {
    // Allocates nothing, because the heap may be full.
    if (failure == null) {
      failure = cause;
    }
    woken = true;
  }

  /**
   * Shuts down gracefully within about a second: rejects new commands, transfers leadership, and
   * lets pending writes and apply tasks finish. The call blocks unless it is made on one of this
   * host's threads.
   */
  @Override
  public void close() {
    RaftDriver activeDriver = driver;
    if (activeDriver != null) {
      activeDriver.leave();
    }
    shuttingDown = true;
    stop();
  }

  /**
   * Stops abruptly, as in a power failure. Once this method returns, nothing more is sent, written
   * or applied, although writes already passed to the store may still reach the disk. The call
   * blocks unless it is made on one of this host's threads.
   */
  public void kill() {
    RaftDriver activeDriver = driver;
    if (activeDriver != null) {
      activeDriver.halt();
    }
    stop();
  }

  private void stop() {
    woken = true;
    LockSupport.unpark(thread);
    long deadline = System.nanoTime() + STOP_TIMEOUT_NANOS;
    Thread loop = thread;
    try {
      if (loop != null && loop != Thread.currentThread() && !loopLock.isHeldByCurrentThread()) {
        join(loop, deadline);
      }
    } finally {
      applyThreads.forEach(ExecutorService::shutdown);
      background.shutdown();
    }
    if (!loopLock.isHeldByCurrentThread()
        && loop != Thread.currentThread()
        && !workers.contains(Thread.currentThread())) {
      applyThreads.forEach(each -> join(each, deadline));
      join(background, deadline);
    }
  }

  private void run(RaftDriver driver) {
    try {
      loop(driver);
    } catch (RuntimeException | Error e) {
      failed(e);
    }
    driver.halt();
    Throwable cause = failure;
    boolean outOfMemory =
        cause instanceof OutOfMemoryError
            || cause != null && cause.getCause() instanceof OutOfMemoryError;
    for (int attempt = 0; attempt < MAX_REPORT_ATTEMPTS; attempt++) {
      try {
        if (outOfMemory) {
          awaitMemory();
        }
        end(driver);
        return;
      } catch (OutOfMemoryError e) {
        outOfMemory = true;
      }
    }
  }

  /** Waits until the heap has space again, which stopping and reporting the failure need. */
  private void awaitMemory() {
    for (int successes = 0; successes < MEMORY_PROBES && !shuttingDown; ) {
      try {
        LockSupport.parkNanos(this, MEMORY_RETRY_NANOS);
        var _ = new byte[MEMORY_PROBE_BYTES];
        successes++;
      } catch (OutOfMemoryError stillFull) {
        successes = 0;
      }
    }
  }

  private void loop(RaftDriver driver) {
    long nextTick = System.nanoTime() + tickNanos;
    long dueNanos = nextTick;
    long shutdownDeadline = 0;
    boolean shutdownStarted = false;
    while (failure == null && !driver.isHalted()) {
      loopLock.lock();
      try {
        if (failure != null) {
          // A lent thread has abandoned an iteration halfway.
          break;
        }
        woken = false;
        longestSleepNanos = Long.MAX_VALUE;
        long now = System.nanoTime();
        if (now - nextTick >= 0) {
          driver.tick();
          // Ticks follow a fixed-rate schedule, which shifts when one is late by more than a
          // period. The interval between two ticks never shrinks by more than the clock drift that
          // the core tolerates.
          dueNanos = Math.max(dueNanos + tickNanos - now, 0) + now;
          nextTick =
              Math.max(dueNanos - now, tickNanos / 100 * (100 - RawNode.MAX_CLOCK_DRIFT_PERCENT))
                  + now;
        }
        driver.pump();
        if (shuttingDown) {
          if (!shutdownStarted) {
            shutdownStarted = true;
            shutdownDeadline = now + GRACEFUL_SHUTDOWN_NANOS;
          } else if (driver.quiet() || now - shutdownDeadline >= 0) {
            break;
          }
        }
        asleepUntil = Math.min(nextTick - now, Math.min(longestSleepNanos, lentSleepNanos)) + now;
        lentSleepNanos = Long.MAX_VALUE;
        asleep = true;
      } catch (RuntimeException | Error e) {
        // Recorded under the lock, so that no lent thread continues this iteration.
        failed(e);
      } finally {
        loopLock.unlock();
      }
      sleep();
    }
  }

  private void sleep() {
    long nanos = asleepUntil - System.nanoTime();
    if (!woken && nanos > 0) {
      LockSupport.parkNanos(this, nanos);
      // Clear any stray interrupt, which would prevent this thread from parking.
      Thread.interrupted();
    }
    asleep = false;
  }

  /**
   * Stops the driver. The failure listener is called without the lock, because it may close this
   * host.
   */
  private void end(RaftDriver driver) {
    loopLock.lock();
    try {
      driver.stop();
    } catch (DriverException listenersThrew) {
      failure = listenersThrew;
    } finally {
      loopLock.unlock();
    }
    Throwable cause = failure;
    if (cause != null) {
      onFailure.accept(
          cause instanceof VirtualMachineError
              ? new DriverException("a thread of node " + name + " has died: " + cause, cause)
              : cause);
    }
  }

  private void join(Thread loop, long deadline) {
    boolean interrupted = false;
    while (loop.isAlive() && deadline - System.nanoTime() > 0) {
      try {
        loop.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    checkTerminated(interrupted, !loop.isAlive(), "the loop");
  }

  private void join(ExecutorService executor, long deadline) {
    boolean interrupted = false;
    while (!executor.isTerminated() && deadline - System.nanoTime() > 0) {
      try {
        if (executor.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          break;
        }
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    checkTerminated(interrupted, executor.isTerminated(), "a state machine");
  }

  private void checkTerminated(boolean interrupted, boolean ended, String what) {
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (!ended) {
      throw new DriverException(
          what
              + " of node "
              + name
              + " is still busy after "
              + TimeUnit.NANOSECONDS.toSeconds(STOP_TIMEOUT_NANOS)
              + " s; see the stacks of its threads, named raftoral-"
              + name
              + "-*");
    }
  }

  /**
   * Lets a node's I/O thread run the next iteration of the driver loop itself, instead of waking
   * the loop thread. This applies when the thread delivers an input, such as a received frame or a
   * completed write. Each input would otherwise cost a thread handoff. Replicating one workflow
   * assignment needs thirty handoffs across three nodes, and on a virtual machine they take longer
   * than all of the computation.
   *
   * <pre>{@code
   * LentThread lent = LentThread.current();
   * lent.lend();          // DriverHost.wake() calls on this thread are now deferred
   * receiver.received(...);
   * lent.giveBack();      // runs the loop iterations that were requested
   * }</pre>
   *
   * <p>Lend a thread only while it holds no lock and can be spared for the duration of a {@link
   * RaftDriver#pump()}. Give it back promptly: until then, the loops that it would have woken
   * process no input from any thread before their next tick. Application threads are not lent,
   * because they may hold locks. Apply threads are not lent either, because they make proposals
   * long before they finish.
   */
  public static final class LentThread {
    private static final ThreadLocal<LentThread> CURRENT = ThreadLocal.withInitial(LentThread::new);

    private final List<Runnable> iterations = new ArrayList<>(1);
    private boolean lent;

    private LentThread() {}

    /** Returns the instance for the calling thread, which only that thread may use. */
    public static LentThread current() {
      return CURRENT.get();
    }

    /**
     * Lends the current thread, so that its wake-ups of driver loops are deferred until {@link
     * #giveBack()}. Repeated calls have no further effect.
     */
    public void lend() {
      lent = true;
    }

    /** Runs the loop iterations that were requested since {@link #lend()}, and ends the loan. */
    public void giveBack() {
      lent = false;
      // Further wake-ups go to the dedicated threads, so the list cannot grow.
      for (int i = 0; i < iterations.size(); i++) {
        iterations.get(i).run();
      }
      iterations.clear();
    }

    /** Defers a loop iteration to the calling thread. Returns false if that thread is not lent. */
    static boolean deferIteration(Runnable iteration) {
      // There may be a million virtual threads, and none of them is lent.
      if (Thread.currentThread().isVirtual()) {
        return false;
      }
      LentThread current = CURRENT.get();
      if (current.lent) {
        current.iterations.add(iteration);
      }
      return current.lent;
    }
  }
}
