package io.raftoral.workflow.engine.runtime;

import io.raftoral.proto.log.QueuedLog;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps virtual threads going while applications' code holds their carriers. Java has as many carriers as processors, and a
 * virtual thread gives its own back when it waits, but not while it computes, reads a file or is in native code: on two
 * processors two such threads stop every other one. So a thread that holds a carrier for long is compensated for: Java gets one carrier
 * more, until it lets go. {@link CarrierNeed} says when.
 *
 * <p>Carriers belong to the whole process, and so does the one instance of this class. Any thread.
 */
final class CarrierCompensator {
  static final CarrierCompensator OF_PROCESS = new CarrierCompensator();

  private static final Logger LOG = QueuedLog.of(CarrierCompensator.class);
  private static final long IDLE_SECONDS = 10;

  private static final int MAX_TRIES = 4_096;

  /** How many carriers Java allows, unless told otherwise. */
  private static final int MOST_CARRIERS = 256;

  private final Set<Lodger> guests = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean watching = new AtomicBoolean();
  private final ScheduledThreadPoolExecutor watch =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("raftoral-carriers").factory());

  // Confined to the watch's thread.
  private @Nullable VirtualThreadSchedulerMXBean scheduler;
  private final CarrierNeed need = new CarrierNeed();
  private int more;

  /** How many threads were started last to see whether any gets a carrier. */
  private int tries = 1;

  /** Whether one of them has got one. */
  private volatile boolean answered = true;

  private static final class Lodger extends CarrierNeed.Guest {
    private final Thread thread = Thread.currentThread();

    Lodger() {
      super(System.nanoTime());
    }

    void look() {
      runs = thread.getState() == Thread.State.RUNNABLE;
      isInterrupted = thread.isInterrupted();
    }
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
    Lodger guest = new Lodger();
    guests.add(guest);
    if (!watching.get() && watching.compareAndSet(false, true)) {
      again();
    }
    try {
      body.run();
    } finally {
      guests.remove(guest);
    }
  }

  private void again() {
    var _ = watch.schedule(this::look, CarrierNeed.HELD_NANOS, TimeUnit.NANOSECONDS);
  }

  private void look() {
    try {
      long nowNanos = System.nanoTime();
      List<Lodger> old = guests.stream().filter(guest -> nowNanos - guest.sinceNanos >= CarrierNeed.HELD_NANOS).toList();
      old.forEach(Lodger::look);
      boolean free = answered;
      if (more > 0 || !old.isEmpty() && (!free || old.stream().anyMatch(guest -> guest.runs))) {
        int usual = scheduler().getParallelism() - more;
        have(usual, need.look(old, cpuNanos(), usual, free, nowNanos));
      }
      if (!old.isEmpty()) {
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

  /** The processor time of each carrier, by its id. */
  private static Map<Long, Long> cpuNanos() {
    ThreadGroup all = Thread.currentThread().getThreadGroup();
    while (all.getParent() != null) {
      all = all.getParent();
    }
    Thread[] threads = new Thread[all.activeCount() + MOST_CARRIERS];
    ThreadMXBean times = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads, 0, all.enumerate(threads))
        .filter(thread -> thread.getClass().getSimpleName().equals("CarrierThread"))
        .collect(Collectors.toMap(Thread::threadId, thread -> times.getThreadCpuTime(thread.threadId())));
  }

  private VirtualThreadSchedulerMXBean scheduler() {
    VirtualThreadSchedulerMXBean known = scheduler;
    if (known == null) {
      known = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
      scheduler = known;
    }
    return known;
  }

  private void have(int usual, int wanted) {
    if (wanted != more) {
      int most = Integer.getInteger("jdk.virtualThreadScheduler.maxPoolSize", Math.max(usual, MOST_CARRIERS));
      more = Math.max(0, Math.min(wanted, most - usual));
      scheduler().setParallelism(usual + more);
    }
  }
}
