package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.owners.ExecutionStrategy;
import io.raftoral.workflow.engine.owners.OwnerLease;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Epoch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets side effects run only while this process holds its lease: the owner lease
 * or, if the cluster has no owners, the leader lease. Also enforces the rule <b>Transfer</b>, and
 * counts running and abandoned effects.
 *
 * <p>The lease limits in time what the journal's rules cannot prevent: two nodes running a
 * workflow's effects concurrently. An effect starts only while enough of the lease remains, and
 * effects in flight are interrupted when it ends. One timer serves all effects.
 *
 * <p><b>Look again.</b> A process that was paused finds its lease expired, although usually no
 * other node has taken over. The guard therefore tries to renew the lease ({@link
 * ExecutionStrategy#renewLease}) before it interrupts effects. A node that was not paused does so early
 * enough to interrupt them before the lease ends. After a pause, its effects may overlap with
 * another node's until the renewal fails.
 *
 * <p><b>Grace period.</b> The guard reports the slots with long-running effects. Where the lease
 * grants a grace period, a lapsed lease only keeps new effects from starting; running ones are
 * interrupted when the grace period ends.
 *
 * <p>Locking: callers may hold a run's lock. The guard releases its own lock before it calls into
 * runs.
 */
public final class EffectGuard {
  /** The interval at which a missing or expiring lease is checked. */
  static final long RECHECK_MS = 5;

  /** How long slots that are ready for handoff are collected into one batch. */
  private static final long HANDOFF_BATCH_MS = 2;

  /**
   * The longest interval between lease checks while effects run. A lease can be revoked before it
   * expires.
   */
  static final long MAX_RECHECK_MS = 50;

  /** How long before its expiry the guard tries to renew the lease. */
  private static final long RENEW_BEFORE_EXPIRY_NANOS = 30_000_000;

  /**
   * After a pause, how many checks, {@link #RECHECK_MS} apart, wait for the renewal response. This
   * is a count and not a duration because the process may be paused again. A busy machine responds
   * slowly, and a newly elected leader usually makes itself known first.
   */
  static final int MAX_RENEWAL_CHECKS = 20;

  /**
   * The maximum number of abandoned bodies. Beyond it, workflows keep waiting for bodies that
   * ignore interrupts.
   */
  static final int MAX_ABANDONED = 100;

  private static final long NANOS_PER_MS = 1_000_000;
  

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final long marginNanos;

  /** The start time of each branch's running effect, oldest first. */
  private final Map<Branch, Long> running = new LinkedHashMap<>();

  /** Branches waiting to start an effect, in arrival order. */
  private final Set<Branch> waiting = new LinkedHashSet<>();

  private Epoch transferredEpoch = Epoch.NONE;

  /** Branches waiting to start an effect in a term whose leadership was transferred. */
  private final Set<Branch> blockedByTransfer = new LinkedHashSet<>();

  /** Slots in which no effect may start because they are being handed off to another process. */
  private final BitSet blockedSlots = new BitSet();

  /** Slots to hand off as soon as no effect runs in them. */
  private BitSet pendingHandoffSlots = new BitSet();

  private long handoffDeadlineNanos;

  private long handoffNotBeforeNanos;

  /** Slots that have become ready for handoff. They are also in {@link #blockedSlots}. */
  private BitSet readyHandoffSlots = new BitSet();

  private Runnable onHandoffReady = () -> {};

  private boolean stopped;

  /** Whether this node is shutting down and leaves at-most-once effects to its successor. */
  private volatile boolean draining;

  private volatile boolean drainingAll;

  /** The term or epoch of the most recent try to start an effect. */
  private Epoch activeEpoch = Epoch.NONE;

  private EngineRuntime.@Nullable Cancellable timer;

  private final Expiry leaseExpiry = new Expiry();
  private final Expiry graceExpiry = new Expiry();

  /** When the slots with long-running effects were last reported. */
  private long reportedNanos;

  /** Watches one deadline, the lease's or the grace period's, for the effects that depend on it. */
  private static final class Expiry {
    /** The renewal requested since the deadline came near, or null. */
    private @Nullable Renewal renewal;

    /**
     * Requests a renewal if the deadline is near, and adds {@code effects} to {@code lost} if the
     * renewal failed.
     */
    void check(long leftNanos, List<Branch> effects, List<Renewal> renewals, List<Branch> lost) {
      if (leftNanos > RENEW_BEFORE_EXPIRY_NANOS || effects.isEmpty()) {
        renewal = null;
      } else if (renewal == null || renewal.confirmed) {
        renewal = new Renewal(leftNanos > 0);
        renewals.add(renewal);
      } else if (leftNanos <= 0 && countCheckAndGiveUp(renewal)) {
        renewal = null;
        lost.addAll(effects);
      }
    }
  }

  /** A pending request to renew the lease. */
  private static final class Renewal {
    /**
     * Whether the request was sent before the lease expired. If so, the response must also arrive
     * before then.
     */
    final boolean sentBeforeExpiry;

    int checks;
    volatile boolean confirmed;
    volatile boolean failed;

    Renewal(boolean inTime) {
      this.sentBeforeExpiry = inTime;
    }

    void complete(boolean renewed) {
      confirmed = renewed;
      failed = !renewed;
    }
  }

  /**
   * The number of abandoned bodies: they ignored the interrupt after a timeout, a cancellation or
   * the loss of the lease, and are still running.
   */
  private final AtomicInteger abandonedCount = new AtomicInteger();

  public EffectGuard(EngineRuntime runtime, Ownership ownership, long marginMs) {
    this.runtime = runtime;
    this.ownership = ownership;
    marginNanos = marginMs * NANOS_PER_MS;
    handoffNotBeforeNanos = runtime.nanoTime();
    reportedNanos = handoffNotBeforeNanos;
  }

  /**
   * Registers an effect as running if it may start. Otherwise returns false, and the branch is
   * woken when it should retry. No effect starts in a term whose leadership was transferred.
   *
   * @param epoch the epoch in which the effect would run
   */
  boolean tryStart(Branch branch, Epoch epoch) {
    try (ShortLock _ = lock.hold()) {
      if (stopped) {
        return false;
      }
      // An owner's epoch may have the same number as that term.
      if (epoch.equals(transferredEpoch) && ownership.execution().followsLeadership()) {
        blockedByTransfer.add(branch);
        return false;
      }
      if (blockedSlots.get(slot(branch))) {
        waiting.add(branch);
        scheduleLeaseCheck();
        return false;
      }
      activeEpoch = epoch;
      if (leaseLeftNanos() > 0) {
        // Checked after the lease: a change of the owner table can make a lease valid before this
        // run has learned that
        // it belongs to another process.
        if (!ownership.execution().leaseCovers(slot(branch), epoch)) {
          return false;
        }
        running.put(branch, runtime.nanoTime());
        scheduleLeaseCheck();
        return true;
      }
      waiting.add(branch);
      scheduleLeaseCheck();
      return false;
    }
  }

  /**
   * Wakes the branches blocked by a leadership transfer. That block does not apply once workflows
   * have owners.
   */
  public void onOwnershipChanged() {
    List<Branch> again;
    try (ShortLock _ = lock.hold()) {
      again = List.copyOf(blockedByTransfer);
      blockedByTransfer.clear();
    }
    again.forEach(branch -> branch.wakeUp());
  }

  /** Interrupts all effects and prevents new ones from starting. */
  public void stop() {
    List<Branch> interrupted;
    try (ShortLock _ = lock.hold()) {
      stopped = true;
      interrupted = new ArrayList<>(running.keySet());
    }
    interrupted.forEach(branch -> branch.effects().onLeaseLost());
  }

  /**
   * Stops starting at-most-once effects, because they might not finish before the node shuts down.
   *
   * @param all whether to stop starting all other effects too, because other processes take over
   *     the workflows
   */
  public void drain(boolean all) {
    draining = true;
    if (all) {
      drainingAll = true;
    }
  }

  /** Returns whether only effects with a recorded intent may still start. */
  public boolean isDrainingAll() {
    return drainingAll;
  }

  /** Returns whether an at-most-once effect may start. */
  boolean admitsAtMostOnce(Branch branch) {
    return !draining && !isBlocked(slot(branch));
  }

  private static int slot(Branch branch) {
    return branch.incarnation().host().info().ownerSlot();
  }

  private boolean isBlocked(int slot) {
    try (ShortLock _ = lock.hold()) {
      return blockedSlots.get(slot);
    }
  }

  /**
   * Prevents effects from starting in those of the {@code wanted} slots that have no running
   * effect.
   *
   * @return the slots that were newly blocked
   */
  public BitSet blockIdleSlots(BitSet wanted) {
    try (ShortLock _ = lock.hold()) {
      BitSet free = (BitSet) wanted.clone();
      removeBusy(free);
      free.andNot(blockedSlots);
      blockedSlots.or(free);
      return free;
    }
  }

  /**
   * Replaces the set of slots to hand off once no effect runs in them. The request expires at
   * {@code untilNanos}.
   */
  public void setPendingHandoff(BitSet slots, long untilNanos) {
    try (ShortLock _ = lock.hold()) {
      pendingHandoffSlots = (BitSet) slots.clone();
      handoffDeadlineNanos = untilNanos;
    }
  }

  /** Sets the earliest time at which a pending slot may become ready for handoff. */
  public void delayHandoffUntil(long nanos) {
    try (ShortLock _ = lock.hold()) {
      handoffNotBeforeNanos = nanos;
    }
  }

  /** Adds slots to the pending handoff. */
  public void addPendingHandoff(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      pendingHandoffSlots.or(slots);
    }
  }

  /** Returns the slots whose handoff is waiting for effects to end. */
  public BitSet pendingHandoffSlots() {
    try (ShortLock _ = lock.hold()) {
      return (BitSet) pendingHandoffSlots.clone();
    }
  }

  /** Sets the callback that runs shortly after slots become ready for handoff. */
  public void onHandoffReady(Runnable action) {
    try (ShortLock _ = lock.hold()) {
      onHandoffReady = action;
    }
  }

  /** Returns and clears the set of slots that are ready for handoff. They remain blocked. */
  public BitSet takeReadyHandoffSlots() {
    try (ShortLock _ = lock.hold()) {
      BitSet all = readyHandoffSlots;
      readyHandoffSlots = new BitSet();
      return all;
    }
  }

  /**
   * Marks the branch's slot as ready if its handoff is pending and no effect runs in it. The branch
   * must have no effect in flight.
   *
   * @return true if the slot was marked, so the branch must not start its effect
   */
  boolean tryMarkReadyForHandoff(Branch branch) {
    try (ShortLock _ = lock.hold()) {
      int slot = slot(branch);
      if (!pendingHandoffSlots.get(slot)
          || runtime.nanoTime() - handoffDeadlineNanos > 0
          || runtime.nanoTime() - handoffNotBeforeNanos < 0
          || running.keySet().stream().anyMatch(other -> slot(other) == slot)) {
        return false;
      }
      if (readyHandoffSlots.isEmpty()) {
        runtime.schedule(HANDOFF_BATCH_MS, onHandoffReady);
      }
      pendingHandoffSlots.clear(slot);
      readyHandoffSlots.set(slot);
      blockedSlots.set(slot);
      return true;
    }
  }

  private void removeBusy(BitSet slots) {
    running.keySet().forEach(who -> slots.clear(slot(who)));
  }

  /** Lets effects start in these slots again. */
  public void unblockSlots(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      blockedSlots.andNot(slots);
    }
  }

  /** Unregisters a branch whose effect has ended or that no longer waits to start one. */
  void unregister(Branch branch) {
    try (ShortLock _ = lock.hold()) {
      running.remove(branch);
      waiting.remove(branch);
      blockedByTransfer.remove(branch);
    }
  }

  /** Returns whether the limit allows one more effect to be abandoned. */
  boolean canAbandon() {
    return abandonedCount.get() < MAX_ABANDONED;
  }

  /** Counts an effect that was abandoned while its body is still running. */
  void onAbandoned() {
    abandonedCount.incrementAndGet();
  }

  /** Records that the body of an abandoned effect has returned. */
  void onAbandonedReturned() {
    abandonedCount.decrementAndGet();
  }

  /** Returns the number of abandoned bodies that are still running. */
  public int abandonedCount() {
    return abandonedCount.get();
  }

  public int runningCount() {
    try (ShortLock _ = lock.hold()) {
      return running.size();
    }
  }

  /** Returns how long the oldest running effect has been running, or 0 if there is none. */
  public long oldestEffectAgeNanos() {
    try (ShortLock _ = lock.hold()) {
      return running.isEmpty() ? 0 : runtime.nanoTime() - running.values().iterator().next();
    }
  }

  /**
   * Interrupts all effects before a leadership transfer. Rule <b>Transfer</b>: no effect starts
   * again in that term, because the message that makes the successor campaign bypasses the lease
   * and may arrive after the transfer was aborted.
   */
  public void stopForLeadershipTransfer(long term) {
    List<Branch> stopped;
    try (ShortLock _ = lock.hold()) {
      transferredEpoch = Epoch.ofTerm(term);
      stopped = new ArrayList<>(running.keySet());
    }
    stopped.forEach(branch -> branch.effects().onLeaseLost());
  }

  /**
   * Returns the remaining lease for the term in which this node is active. It may lead a later term
   * by now, with another leader in between.
   */
  private long leaseLeftNanos() {
    return leftNanos(ownership.execution().leaseExpiryNanos(activeEpoch));
  }

  private long leftNanos(long until) {
    // Instants of a monotonic clock are compared by their difference; the value for "no lease" is
    // not an instant.
    return until == Long.MIN_VALUE ? -1 : until - runtime.nanoTime() - marginNanos;
  }

  private void scheduleLeaseCheck() {
    if (timer == null && !(running.isEmpty() && waiting.isEmpty())) {
      long leftMs =
          running.isEmpty() || !waiting.isEmpty()
              ? 0
              : (leaseLeftNanos() - RENEW_BEFORE_EXPIRY_NANOS) / NANOS_PER_MS;
      timer = runtime.schedule(Math.clamp(leftMs, RECHECK_MS, MAX_RECHECK_MS), this::checkLease);
    }
  }

  private void checkLease() {
    List<Branch> lost = new ArrayList<>();
    List<Branch> ready = new ArrayList<>();
    List<Renewal> renewals = new ArrayList<>();
    BitSet longRunning;
    Epoch epoch;
    try (ShortLock _ = lock.hold()) {
      timer = null;
      epoch = activeEpoch;
      long leftNanos = leaseLeftNanos();
      if (leftNanos > 0) {
        ready.addAll(waiting);
        waiting.clear();
      }
      OwnerLease.Grace grace = ownership.lease().grace();
      List<Branch> withGrace = new ArrayList<>();
      List<Branch> withoutGrace = new ArrayList<>();
      if (leftNanos <= RENEW_BEFORE_EXPIRY_NANOS) {
        running
            .keySet()
            .forEach(who -> (grace.slots().get(slot(who)) ? withGrace : withoutGrace).add(who));
      }
      leaseExpiry.check(leftNanos, withoutGrace, renewals, lost);
      graceExpiry.check(leftNanos(grace.untilNanos()), withGrace, renewals, lost);
      longRunning = longRunningSlotsIfDue();
      scheduleLeaseCheck();
    }
    if (longRunning != null) {
      ownership.reportLongRunning(longRunning);
    }
    renewals.forEach(question -> ownership.execution().renewLease(epoch, question::complete));
    lost.forEach(branch -> branch.effects().onLeaseLost());
    ready.forEach(branch -> branch.wakeUp());
  }

  /**
   * Returns null if they were reported a moment ago. The last check, after all effects have ended,
   * always reports.
   */
  private @Nullable BitSet longRunningSlotsIfDue() {
    long nowNanos = runtime.nanoTime();
    if (!running.isEmpty() && nowNanos - reportedNanos < MAX_RECHECK_MS * NANOS_PER_MS) {
      return null;
    }
    reportedNanos = nowNanos;
    long thresholdNanos = ownership.longRunningMs() * NANOS_PER_MS;
    BitSet slots = new BitSet();
    for (Map.Entry<Branch, Long> effect : running.entrySet()) {
      if (nowNanos - effect.getValue() < thresholdNanos) {
        break;
      }
      slots.set(slot(effect.getKey()));
    }
    return slots;
  }

  /** Counts one check, and returns whether to stop waiting for the renewal. */
  private static boolean countCheckAndGiveUp(Renewal question) {
    return question.failed || question.sentBeforeExpiry || ++question.checks >= MAX_RENEWAL_CHECKS;
  }
}
