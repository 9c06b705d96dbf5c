package io.raftoral.workflow.engine.runtime;

import io.raftoral.proto.log.QueuedLog;
import java.lang.management.ManagementFactory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps virtual threads going while applications' code holds their carriers. Java has as many carriers as processors, and a
 * virtual thread gives its own back when it waits, but not while it computes, reads a file or is in native code: on two
 * processors two such threads stop every other one. So a thread that holds a carrier for {@link #HELD_MS} is compensated
 * for: Java gets one carrier more, until it lets go.
 *
 * <p>While others come and go, that takes {@link #LONG_MS}. Code that computes takes the longer the more carriers there are: one pause of
 * the process would have short effects count as held, then those on their new carriers, until a hundred threads starve the node's own.
 *
 * <p>Carriers belong to the whole process, and so does the one instance of this class. Any thread.
 */
final class CarrierCompensator {
  /** How long a carrier may be held before there is another one, and how often that is looked at. */
  static final long HELD_MS = 100;

  /** The same while others end, which shows that some carrier is free now and then. */
  static final long LONG_MS = 2_000;

  /** How many carriers there may be more than usual. */
  static final int MAX_MORE = 100;

  static final CarrierCompensator OF_PROCESS = new CarrierCompensator();

  private static final Logger LOG = QueuedLog.of(CarrierCompensator.class);
  private static final long HELD_NANOS = TimeUnit.MILLISECONDS.toNanos(HELD_MS);
  private static final long LONG_NANOS = TimeUnit.MILLISECONDS.toNanos(LONG_MS);
  private static final long IDLE_SECONDS = 10;

  private static final int MAX_TRIES = 4_096;

  /** How many carriers Java allows, unless told otherwise. */
  private static final int MOST_CARRIERS = 256;

  private final Set<Guest> guests = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean watching = new AtomicBoolean();
  private final ScheduledThreadPoolExecutor watch =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("raftoral-carriers").factory());

  // Confined to the watch's thread.
  private @Nullable VirtualThreadSchedulerMXBean scheduler;
  private int more;

  /** How many threads were started last to see whether any gets a carrier. */
  private int tries = 1;

  /** How many of those who wait are thought to keep their carriers: in native code, for example. */
  private int pinned;

  /** Whether one of them has got one. */
  private volatile boolean answered = true;

  /** Whether a guest has ended since the last look. */
  private volatile boolean anyEnded;

  /** A thread that runs an application's code. Compared by identity. */
  private static final class Guest {
    private final Thread thread = Thread.currentThread();
    private final long sinceNanos = System.nanoTime();

    /** Confined to the watch's thread. */
    private boolean isCompensated;
  }

  private CarrierCompensator() {
    watch.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    watch.allowCoreThreadTimeOut(true);
  }

  /** Runs code that may hold the carrier of the calling thread. */
  void lend(Runnable body) {
    if (!Thread.currentThread().isVirtual()) {
      body.run();
      return;
    }
    Guest guest = new Guest();
    guests.add(guest);
    if (!watching.get() && watching.compareAndSet(false, true)) {
      again();
    }
    try {
      body.run();
    } finally {
      guests.remove(guest);
      if (!anyEnded) {
        anyEnded = true;
      }
    }
  }

  private void again() {
    var _ = watch.schedule(this::look, HELD_MS, TimeUnit.MILLISECONDS);
  }

  private void look() {
    try {
      int held = 0;
      int waiting = 0;
      long nowNanos = System.nanoTime();
      long limitNanos = anyEnded ? LONG_NANOS : HELD_NANOS;
      anyEnded = false;
      for (Guest guest : guests) {
        if (nowNanos - guest.sinceNanos >= HELD_NANOS) {
          Thread.State state = guest.thread.getState();
          if (state == Thread.State.RUNNABLE) {
            guest.isCompensated |= nowNanos - guest.sinceNanos >= limitNanos;
            held += guest.isCompensated ? 1 : 0;
          } else {
            waiting++;
          }
        }
      }
      pinned = Math.min(pinned + (answered ? 0 : 1), waiting);
      have(Math.min(MAX_MORE, held + pinned));
      if (held + waiting > 0) {
        probe();
      }
    } catch (RuntimeException | LinkageError unable) {
      // A runtime without the module jdk.management, or with carriers of its own.
      LOG.warn("Code that holds its thread for long may hold up workflows: Java does not say how many carriers it has", unable);
      return;
    }
    if (guests.isEmpty() && more == 0) {
      watching.set(false);
      if (guests.isEmpty() || !watching.compareAndSet(false, true)) {
        return;
      }
    }
    again();
  }

  /**
   * Starts threads that tell whether a carrier is free. They also have new carriers begin: Java's scheduler (a {@code
   * ForkJoinPool}) has one look for work only when a task comes into an empty queue, or into one that has to grow. Threads
   * that start others have different queues, so each try is made by a fresh one, and with more tasks.
   */
  private void probe() {
    Runnable answer = () -> answered = true;
    if (answered) {
      answered = false;
      tries = 1;
      Thread.startVirtualThread(answer);
      return;
    }
    tries = Math.min(MAX_TRIES, 2 * tries);
    int threads = tries;
    Thread.ofPlatform()
        .daemon()
        .name("raftoral-carriers-probe")
        .start(
            () -> {
              for (int i = 0; i < threads; i++) {
                Thread.startVirtualThread(answer);
              }
            });
  }

  private void have(int wanted) {
    if (wanted == more) {
      return;
    }
    VirtualThreadSchedulerMXBean known = scheduler;
    if (known == null) {
      known = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
      scheduler = known;
    }
    int usual = known.getParallelism() - more;
    int most = Integer.getInteger("jdk.virtualThreadScheduler.maxPoolSize", Math.max(usual, MOST_CARRIERS));
    more = Math.max(0, Math.min(wanted, most - usual));
    known.setParallelism(usual + more);
  }
}
