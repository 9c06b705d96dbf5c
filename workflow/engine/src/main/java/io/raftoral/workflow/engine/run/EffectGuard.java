package io.raftoral.workflow.engine.run;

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
 * Lets effects run only while no other node can: under the process's {@link Mandate}, which is the owner's permit or, where there are
 * no owners, the leader's lease; and by the rule <b>Transfer</b>. Counts those that run,
 * and those that go on running after their workflows have stopped waiting for them.
 *
 * <p>The lease bounds in time what the journal's rules cannot bound: two nodes running effects beside each other. An
 * effect starts only while enough of the lease is left, and those in flight are interrupted when it ends. One timer
 * serves all of them.
 *
 * <p><b>Look again.</b> A process that stood still finds its lease over, though mostly nobody has taken over meanwhile. So before
 * effects are interrupted the others are asked ({@link Mandate#ask}). A node that was not paused asks so early that its effects
 * are interrupted before the lease ends; after a pause they may run beside another node's while it asks.
 *
 * <p><b>Grace period.</b> The guard reports the slots with long-running effects. Where the {@linkplain Mandate#grace mandate} grants a
 * grace period, a lapsed lease only keeps new effects from starting; running ones are interrupted when the grace period ends.
 *
 * <p>Locks: may be called with a run's lock held; calls out to runs without its own.
 */
final class EffectGuard {
  /** How soon a lease that is missing or about to end is looked at again, in milliseconds. */
  static final long RECHECK_MS = 5;

  /** For how long slots are gathered that can go, before they do so together. */
  private static final long PARTED_MS = 2;

  /** How late at most any other is looked at again while effects run: it may be withdrawn before its end. */
  static final long MAX_RECHECK_MS = 50;

  /** How long before the end of the lease others are asked. */
  private static final long ASK_NANOS = 30_000_000;

  /**
   * After a pause, how often an answer is looked for, every {@link #RECHECK_MS}, before it counts as missing. The process may be
   * paused again meanwhile, so it is not a time. On a busy machine an answer takes long; if another node was elected, that one
   * mostly says so first.
   */
  static final int MAX_LOOKS = 20;

  /** So many bodies of effects may be left to themselves; beyond that, workflows wait for those that do not listen. */
  static final int MAX_LEFT = 100;

  private static final long NANOS_PER_MS = 1_000_000;
  private static final long NO_TERM = 0;

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Mandate mandate;
  private final long marginNanos;

  /** Who is running an effect since when, in the order of starting. */
  private final Map<Branch, Long> running = new LinkedHashMap<>();

  /** Who wants to, in the order of asking. */
  private final Set<Branch> waiting = new LinkedHashSet<>();
  private long handedOverTerm = NO_TERM;

  /** Who wants to, in a term whose leadership was handed over. */
  private final Set<Branch> barred = new LinkedHashSet<>();

  /** Slots of workflow ids in whose runs no effect begins: they are about to go to another process. */
  private final BitSet held = new BitSet();

  /** Slots that are to go to another process once no effect runs in them. */
  private BitSet parting = new BitSet();

  private long partUntilNanos;

  private long partFromNanos;

  /** Those of them for which that has come; they are held. */
  private BitSet parted = new BitSet();

  private Runnable onParted = () -> {};

  private boolean stopped;

  /** Whether this node is about to close: what may run only once is left to the next leader. */
  private volatile boolean draining;
  private volatile boolean drainingAll;

  /** Of the last activation in which an effect was to start. */
  private long actingTerm = NO_TERM;

  private EngineRuntime.@Nullable Cancellable timer;

  private final Expiry leaseExpiry = new Expiry();
  private final Expiry graceExpiry = new Expiry();

  /** When the slots with long-running effects were last reported. */
  private long reportedNanos;

  /** Watches one deadline, the lease's or the grace period's, for the effects that depend on it. */
  private static final class Expiry {
    /** Asked since the deadline was last seen to be far enough away. */
    private @Nullable Question question;

    /** Adds a question to {@code toAsk} if the deadline is near, and the {@code effects} to {@code lost} if it has passed for good. */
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

  /** Whether this node may still act. */
  private static final class Question {
    /** Whether it was asked before the lease was over: then the answer has to come before that, too. */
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
   * How many bodies run here for which no workflow waits: their time was over, they were cancelled, or the node leads no more,
   * and they did not listen.
   */
  private final AtomicInteger left = new AtomicInteger();

  EffectGuard(EngineRuntime runtime, Mandate mandate, long marginMs) {
    this.runtime = runtime;
    this.mandate = mandate;
    marginNanos = marginMs * NANOS_PER_MS;
    partFromNanos = runtime.nanoTime();
    reportedNanos = partFromNanos;
  }

  /**
   * Lets an effect start, or has the thread woken when it is worth asking again; in a term whose leadership was handed
   * over, never.
   *
   * @param term of the activation on whose behalf it would run
   */
  boolean tryStart(Branch who, long term) {
    try (ShortLock _ = lock.hold()) {
      if (stopped) {
        return false;
      }
      // An epoch may have the same number.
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
        // Asked after the permit was looked at: with a change of the table a permit may count that did not before, while this run has
        // yet to hear that it is another process's.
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

  /** Workflows may have owners from now on: what keeps effects from beginning in a term of a leader does not hold for these. */
  void ownershipChanged() {
    List<Branch> again;
    try (ShortLock _ = lock.hold()) {
      again = List.copyOf(barred);
      barred.clear();
    }
    again.forEach(branch -> branch.wakeUp());
  }

  /** Interrupts all effects, and lets none begin any more. */
  void stop() {
    List<Branch> interrupted;
    try (ShortLock _ = lock.hold()) {
      stopped = true;
      interrupted = new ArrayList<>(running.keySet());
    }
    interrupted.forEach(branch -> branch.effects().mandateLost());
  }

  /**
   * From now on no effect begins here that may run only once: it might not end before the node does.
   *
   * @param all whether no other one does either, as other processes go on with the workflows
   */
  void drain(boolean all) {
    draining = true;
    if (all) {
      drainingAll = true;
    }
  }

  /** Whether only those effects begin any more whose intents are recorded. */
  boolean drainsAll() {
    return drainingAll;
  }

  /** Whether an effect may begin that runs only once. */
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
   * From now on no effect begins in the runs of some slots.
   *
   * @return which of the {@code wanted} ones: none in which an effect runs
   */
  BitSet hold(BitSet wanted) {
    try (ShortLock _ = lock.hold()) {
      BitSet free = (BitSet) wanted.clone();
      removeBusy(free);
      free.andNot(held);
      held.or(free);
      return free;
    }
  }

  /** These slots, and no others, are to go to another process as soon as no effect runs in them, if that comes in time. */
  void part(BitSet slots, long untilNanos) {
    try (ShortLock _ = lock.hold()) {
      parting = (BitSet) slots.clone();
      partUntilNanos = untilNanos;
    }
  }

  /** None of them goes before that moment. */
  void partFrom(long nanos) {
    try (ShortLock _ = lock.hold()) {
      partFromNanos = nanos;
    }
  }

  /** These slots, too, are to go. */
  void partAlso(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      parting.or(slots);
    }
  }

  /** The slots that are to go, and whose effects have yet to end. */
  BitSet parting() {
    try (ShortLock _ = lock.hold()) {
      return (BitSet) parting.clone();
    }
  }

  /** {@code action} is told, soon afterwards, that slots can go. */
  void onParted(Runnable action) {
    try (ShortLock _ = lock.hold()) {
      onParted = action;
    }
  }

  /** The slots that can go, and are held since. */
  BitSet parted() {
    try (ShortLock _ = lock.hold()) {
      BitSet all = parted;
      parted = new BitSet();
      return all;
    }
  }

  /**
   * Whether a branch that wants to begin an effect has to wait, since its run can now go to another process: nothing of that branch is
   * under way.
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

  /** From now on effects may begin in the runs of these slots again. */
  void release(BitSet slots) {
    try (ShortLock _ = lock.hold()) {
      held.andNot(slots);
    }
  }

  /** An effect has ended, or its thread no longer waits to run one. */
  void finished(Branch who) {
    try (ShortLock _ = lock.hold()) {
      running.remove(who);
      waiting.remove(who);
      barred.remove(who);
    }
  }

  /** Whether a workflow may go on without one more effect. */
  boolean mayLeave() {
    return left.get() < MAX_LEFT;
  }

  /** A workflow goes on without an effect whose body still runs. */
  void leftToItself() {
    left.incrementAndGet();
  }

  /** The body of an effect has ended for which no workflow waits. */
  void leftHasEnded() {
    left.decrementAndGet();
  }

  /** How many bodies run here for which no workflow waits. */
  int left() {
    return left.get();
  }

  /** How many effects run. */
  int running() {
    try (ShortLock _ = lock.hold()) {
      return running.size();
    }
  }

  /** For how long the oldest of them runs; 0 if there is none. */
  long oldestNanos() {
    try (ShortLock _ = lock.hold()) {
      return running.isEmpty() ? 0 : runtime.nanoTime() - running.values().iterator().next();
    }
  }

  /**
   * Rule <b>Transfer</b>: effects stop before leadership is handed over, and none ever starts again in that term,
   * since the message that makes the successor campaign may arrive after the transfer was given up, and bypasses the
   * lease.
   */
  void handOver(long term) {
    List<Branch> stopped;
    try (ShortLock _ = lock.hold()) {
      handedOverTerm = term;
      stopped = new ArrayList<>(running.keySet());
    }
    stopped.forEach(branch -> branch.effects().mandateLost());
  }

  /** Of the term in which this node is active: it may lead another one by now, after another node has led. */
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

  /** Whether no answer to the question can be waited for any longer. */
  private static boolean isUnanswered(Question question) {
    return question.failed || question.inTime || ++question.looks >= MAX_LOOKS;
  }
}
