package io.raftoral.workflow.internal.engine.runtime;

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
 * Keeps virtual threads running while application code holds their carriers. The JVM has one
 * carrier per processor, and a virtual thread keeps its carrier while it computes, reads a file or
 * runs native code: on two processors, two such threads stop all others. This class raises the
 * scheduler's parallelism by one for each carrier that is held for long. {@link CarrierDemand}
 * decides when.
 *
 * <p>Side effects register through {@link #runCompensated}. All other code, whether a workflow's or
 * the host application's, is found by sampling the carriers when a <em>probe</em>, a trivial
 * virtual thread, does not get to run in time. Such code therefore has no overhead. At most one
 * probe thread exists at a time.
 *
 * <p>Carriers belong to the process, so there is one instance. Thread-safe.
 */
final class CarrierCompensator {
  static final CarrierCompensator INSTANCE = new CarrierCompensator();

  private static final Logger LOG = QueuedLog.of(CarrierCompensator.class);
  private static final long IDLE_SECONDS = 10;

  private final Set<EffectThread> effects = ConcurrentHashMap.newKeySet();
  private final Map<Long, Thread> runaways = new ConcurrentHashMap<>();
  private final AtomicInteger openRuntimes = new AtomicInteger();
  private final AtomicBoolean watching = new AtomicBoolean();
  private final ScheduledThreadPoolExecutor watch =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().daemon().name("raftoral-carriers").factory());

  private volatile boolean probeRan = true;

  /** The threads that cause starvation; null while there is none. */
  private volatile @Nullable List<CarrierHolder> starvedBy;

  // Confined to the watch thread.
  private @Nullable VirtualThreadSchedulerMXBean scheduler;
  private final CarrierDemand demand = new CarrierDemand();
  private final StarvationDetector detector = new StarvationDetector();
  private Map<Carriers.Mount, CarrierDemand.SampledThread> mounted = Map.of();
  private int extraCarriers;

  /** A virtual thread that has held its carrier for long. */
  record CarrierHolder(String threadName, boolean runsEffect) {}

  private static final class EffectThread extends CarrierDemand.SampledThread {
    private final Thread thread = Thread.currentThread();

    EffectThread() {
      super(System.nanoTime());
    }

    void refreshState() {
      isRunnable = thread.getState() == Thread.State.RUNNABLE;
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
  void runCompensated(Runnable body) {
    if (!Thread.currentThread().isVirtual()) {
      body.run();
      return;
    }
    EffectThread sampledThread = new EffectThread();
    effects.add(sampledThread);
    startWatching();
    try {
      body.run();
    } finally {
      effects.remove(sampledThread);
    }
  }

  /** Declares that a thread may never end. Its carrier is replaced without the usual delay. */
  void markRunaway(Thread thread) {
    if (thread.isVirtual() && thread.getState() == Thread.State.RUNNABLE) {
      runaways.put(thread.threadId(), thread);
    }
  }

  /** The threads that starve all other virtual threads; null if there is no starvation. */
  @Nullable List<CarrierHolder> starvedBy() {
    return starvedBy;
  }

  private void startWatching() {
    if (!watching.get() && watching.compareAndSet(false, true)) {
      scheduleSample();
    }
  }

  private void scheduleSample() {
    try {
      var _ =
          watch.schedule(this::sampleAndReschedule, CarrierDemand.HELD_NANOS, TimeUnit.NANOSECONDS);
    } catch (OutOfMemoryError e) {
      // The next side effect or node restarts the sampling.
      watching.set(false);
    }
  }

  private void sampleAndReschedule() {
    try {
      sample();
    } catch (RuntimeException | LinkageError unsupported) {
      // A runtime without the module jdk.management, or with a custom scheduler.
      LOG.warn(
          "Code that holds its carrier thread for long may stall workflows: this JVM does not expose its carriers",
          unsupported);
      starvedBy = null;
      return;
    } catch (InterruptedException | OutOfMemoryError e) {
      // The next sample tries again. Logging would need memory.
    }
    if (isIdle() && extraCarriers == 0 && starvedBy == null) {
      watching.set(false);
      if (isIdle() || !watching.compareAndSet(false, true)) {
        return;
      }
    }
    scheduleSample();
  }

  private boolean isIdle() {
    return openRuntimes.get() == 0 && effects.isEmpty();
  }

  private void sample() throws InterruptedException {
    long nowNanos = System.nanoTime();
    runaways.values().removeIf(thread -> !thread.isAlive());
    List<EffectThread> oldEffects =
        effects.stream()
            .filter(
                sampledThread -> nowNanos - sampledThread.sinceNanos >= CarrierDemand.HELD_NANOS)
            .toList();
    oldEffects.forEach(EffectThread::refreshState);
    boolean anyCarrierFree = probeRan;
    if (extraCarriers > 0
        || !anyCarrierFree
        || oldEffects.stream().anyMatch(sampledThread -> sampledThread.isRunnable)) {
      compensate(oldEffects, anyCarrierFree, nowNanos);
    } else {
      mounted = Map.of();
      updateStarvation(true, false, List.of());
    }
    if (anyCarrierFree) {
      Thread probe =
          Thread.ofVirtual().name("raftoral-carriers-probe").unstarted(() -> probeRan = true);
      probeRan = false;
      probe.start();
    } else {
      WakeupRounds.INSTANCE.begin();
    }
  }

  private void compensate(List<EffectThread> oldEffects, boolean anyCarrierFree, long nowNanos)
      throws InterruptedException {
    Carriers carriers = new Carriers();
    Map<Long, Carriers.Mount> mounts = carriers.mounts();
    Map<Long, EffectThread> effectsByThread = new HashMap<>();
    oldEffects.forEach(effect -> effectsByThread.put(effect.thread.threadId(), effect));

    // Threads that are known to hold a carrier come first, so they are compensated before effects
    // that may only wait for one.
    List<CarrierDemand.SampledThread> sampledThreads = new ArrayList<>();
    List<CarrierHolder> holders = new ArrayList<>();
    Map<Carriers.Mount, CarrierDemand.SampledThread> previousMounts = mounted;
    mounted = new HashMap<>();
    for (Carriers.Mount mount : mounts.values()) {
      CarrierDemand.SampledThread sampled = previousMounts.get(mount);
      mounted.put(mount, sampled == null ? new CarrierDemand.SampledThread(nowNanos) : sampled);
      if (sampled != null) {
        sampled.isRunnable = true;
        EffectThread effect = effectsByThread.remove(mount.threadId());
        CarrierDemand.SampledThread sampledThread = effect == null ? sampled : effect;
        sampledThread.mayAwaitCarrier = false;
        sampledThread.isRunaway = runaways.containsKey(mount.threadId());
        sampledThreads.add(sampledThread);
        if (!sampledThread.isRunaway) {
          holders.add(new CarrierHolder(mount.threadName(), effect != null));
        }
      }
    }
    int baseParallelism = scheduler().getParallelism() - extraCarriers;
    updateStarvation(
        anyCarrierFree,
        sampledThreads.size() == mounts.size() && sampledThreads.size() >= baseParallelism,
        holders);

    effectsByThread.values().forEach(effect -> effect.mayAwaitCarrier = true);
    sampledThreads.addAll(effectsByThread.values());
    setExtraCarriers(
        baseParallelism,
        demand.sample(
            sampledThreads, carriers.cpuNanos(), baseParallelism, anyCarrierFree, nowNanos));
    if (extraCarriers > 0 && !anyCarrierFree) {
      carriers.activateSpare(() -> !probeRan);
    }
  }

  private void updateStarvation(
      boolean anyCarrierFree, boolean allHeld, List<CarrierHolder> holders) {
    if (!detector.sample(anyCarrierFree, allHeld)) {
      starvedBy = null;
    } else if (!anyCarrierFree && allHeld) {
      starvedBy = List.copyOf(holders);
    }
  }

  private VirtualThreadSchedulerMXBean scheduler() {
    VirtualThreadSchedulerMXBean bean = scheduler;
    if (bean == null) {
      bean = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
      scheduler = bean;
    }
    return bean;
  }

  private void setExtraCarriers(int baseParallelism, int requestedCarriers) {
    if (requestedCarriers != extraCarriers) {
      int maxPoolSize =
          Integer.getInteger(
              "jdk.virtualThreadScheduler.maxPoolSize",
              Math.max(baseParallelism, Carriers.DEFAULT_MAX));
      extraCarriers = Math.max(0, Math.min(requestedCarriers, maxPoolSize - baseParallelism));
      scheduler().setParallelism(baseParallelism + extraCarriers);
    }
  }
}
