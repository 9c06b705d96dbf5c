package io.raftoral.workflow.internal.engine.runtime;

import io.raftoral.proto.log.QueuedLog;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Finds threads that keep running application code after the engine has discarded them, for example
 * because their run was terminated. Java cannot stop such a thread. It is interrupted once, logged,
 * given a {@linkplain CarrierCompensator replacement carrier}, and reported until it ends.
 * Thread-safe.
 */
public final class LeakedThreads {
  private static final Logger LOG = QueuedLog.of(LeakedThreads.class);
  private static final long SWEEP_MS = 1_000;

  /** How long a discarded thread may take to unwind before it is first inspected. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long until a thread that only waits for a carrier is inspected again. */
  private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Limits the stack traces taken on the timer thread when thousands of discarded threads wait for
   * a carrier.
   */
  private static final int MAX_INSPECTED_PER_SWEEP = 256;

  private final EngineRuntime timers;
  private final RepeatedLines repeatedLines;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Map<Thread, Suspect> suspects = new ConcurrentHashMap<>();

  /** Leaked threads, each with its name and location. */
  private final Map<Thread, String> leaked = new ConcurrentHashMap<>();

  private record Suspect(long dueNanos, boolean mayInterrupt, boolean seenRunning) {}

  LeakedThreads(EngineRuntime timers) {
    this.timers = timers;
    repeatedLines = new RepeatedLines(timers);
  }

  /** How many threads are leaked now. */
  public int count() {
    return leaked.size();
  }

  /** The name and location of one leaked thread; null if there is none. */
  public @Nullable String example() {
    return leaked.values().stream().findFirst().orElse(null);
  }

  /** Records that a thread was discarded and is expected to end soon. */
  void discarded(Thread thread, boolean mayInterrupt) {
    suspects.put(thread, new Suspect(System.nanoTime() + GRACE_NANOS, mayInterrupt, false));
    scheduleSweep();
  }

  /** Records that a discarded thread is ending. */
  void ended(Thread thread) {
    suspects.remove(thread);
    leaked.remove(thread);
  }

  private void scheduleSweep() {
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      timers.schedule(SWEEP_MS, this::sweep);
    }
  }

  private void sweep() {
    scheduled.set(false);
    // A thread may end between being inspected and being recorded.
    leaked.keySet().removeIf(thread -> !thread.isAlive());
    long nowNanos = System.nanoTime();
    suspects.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue().dueNanos >= 0)
        .limit(MAX_INSPECTED_PER_SWEEP)
        .forEach(entry -> inspect(entry.getKey(), entry.getValue(), nowNanos));
    if (!suspects.isEmpty() || !leaked.isEmpty()) {
      scheduleSweep();
    }
  }

  private void inspect(Thread thread, Suspect suspect, long nowNanos) {
    Thread.State state = thread.getState();
    StackTraceElement[] stack = thread.getStackTrace();
    if (state == Thread.State.NEW
        || state == Thread.State.RUNNABLE && ThreadStacks.isSuspendedInEngine(stack)) {
      suspects.replace(thread, new Suspect(nowNanos + RECHECK_NANOS, suspect.mayInterrupt, false));
      return;
    }
    if (!suspect.seenRunning || ThreadStacks.isReadingState(stack)) {
      // It may be a finished run's shadow that has only just got a carrier.
      suspects.replace(thread, new Suspect(nowNanos, suspect.mayInterrupt, true));
      return;
    }
    if (suspects.remove(thread) == null || !thread.isAlive()) {
      return;
    }
    String location = ThreadStacks.location(stack);
    leaked.put(thread, thread.getName() + " at " + location);
    if (repeatedLines.admit(LOG, "threads that still run at " + location)) {
      LOG.warn(
          "Thread {} still runs at {} although its result is no longer needed. Java cannot stop it",
          thread.getName(),
          location);
    }
    CarrierCompensator.INSTANCE.markRunaway(thread);
    if (suspect.mayInterrupt) {
      thread.interrupt();
    }
  }
}
