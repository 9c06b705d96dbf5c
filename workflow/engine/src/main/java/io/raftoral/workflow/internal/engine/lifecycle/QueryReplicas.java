package io.raftoral.workflow.internal.engine.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.oldruns.OldRuns;
import io.raftoral.workflow.internal.engine.operation.RunCode;
import io.raftoral.workflow.internal.engine.replica.QueryReplica;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.Watchdog;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Caches the {@link QueryReplica}s of recently queried runs, so that a repeated query replays only
 * the new entries. One query at a time uses a replica. Thread-safe; called on platform threads.
 */
public final class QueryReplicas {
  static final int MAX_CACHED = 256;

  /**
   * Bounds the replicas that cannot be evicted. Code that loops keeps its replica forever, and must
   * neither leak a thread per query nor hold up other types.
   */
  private static final int MAX_BUSY_PER_TYPE = 4;

  /**
   * Idle replicas may use the memory budget for runs divided by this number, on top of that budget.
   */
  private static final int BUDGET_DIVISOR = 16;

  /** A replica is dropped after it was unused for a whole interval. */
  private static final long SWEEP_MS = 10_000;

  private final RunServices services;
  private final SleepingRuns sleeping;

  private final Watchdog watchdog;

  /** The cached replicas by run number, least recently used first. */
  @GuardedBy("this")
  private final LinkedHashMap<Long, Cached> cache = new LinkedHashMap<>();

  @GuardedBy("this")
  private long chargedBytes;

  @GuardedBy("this")
  private boolean sweepScheduled;

  @GuardedBy("this")
  private boolean stopped;

  private static final class Cached {
    final QueryReplica replica;
    boolean acquired;
    boolean usedSinceSweep = true;
    long bytes;

    Cached(QueryReplica replica) {
      this.replica = replica;
    }

    boolean isBusy() {
      return acquired || replica.isReplaying();
    }
  }

  QueryReplicas(RunServices services, SleepingRuns sleeping) {
    this.services = services.withOnlyListener(services.changeListener());
    this.sleeping = sleeping;

    watchdog = Watchdog.silent(services);
  }

  /**
   * Returns a replica that is replaying a run up to a settled position, and that the caller must
   * {@link #release}. Returns null if the caller has to try again.
   */
  public @Nullable QueryReplica tryAcquire(RunInfo info, long position) {
    QueryReplica replica = reserve(info, position);
    if (replica != null) {
      replica.advanceTo(position);
    }
    return replica;
  }

  private synchronized @Nullable QueryReplica reserve(RunInfo info, long position) {
    Cached cached = cache.get(info.run());
    if (stopped
        || (cached == null ? busyCount(info.type()) >= MAX_BUSY_PER_TYPE : cached.acquired)) {
      return null;
    }
    if (cached == null) {
      cached =
          new Cached(
              new QueryReplica(
                  services,
                  info,
                  new RunCode(services, OldRuns.SUPPORT, info),
                  sleeping,
                  watchdog,
                  position));
    }
    cached.acquired = true;
    cached.usedSinceSweep = true;
    cache.putLast(info.run(), cached);
    scheduleSweep();
    return cached.replica;
  }

  @GuardedBy("this")
  private long busyCount(String type) {
    return cache.values().stream()
        .filter(each -> each.replica.info().type().equals(type) && each.isBusy())
        .count();
  }

  /**
   * Returns a replica to the cache. An unfinished replay continues, so that a query that has timed
   * out can succeed when it is retried.
   *
   * @param reusable false if the replay has failed, or the query may have modified the workflow's
   *     objects
   */
  public synchronized void release(QueryReplica replica, boolean reusable) {
    Cached released = Objects.requireNonNull(cache.get(replica.info().run()));
    released.acquired = false;
    charge(released, replica.sizeBytes());
    if (!reusable) {
      evict(released);
    }
    long maxBytes = services.config().limits().maxRunMemoryBytes() / BUDGET_DIVISOR;
    for (Cached cached : List.copyOf(cache.values())) {
      if ((cache.size() > MAX_CACHED || chargedBytes > maxBytes) && !cached.isBusy()) {
        evict(cached);
      }
    }
  }

  @GuardedBy("this")
  private void scheduleSweep() {
    if (!sweepScheduled && !stopped && !cache.isEmpty()) {
      sweepScheduled = true;
      services.runtime().schedulePoll(SWEEP_MS, this::sweep);
    }
  }

  private synchronized void sweep() {
    sweepScheduled = false;
    for (Cached cached : List.copyOf(cache.values())) {
      if (!cached.usedSinceSweep && !cached.isBusy()) {
        evict(cached);
      }
      cached.usedSinceSweep = false;
    }
    scheduleSweep();
  }

  @GuardedBy("this")
  private void evict(Cached cached) {
    cache.remove(cached.replica.info().run());
    charge(cached, 0);
    cached.replica.stop(false);
  }

  @GuardedBy("this")
  private void charge(Cached cached, long bytes) {
    chargedBytes += bytes - cached.bytes;

    cached.bytes = bytes;
  }

  /** Ends all replicas because the node is stopping. */
  synchronized void stop(boolean abandon) {
    stopped = true;
    cache.values().forEach(cached -> cached.replica.stop(abandon));
  }
}
