package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.limiter.DrainPolicy;
import io.raftoral.workflow.internal.engine.owners.ExecutionStrategy;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a side effect may start on this node. An effect starts only while this process
 * holds the lease of its {@link ExecutionStrategy}, its slot is not being handed off, and the node
 * has not stopped effects for a leadership transfer or a shutdown.
 *
 * <p>The lease limits in time what the journal's rules cannot prevent: two nodes running a
 * workflow's effects concurrently. {@link LeaseMonitor} interrupts the admitted effects when the
 * lease ends.
 *
 * <p>Thread-safe. This class, the monitor and the {@link HandoffBarrier} share one reentrant lock
 * and one {@link EffectRegistry}, so that checking and registering an effect is atomic. Callers may
 * hold a run's lock, so the shared lock is released before any call into a run.
 */
public final class EffectAdmission {
  private static final long DRAIN_WAKE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final LeaseMonitor leaseMonitor;
  private final HandoffBarrier handoffBarrier;

  @GuardedBy("lock")
  private final EffectRegistry effects = new EffectRegistry();

  /** The epoch of the last term whose leadership this node began to transfer. */
  @GuardedBy("lock")
  private Epoch transferredEpoch = Epoch.NONE;

  /** Branches waiting to start an effect in {@link #transferredEpoch}, or during a drain. */
  @GuardedBy("lock")
  private final Set<EffectCaller> held = new LinkedHashSet<>();

  @GuardedBy("lock")
  private boolean stopped;

  /** Null unless this node is draining, for a shutdown or a planned leadership transfer. */
  @GuardedBy("lock")
  private @Nullable DrainPolicy drain;

  /** When the branches that the drain holds back were last woken. */
  @GuardedBy("lock")
  private long drainWakeNanos;

  /** How many local steps and intents were admitted. */
  @GuardedBy("lock")
  private long admissions;

  /** Whether the drain is that of a shutdown, and so does not end. */
  @GuardedBy("lock")
  private boolean closing;

  /** Whether this node is shutting down, and leaves all effects to its successors. */
  private volatile boolean drainingAll;

  /**
   * Creates the admission control of a node.
   *
   * @param leaseMarginMs how long before its expiry a lease counts as ended
   */
  public EffectAdmission(EngineRuntime runtime, Ownership ownership, long leaseMarginMs) {
    this.runtime = runtime;
    this.ownership = ownership;
    leaseMonitor = new LeaseMonitor(lock, effects, runtime, ownership, leaseMarginMs);
    handoffBarrier = new HandoffBarrier(lock, effects, runtime);
  }

  /** Returns the barrier that blocks effects in slots that are being handed off. */
  HandoffBarrier handoffBarrier() {
    return handoffBarrier;
  }

  /**
   * Registers an effect as running if it may start. Otherwise returns false, and the branch is
   * woken when it should retry.
   *
   * @param epoch the epoch in which the effect would run
   * @param localStep names the step if its body runs on this node
   * @param hasIntent whether no drain may hold the effect back, because no other node can run it
   */
  boolean tryStart(
      EffectCaller branch,
      Epoch epoch,
      @Nullable String localStep,
      long timeoutMs,
      boolean hasIntent) {
    lock.lock();
    try {
      if (stopped) {
        return false;
      }
      // An owner's epoch may have the same number as the transferred term.
      if (epoch.equals(transferredEpoch) && ownership.execution().followsLeadership()) {
        held.add(branch);
        return false;
      }
      if (handoffBarrier.blocks(branch) || !leaseMonitor.watch(epoch)) {
        effects.addWaiting(branch);
        leaseMonitor.scheduleCheck();
        return false;
      }
      // Checked after the lease, with the latest strategy: a change of the owner table can make a
      // lease valid before this run has learned that it belongs to another process.
      if (!ownership.execution().leaseCovers(branch.ownerSlot(), epoch)) {
        return false;
      }
      if (localStep != null && !hasIntent && !tryAdmit(branch, localStep, timeoutMs)) {
        return false;
      }
      effects.addRunning(branch, runtime.nanoTime(), localStep != null);
      leaseMonitor.scheduleCheck();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether running work may continue in a slot, because no other process can own the slot
   * now.
   */
  public boolean holdsLease(int slot, Epoch epoch) {
    lock.lock();
    try {
      boolean transferred =
          epoch.equals(transferredEpoch) && ownership.execution().followsLeadership();
      return !stopped
          && !transferred
          && !handoffBarrier.blocks(slot)
          && leaseMonitor.isValid(slot, epoch)
          && ownership.epoch(slot).equals(epoch);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether the branch may propose the intent of an at-most-once effect.
   *
   * @param localStep names the step if its body runs on this node
   */
  boolean admitsAtMostOnce(EffectCaller branch, @Nullable String localStep, long timeoutMs) {
    lock.lock();
    try {
      return !handoffBarrier.blocks(branch)
          && (localStep == null ? drain == null : tryAdmit(branch, localStep, timeoutMs));
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private boolean tryAdmit(EffectCaller branch, String localStep, long timeoutMs) {
    if (drain != null && isHeldByDrain(localStep, timeoutMs)) {
      held.add(branch);
      return false;
    }
    admissions++;
    return true;
  }

  /** Whether a drain keeps an attempt of a local step from starting now. */
  public boolean isHeldByDrain(String localStep, long timeoutMs) {
    lock.lock();
    try {
      if (drain == null) {
        return false;
      }
      long oldestNanos = effects.oldestLocalAgeNanos(runtime.nanoTime());
      return drainingAll
          || oldestNanos < 0
          || !drain.admits(localStep, timeoutMs, TimeUnit.NANOSECONDS.toMillis(oldestNanos));
    } finally {
      lock.unlock();
    }
  }

  /** Returns a count that rises whenever a local step or its intent is admitted. */
  public long admissionCount() {
    lock.lock();
    try {
      return admissions;
    } finally {
      lock.unlock();
    }
  }

  /** Unregisters a branch whose effect has ended or that no longer waits to start one. */
  void unregister(EffectCaller branch) {
    lock.lock();
    try {
      effects.remove(branch);
      held.remove(branch);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Interrupts all effects before a leadership transfer. Rule <b>Transfer</b>: no effect starts
   * again in that term, because the message that makes the successor campaign bypasses the lease
   * and may arrive after the transfer was aborted.
   */
  public void stopForLeadershipTransfer(long term) {
    List<EffectCaller> toInterrupt;
    lock.lock();
    try {
      transferredEpoch = Epoch.ofTerm(term);
      toInterrupt = effects.runningBranches();
    } finally {
      lock.unlock();
    }
    toInterrupt.forEach(EffectCaller::onLeaseLost);
  }

  /**
   * Wakes the branches blocked by a leadership transfer. That block does not apply once workflows
   * have owners.
   */
  public void onOwnershipChanged() {
    wakeHeld();
  }

  private void wakeHeld() {
    List<EffectCaller> toWake;
    lock.lock();
    try {
      toWake = List.copyOf(held);
      held.clear();
    } finally {
      lock.unlock();
    }
    toWake.forEach(EffectCaller::wakeUp);
  }

  /**
   * Starts or continues a drain: no at-most-once task starts, and only those local steps that the
   * {@link DrainPolicy} admits. Call this periodically.
   *
   * @param isShutdown false for a drain that {@link #tryEndDrain} may end
   */
  public void drain(long remainingMs, boolean isShutdown) {
    lock.lock();
    try {
      if (drain == null || isShutdown && !closing) {
        drain = new DrainPolicy(ownership.effectStats(), remainingMs);
        drainWakeNanos = runtime.nanoTime();
        closing = isShutdown;
      }
      if (isShutdown == closing) {
        drain.setRemainingMs(remainingMs);
      }
      if (runtime.nanoTime() - drainWakeNanos < DRAIN_WAKE_NANOS) {
        return;
      }
      drainWakeNanos = runtime.nanoTime();
    } finally {
      lock.unlock();
    }
    wakeHeld();
  }

  /** Stops starting any effects, because other processes take over the workflows. */
  public void drainAll() {
    drainingAll = true;
  }

  /** Ends a drain, unless the node is shutting down. The caller wakes the waiting runs. */
  public boolean tryEndDrain() {
    lock.lock();
    try {
      if (!closing) {
        drain = null;
      }
      return !closing;
    } finally {
      lock.unlock();
    }
  }

  /** Whether a local body is running. Otherwise a drain admits no new work. */
  public boolean hasLocalRunning() {
    lock.lock();
    try {
      return effects.oldestLocalAgeNanos(runtime.nanoTime()) >= 0;
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether only effects with a recorded intent may still start. */
  public boolean isDrainingAll() {
    return drainingAll;
  }

  /** Interrupts all effects and prevents new ones from starting. */
  public void stop() {
    List<EffectCaller> toInterrupt;
    lock.lock();
    try {
      stopped = true;
      toInterrupt = effects.runningBranches();
    } finally {
      lock.unlock();
    }
    toInterrupt.forEach(EffectCaller::onLeaseLost);
  }

  /** Returns the runs that have a running effect. */
  public Collection<RunInfo> busyRuns() {
    List<EffectCaller> running;
    lock.lock();
    try {
      running = effects.runningBranches();
    } finally {
      lock.unlock();
    }
    Map<Long, RunInfo> runs = new TreeMap<>();
    running.forEach(branch -> runs.put(branch.runInfo().run(), branch.runInfo()));
    return runs.values();
  }

  /** Returns the number of running effects. */
  public int runningCount() {
    lock.lock();
    try {
      return effects.runningCount();
    } finally {
      lock.unlock();
    }
  }

  /** Returns how long the oldest running effect has been running, or 0 if there is none. */
  public long oldestEffectAgeNanos() {
    lock.lock();
    try {
      return effects.oldestAgeNanos(runtime.nanoTime());
    } finally {
      lock.unlock();
    }
  }
}
