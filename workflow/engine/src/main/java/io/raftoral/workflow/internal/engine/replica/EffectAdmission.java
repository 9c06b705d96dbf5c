package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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

  /** Branches waiting to start an effect in {@link #transferredEpoch}. */
  @GuardedBy("lock")
  private final Set<EffectCaller> blockedByTransfer = new LinkedHashSet<>();

  @GuardedBy("lock")
  private boolean stopped;

  /** Whether this node is shutting down and leaves at-most-once effects to its successor. */
  private volatile boolean drainingAtMostOnce;

  /** Whether at-most-once effects wait for a planned leadership transfer. */
  private volatile boolean atMostOncePaused;

  /** Whether it leaves all other effects to its successors too. */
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
   */
  boolean tryStart(EffectCaller branch, Epoch epoch) {
    lock.lock();
    try {
      if (stopped) {
        return false;
      }
      // An owner's epoch may have the same number as the transferred term.
      if (epoch.equals(transferredEpoch) && ownership.execution().followsLeadership()) {
        blockedByTransfer.add(branch);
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
      effects.addRunning(branch, runtime.nanoTime());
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

  /** Returns whether the branch may propose the intent of an at-most-once effect. */
  boolean admitsAtMostOnce(EffectCaller branch) {
    return !drainingAtMostOnce && !atMostOncePaused && !handoffBarrier.blocks(branch);
  }

  /** Unregisters a branch whose effect has ended or that no longer waits to start one. */
  void unregister(EffectCaller branch) {
    lock.lock();
    try {
      effects.remove(branch);
      blockedByTransfer.remove(branch);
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
    List<EffectCaller> toWake;
    lock.lock();
    try {
      toWake = List.copyOf(blockedByTransfer);
      blockedByTransfer.clear();
    } finally {
      lock.unlock();
    }
    toWake.forEach(EffectCaller::wakeUp);
  }

  /**
   * Stops starting at-most-once effects, because they might not finish before the node shuts down.
   *
   * @param all whether to stop starting all other effects too, because other processes take over
   *     the workflows
   */
  public void drain(boolean all) {
    drainingAtMostOnce = true;
    if (all) {
      drainingAll = true;
    }
  }

  /** Pauses or resumes the start of at-most-once effects. The caller wakes the waiting runs. */
  public void setAtMostOncePaused(boolean paused) {
    atMostOncePaused = paused;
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
