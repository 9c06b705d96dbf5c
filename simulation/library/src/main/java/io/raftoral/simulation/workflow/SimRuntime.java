package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.internal.client.SimulationHost;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The engine's threads, clock and timers in one simulated process. Every thread turn (from resuming
 * to parking) and every timer is an event, so the seed determines their order, and a crash can
 * occur between any two.
 */
public final class SimRuntime implements EngineRuntime {
  /** Mean time from waking a thread to its turn. */
  private static final double TURN_NANOS = 4_000;

  /** The mean length of the occasional scheduling stalls that simulate a busy machine. */
  private static final double STALL_NANOS = 8_000_000;

  private static final double STALL_CHANCE = 0.1;

  /** Mean time of work that blocks on the disk. */
  private static final double BACKGROUND_NANOS = 2_000_000;

  /** The probability that a flush is preempted, so that other threads write during it. */
  private static final double FLUSH_PREEMPTION_CHANCE = 0.5;

  /**
   * The probability that background work is preempted after reading a record that belongs to no
   * run, such as a schedule.
   */
  private static final double GROUP_READ_PREEMPTION_CHANCE = 0.2;

  private static final double SLOT_READ_PREEMPTION_CHANCE = 0.03;

  private static final long NANOS_PER_MS = 1_000_000;

  /** The runtime on whose thread the body of a side effect runs. */
  private static final ScopedValue<SimRuntime> OF_EFFECT = ScopedValue.newInstance();

  /** The process that this runtime belongs to. */
  public interface Host {
    /** Schedules an event, which is delayed if the process is paused and dropped if it is dead. */
    World.Event after(long localNanos, EventKind kind, Runnable action);

    /** The wall clock. */
    long nowMs();

    /** The monotonic clock. */
    long nanoTime();

    /** Returns the total idle time that wall clocks and timers have skipped. */
    long skippedNanos();

    /** Whether the calling thread is the one that simulates. */
    boolean isOnOwnThread();

    /**
     * Reports that a thread outside the simulation tried to schedule an event. Called on that
     * thread.
     */
    void intruded();
  }

  private final Host host;
  private final SimRandom random;
  private final SimRandom delays;
  private final EngineThreads threads;
  private final TreeMap<TimerDeadline, Runnable> alarms = new TreeMap<>();
  private final Map<Object, Object> memory = new HashMap<>();
  private long alarmsSet;
  private final Worker engineWorker = new Worker("background");
  private final Worker driverWorker = new Worker("driver's background");
  private int pendingTurns;
  private double preemptionChance;
  private BiConsumer<EffectRun, Boolean> effectListener = (effect, returned) -> {};
  private Consumer<AssertionError> invariantListener = EngineRuntime.super::onInvariantViolated;
  private long longestWaitMs = EngineRuntime.super.longestWaitMs();
  private boolean stallsNext;
  private boolean stopping;
  private World.@Nullable Event timerEvent;
  private long timerEventNanos;
  private long generation;
  private @Nullable ExternalCalls externalCalls;

  /** A timer's deadline, on a clock that includes skipped time. */
  private record TimerDeadline(long atNanos, long order) implements Comparable<TimerDeadline> {
    @Override
    public int compareTo(TimerDeadline that) {
      return atNanos != that.atNanos
          ? Long.compare(atNanos, that.atNanos)
          : Long.compare(order, that.order);
    }
  }

  /**
   * Runs tasks sequentially on a background thread, interleaved with the applier and other threads.
   */
  private final class Worker {
    private final String name;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private @Nullable EngineThread thread;

    Worker(String name) {
      this.name = name;
    }

    void add(Runnable task) {
      if (preemptionChance == 0) {
        task.run();
        return;
      }
      tasks.addLast(task);
      if (thread == null) {
        thread = threads.spawn(name, this::work);
      }
    }

    private void work() {
      while (!tasks.isEmpty()) {
        tasks.removeFirst().run();
      }
      thread = null;
    }

    boolean isCurrent() {
      return thread != null && threads.current().equals(thread);
    }
  }

  /**
   * Creates the runtime of one process.
   *
   * @param random for identifiers
   * @param delays for latencies
   */
  public SimRuntime(Host host, SimRandom random, SimRandom delays, EngineThreads.Kind kind) {
    this.host = host;
    this.random = random;
    this.delays = delays;
    threads = kind.open(this::scheduleTurn);
  }

  /**
   * Sets the probability that a thread is preempted between reading applied state and acting on it.
   */
  void preemptionChance(double chance) {
    preemptionChance = chance;
  }

  /**
   * Sets the receiver of the engine's violated invariants, so that they fail their own simulation.
   */
  public void invariantListener(Consumer<AssertionError> listener) {
    invariantListener = listener;
  }

  @Override
  public void onInvariantViolated(AssertionError violation) {
    invariantListener.accept(violation);
  }

  /** Declares that clocks never jump, so waits need not recheck the time periodically. */
  void trustClocks() {
    longestWaitMs = Long.MAX_VALUE / NANOS_PER_MS / 2;
  }

  @Override
  public boolean indexesInBackground() {
    return false;
  }

  @Override
  public long longestWaitMs() {
    return longestWaitMs;
  }

  /**
   * May preempt a thread that has read applied state, so that what it read can become stale. The
   * caller must not hold a lock.
   */
  void onRead() {
    if (preemptionChance > 0
        && Thread.currentThread().isVirtual()
        && delays.chance(preemptionChance)) {
      stallsNext = delays.chance(STALL_CHANCE);
      threads.pause();
    }
  }

  /**
   * May preempt a thread that has read this key. Background work reads thousands of keys, so its
   * chance is low.
   */
  void onRead(byte[] key) {
    if (!isInBackground()) {
      if (StateKey.isReadWithoutLock(key)) {
        onRead();
      }
    } else if (delays.chance(
        StateKey.isOfGroup(key) ? GROUP_READ_PREEMPTION_CHANCE : SLOT_READ_PREEMPTION_CHANCE)) {
      stallsNext = true;
      threads.pause();
    }
  }

  private boolean isInBackground() {
    return Thread.currentThread().isVirtual()
        && (engineWorker.isCurrent() || driverWorker.isCurrent());
  }

  private void scheduleTurn(Runnable turn) {
    if (!host.isOnOwnThread()) {
      host.intruded();
      return;
    }
    double meanNanos = stallsNext ? STALL_NANOS : TURN_NANOS;
    stallsNext = false;
    scheduleWork(delays.exponential(meanNanos), EventKind.WORKFLOW, turn);
  }

  private void scheduleWork(long nanos, EventKind kind, Runnable action) {
    pendingTurns++;
    host.after(
        nanos,
        kind,
        () -> {
          pendingTurns--;
          action.run();
        });
  }

  /** Whether a thread or a background task is runnable. */
  public boolean hasRunnableWork() {
    return pendingTurns > 0;
  }

  @Override
  public long nowMs() {
    return host.nowMs();
  }

  @Override
  public long nanoTime() {
    return host.nanoTime();
  }

  @Override
  public long randomLong() {
    return random.nextLong();
  }

  @Override
  public EngineThread spawn(String name, Runnable body) {
    return threads.spawn(name, body);
  }

  @Override
  public void park() {
    onRead();
    if (!Thread.interrupted()) {
      threads.park();
    }
  }

  @Override
  public void runApplicationCode(Runnable body) {
    if (stopping) {
      hold();
    }
    ScopedValue.Carrier bindings = ScopedValue.where(OF_EFFECT, this);
    if (externalCalls != null) {
      bindings = bindings.where(SimulationHost.CURRENT, externalCalls.clusterId());
    }
    bindings.run(body);
  }

  /** The runtime of the side effect that the calling thread runs, null if it runs none. */
  public static @Nullable SimRuntime ofEffect() {
    return OF_EFFECT.isBound() ? OF_EFFECT.get() : null;
  }

  /** Returns the application's objects that live as long as this process. */
  public Map<Object, Object> memory() {
    return memory;
  }

  /** Lets this process's side effects call simulated services. */
  public void connectTo(ExternalCalls calls) {
    externalCalls = calls;
  }

  /** Returns null if the simulation has no external services. */
  public @Nullable ExternalCalls externalCalls() {
    return externalCalls;
  }

  /** Sets a listener that is called on a side effect's thread before and after its body. */
  void watchEffects(BiConsumer<EffectRun, Boolean> watcher) {
    effectListener = watcher;
  }

  @Override
  public void onEffectBoundary(EffectRun effect, boolean returned) {
    effectListener.accept(effect, returned);
  }

  /** Returns the running thread. */
  public EngineThread current() {
    return threads.current();
  }

  /** Stops firing timers and starting side effects. Threads continue until they need either. */
  public void stopTimersAndEffects() {
    stopping = true;
    cancelTimerEvent();
  }

  /** Parks the calling thread forever, because its process is about to die. */
  public void hold() {
    while (true) {
      park();
    }
  }

  /** May preempt a flush. Writes that happen meanwhile are not part of it. */
  void flushing() {
    if (isInBackground() && delays.chance(FLUSH_PREEMPTION_CHANCE)) {
      stallsNext = true;
      threads.pause();
    }
  }

  @Override
  public void runInBackground(Runnable task) {
    scheduleWork(
        delays.exponential(BACKGROUND_NANOS), EventKind.DISK_SYNC, () -> engineWorker.add(task));
  }

  /** Runs a background task of the Raft driver, on a different thread than the engine's. */
  public void driverBackground(Runnable task) {
    driverWorker.add(task);
  }

  /**
   * Lets time pass on the calling thread, as an effect that waits for the outside world does.
   *
   * @throws InterruptedException if the thread is interrupted before the time has passed
   */
  public void sleep(long nanos) throws InterruptedException {
    EngineThread sleeper = threads.current();
    boolean[] elapsed = {nanos <= 0};
    Cancellable alarm =
        setAlarm(
            nanos,
            () -> {
              elapsed[0] = true;
              sleeper.wake();
            });
    while (!elapsed[0]) {
      if (Thread.interrupted()) {
        alarm.cancel();
        throw new InterruptedException("interrupted");
      }
      threads.park();
    }
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted");
    }
  }

  @Override
  public Cancellable schedule(long delayMs, Runnable task) {
    long ms = Math.clamp(delayMs, 0, Long.MAX_VALUE / (4 * NANOS_PER_MS));
    return setAlarm(ms * NANOS_PER_MS, task);
  }

  /**
   * Schedules a poll on the host's monotonic clock, which does not advance when idle time is
   * skipped.
   */
  @Override
  public void schedulePoll(long delayMs, Runnable task) {
    host.after(delayMs * NANOS_PER_MS, EventKind.WORKFLOW, task);
  }

  private Cancellable setAlarm(long delayNanos, Runnable task) {
    TimerDeadline deadline = new TimerDeadline(clock() + delayNanos, ++alarmsSet);
    alarms.put(deadline, task);
    scheduleTimerEvent();
    return () -> {
      if (alarms.remove(deadline) != null) {
        scheduleTimerEvent();
      }
    };
  }

  private long clock() {
    return host.nanoTime() + host.skippedNanos();
  }

  /** How long until the next alarm, in nanoseconds; negative if none is set. */
  public long nextAlarmNanos() {
    return alarms.isEmpty() ? -1 : Math.max(0, alarms.firstKey().atNanos() - clock());
  }

  /** Reschedules the next timer after time was skipped. */
  public void onTimeSkipped() {
    cancelTimerEvent();
    scheduleTimerEvent();
  }

  private void cancelTimerEvent() {
    World.Event event = timerEvent;
    if (event != null) {
      event.cancel();
      timerEvent = null;
      generation++;
    }
  }

  /** Keeps one event scheduled, for the earliest timer. */
  private void scheduleTimerEvent() {
    if (alarms.isEmpty() || stopping) {
      cancelTimerEvent();
      return;
    }
    long first = alarms.firstKey().atNanos();
    if (timerEvent == null || timerEventNanos != first) {
      cancelTimerEvent();
      long eventGeneration = generation;
      timerEventNanos = first;
      timerEvent =
          host.after(
              Math.max(0, first - clock()), EventKind.WORKFLOW, () -> fireTimer(eventGeneration));
    }
  }

  /**
   * Fires the earliest timer. A paused process may still receive an event that was cancelled
   * meanwhile.
   */
  private void fireTimer(long eventGeneration) {
    if (eventGeneration != generation) {
      return;
    }
    timerEvent = null;
    generation++;
    Map.Entry<TimerDeadline, Runnable> due = alarms.firstEntry();
    boolean isDue = due != null && due.getKey().atNanos() <= clock();
    if (isDue) {
      alarms.pollFirstEntry();
    }
    scheduleTimerEvent();
    if (isDue) {
      due.getValue().run();
    }
  }
}
