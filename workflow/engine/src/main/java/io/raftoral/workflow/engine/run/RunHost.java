package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replica of one open run on this node: what was applied of its journal, whether this node is active, and the
 * thread that lives by both.
 *
 * <p>Rule <b>Active</b>: "this node is active" and "the journal lacks this position" are read from one applied state.
 * Both are kept here under one lock, the run's; the apply thread takes it to publish what it has applied, and to flip
 * the role. It guards everything in this class, and what the incarnation and its journals say is guarded.
 */
final class RunHost {
  private final ShortLock lock = ShortLock.first();
  private final RunServices services;
  private final RunInfo info;
  private final RunCode code;
  private final SleepingRuns sleeping;
  private final Watchdog watchdog;

  private final Watchdog.Blockage blockage;
  private final Residency residency;

  /** Null if the run has none. */
  private final @Nullable RunDeadline deadline;

  /** Where the main branch stands, as far as this object was told. Others are looked up when their threads begin. */
  private BranchHead head;

  /** How often something was applied to the run, as far as this object was told. */
  private long revision;

  /** On whose behalf this process acts for the run, or {@link Ownership#PASSIVE}; it may hear of it later than others. */
  private long activeEpoch;

  private @Nullable Incarnation current;

  /** A dead incarnation of this term, some proposals of which may not be resolved. The next one waits for that. */
  private @Nullable Incarnation leaving;

  /** How often in a row the run was rebuilt in one term without a checkpoint in between. */
  private int rebuilds;

  /** What the run was asked for. */
  private volatile RunHead.Asks asks;

  /** Whether {@link #asks} has all signals that the run's threads have to see: the batch that began the replica may bring more. */
  private volatile boolean knowsSignals;

  /** No signal with a smaller number is in the inbox. */
  private volatile long firstSignal;

  /** How often something happened that a thread may wait for, beside its journal. Changed under the lock. */
  private volatile long changes;

  /** Whether effects of the run had kept turns in queues when this replica began. */
  private volatile boolean keptTurns;

  /** When this replica began. */
  private final long beganNanos;

  private boolean over;

  /** Reported while no node is up that can run the type; null otherwise. */
  private @Nullable RunProblem unowned;

  /** An operator does not want this node to follow the run. */
  private boolean skipped;

  RunHost(RunServices services, RunInfo info, RunHead head, RunCode code, long activeEpoch, SleepingRuns sleeping,
      Watchdog watchdog) {
    this.services = services;
    this.info = info.withoutLargeInput();
    deadline = info.origin().deadlineMs() == RunInfo.Origin.NO_DEADLINE ? null : new RunDeadline(this, services, this.info);
    blockage = watchdog.new Blockage(this.info);
    residency = new Residency(this, services, sleeping);
    beganNanos = services.runtime().nanoTime();
    this.head = head.main();
    revision = head.revision();
    asks = head.asks();
    keptTurns = !head.turns().isEmpty();
    firstSignal = asks.pending() == 0 ? asks.signals() + 1 : 1;
    this.code = code;
    this.activeEpoch = activeEpoch;
    this.sleeping = sleeping;
    this.watchdog = watchdog;
  }

  /** Whether the effects at the end of its journal may have turns in queues already, which they have to claim. */
  boolean hasKeptTurns() {
    return keptTurns;
  }

  /** For how long this replica has been there: since its run began here, or was woken. */
  long ageMs() {
    return TimeUnit.NANOSECONDS.toMillis(services.runtime().nanoTime() - beganNanos);
  }

  /** Takes the run's lock until that is closed. */
  ShortLock hold() {
    return lock.hold();
  }

  /** A thread of the run begins to wait for something to come. */
  void waits() {
    sleeping.waits();
  }

  /** A thread of the run begins to run, or goes on. */
  void runs() {
    watchdog.runs();
  }

  RunInfo info() {
    return info;
  }

  /** The present incarnation, null if there is none. */
  @Nullable Incarnation incarnation() {
    try (ShortLock _ = lock.hold()) {
      return current;
    }
  }

  RunCode code() {
    return code;
  }

  /** Needs the lock. */
  Residency residency() {
    return residency;
  }

  // -------------------------------------------------------------------------- told by the apply thread

  /** Begins: from now on the run has a thread here, unless its code is missing or {@code memory} is full. */
  void begin(RunMemory memory) {
    try (ShortLock _ = lock.hold()) {
      residency.open(memory);
      String missing = code.missing();
      lookForOwner();
      if (missing != null && !code.mayBeMissing()) {
        block(RunProblem.of(RunProblem.Kind.BLOCKED_ON_VERSION, missing));
      } else {
        spawn();
      }
      if (current == null) {
        code.dropInput();
      }
      watchDeadline();
    }
  }

  private void watchDeadline() {
    if (deadline != null) {
      deadline.watch();
    }
  }

  /**
   * Lets the code go through the journal and stay at its end, for somebody who asks what it does on the way. Such a replica is told
   * nothing, and never acts.
   */
  void rehearse() {
    try (ShortLock _ = lock.hold()) {
      if (code.missing() == null && services.crashGuard().admitsRehearsal(info.run())) {
        current = new Incarnation(this, services, services.incarnations().incrementAndGet());
        current.start();
      }
    }
  }

  /** Whether all threads have come to the end of what was recorded: null if some are on their way, false if they cannot. */
  @Nullable Boolean isThroughJournal() {
    try (ShortLock _ = lock.hold()) {
      if (current == null) {
        return false;
      }
      return current.branches().stream().allMatch(branch -> branch.isFinished() || !branch.busy()) ? true : null;
    }
  }

  /** Reports a run whose type no node can run that is up, until one is. */
  private void lookForOwner() {
    boolean nobody = Holder.NOBODY.equals(services.ownership().owners().holder(info.ownerSlot()));
    if (nobody && !blockage.isBlocked() && !over) {
      unowned =
          RunProblem.of(
              RunProblem.Kind.BLOCKED_ON_VERSION, services.capabilities().nobodyFor(new TypeVersion(info.type(), info.version())));
      blockage.block(unowned);
    } else if (!nobody && unowned != null) {
      boolean still = unowned.equals(blockage.problem());
      unowned = null;
      if (still) {
        blockage.clear();
        if (current == null) {
          spawn();
        }
      }
    }
  }

  /** This process acts for the run on behalf of {@code epoch}: branches that stand where their journals end may go on. */
  private void activate(long epoch) {
    activeEpoch = epoch;
    residency.ownerChanged();
    rebuilds = 0;
    skipped = false;
    watchDeadline();
    if (current != null) {
      current.wakeUp();
    } else {
      // It stood by cold, or was skipped: a run has to go on where this node is active.
      spawn();
    }
  }

  /**
   * Looks on whose behalf this process acts for the run, if it does. Any thread.
   *
   * @param later whether a run that only waits may hear of it later
   * @return false if it has to hear of it later
   */
  boolean acts(boolean later) {
    try (ShortLock _ = lock.hold()) {
      // Under the lock: whoever comes last has read the newest.
      long epoch = services.ownership().epoch(info.ownerSlot());
      lookForOwner();
      if (activeEpoch == epoch) {
        return true;
      }
      if (activeEpoch != Ownership.PASSIVE) {
        deactivate();
      }
      if (epoch != Ownership.PASSIVE) {
        if (later && current != null && current.isIdle()) {
          return false;
        }
        activate(epoch);
      }
      return true;
    }
  }

  /**
   * Rule <b>Discard when deposed</b>: a thread that has done anything in an activation is not trusted after it,
   * whatever it computed. A fresh one starts at once and goes through the journal.
   */
  private void deactivate() {
    activeEpoch = Ownership.PASSIVE;
    residency.ownerChanged();
    leaving = null;
    if (current == null) {
      spawn();
    } else if (current.hasActed()) {
      current.die("this node is no longer active");
      spawn();
    }
  }

  /** Outcomes were applied. */
  void advanced(BranchPath path, Author by, List<JournalEntry> entries, BranchHead newHead) {
    EngineRuntime.@Nullable EngineThread waiting;
    try (ShortLock _ = lock.hold()) {
      if (path.equals(BranchPath.MAIN)) {
        head = newHead;
      }
      Branch branch = branch(path);
      if (branch != null) {
        branch.journal().head(newHead);
      } else if (current != null) {
        current.advancedUnseen(path, newHead);
      }
      long first = entries.getFirst().position();
      if (current != null && current.isBy(by) || leaving != null && leaving.isBy(by)) {
        // The next rebuild need not wait for long.
        rebuilds = 0;
      }
      if (current != null && current.isBy(by)) {
        current.confirmed(branch, first, entries.getLast().position());
        if (branch != null && branch.waitsForPlace()) {
          // From now on it may be laid to sleep.
          waits();
          return;
        }
      } else {
        if (branch != null && branch.journal().hasActed()) {
          discardAndRebuild("the journal holds what another thread has computed");
          branch = null;
        }
        leavingApplied(by, path, first);
        if (branch != null) {
          branch.journal().publish(entries);
        }
      }
      waiting = branch == null || activeEpoch == Ownership.PASSIVE && branch.lags() ? null : branch.takeParked();
    }
    wake(waiting);
  }

  /** An intent was applied. */
  void intentHeld(BranchPath path, Author by, long position) {
    EngineRuntime.@Nullable EngineThread waiting;
    try (ShortLock _ = lock.hold()) {
      if (path.equals(BranchPath.MAIN)) {
        head = head.withIntent(by, position);
      }
      Branch branch = branch(path);
      if (branch != null) {
        branch.journal().head(branch.journal().head().withIntent(by, position));
      } else if (current != null) {
        current.intentHeldUnseen(path, by, position);
      }
      if (current == null || !current.isBy(by)) {
        leavingApplied(by, path, position);
      } else if (branch != null) {
        branch.intentHeld(position);
      }
      waiting = branch == null ? null : branch.takeParked();
    }
    wake(waiting);
  }

  private @Nullable Branch branch(BranchPath path) {
    return current == null ? null : current.branch(path);
  }

  /** Without the lock, which the thread takes first thing when it runs. */
  private static void wake(EngineRuntime.@Nullable EngineThread waiting) {
    if (waiting != null) {
      waiting.wake();
    }
  }

  /** Something was applied to the run that a thread may wait for. */
  void changed(RunHead.Asks changed) {
    try (ShortLock _ = lock.hold()) {
      boolean cancelled = asks.cancelReason() == null && changed.cancelReason() != null;
      // In this order: a thread that has seen the change without the lock must find what it was.
      asked(changed);
      somethingChanged();
      residency.resume();
      if (current != null) {
        if (cancelled) {
          current.cancelRequested();
        } else {
          current.wakeUp();
        }
      }
    }
  }

  private void asked(RunHead.Asks changed) {
    asks = changed;
  }

  /** An effect in flight has reported progress. */
  void reported(BranchPath path, long atMs) {
    try (ShortLock _ = lock.hold()) {
      Branch branch = branch(path);
      if (branch != null) {
        branch.reported(atMs);
      }
    }
  }

  /** A child has ended. Of thousands of branches, each may wait for another one. */
  void childOver(String child) {
    try (ShortLock _ = lock.hold()) {
      somethingChanged();
      residency.resume();
      if (current != null) {
        current.childOver(child);
      }
    }
  }

  /** A proposal was applied and rejected. */
  void rejected(BranchPath path, Author by, long position, String reason) {
    try (ShortLock _ = lock.hold()) {
      if (current != null && current.isBy(by)) {
        current.applied(path, position);
        discardAndRebuild("a proposal was rejected (" + reason + ")");
      } else {
        leavingApplied(by, path, position);
      }
    }
  }

  /**
   * The run is over. A shadow that is behind may still go through the journal, to see whether it gets there too; where this process
   * acts for the run, its thread would go on beyond the end.
   */
  void ended() {
    try (ShortLock _ = lock.hold()) {
      end();
      if (current != null && (isActive() || current.hasActed())) {
        dismiss("the run is over");
      }
      dismissIfThrough();
      if (current != null) {
        // The watchdog no longer sees this run, so a shadow that loops would otherwise go unreported.
        current.branches().forEach(Branch::expectEnd);
      }
    }
  }

  /**
   * Lets the shadow of a run go that is over, if it has gone through the journal. Where the end came from outside, its threads would wait
   * there for ever. Needs the lock.
   */
  void dismissIfThrough() {
    if (over && current != null && current.isThrough()) {
      dismiss("the run is over");
    }
  }

  private void end() {
    over = true;
    leaving = null;
    blockage.end();
    residency.close();
    if (deadline != null) {
      deadline.cancel();
    }
  }

  /** Ends the present incarnation without a successor, and frees its memory. Needs the lock. */
  void dismiss(String why) {
    if (current != null) {
      current.die(why);
      current = null;
    }
    residency.release();
  }

  /**
   * The run sleeps from now on.
   *
   * @return whether this replica can be forgotten. It cannot while it has something to report, or its thread has gone
   *     on in the meantime: then the thread's proposals are about to wake the run, or will be refused
   */
  boolean rested() {
    try (ShortLock _ = lock.hold()) {
      if (blockage.isBlocked() || leaving != null || current != null && current.hasActed() && !current.allConfirmed()) {
        return false;
      }
      end();
      dismiss("the run sleeps");
      return true;
    }
  }

  /** What was last applied to the run has made this its revision. */
  void revision(long changed) {
    try (ShortLock _ = lock.hold()) {
      revision = changed;
      knowsSignals = true;
    }
  }

  /** Needs the lock. */
  long revision() {
    return revision;
  }

  /** The state was replaced by a snapshot, in which the run stands at {@code newHead}. */
  void restored(RunHead newHead) {
    try (ShortLock _ = lock.hold()) {
      head = newHead.main();
      revision = newHead.revision();
      keptTurns = !newHead.turns().isEmpty();
      asked(newHead.asks());
      somethingChanged();
      if (current != null && current.hasActed()) {
        discardAndRebuild("the state was replaced by a snapshot");
      } else if (current != null) {
        current.restored();
      }
      residency.resume();
    }
  }

  /** The run is over or gone, and its journal is not to be gone through. */
  void removed() {
    try (ShortLock _ = lock.hold()) {
      end();
      dismiss("the run is over");
    }
  }

  /**
   * The node goes down.
   *
   * @param abandon leaves parked threads where they are, as if the process had died: their code does not unwind
   */
  void stop(boolean abandon) {
    try (ShortLock _ = lock.hold()) {
      over = true;
      leaving = null;
      residency.close();
      if (current != null) {
        current.stop(abandon);
        current = null;
      }
    }
  }

  // ---------------------------------------------------------------------- told by the incarnation, under the lock

  /** Something happened that a thread may wait for. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // written under the lock, read anywhere
  void somethingChanged() {
    changes++;
  }

  /** Where a branch stands whose thread is about to begin. */
  BranchHead head(BranchPath path) {
    return path.equals(BranchPath.MAIN) ? head : services.reader().branch(info, path);
  }

  long activeEpoch() {
    return activeEpoch;
  }

  boolean isActive() {
    return activeEpoch != Ownership.PASSIVE;
  }

  /** Whether a saga may be opened. */
  boolean allowsSaga() {
    return deadline == null || deadline.allowsSaga();
  }

  /** Ends the present incarnation and has another one built, in the same term if this node stays active. */
  void discardAndRebuild(String reason) {
    Incarnation dead = current;
    if (dead == null) {
      return;
    }
    dead.die(reason);
    current = null;
    if (over) {
      return;
    }
    if (activeEpoch == Ownership.PASSIVE) {
      spawn();
    } else {
      leaving = dead;
      rebuildIfResolved();
    }
  }

  /**
   * Rule <b>Rebuild barrier</b>: in the same term, a run is rebuilt only when every proposal of its dead incarnation was refused
   * or applied. Otherwise the new threads would read journals into which the old one's outcomes still arrive.
   */
  private void rebuildIfResolved() {
    Incarnation dead = leaving;
    if (dead != null && dead.resolved()) {
      services.runtime().schedule(services.backoffMs(rebuilds++), () -> rebuild(dead));
    }
  }

  private void rebuild(Incarnation dead) {
    try (ShortLock _ = lock.hold()) {
      if (leaving == dead) {
        leaving = null;
        spawn();
      }
    }
  }

  /** A proposal was applied, accepted or not, that is not the present incarnation's. */
  private void leavingApplied(Author by, BranchPath path, long position) {
    if (leaving != null && leaving.isBy(by)) {
      leaving.applied(path, position);
      rebuildIfResolved();
    }
  }

  /** A proposal of a dead incarnation was refused. */
  void refused(Incarnation dead) {
    if (leaving == dead) {
      rebuildIfResolved();
    }
  }

  /** The replica cannot go on here. Nothing else is affected. */
  void block(RunProblem what) {
    dismiss("this replica is blocked");
    blockage.block(what);
  }

  /** Whether the replica is blocked, and needed. */
  boolean isWaitingForKey() {
    try (ShortLock _ = lock.hold()) {
      return !over && blockage.isBlocked();
    }
  }

  /** Whether nothing is to be done here any more. */
  boolean isOver() {
    return over;
  }

  boolean isCurrent(Incarnation incarnation) {
    return current == incarnation;
  }

  /** Builds an incarnation if the run has none, now or when there is memory for it. Needs the lock. */
  void load() {
    if (current == null && leaving == null) {
      spawn();
    }
  }

  /** Builds the shadow that was withheld during recovery. */
  void loadShadow() {
    try (ShortLock _ = lock.hold()) {
      if (!isActive()) {
        load();
      }
    }
  }

  private void spawn() {
    blockage.stuck(null);
    boolean cold = activeEpoch == Ownership.PASSIVE && (skipped || code.missing() != null || code.standby() == Standby.COLD);
    current = null;
    if (over || blockage.isBlocked() || cold || !services.crashGuard().admits(this)) {
      residency.release();
    } else if (residency.reserve()) {
      current = new Incarnation(this, services, services.incarnations().incrementAndGet());
      current.start();
    }
  }

  // ------------------------------------------------------------------------------------------- any thread

  /** Changes whenever something happens that a thread may wait for, beside its journal. */
  long changes() {
    return changes;
  }

  /**
   * The first signal in the run's inbox that {@code wanted} takes, null if there is none. Code with handlers asks at every side effect
   * and every wait, so only numbers are read that were sent and not yet seen to be gone: mostly none.
   */
  @Nullable InboxEntry signal(Predicate<InboxEntry> wanted) {
    if (!knowsSignals) {
      return storedSignal(wanted);
    }
    long last = asks.signals();
    long[] first = {last + 1};
    InboxEntry found =
        services
            .reader()
            .signal(
                info,
                firstSignal,
                last,
                entry -> {
                  first[0] = Math.min(first[0], entry.sequence());
                  return wanted.test(entry);
                });
    firstSignal = first[0];
    return found;
  }

  /** The same of all that the store has, which is ahead of what this object was told. */
  @Nullable InboxEntry storedSignal(Predicate<InboxEntry> wanted) {
    return services.reader().signal(info, firstSignal, Long.MAX_VALUE, wanted);
  }

  /** Why the run is to end, null if it is not. */
  @Nullable String cancelReason() {
    return asks.cancelReason();
  }

  /** Whether the run's time is over, and it goes on to undo what it has done. */
  boolean isTimedOut() {
    return asks.timedOut();
  }

  /** What keeps this replica from going on, if anything does. Needs the lock. */
  Watchdog.Blockage blockage() {
    return blockage;
  }

  /**
   * An operator's decision about a replica that cannot go on.
   *
   * @param again whether it is built again from the journal; otherwise this node does not follow the run any more, until
   *     it is active
   * @return whether there was a problem to decide about
   */
  boolean decide(boolean again) {
    try (ShortLock _ = lock.hold()) {
      if (!blockage.isBlocked() || over || code.missing() != null) {
        return false;
      }
      blockage.clear();
      skipped = !again;
      spawn();
      return true;
    }
  }

  /** Whether an effect would be lost or repeated if another process acted for the run from now on. */
  boolean hasEffectUnderWay() {
    try (ShortLock _ = lock.hold()) {
      return current != null && current.hasEffectUnderWay();
    }
  }

  /** Effects of the run were held back, and may begin again. */
  void released() {
    try (ShortLock _ = lock.hold()) {
      if (current != null) {
        current.wakeUp();
      }
    }
  }

  /** Whether an effect that runs at most once is under way here, its outcome included. */
  boolean owesOutcome() {
    try (ShortLock _ = lock.hold()) {
      return current != null && current.owesOutcome();
    }
  }
}
