package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.cluster.Mandate;
import io.raftoral.workflow.engine.owners.Permit;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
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
 * Lets side effects run only while this process holds its {@link Mandate}: the owner lease or, if the cluster has no
 * owners, the leader lease. Also enforces the rule <b>Transfer</b>, and counts running and abandoned effects.
 *
 * <p>The lease limits in time what the journal's rules cannot prevent: two nodes running a workflow's effects
 * concurrently. An effect starts only while enough of the lease remains, and effects in flight are interrupted when it
 * ends. One timer serves all effects.
 *
 * <p><b>Look again.</b> A process that was paused finds its lease expired, although usually no other node has taken
 * over. The guard therefore tries to renew the lease ({@link Mandate#ask}) before it interrupts effects. A node that
 * was not paused does so early enough to interrupt them before the lease ends. After a pause, its effects may overlap
 * with another node's until the renewal fails.
 *
 * <p><b>Grace period.</b> The guard reports the slots with long-running effects. Where the lease grants a
 * {@linkplain Mandate#grace grace period}, a lapsed lease only keeps new effects from starting; running ones are
 * interrupted when the grace period ends.
 *
 * <p>Locking: callers may hold a run's lock. The guard releases its own lock before it calls into runs.
 */
public final class EffectGuard {
  /** The interval at which a missing or expiring lease is checked. */
  static final long RECHECK_MS = 5;

  /** How long slots that are ready for handoff are collected into one batch. */
  private static final long PARTED_MS = 2;

  /** The longest interval between lease checks while effects run. A lease can be revoked before it expires. */
  static final long MAX_RECHECK_MS = 50;

  /** How long before its expiry the guard tries to renew the lease. */
  private static final long ASK_NANOS = 30_000_000;

  /**
   * After a pause, how many checks, {@link #RECHECK_MS} apart, wait for the renewal response. This is a count and not
   * a duration because the process may be paused again. A busy machine responds slowly, and a newly elected leader
   * usually makes itself known first.
   */
  static final int MAX_LOOKS = 20;

  /** The maximum number of abandoned bodies. Beyond it, workflows keep waiting for bodies that ignore interrupts. */
  static final int MAX_LEFT = 100;

  private static final long NANOS_PER_MS = 1_000_000;
  private static final long NO_TERM = 0;

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Mandate mandate;
  private final long marginNanos;

  /** The start time of each branch's running effect, oldest first. */
  private final Map<Branch, Long> running = new LinkedHashMap<>();

  /** Branches waiting to start an effect, in arrival order. */
  private final Set<Branch> waiting = new LinkedHashSet<>();
  private long handedOverTerm = NO_TERM;

  /** Branches waiting to start an effect in a term whose leadership was transferred. */
  private final Set<Branch> barred = new LinkedHashSet<>();

  /** Slots in which no effect may start because they are being handed off to another process. */
  private final BitSet held = new BitSet();

  /** Slots to hand off as soon as no effect runs in them. */
  private BitSet parting = new BitSet();

  private long partUntilNanos;

  private long partFromNanos;

  /** Slots that have become ready for handoff. They are also in {@link #held}. */
  private BitSet parted = new BitSet();

  private Runnable onParted = () -> {};

  private boolean stopped;

  /** Whether this node is shutting down and leaves at-most-once effects to its successor. */
  private volatile boolean draining;
  private volatile boolean drainingAll;

  /** The term or epoch of the most recent try to start an effect. */
  private long actingTerm = NO_TERM;

  private EngineRuntime.@Nullable Cancellable timer;

  private final Expiry leaseExpiry = new Expiry();
  private final Expiry graceExpiry = new Expiry();

  /** When the slots with long-running effects were last reported. */
  private long reportedNanos;

  /** Watches one deadline, the lease's or the grace period's, for the effects that depend on it. */
  private static final class Expiry {
    /** The renewal requested since the deadline came near, or null. */
    private @Nullable Question question;

    /** Requests a renewal if the deadline is near, and adds {@code effects} to {@code lost} if the renewal failed. */
    void check(long leftNanos, List<Branch> effects, List<Question> toAsk, List<Branch> lost) {
      if (leftNanos > ASK_NANOS || effects.isEmpty()) {
        question = null;
      } else if (question == null || question.confirmed) {
        question = new Question(leftNanos > 0);
        toAsk.add(question);
      } else if (leftNanos <= 0 && isUnanswered(question)) {
        question = null;
        lost.addAll(effects);
      }
    }
  }

  /** A pending request to renew the lease. */
  private static final class Question {
    /** Whether the request was sent before the lease expired. If so, the response must also arrive before then. */
    final boolean inTime;

    int looks;
    volatile boolean confirmed;
    volatile boolean failed;

    Question(boolean inTime) {
      this.inTime = inTime;
    }

    void answered(boolean may) {
      confirmed = may;
      failed = !may;
    }
  }

  /**
   * The number of abandoned bodies: they ignored the interrupt after a timeout, a cancellation or the loss of the
   * lease, and are still running.
   */
  private final AtomicInteger left = new AtomicInteger();

  public EffectGuard(EngineRuntime runtime, Mandate mandate, long marginMs) {
    this.runtime = runtime;
    this.mandate = mandate;
    marginNanos = marginMs * NANOS_PER_MS;
    partFromNanos = runtime.nanoTime();
    reportedNanos = partFromNanos;
  }

  /**
   * Registers an effect as running if it may start. Otherwise returns false, and the branch is woken when it should
   * retry. No effect starts in a term whose leadership was transferred.
   *
   * @param term the term or epoch in which the effect would run
   */
  boolean tryStart(Branch who, long term) {
    try (ShortLock _ = lock.hold()) {
      if (stopped) {
        return false;
      }
      // An owner's epoch may have the same number as that term.
      if (term == handedOverTerm && mandate.isOfLeader()) {
        barred.add(who);
        return false;
      }
      if (held.get(slot(who))) {
        waiting.add(who);
        watch();
        return false;
      }
      actingTerm = term;
      if (leaseLeftNanos() > 0) {
        // Checked after the lease: a change of the owner table can make a lease valid before this run has learned that
        // it belongs to another process.
        if (!mandate.covers(slot(who), term)) {
          return false;
        }
        running.put(who, runtime.nanoTime());
        watch();
        return true;
      }
      waiting.add(who);
      watch();
      return false;
    }
  }

  /** Wakes the branches blocked by a leadership transfer. That block does not apply once workflows have owners. */
  public void ownershipChanged() {
    List<Branch> again;
    try (ShortLock _ = lock.hold()) {
      again = List.copyOf(barred);
      barred.clear();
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
    interrupted.forEach(branch -> branch.effects().mandateLost());
  }

  /**
   * Stops starting at-most-once effects, because they might not finish before the node shuts down.
   *
   * @param all whether to stop starting all other effects too, because other processes take over the workflows
   */
  public void drain(boolean all) {
    draining = true;
    if (all) {
      drainingAll = true;
    }
  }

  /** Returns whether only effects with a recorded intent may still start. */
  public boolean drainsAll() {
    return drainingAll;
  }

  /** Returns whether an at-most-once effect may start. */
  boolean admitsOnce(Branch who) {
    return !draining && !isHeld(slot(who));
  }

  private static int slot(Branch who) {
    return who.incarnation().host().info().ownerSlot();
  }

  private boolean isHeld(int slot) {
    try (ShortLock _ = lock.hold()) {
      return held.get(slot);
    }
  }

  /**
   * Prevents effects from starting in those of the {@code wanted} slots that have no running effect.
   *
   * @return the slots that were newly blocked
   */
  public BitSet hold(BitSet wanted) {
    try (ShortLock _ = lock.hold()) {
      BitSet free = (BitSet) wanted.clone();
      removeBusy(free);
      free.andNot(held);
      held.or(free);
      return free;
    }
  }

  /** Replaces the set of slots to hand off once no effect runs in them. The request expires at {@code untilNanos}. */
  public void part(BitSet slots, long untilNanos) {
    try (ShortLock _ = lock.hold()) {
      parting = (BitSet) slots.clone();
      partUntilNanos = untilNanos;
    }
  }

  /** Sets the earliest time at which a pending slot may become ready for handoff. */
  public void partFrom(long nanos) {
    try (ShortLock _ = lock.hold()) {
      partFromNanos = nanos;
    }
  }

  /** Adds slots to the pending handoff. */
  public void partAlso(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      parting.or(slots);
    }
  }

  /** Returns the slots whose handoff is waiting for effects to end. */
  public BitSet parting() {
    try (ShortLock _ = lock.hold()) {
      return (BitSet) parting.clone();
    }
  }

  /** Sets the callback that runs shortly after slots become ready for handoff. */
  public void onParted(Runnable action) {
    try (ShortLock _ = lock.hold()) {
      onParted = action;
    }
  }

  /** Returns and clears the set of slots that are ready for handoff. They remain blocked. */
  public BitSet parted() {
    try (ShortLock _ = lock.hold()) {
      BitSet all = parted;
      parted = new BitSet();
      return all;
    }
  }

  /**
   * Marks the branch's slot as ready if its handoff is pending and no effect runs in it. The branch must have no
   * effect in flight.
   *
   * @return true if the slot was marked, so the branch must not start its effect
   */
  boolean parts(Branch who) {
    try (ShortLock _ = lock.hold()) {
      int slot = slot(who);
      if (!parting.get(slot)
          || runtime.nanoTime() - partUntilNanos > 0
          || runtime.nanoTime() - partFromNanos < 0
          || running.keySet().stream().anyMatch(other -> slot(other) == slot)) {
        return false;
      }
      if (parted.isEmpty()) {
        runtime.schedule(PARTED_MS, onParted);
      }
      parting.clear(slot);
      parted.set(slot);
      held.set(slot);
      return true;
    }
  }

  private void removeBusy(BitSet slots) {
    running.keySet().forEach(who -> slots.clear(slot(who)));
  }

  /** Lets effects start in these slots again. */
  public void release(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      held.andNot(slots);
    }
  }

  /** Unregisters a branch whose effect has ended or that no longer waits to start one. */
  void finished(Branch who) {
    try (ShortLock _ = lock.hold()) {
      running.remove(who);
      waiting.remove(who);
      barred.remove(who);
    }
  }

  /** Returns whether the limit allows one more effect to be abandoned. */
  boolean mayLeave() {
    return left.get() < MAX_LEFT;
  }

  /** Counts an effect that was abandoned while its body is still running. */
  void leftToItself() {
    left.incrementAndGet();
  }

  /** Records that the body of an abandoned effect has returned. */
  void leftHasEnded() {
    left.decrementAndGet();
  }

  /** Returns the number of abandoned bodies that are still running. */
  public int left() {
    return left.get();
  }

  public int running() {
    try (ShortLock _ = lock.hold()) {
      return running.size();
    }
  }

  /** Returns how long the oldest running effect has been running, or 0 if there is none. */
  public long oldestNanos() {
    try (ShortLock _ = lock.hold()) {
      return running.isEmpty() ? 0 : runtime.nanoTime() - running.values().iterator().next();
    }
  }

  /**
   * Interrupts all effects before a leadership transfer. Rule <b>Transfer</b>: no effect starts again in that term,
   * because the message that makes the successor campaign bypasses the lease and may arrive after the transfer was
   * aborted.
   */
  public void handOver(long term) {
    List<Branch> stopped;
    try (ShortLock _ = lock.hold()) {
      handedOverTerm = term;
      stopped = new ArrayList<>(running.keySet());
    }
    stopped.forEach(branch -> branch.effects().mandateLost());
  }

  /**
   * Returns the remaining lease for the term in which this node is active. It may lead a later term by now, with
   * another leader in between.
   */
  private long leaseLeftNanos() {
    return leftNanos(mandate.untilNanos(actingTerm));
  }

  private long leftNanos(long until) {
    // Instants of a monotonic clock are compared by their difference; the value for "no lease" is not an instant.
    return until == Long.MIN_VALUE ? -1 : until - runtime.nanoTime() - marginNanos;
  }

  private void watch() {
    if (timer == null && !(running.isEmpty() && waiting.isEmpty())) {
      long leftMs = running.isEmpty() || !waiting.isEmpty() ? 0 : (leaseLeftNanos() - ASK_NANOS) / NANOS_PER_MS;
      timer = runtime.schedule(Math.clamp(leftMs, RECHECK_MS, MAX_RECHECK_MS), this::check);
    }
  }

  private void check() {
    List<Branch> lost = new ArrayList<>();
    List<Branch> ready = new ArrayList<>();
    List<Question> toAsk = new ArrayList<>();
    BitSet longRunning;
    long term;
    try (ShortLock _ = lock.hold()) {
      timer = null;
      term = actingTerm;
      long leftNanos = leaseLeftNanos();
      if (leftNanos > 0) {
        ready.addAll(waiting);
        waiting.clear();
      }
      Permit.Grace grace = mandate.grace();
      List<Branch> withGrace = new ArrayList<>();
      List<Branch> withoutGrace = new ArrayList<>();
      if (leftNanos <= ASK_NANOS) {
        running.keySet().forEach(who -> (grace.slots().get(slot(who)) ? withGrace : withoutGrace).add(who));
      }
      leaseExpiry.check(leftNanos, withoutGrace, toAsk, lost);
      graceExpiry.check(leftNanos(grace.untilNanos()), withGrace, toAsk, lost);
      longRunning = longRunningSlotsIfDue();
      watch();
    }
    if (longRunning != null) {
      mandate.longRunning(longRunning);
    }
    toAsk.forEach(question -> mandate.ask(term, question::answered));
    lost.forEach(branch -> branch.effects().mandateLost());
    ready.forEach(branch -> branch.wakeUp());
  }

  /** Returns null if they were reported a moment ago. The last check, after all effects have ended, always reports. */
  private @Nullable BitSet longRunningSlotsIfDue() {
    long nowNanos = runtime.nanoTime();
    if (!running.isEmpty() && nowNanos - reportedNanos < MAX_RECHECK_MS * NANOS_PER_MS) {
      return null;
    }
    reportedNanos = nowNanos;
    long thresholdNanos = mandate.longRunningMs() * NANOS_PER_MS;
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
  private static boolean isUnanswered(Question question) {
    return question.failed || question.inTime || ++question.looks >= MAX_LOOKS;
  }
}
