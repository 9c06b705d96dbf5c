package io.raftoral.workflow.engine.runtime;

import io.raftoral.proto.log.QueuedLog;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps virtual threads running while application code holds their carriers. The JVM has one carrier per processor, and a virtual
 * thread keeps its carrier while it computes, reads a file or runs native code: on two processors, two such threads stop all others.
 * This class raises the scheduler's parallelism by one for each carrier that is held for long. {@link CarrierNeed} decides when.
 *
 * <p>Side effects register through {@link #lend}. All other code, whether a workflow's or the host application's, is found by sampling
 * the carriers when a probe thread is late, so it pays nothing. At most one probe thread exists at a time.
 *
 * <p>Carriers belong to the process, so there is one instance. Thread-safe.
 */
final class CarrierCompensator {
  static final CarrierCompensator OF_PROCESS = new CarrierCompensator();

  private static final Logger LOG = QueuedLog.of(CarrierCompensator.class);
  private static final long IDLE_SECONDS = 10;

  private final Set<EffectGuest> effects = ConcurrentHashMap.newKeySet();
  private final Map<Long, Thread> runaways = new ConcurrentHashMap<>();
  private final AtomicInteger openRuntimes = new AtomicInteger();
  private final AtomicBoolean watching = new AtomicBoolean();
  private final ScheduledThreadPoolExecutor watch =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("raftoral-carriers").factory());

  private volatile boolean probeRan = true;

  /** The threads that cause starvation; null while there is none. */
  private volatile @Nullable List<CarrierHolder> starvedBy;

  // Confined to the watch thread.
  private @Nullable VirtualThreadSchedulerMXBean scheduler;
  private final CarrierNeed need = new CarrierNeed();
  private final StarvationDetector detector = new StarvationDetector();
  private Map<Carriers.Mount, CarrierNeed.Guest> mounted = Map.of();
  private int more;

  /** A virtual thread that has held its carrier for long. */
  record CarrierHolder(String threadName, boolean runsEffect) {}

  private static final class EffectGuest extends CarrierNeed.Guest {
    private final Thread thread = Thread.currentThread();

    EffectGuest() {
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

  /** Watches the carriers at least until the matching {@link #detach}. */
  void attach() {
    openRuntimes.incrementAndGet();
    startWatching();
  }

  void detach() {
    openRuntimes.decrementAndGet();
  }

  /** Runs a side effect, which may hold the carrier of the calling thread. */
  void lend(Runnable body) {
    if (!Thread.currentThread().isVirtual()) {
      body.run();
      return;
    }
    EffectGuest guest = new EffectGuest();
    effects.add(guest);
    startWatching();
    try {
      body.run();
    } finally {
      effects.remove(guest);
    }
  }

  /** Declares that a thread may never end. Its carrier is replaced without the usual delay. */
  void markRunaway(Thread thread) {
    if (thread.isVirtual() && thread.getState() == Thread.State.RUNNABLE) {
      runaways.put(thread.threadId(), thread);
    }
  }

  /** The threads that starve all other virtual threads; null if these run. */
  @Nullable List<CarrierHolder> starvedBy() {
    return starvedBy;
  }

  private void startWatching() {
    if (!watching.get() && watching.compareAndSet(false, true)) {
      again();
    }
  }

  private void again() {
    var _ = watch.schedule(this::look, CarrierNeed.HELD_NANOS, TimeUnit.NANOSECONDS);
  }

  private void look() {
    try {
      sample();
    } catch (RuntimeException | LinkageError unable) {
      // A runtime without the module jdk.management, or with a custom scheduler.
      LOG.warn("Code that holds its carrier thread for long may stall workflows: this JVM does not expose its carriers", unable);
      starvedBy = null;
      return;
    } catch (InterruptedException | OutOfMemoryError e) {
      LOG.debug("Could not sample the carrier threads; trying again", e);
    }
    if (isIdle() && more == 0 && starvedBy == null) {
      watching.set(false);
      if (isIdle() || !watching.compareAndSet(false, true)) {
        return;
      }
    }
    again();
  }

  private boolean isIdle() {
    return openRuntimes.get() == 0 && effects.isEmpty();
  }

  private void sample() throws InterruptedException {
    long nowNanos = System.nanoTime();
    runaways.values().removeIf(thread -> !thread.isAlive());
    List<EffectGuest> old = effects.stream().filter(guest -> nowNanos - guest.sinceNanos >= CarrierNeed.HELD_NANOS).toList();
    old.forEach(EffectGuest::look);
    boolean free = probeRan;
    if (more > 0 || !free || old.stream().anyMatch(guest -> guest.runs)) {
      compensate(old, free, nowNanos);
    } else {
      mounted = Map.of();
      report(true, false, List.of());
    }
    if (free) {
      Thread probe = Thread.ofVirtual().name("raftoral-carriers-probe").unstarted(() -> probeRan = true);
      probeRan = false;
      probe.start();
    }
  }

  private void compensate(List<EffectGuest> oldEffects, boolean free, long nowNanos) throws InterruptedException {
    Carriers carriers = new Carriers();
    Map<Long, Carriers.Mount> mounts = carriers.mounts();
    Map<Long, EffectGuest> effectsByThread = new HashMap<>();
    oldEffects.forEach(effect -> effectsByThread.put(effect.thread.threadId(), effect));

    // Threads that are known to hold a carrier come first, so they are compensated before effects that may only wait for one.
    List<CarrierNeed.Guest> guests = new ArrayList<>();
    List<CarrierHolder> holders = new ArrayList<>();
    Map<Carriers.Mount, CarrierNeed.Guest> before = mounted;
    mounted = new HashMap<>();
    for (Carriers.Mount mount : mounts.values()) {
      CarrierNeed.Guest sampled = before.get(mount);
      mounted.put(mount, sampled == null ? new CarrierNeed.Guest(nowNanos) : sampled);
      if (sampled != null) {
        sampled.runs = true;
        EffectGuest effect = effectsByThread.remove(mount.threadId());
        CarrierNeed.Guest guest = effect == null ? sampled : effect;
        guest.isRunaway = runaways.containsKey(mount.threadId());
        guests.add(guest);
        if (!guest.isRunaway) {
          holders.add(new CarrierHolder(mount.threadName(), effect != null));
        }
      }
    }
    int usual = scheduler().getParallelism() - more;
    report(free, guests.size() == mounts.size() && guests.size() >= usual, holders);

    guests.addAll(effectsByThread.values());
    have(usual, need.look(guests, carriers.cpuNanos(), usual, free, nowNanos));
    if (more > 0 && !free) {
      carriers.activateSpare(() -> !probeRan);
    }
  }

  private void report(boolean free, boolean allHeld, List<CarrierHolder> holders) {
    if (!detector.sample(free, allHeld)) {
      starvedBy = null;
    } else if (!free && allHeld) {
      starvedBy = List.copyOf(holders);
    }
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
      int most = Integer.getInteger("jdk.virtualThreadScheduler.maxPoolSize", Math.max(usual, Carriers.DEFAULT_MAX));
      more = Math.max(0, Math.min(wanted, most - usual));
      scheduler().setParallelism(usual + more);
    }
  }
}
