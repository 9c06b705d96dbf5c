package io.raftoral.simulation.world;

import io.raftoral.proto.log.QueuedLog;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The virtual clock and event queue of a simulation.
 *
 * <p>One thread repeatedly takes the earliest event, advances the clock to it, and runs it.
 * Simultaneous events run in a seeded random order, so that code cannot rely on their order. A
 * running hash of all events, their times and the values passed to {@link #note} shows whether two
 * runs were identical.
 */
public final class World {
  /** The owner of events that belong to no node. */
  public static final int NOBODY = 0;

  /** More pending events than this indicate runaway scheduling. */
  static final int MAX_PENDING_EVENTS = 4_000_000;

  /** Cancelled events are purged at this queue size, and again whenever it has doubled. */
  private static final int MIN_PURGE_SIZE = 10_000;

  static {
    QueuedLog.writeAtOnce();
  }

  private final long seed;
  private final SimRandom tieBreakers;
  private final PriorityQueue<Event> queue = new PriorityQueue<>(1024);
  private int purgeAtSize = MIN_PURGE_SIZE;
  private long nowNanos;
  private long sequence;
  private long executed;
  private long hash;
  private @Nullable Consumer<Event> observer;
  private Thread thread = Thread.currentThread();
  private volatile boolean intruded;

  /** Creates an empty event queue at time 0. */
  public World(long seed) {
    this.seed = seed;
    this.tieBreakers = random("world.ties");
    this.hash = SimRandom.mix(seed);
  }

  public long seed() {
    return seed;
  }

  /** Returns the random stream with this name. Each call starts it from the beginning. */
  public SimRandom random(String name) {
    return SimRandom.named(seed, name);
  }

  /** Returns the virtual time since the start, in nanoseconds. */
  public long nowNanos() {
    return nowNanos;
  }

  /** How many events have run. */
  public long executed() {
    return executed;
  }

  /** The hash over everything that has happened. */
  public long hash() {
    return hash;
  }

  /** Adds a value to the hash, so that it covers results as well as event times. */
  public void note(long value) {
    hash = SimRandom.mix(hash ^ value) + value;
  }

  /** Sets a listener that is called after every event. */
  public void observe(@Nullable Consumer<Event> newObserver) {
    this.observer = newObserver;
  }

  /**
   * Schedules an event.
   *
   * @param owner the node it happens on, {@link #NOBODY} if on none
   */
  public Event after(long delayNanos, int owner, EventKind kind, Runnable action) {
    return at(nowNanos + Math.max(0, delayNanos), owner, kind, action);
  }

  /** Schedules a client's event, which happens on no node. */
  public Event later(long delayNanos, Runnable action) {
    return after(delayNanos, NOBODY, EventKind.CLIENT, action);
  }

  /** Schedules an event at a time that is not in the past. */
  public Event at(long timeNanos, int owner, EventKind kind, Runnable action) {
    return add(timeNanos, tieBreakers.nextLong(), owner, kind, action);
  }

  /**
   * Schedules an event that precedes the ordinary events of its instant. It draws no random number,
   * so it leaves their order unchanged.
   */
  public Event firstAfter(long delayNanos, int owner, EventKind kind, Runnable action) {
    return add(nowNanos + delayNanos, Long.MIN_VALUE, owner, kind, action);
  }

  private Event add(long timeNanos, long tie, int owner, EventKind kind, Runnable action) {
    if (timeNanos < nowNanos) {
      throw new IllegalArgumentException("event in the past: " + timeNanos + " < " + nowNanos);
    }
    if (queue.size() >= purgeAtSize) {
      // Cancelled timers would otherwise stay until their deadlines, which may be years away.
      queue.removeIf(event -> !event.isPending());
      purgeAtSize = Math.max(MIN_PURGE_SIZE, 2 * queue.size());
    }
    if (queue.size() >= MAX_PENDING_EVENTS) {
      throw new IllegalStateException(
          "more than " + MAX_PENDING_EVENTS + " events are waiting at " + nowNanos + " ns");
    }
    Event event = new Event(timeNanos, tie, ++sequence, owner, kind, action);
    queue.add(event);
    return event;
  }

  /**
   * Runs the next event if it lies before {@code untilNanos}; otherwise moves time there and
   * returns false.
   */
  @SuppressWarnings("EnumOrdinal") // hashes are compared only within one build
  public boolean step(long untilNanos) {
    thread = Thread.currentThread();
    if (intruded) {
      throw new IllegalStateException(
          "a thread outside of the simulation woke one inside: code under test has blocked in Thread.sleep, on I/O or on"
              + " a lock that such a thread holds; in a simulation only the simulated clock and network may do that");
    }
    while (true) {
      Event event = queue.peek();
      if (event == null || event.timeNanos >= untilNanos) {
        nowNanos = Math.max(nowNanos, untilNanos);
        return false;
      }
      queue.poll();
      Runnable action = event.action;
      if (action == null) {
        continue;
      }
      event.action = null;
      nowNanos = event.timeNanos;
      executed++;
      hash =
          SimRandom.mix(
              hash ^ (nowNanos * 31 + (((long) event.owner) << 8) + event.kind.ordinal() + 1));
      action.run();
      if (observer != null) {
        observer.accept(event);
      }
      return true;
    }
  }

  /** Whether the calling thread is the one that runs events. */
  public boolean isOnOwnThread() {
    return Thread.currentThread() == thread || Thread.currentThread().isVirtual();
  }

  /**
   * Reports nondeterministic interference by an outside thread, which fails the next step.
   * Thread-safe.
   */
  public void intruded() {
    intruded = true;
  }

  /** Whether an outside thread has interfered. */
  public boolean isIntruded() {
    return intruded;
  }

  /** A scheduled event. */
  public static final class Event implements Comparable<Event> {
    private final long timeNanos;
    private final long tie;
    private final long sequence;
    private final int owner;
    private final EventKind kind;
    private @Nullable Runnable action;

    private Event(
        long timeNanos, long tie, long sequence, int owner, EventKind kind, Runnable action) {
      this.timeNanos = timeNanos;
      this.tie = tie;
      this.sequence = sequence;
      this.owner = owner;
      this.kind = kind;
      this.action = action;
    }

    /** Cancels the event, unless it has already run. */
    public void cancel() {
      action = null;
    }

    /** Whether it is still to happen. */
    public boolean isPending() {
      return action != null;
    }

    @Override
    public int compareTo(Event that) {
      if (timeNanos != that.timeNanos) {
        return Long.compare(timeNanos, that.timeNanos);
      }
      return tie != that.tie ? Long.compare(tie, that.tie) : Long.compare(sequence, that.sequence);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(sequence);
    }
  }

  /** The kind of an event. Its ordinal is part of the trace hash. */
  public enum EventKind {
    TICK,
    PUMP,
    APPLY,
    DELIVER,
    DISK_WRITE,
    DISK_SYNC,
    DISK_DONE,
    CLIENT,
    FAULT,
    PROCESS,
    WORKFLOW
  }
}
