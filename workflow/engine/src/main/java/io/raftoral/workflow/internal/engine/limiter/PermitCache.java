package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches queue permits so that a busy process can pass them from one side effect to the next
 * without a command. The group counts a cached permit as taken, and only one body uses it at a
 * time, so the queue's limit still holds.
 *
 * <p>The queue's <i>lending mode</i>, a {@link PermitReuse}, determines how long a permit may be
 * cached. The process periodically reports which effect holds each permit, and releases the permits
 * it does not need. While the queue is full, most effects wait for a cached permit without sending
 * a request: see {@link WaitingEffects}.
 *
 * <p>Permits are identified by the numbers that {@link EffectPermits} assigns. All state is guarded
 * by its lock.
 */
final class PermitCache {
  /** Stands for "no permit" or "no request". */
  static final long NONE = 0;

  /** The interval between calls to {@link #sweep}. */
  static final long SWEEP_MS = 20;

  /**
   * How long a permit stays cached under contention. Under load the group needs about this long to
   * learn that this process's effects are no longer waiting.
   */
  private static final long CONTENDED_TTL_NANOS = 25_000_000;

  /**
   * The longest that a permit stays cached in order to serve a {@linkplain WaitingEffects batch}.
   */
  private static final long BATCH_TTL_NANOS = 250_000_000;

  /** The interval at which a permit's current holder is reported to the group. */
  private static final long REPORT_INTERVAL_NANOS = 250_000_000;

  /**
   * The number of idle permits to keep. An effect that finds none delays all the effects behind it.
   */
  private static final int MIN_IDLE_PERMITS = 8;

  /** The window in which effects are counted to decide whether the process is busy. */
  private static final long BUSY_WINDOW_NANOS = 100_000_000;

  /** The operations that {@link EffectPermits} performs for the cache. */
  interface Callbacks extends WaitingEffects.Effects {
    /** Reports to the group which effect holds a permit, and how often the permit was passed on. */
    void reportHolder(long number, Command.RunRef run, String effect, long passes);

    /** Releases an idle permit. */
    void releaseIdle(long number);
  }

  private final EngineRuntime runtime;
  private final Callbacks callbacks;
  private final int busyThreshold;
  private final Map<QueueEntry, Pool> pools = new LinkedHashMap<>();
  private final Map<Long, CachedPermit> permits = new LinkedHashMap<>();
  private boolean closed;

  /**
   * Creates a cache that is used once {@code busyThreshold} effects request a permit of one queue
   * within 100 ms.
   */
  PermitCache(EngineRuntime runtime, int busyThreshold, Callbacks callbacks) {
    this.runtime = runtime;
    this.busyThreshold = busyThreshold;
    this.callbacks = callbacks;
  }

  /**
   * The cached permits and waiting effects of one queue and priority. Effects with a key are
   * excluded.
   */
  private final class Pool {
    final WaitingEffects waiting = new WaitingEffects(callbacks);

    /** Idle permits, used in LIFO order so that surplus permits stay unused. */
    final ArrayDeque<CachedPermit> idle = new ArrayDeque<>();

    final Set<CachedPermit> permits = new LinkedHashSet<>();

    /**
     * Whether new effects defer their requests: the queue is or just was full, and its permits
     * serve batches.
     */
    boolean deferring;

    long windowStartNanos;
    int windowCount;
    int previousWindowCount;
  }

  private static final class CachedPermit {
    final Pool pool;
    final long number;
    PermitReuse lending = PermitReuse.UNLIMITED;

    /** When contention began. The next field is how often the permit had been passed on by then. */
    long contendedSinceNanos;

    long passesBeforeContention;
    long passes;
    long reportedNanos;

    /** The run that last held the permit; null if that has been reported. */
    Command.@Nullable RunRef run;

    String effect = "";
    boolean idle;
    boolean idleAtLastSweep;

    CachedPermit(Pool pool, long number, long nowNanos) {
      this.pool = pool;
      this.number = number;
      reportedNanos = nowNanos;
    }

    void setLending(PermitReuse mode, long nowNanos) {
      if (lending == PermitReuse.UNLIMITED) {
        contendedSinceNanos = nowNanos;
        passesBeforeContention = passes;
      }
      lending = mode;
    }

    boolean isExpired(long nowNanos) {
      boolean servesBatch =
          lending == PermitReuse.ONE_BATCH
              && !idle
              && passes - passesBeforeContention < WaitingEffects.BATCH_SIZE - 1;
      return lending != PermitReuse.UNLIMITED
          && nowNanos - contendedSinceNanos
              >= (servesBatch ? BATCH_TTL_NANOS : CONTENDED_TTL_NANOS);
    }
  }

  /**
   * Returns whether an effect is likely to get a cached permit with less than a batch waiting ahead
   * of it.
   */
  boolean isLikelyAvailable(QueueEntry entry) {
    Pool pool = pools.get(entry);
    return pool != null && !pool.permits.isEmpty() && !pool.waiting.hasFullBatch();
  }

  /** Whether there is anything to {@link #sweep}. */
  boolean needsSweep() {
    for (Pool pool : pools.values()) {
      if (pool.deferring || pool.waiting.hasUnpublished()) {
        return true;
      }
    }
    return !permits.isEmpty();
  }

  /**
   * Counts an effect that needs a permit, and assigns an idle permit to it. Returns its number, or
   * {@link #NONE}.
   */
  long tryAcquire(QueueEntry entry, Command.RunRef run, String effect) {
    if (!entry.key().isEmpty()) {
      return NONE;
    }
    long nowNanos = runtime.nanoTime();
    Pool pool = poolFor(entry);
    countRequest(pool, nowNanos);
    for (CachedPermit permit = pool.idle.pollLast();
        permit != null;
        permit = pool.idle.pollLast()) {
      if (!permit.isExpired(nowNanos)) {
        passOn(permit, run, effect);
        return permit.number;
      }
      evict(permit);
    }
    return NONE;
  }

  private static void countRequest(Pool pool, long nowNanos) {
    long elapsedNanos = nowNanos - pool.windowStartNanos;
    if (pool.windowCount == 0 || elapsedNanos >= BUSY_WINDOW_NANOS) {
      pool.previousWindowCount = elapsedNanos < 2 * BUSY_WINDOW_NANOS ? pool.windowCount : 0;
      pool.windowCount = 0;
      pool.windowStartNanos = nowNanos;
    }
    pool.windowCount++;
  }

  private boolean isBusy(Pool pool, long nowNanos) {
    return nowNanos - pool.windowStartNanos < 2 * BUSY_WINDOW_NANOS
        && Math.max(pool.windowCount, pool.previousWindowCount) >= busyThreshold;
  }

  /** Records that an effect has sent the request with this number. */
  void onRequestSent(QueueEntry entry, long number) {
    if (entry.key().isEmpty()) {
      poolFor(entry).waiting.onRequestSent(number);
    }
  }

  /**
   * Returns whether an effect that found no idle permit should {@linkplain #defer defer} its
   * request.
   */
  boolean shouldDefer(QueueEntry entry) {
    Pool pool = entry.key().isEmpty() ? pools.get(entry) : null;
    return pool != null && pool.deferring;
  }

  /** Records that an effect waits under this number without having sent a request. */
  void defer(QueueEntry entry, long number) {
    poolFor(entry).waiting.defer(number, runtime.nanoTime());
  }

  /**
   * Transfers the request of the {@linkplain #firstWaiting first} effect to another. Returns
   * whether one took it.
   */
  boolean transferRequest(QueueEntry entry, long request) {
    return poolFor(entry).waiting.transferRequest(request);
  }

  private Pool poolFor(QueueEntry entry) {
    return pools.computeIfAbsent(entry, _ -> new Pool());
  }

  /** Adjusts the deferral of requests to the queue's lending mode. */
  private static void applyLendingMode(Pool pool, PermitReuse lending) {
    switch (lending) {
      case ONE_BATCH -> {
        pool.deferring |= !pool.permits.isEmpty();
        pool.waiting.requestIfTooFew();
      }
      case UNLIMITED -> pool.deferring = pool.waiting.rampUpRequests();
      case BRIEF, NONE -> {
        pool.deferring = false;
        pool.waiting.sendAllDeferred();
      }
    }
  }

  /** Caches a granted permit if the queue allows it and this process is busy. */
  void onGranted(QueueEntry entry, long number, PermitReuse lending) {
    Pool pool = entry.key().isEmpty() ? pools.get(entry) : null;
    if (pool == null || permits.containsKey(number)) {
      return;
    }
    long nowNanos = runtime.nanoTime();
    boolean cacheable = lending != PermitReuse.NONE && !closed && isBusy(pool, nowNanos);
    if (cacheable) {
      CachedPermit permit = new CachedPermit(pool, number, nowNanos);
      permit.setLending(lending, nowNanos);
      permits.put(number, permit);
      pool.permits.add(permit);
    }
    applyLendingMode(pool, cacheable ? lending : PermitReuse.NONE);
  }

  /**
   * Notes the actual holder of a permit that was granted to an inherited request, for reporting to
   * the group.
   */
  void onGrantedToInheritor(long number, Command.RunRef run, String effect) {
    CachedPermit permit = permits.get(number);
    if (permit == null) {
      callbacks.reportHolder(number, run, effect, 0);
    } else {
      permit.run = run;
      permit.effect = effect;
    }
  }

  /**
   * Applies a queue's new lending mode. Under contention, idle permits are released for other
   * processes.
   */
  void onLendingChanged(String queue, PermitReuse lending) {
    long nowNanos = runtime.nanoTime();
    for (int priority = QueueEntry.FIRST;
        priority <= QueueEntry.LAST && !pools.isEmpty();
        priority++) {
      Pool pool = pools.get(QueueEntry.in(queue).withPriority(priority));
      if (pool == null) {
        continue;
      }
      for (CachedPermit permit : List.copyOf(pool.permits)) {
        if (lending == PermitReuse.NONE || (lending != PermitReuse.UNLIMITED && permit.idle)) {
          evict(permit);
        } else {
          permit.setLending(lending, nowNanos);
        }
      }
      applyLendingMode(pool, lending);
    }
  }

  /** Returns whether the holder of this permit may pass it on now. */
  boolean canPassOn(long number) {
    CachedPermit permit = permits.get(number);
    return permit != null && !permit.idle && !permit.isExpired(runtime.nanoTime());
  }

  /** Returns the number of the effect that is next to receive a cached permit, or {@link #NONE}. */
  long firstWaiting(QueueEntry entry) {
    Pool pool = pools.get(entry);
    return pool == null ? NONE : pool.waiting.first();
  }

  /** Assigns a permit that {@linkplain #canPassOn may be passed on} to another effect. */
  void passOn(long number, Command.RunRef run, String effect) {
    passOn(requireCached(number), run, effect);
  }

  private static void passOn(CachedPermit permit, Command.RunRef run, String effect) {
    permit.passes++;
    permit.run = run;
    permit.effect = effect;
    permit.idle = false;
    permit.idleAtLastSweep = false;
  }

  /** Keeps a permit that {@linkplain #canPassOn may be passed on} for the next effect. */
  void markIdle(long number) {
    CachedPermit permit = requireCached(number);
    permit.idle = true;
    permit.pool.idle.add(permit);
  }

  private CachedPermit requireCached(long number) {
    CachedPermit permit = permits.get(number);
    if (permit == null) {
      throw new IllegalStateException("permit " + number + " is not cached");
    }
    return permit;
  }

  /** Evicts expired and unneeded permits, and reports the holders of the others. */
  void sweep() {
    long nowNanos = runtime.nanoTime();
    for (CachedPermit permit : List.copyOf(permits.values())) {
      if (permit.isExpired(nowNanos)
          || !isBusy(permit.pool, nowNanos)
          || (permit.idleAtLastSweep && permit.pool.idle.size() > MIN_IDLE_PERMITS)) {
        evict(permit);
      } else if (nowNanos - permit.reportedNanos >= REPORT_INTERVAL_NANOS) {
        permit.reportedNanos = nowNanos;
        reportHolder(permit);
      }
      permit.idleAtLastSweep = permit.idle;
    }
    for (Pool pool : pools.values()) {
      pool.waiting.publishOverdue(nowNanos);
      if (!isBusy(pool, nowNanos)) {
        applyLendingMode(pool, PermitReuse.NONE);
      }
    }
  }

  private void reportHolder(CachedPermit permit) {
    if (permit.run != null) {
      callbacks.reportHolder(permit.number, permit.run, permit.effect, permit.passes);
      permit.run = null;
    }
  }

  private void evict(CachedPermit permit) {
    remove(permit.number);
    if (permit.idle) {
      callbacks.releaseIdle(permit.number);
    }
  }

  /** Removes a permit from the cache, if it is cached, without releasing it. */
  void remove(long number) {
    CachedPermit permit = permits.remove(number);
    if (permit != null) {
      permit.pool.permits.remove(permit);
      if (permit.idle) {
        permit.pool.idle.remove(permit);
      }
      reportHolder(permit);
    }
  }

  /**
   * Evicts all permits, because the group may no longer count them. The caller handles deferred
   * requests.
   */
  void evictAll() {
    List.copyOf(permits.values()).forEach(this::evict);
    pools.values().forEach(pool -> pool.deferring = false);
  }

  /**
   * Disables the cache permanently: permits that a process holds when it exits stay unused for a
   * long time.
   */
  void close() {
    closed = true;
    evictAll();
    sendAllDeferred();
  }

  /** Sends all deferred requests. */
  void sendAllDeferred() {
    pools.values().forEach(pool -> pool.waiting.sendAllDeferred());
  }

  /** Removes the effects that no longer wait and the queues that are unused. */
  void prune() {
    long nowNanos = runtime.nanoTime();
    pools
        .values()
        .removeIf(
            pool -> pool.waiting.prune() && pool.permits.isEmpty() && !isBusy(pool, nowNanos));
  }
}
