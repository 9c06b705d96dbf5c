package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The production host of a driver: a platform thread for the loop, which also ticks, and threads
 * that apply.
 *
 * <p><b>Ticks.</b> A tick comes at its time or later. If the thread was held up, by a long pump or
 * a paused process, one missed tick is made up for and the others are dropped: the node's clock
 * stood still, that is all. Making up for all of them would be wrong twice over. A follower that
 * wakes up would take the heartbeat that waits for it and then count a second's worth of ticks in a
 * moment, and vote for another candidate beside a lease that it has just confirmed; and it would
 * campaign against a leader whose messages it has not had the chance to read. That a clock which
 * stood still does not make a leader's own lease too long is the business of {@link LeaseClock}.
 *
 * <p><b>Waking.</b> The driver calls {@link #wake()} at most once a batch; a system call follows
 * only if the thread sleeps. A thread that is lent ({@link LentThread}) runs the turn itself. So
 * "the loop's thread" is the thread that has the turn, one at a time.
 */
public final class DriverThread implements DriverHost, AutoCloseable {

  /** How long {@link #close()} tries to leave in good order. */
  private static final long LEAVING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long stopping waits for a thread which is inside the state machine, the transport or the
   * log store.
   */
  private static final long STOPPING_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * How many turns a lent thread takes one after the other; if the loop has more to do, its own
   * thread does that.
   */
  private static final int MAX_LENT_TURNS = 3;

  private final String name;
  private final long tickNanos;
  private final Consumer<Throwable> onFailure;
  private final List<ThreadPoolExecutor> applyThreads = new ArrayList<>();

  /**
   * Bounded by the driver: two parts of a snapshot received, one read for each follower, one flush,
   * for each group.
   */
  private final ThreadPoolExecutor background;

  private volatile @Nullable RaftDriver driver;
  private volatile @Nullable Thread thread;

  /**
   * An input waits. Written before {@code asleep} is read, as the loop writes {@code asleep} before
   * it reads this.
   */
  private volatile boolean woken;

  private volatile boolean asleep;

  /** Until when the loop's thread sleeps unless it is woken. */
  private volatile long asleepUntil;

  /** Held by the thread that runs the driver. */
  private final ReentrantLock turn = new ReentrantLock();

  private final Runnable takeTurn = this::takeTurn;

  /** How long the loop may sleep at most. Guarded by the turn. */
  private long longestSleepNanos = Long.MAX_VALUE;

  /**
   * How long a turn on a lent thread wanted the loop's thread to sleep at most. What it wanted once
   * it mostly wants again, and a sleep that is shorter from the start spares waking the thread for
   * that. Guarded by the turn.
   */
  private long lentSleepNanos = Long.MAX_VALUE;

  private volatile boolean leaving;
  private volatile @Nullable Throwable failure;

  /**
   * A host that does not run yet.
   *
   * @param name of the node, for the names of threads
   * @param applyThreads how many threads apply; every group belongs to one of them. Positive
   * @param onFailure told once if the driver fails, on the loop's thread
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

  /**
   * The queue needs no bound of its own: the driver gives no more than a few tasks of each group.
   */
  private static ThreadPoolExecutor singleThread(String threadName) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        task -> new Thread(task, threadName));
  }

  /**
   * Starts the loop of {@code driver}, which was made with this host and has all its groups. Once.
   */
  public void start(RaftDriver driver) {
    if (this.driver != null) {
      throw new IllegalStateException("the driver of " + name + " has already been started");
    }
    this.driver = driver;
    Thread started =
        Thread.ofPlatform().name("raftoral-" + name + "-loop").unstarted(() -> run(driver));
    thread = started;
    started.start();
  }

  @Override
  public void wake() {
    woken = true;
    // The thread that has the turn looks again at its end.
    if (asleep && !turn.isHeldByCurrentThread() && !LentThread.takesTurn(takeTurn)) {
      LockSupport.unpark(thread);
    }
  }

  /**
   * The loop's turn on a thread that is lent. If another thread has it, that thread sees that it
   * was woken.
   */
  private void takeTurn() {
    RaftDriver running = driver;
    if (running == null) {
      return;
    }
    // Reading a log on a thread that was interrupted would close its file.
    Thread.interrupted();
    boolean sleepsTooLong = false;
    for (int turns = 0; woken && turns < MAX_LENT_TURNS && turn.tryLock(); turns++) {
      try {
        woken = false;
        longestSleepNanos = Long.MAX_VALUE;
        LentThread.current().pump(running);
        if (longestSleepNanos != Long.MAX_VALUE) {
          lentSleepNanos = longestSleepNanos;
          sleepsTooLong = System.nanoTime() + longestSleepNanos - asleepUntil < 0;
        }
      } finally {
        turn.unlock();
      }
    }
    if (sleepsTooLong || woken || leaving || failure != null) {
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

  @Override
  public void failed(Throwable cause) {
    failure = cause;
    woken = true;
  }

  /**
   * Stops in an orderly way, within about a second: takes no more commands, hands leadership over,
   * and lets writes and what is being applied finish. Blocks, except on the threads of this host.
   */
  @Override
  public void close() {
    RaftDriver running = driver;
    if (running != null) {
      running.leave();
    }
    leaving = true;
    stop();
  }

  /**
   * Stops as if power was cut: when this returns, nothing is sent, written or applied any more.
   * What the store was given before may still reach the disk. Blocks, except on the threads of this
   * host.
   */
  public void kill() {
    RaftDriver running = driver;
    if (running != null) {
      running.halt();
    }
    stop();
  }

  private void stop() {
    woken = true;
    LockSupport.unpark(thread);
    long deadline = System.nanoTime() + STOPPING_NANOS;
    Thread loop = thread;
    try {
      if (loop != null && loop != Thread.currentThread() && !turn.isHeldByCurrentThread()) {
        join(loop, deadline);
      }
    } finally {
      applyThreads.forEach(ExecutorService::shutdown);
      background.shutdown();
    }
    if (!turn.isHeldByCurrentThread()
        && !Thread.currentThread().getName().startsWith("raftoral-" + name + "-")) {
      applyThreads.forEach(each -> join(each, deadline));
      join(background, deadline);
    }
  }

  private void run(RaftDriver driver) {
    long nextTick = System.nanoTime() + tickNanos;
    long dueNanos = nextTick;
    long leaveUntil = 0;
    boolean wasLeaving = false;
    while (failure == null && !driver.isHalted()) {
      turn.lock();
      try {
        woken = false;
        longestSleepNanos = Long.MAX_VALUE;
        long now = System.nanoTime();
        if (now - nextTick >= 0) {
          driver.tick();
          // Ticks keep to a grid as long as they are late by less than their length; then the grid
          // moves. Even so no two
          // come closer together than the core may take for a difference between clocks.
          dueNanos = Math.max(dueNanos + tickNanos - now, 0) + now;
          nextTick =
              Math.max(dueNanos - now, tickNanos / 100 * (100 - RawNode.MAX_CLOCK_DRIFT_PERCENT))
                  + now;
        }
        driver.pump();
        if (leaving) {
          if (!wasLeaving) {
            wasLeaving = true;
            leaveUntil = now + LEAVING_NANOS;
          } else if (driver.quiet() || now - leaveUntil >= 0) {
            break;
          }
        }
        asleepUntil = Math.min(nextTick - now, Math.min(longestSleepNanos, lentSleepNanos)) + now;
        lentSleepNanos = Long.MAX_VALUE;
        asleep = true;
      } finally {
        turn.unlock();
      }
      sleep();
    }
    end(driver);
  }

  private void sleep() {
    long nanos = asleepUntil - System.nanoTime();
    if (!woken && nanos > 0) {
      LockSupport.parkNanos(this, nanos);
      // Nobody has reason to interrupt this thread; if somebody does, it must not keep it from
      // sleeping.
      Thread.interrupted();
    }
    asleep = false;
  }

  /**
   * The listener may close this host when it is told of a failure, so it is told without the turn
   * being held.
   */
  private void end(RaftDriver driver) {
    turn.lock();
    try {
      driver.stop();
    } catch (DriverException listenersThrew) {
      failure = listenersThrew;
    } finally {
      turn.unlock();
    }
    Throwable cause = failure;
    if (cause != null) {
      onFailure.accept(cause);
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
    ended(interrupted, !loop.isAlive(), "the loop");
  }

  private void join(ExecutorService applying, long deadline) {
    boolean interrupted = false;
    while (!applying.isTerminated() && deadline - System.nanoTime() > 0) {
      try {
        if (applying.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          break;
        }
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    ended(interrupted, applying.isTerminated(), "a state machine");
  }

  private void ended(boolean interrupted, boolean ended, String what) {
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (!ended) {
      throw new DriverException(
          what
              + " of node "
              + name
              + " is still busy after "
              + TimeUnit.NANOSECONDS.toSeconds(STOPPING_NANOS)
              + " s; see the stacks of its threads, named raftoral-"
              + name
              + "-*");
    }
  }

  /**
   * A thread of the node that brings the loop something, and runs the loop's next turn itself
   * instead of waking the thread of the loop: a frame that arrived, a write that is durable. Each
   * of them would otherwise cost a hand-over between threads, of which one assignment alone needs
   * thirty over three nodes; on a virtual machine they take more time than all that is computed.
   *
   * <pre>{@code
   * LentThread lent = LentThread.current();
   * lent.lend();          // from here on, whoever calls DriverHost.wake() on this thread is only noted
   * receiver.received(...);
   * lent.giveBack();      // runs the turns that were asked for
   * }</pre>
   *
   * <p>What the turn gives the log to write may be left to the same thread ({@link
   * #takes(Runnable)}), which then waits for the disk. That spares a follower two more wake-ups for
   * an entry: of the log's thread, and of the one that sends the acknowledgement. A leader never
   * does it: while its disk stands still, it has to go on hearing the others.
   *
   * <p>A thread is lent only while it holds no lock and can be spared for as long as a {@link
   * RaftDriver#pump()} takes. It has to be given back soon: until then, the loops that it was to
   * wake know of nothing, whatever other threads have for them, and look at their next tick.
   * Threads of applications are not lent, as they may hold locks; nor are those that apply, as they
   * propose things long before they are done.
   */
  public static final class LentThread {
    private static final ThreadLocal<LentThread> CURRENT = ThreadLocal.withInitial(LentThread::new);

    private final List<Runnable> turns = new ArrayList<>(1);
    private boolean lent;

    /** Whose turn is under way on this thread. */
    private @Nullable RaftDriver running;

    /** What is to be done after the turns, or is being done. */
    private @Nullable Runnable work;

    private boolean working;

    private LentThread() {}

    /** What stands for the calling thread; for it alone. */
    public static LentThread current() {
      return CURRENT.get();
    }

    /**
     * From now on, loops need not be woken. May be called again before {@link #giveBack()}, without
     * effect.
     */
    public void lend() {
      lent = true;
    }

    /** Runs the turns that loops need since {@link #lend()}. */
    public void giveBack() {
      lent = false;
      // What a turn wakes from here on gets a thread of its own, so this ends.
      for (int i = 0; i < turns.size(); i++) {
        turns.get(i).run();
      }
      turns.clear();
      Runnable next = work;
      if (next != null && !working) {
        working = true;
        try {
          next.run();
        } finally {
          working = false;
          work = null;
        }
      }
    }

    private void pump(RaftDriver driver) {
      running = driver;
      try {
        driver.pump();
      } finally {
        running = null;
      }
    }

    /**
     * Leaves to the calling thread what may block for about as long as a sync takes. It is done
     * after the turn that is under way, once each time that the thread is lent.
     *
     * @return false if this is no turn of a lent thread, or that of a leader: then another thread
     *     has to do it
     */
    public static boolean takes(Runnable work) {
      if (Thread.currentThread().isVirtual()) {
        return false;
      }
      LentThread current = CURRENT.get();
      if (current.running == null || current.work != null || current.running.leads()) {
        return false;
      }
      current.work = work;
      return true;
    }

    /** Notes a turn that is needed; false if the calling thread is not lent. */
    static boolean takesTurn(Runnable turn) {
      // There may be a million virtual threads, and none of them is lent.
      if (Thread.currentThread().isVirtual()) {
        return false;
      }
      LentThread current = CURRENT.get();
      if (current.lent) {
        current.turns.add(turn);
      }
      return current.lent;
    }
  }
}
