package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Semaphore;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deterministic runtime that runs one thread at a time: the test thread, or the thread that it
 * yields to. Only the test advances time.
 */
final class SteppedRuntime implements EngineRuntime {
  private static final Logger LOG = LoggerFactory.getLogger(SteppedRuntime.class);

  private static final int MAX_STEPS = 1_000_000;

  private final ArrayDeque<SteppedThread> ready = new ArrayDeque<>();
  private final ArrayDeque<Runnable> background = new ArrayDeque<>();
  private final PriorityQueue<Alarm> alarms =
      new PriorityQueue<>(Comparator.comparingLong(Alarm::atMs).thenComparingLong(Alarm::order));
  private final Map<Thread, SteppedThread> threads = new LinkedHashMap<>();
  private final Semaphore yieldSignal = new Semaphore(0);
  private final RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(1);
  private long nowMs = 1_700_000_000_000L;
  private long wallClockOffsetMs;
  private long nextAlarmOrder;
  private long turns;

  private record Alarm(long atMs, long order, Runnable task) {}

  @Override
  public long nowMs() {
    return nowMs + wallClockOffsetMs;
  }

  /** Shifts the wall clock without affecting timers or the monotonic clock. */
  void jump(long ms) {
    wallClockOffsetMs += ms;
  }

  @Override
  public long nanoTime() {
    return nowMs * 1_000_000;
  }

  @Override
  public long randomLong() {
    return random.nextLong();
  }

  @Override
  public EngineThread spawn(String name, Runnable body) {
    SteppedThread thread = new SteppedThread();
    thread.thread =
        Thread.ofVirtual()
            .name(name)
            // Awaitility replaces the default handler, and would fail a concurrent test.
            .uncaughtExceptionHandler((_, error) -> LOG.error("Thread {} failed", name, error))
            .unstarted(() -> {
              thread.resumeSignal.acquireUninterruptibly();
              try {
                body.run();
              } finally {
                thread.ended = true;
                yieldSignal.release();
              }
            });
    threads.put(thread.thread, thread);
    thread.thread.start();
    ready.add(thread);
    return thread;
  }

  @Override
  public void park() {
    SteppedThread caller = current();
    if (!Thread.interrupted()) {
      caller.park();
    }
  }

  /** Blocks the calling thread until it is woken or interrupted, to simulate a slow effect. */
  void block() throws InterruptedException {
    SteppedThread caller = current();
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedException("interrupted");
    }
    caller.park();
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedException("interrupted");
    }
  }

  /** Wakes every thread, whatever it waits for. */
  void wakeAll() {
    List.copyOf(threads.values()).forEach(SteppedThread::wake);
  }

  SteppedThread current() {
    SteppedThread caller = threads.get(Thread.currentThread());
    if (caller == null) {
      throw new IllegalStateException("not a thread of this runtime: " + Thread.currentThread());
    }
    return caller;
  }

  @Override
  public Cancellable schedule(long delayMs, Runnable task) {
    Alarm alarm = new Alarm(nowMs + Math.max(0, delayMs), nextAlarmOrder++, task);
    alarms.add(alarm);
    return () -> alarms.remove(alarm);
  }

  /** How many tasks are scheduled. */
  int alarms() {
    return alarms.size();
  }

  @Override
  public void runInBackground(Runnable task) {
    background.add(task);
  }

  /**
   * Runs ready threads, background tasks and due alarms without advancing the clock. Returns
   * whether anything ran.
   */
  boolean runUntilIdle() {
    boolean progressed = false;
    for (int step = 0; ; step++) {
      if (step > MAX_STEPS) {
        throw new AssertionError("no end of running: something spins");
      }
      Alarm due = alarms.peek();
      SteppedThread next = ready.poll();
      if (next != null) {
        turns++;
        next.step();
      } else if (!background.isEmpty()) {
        background.poll().run();
      } else if (due != null && due.atMs() <= nowMs) {
        alarms.poll().task().run();
      } else {
        return progressed;
      }
      progressed = true;
    }
  }

  /** Returns the number of times that any thread was scheduled. */
  long turns() {
    return turns;
  }

  /** When the next alarm goes off, in milliseconds from now; negative if none is set. */
  long nextAlarmMs() {
    Alarm next = alarms.peek();
    return next == null ? -1 : Math.max(0, next.atMs() - nowMs);
  }

  /** Lets time pass, without running anything. */
  void pass(long ms) {
    nowMs += ms;
  }

  /** A thread that runs only when the runtime yields to it. */
  final class SteppedThread implements EngineThread {
    private final Semaphore resumeSignal = new Semaphore(0);
    private @Nullable Thread thread;
    private boolean parked;
    private boolean permit;
    private boolean ended;

    private void step() {
      if (!ended) {
        resumeSignal.release();
        yieldSignal.acquireUninterruptibly();
      }
    }

    private void park() {
      if (permit) {
        permit = false;
        return;
      }
      parked = true;
      yieldSignal.release();
      resumeSignal.acquireUninterruptibly();
    }

    @Override
    public void wake() {
      if (parked) {
        parked = false;
        ready.add(this);
      } else {
        permit = true;
      }
    }

    @Override
    public void interrupt() {
      if (thread != null) {
        thread.interrupt();
      }
      wake();
    }

    @Override
    public StackTraceElement[] stackTrace() {
      return thread == null ? new StackTraceElement[0] : thread.getStackTrace();
    }
  }
}
