package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.quarantine.GuardedRun;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replica of one open run on this node. It holds the run's applied state, whether this node is
 * active for the run, and the current {@link Incarnation} (the run's threads on this node).
 *
 * <p>Rule <b>Active</b>: "this node is active" and "this position is not recorded" must be read
 * from the same applied state. Both are therefore kept under one lock, the run's lock, which the
 * apply thread takes to publish applied entries and to change the role. Only this package can take
 * the lock, and it guards the fields marked {@link GuardedByRun}.
 */
public final class RunHost implements GuardedRun, BugReporter.Replica {
  private static final long RECENT_REPLAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ShortLock lock = ShortLock.outer();
  private final RunServices services;
  private volatile boolean isProbe;
  private volatile boolean servesQueries;

  private volatile boolean mayHaveStoredProgress = true;
  private final RunInfo info;
  private final RunProgram code;
  private final SleepScheduler sleepScheduler;
  private final Watchdog watchdog;

  private final Watchdog.Blockage blockage;
  private final Residency residency;

  /** Null if the run has no timeout. */
  private final @Nullable RunDeadline deadline;

  /**
   * Null unless the run is a child that is cancelled with its parent. Set before it has threads.
   */
  private @Nullable AncestorDeadlines ancestorDeadlines;

  /** False if no other owner or incarnation can have started an effect that the journal lacks. */
  private volatile boolean mayHaveLostEffects = true;

  /**
   * The main branch's head as of the last notification. Other branches' heads are read when their
   * threads start.
   */
  @GuardedByRun private BranchHead head;

  /** The run's revision as of the last notification. */
  @GuardedByRun private long revision;

  /**
   * The epoch under which this process owns the run, or {@link Epoch#NONE}. May lag behind {@link
   * Ownership}.
   */
  @GuardedByRun private Epoch activeEpoch;

  @GuardedByRun private @Nullable Incarnation current;

  /**
   * A discarded incarnation of this epoch that may have proposals in flight. The rebuild waits for
   * them.
   */
  @GuardedByRun private @Nullable Incarnation draining;

  /** The number of consecutive rebuilds in this epoch without a checkpoint in between. */
  @GuardedByRun private int rebuilds;

  /** The run's signal counts and cancellation status. */
  private volatile RunHead.Requests requests;

  /**
   * Whether {@link #requests} counts all signals that the threads must see. At first it may not,
   * because the batch that created the replica may contain more.
   */
  private volatile boolean signalCountCurrent;

  /** A lower bound for the sequence numbers in the inbox. */
  private final long firstSignal;

  /**
   * Counts the events, other than journal entries, that concern all threads. Written under the
   * lock.
   */
  private volatile long changeCount;

  /** Whether effects of the run had retained queue positions when this replica was created. */
  private volatile boolean retainedQueuePositions;

  /** When this replica was created, on the monotonic clock. */
  private final long createdNanos;

  /** When this replica was created or last retried, on the monotonic clock. */
  @GuardedByRun private long replayStartNanos;

  @GuardedByRun private boolean closed;

  /** The problem reported while no live node can run the type; otherwise null. */
  @GuardedByRun private @Nullable RunProblem noOwnerProblem;

  /** Whether this node does not shadow the run, because of an operator or a large value. */
  @GuardedByRun private boolean skipped;

  /** Created on first use, since most runs meet no bug. */
  @GuardedByRun private @Nullable BugReporter bugReporter;

  @GuardedByRun private boolean holdsMessages;

  /** How often a message has overtaken the run's end since its code last continued. */
  @GuardedByRun private int overtakenEnds;

  /** The last message that has made the applier discard the run's end. Written under the lock. */
  private volatile long lastOvertakingMessage;

  /** Null unless the replay of a format 6 journal has had a mismatch. Written under the lock. */
  private volatile @Nullable ValueCheckChoice valueChecks;

  public RunHost(
      RunServices services,
      RunInfo info,
      RunHead head,
      RunProgram code,
      Epoch activeEpoch,
      SleepScheduler sleepScheduler,
      Watchdog watchdog) {
    this.services = services;
    this.info = info.withoutLargeInput();
    deadline =
        info.origin().deadlineMs() == RunInfo.Origin.NO_DEADLINE
            ? null
            : new RunDeadline(this, services, this.info);
    blockage = watchdog.new Blockage(this.info);
    residency = new Residency(this, services, sleepScheduler);
    createdNanos = services.runtime().nanoTime();
    replayStartNanos = createdNanos;
    this.head = head.main();
    revision = head.revision();
    requests = head.requests();
    retainedQueuePositions = !head.parkedWaiters().isEmpty();
    firstSignal = requests.pending() == 0 ? requests.signals() + 1 : 1;
    this.code = code;
    this.activeEpoch = activeEpoch;
    this.sleepScheduler = sleepScheduler;
    this.watchdog = watchdog;
  }

  /**
   * Whether the effects at the end of the journal may already have queue positions, which they must
   * claim.
   */
  public boolean hasRetainedQueuePositions() {
    return retainedQueuePositions;
  }

  /** The time since this replica was created, which is when the run started here or was woken. */
  public long ageMs() {
    return TimeUnit.NANOSECONDS.toMillis(services.runtime().nanoTime() - createdNanos);
  }

  /** Acquires the run's lock. Closing the result releases it. */
  @Override
  public ShortLock hold() {
    return lock.hold();
  }

  /** Reports a violation unless {@code holds}. Call it only if {@link Invariants#ENABLED}. */
  public void checkInvariant(boolean holds, String invariant) {
    if (!holds) {
      services
          .runtime()
          .onInvariantViolated(
              new AssertionError(
                  info
                      + " on node "
                      + services.config().node()
                      + " violates the invariant that "
                      + invariant));
    }
  }

  void checkUnlocked() {
    checkInvariant(!lock.isHeldByCurrentThread(), "the holder of the run's lock never waits");
  }

  /** Called when a thread of the run starts to wait for an external event. */
  void onThreadIdle() {
    residency.onThreadIdle();
    sleepScheduler.scheduleSweep();
  }

  /** Called when a thread of the run starts or resumes. */
  void onThreadRunning() {
    watchdog.scheduleCheck();
  }

  @Override
  public RunInfo info() {
    return info;
  }

  /** The current incarnation, or null. */
  public @Nullable Incarnation incarnation() {
    try (ShortLock _ = lock.hold()) {
      return current;
    }
  }

  public RunProgram code() {
    return code;
  }

  /** Most of its methods require the lock. */
  public Residency residency() {
    return residency;
  }

  // The following methods run on the apply thread.

  /**
   * Starts the replica. It gets a thread unless its code is missing or {@code memory} is full.
   *
   * @param wasIdle whether the run has just been created or woken, and so has no effect in flight
   * @param replicas finds this node's replica of another run
   */
  public void start(RunMemory memory, boolean wasIdle, LongFunction<@Nullable RunHost> replicas) {
    try (ShortLock _ = lock.hold()) {
      mayHaveLostEffects = !wasIdle || !isActive();
      if (info.origin().onParentClose().isCancelledWithParent()) {
        ancestorDeadlines =
            new AncestorDeadlines(info, services, run -> enforceDeadline(replicas.apply(run)));
      }
      residency.open(memory);
      String missing = code.missingCodeMessage();
      updateNoOwnerProblem();
      if (missing != null && !code.mayBeMissing()) {
        block(RunProblem.of(RunProblem.Kind.BLOCKED_ON_VERSION, missing));
      } else {
        spawn();
      }
      if (current == null) {
        code.dropInput();
      }
      checkBugReport();
      watchDeadline();
    }
  }

  private void watchDeadline() {
    if (deadline != null) {
      deadline.watch();
    }
  }

  /**
   * Starts this replica as a <em>probe</em>, which replays the journal only so that the code's
   * calls or state can be inspected. The threads stay at the end of the journal: such a replica
   * receives no notifications and never becomes active.
   */
  public void startProbe() {
    isProbe = true;
    try (ShortLock _ = lock.hold()) {
      if (code.missingCodeMessage() == null
          && services.crashGuard().allowsVersionProbe(info.run())) {
        startIncarnation();
      }
    }
  }

  /** Starts this replica as a probe whose code stops before it compares the run's result. */
  void startForQueries() {
    servesQueries = true;
    startProbe();
  }

  public boolean servesQueries() {
    return servesQueries;
  }

  /** Whether this replica was started by {@link #startProbe}. */
  public boolean isProbe() {
    return isProbe;
  }

  /**
   * Whether all threads have reached the end of the journal: null while some are still replaying,
   * false if replay failed.
   */
  public @Nullable Boolean isReplayComplete() {
    try (ShortLock _ = lock.hold()) {
      if (current == null) {
        return false;
      }
      return current.hasReplayedAll() ? true : null;
    }
  }

  /**
   * Reports the run as blocked while no live node can run its type, and clears the report once one
   * can.
   */
  private void updateNoOwnerProblem() {
    boolean hasNoOwner =
        Holder.NOBODY.equals(services.ownership().owners().owner(info.ownerSlot()));
    if (hasNoOwner && !blockage.isBlocked() && !closed) {
      noOwnerProblem =
          RunProblem.of(
              RunProblem.Kind.BLOCKED_ON_VERSION,
              services
                  .capabilities()
                  .noCapableNodeMessage(new TypeVersion(info.type(), info.version())));
      blockage.block(noOwnerProblem, BlockCause.OTHER);
    } else if (!hasNoOwner && noOwnerProblem != null) {
      boolean isStillReported = noOwnerProblem.equals(blockage.problem());
      noOwnerProblem = null;
      if (isStillReported) {
        blockage.clear();
        if (current == null) {
          spawn();
        }
      }
    }
  }

  /**
   * Makes this replica active under {@code epoch}, so that branches at the end of their journals
   * can continue.
   */
  private void activate(Epoch epoch) {
    activeEpoch = epoch;
    residency.ownerChanged();
    rebuilds = 0;
    skipped = false;
    watchDeadline();
    checkBugReport();
    if (current != null) {
      current.wakeUp();
    } else {
      // The replica was a cold standby or was skipped, but the active node must execute the run.
      spawn();
    }
  }

  /**
   * Activates or deactivates the replica to match the current ownership of its slot. Any thread.
   *
   * @param mayDefer whether the activation of an idle run may be deferred
   * @return false if the activation was deferred, and the caller must call again
   */
  public boolean refreshOwnership(boolean mayDefer) {
    try (ShortLock _ = lock.hold()) {
      // Read under the lock, so that the last caller sees the latest epoch.
      Epoch epoch = services.ownership().epoch(info.ownerSlot());
      updateNoOwnerProblem();
      if (activeEpoch.equals(epoch)) {
        return true;
      }
      if (!activeEpoch.isNone()) {
        deactivate();
      }
      if (!epoch.isNone()) {
        if (mayDefer && current != null && current.isIdle()) {
          return false;
        }
        activate(epoch);
      }
      return true;
    }
  }

  /**
   * Makes this replica passive. Rule <b>Discard when deposed</b>: an incarnation that has been
   * active is not trusted afterwards, whatever it computed. A new one starts immediately and
   * replays the journal.
   */
  private void deactivate() {
    mayHaveLostEffects = true;
    releaseMessages();
    activeEpoch = Epoch.NONE;
    residency.ownerChanged();
    draining = null;
    if (blockage.isBlockedBy(BlockCause.SUSPENSION)) {
      // As a shadow, it waits at the bug, and follows whatever the next owner records.
      blockage.clear();
    }
    if (current == null) {
      spawn();
    } else if (current.hasBeenActive()) {
      current.discard("this node is no longer active");
      spawn();
    }
  }

  /** Called when outcomes have been applied to a branch. */
  public void onOutcomesApplied(
      BranchPath path, Author author, List<JournalEntry> entries, BranchHead newHead) {
    EngineRuntime.@Nullable EngineThread waiting;
    try (ShortLock _ = lock.hold()) {
      if (path.equals(BranchPath.MAIN)) {
        head = newHead;
      }
      Branch branch = branch(path);
      if (branch != null) {
        branch.journal().reader().advanceHead(newHead);
      } else if (current != null) {
        current.onUnknownBranchAdvanced(path, newHead);
      }
      residency.onEntryApplied(entries.getLast().timeMs());
      long first = entries.getFirst().position();
      if (current != null && current.hasAuthor(author)
          || draining != null && draining.hasAuthor(author)) {
        // The run has made progress, so reset the rebuild backoff.
        rebuilds = 0;
      }
      if (current != null && current.hasAuthor(author)) {
        current.onConfirmed(branch, first, entries.getLast().position());
        if (branch != null && branch.journalFollower().isWaitingForPermit()) {
          // The run may be put to sleep from now on.
          onThreadIdle();
          return;
        }
      } else {
        if (branch != null && branch.journal().hasBeenActive()) {
          discardAndRebuild("the journal contains a value that another thread computed");
          branch = null;
        }
        onDrainingProposalApplied(author, path, first);
        if (branch != null) {
          branch.journal().reader().publish(entries);
        }
      }
      waiting =
          branch == null || activeEpoch.isNone() && branch.journalFollower().deferWakeup()
              ? null
              : branch.journalFollower().takeParked();
    }
    wake(waiting);
  }

  /** Called when an intent has been applied. */
  public void onIntentApplied(BranchPath path, Author author, long position) {
    EngineRuntime.@Nullable EngineThread waiting;
    try (ShortLock _ = lock.hold()) {
      if (path.equals(BranchPath.MAIN)) {
        head = head.withIntent(author, position);
      }
      Branch branch = branch(path);
      if (branch != null) {
        branch
            .journal()
            .reader()
            .advanceHead(branch.journal().reader().head().withIntent(author, position));
      } else if (current != null) {
        current.onUnknownBranchIntent(path, author, position);
      }
      if (current == null || !current.hasAuthor(author)) {
        onDrainingProposalApplied(author, path, position);
      } else if (branch != null) {
        branch.onIntentApplied(position);
      }
      waiting = branch == null ? null : branch.takeParked();
    }
    wake(waiting);
  }

  private @Nullable Branch branch(BranchPath path) {
    return current == null ? null : current.branch(path);
  }

  /** Called outside the lock, because the woken thread acquires it immediately. */
  private static void wake(EngineRuntime.@Nullable EngineThread waiting) {
    if (waiting != null) {
      waiting.wake();
    }
  }

  /**
   * Called when a signal, a cancellation or another event that a thread may be waiting for has been
   * applied.
   */
  public void onRequestsChanged(RunHead.Requests changed, String message) {
    try (ShortLock _ = lock.hold()) {
      boolean cancelled = requests.cancelReason() == null && changed.cancelReason() != null;
      boolean decided = !requests.steps().equals(changed.steps());
      // Keep this order: a thread that sees the new change count without the lock must also see the
      // change.
      setRequests(changed);
      boolean isOnlyMessage = !message.isEmpty() && !cancelled && !decided;
      if (!isOnlyMessage) {
        countChange();
      }
      residency.resume();
      if (current != null) {
        if (cancelled) {
          current.onCancelRequested();
        } else if (isOnlyMessage) {
          current.onMessageArrived(message);
        } else {
          current.wakeUp();
        }
      }
    }
  }

  /** Makes the run's backoffs check the {@link ResultOffers}. Any thread. */
  public void onResultOffered() {
    try (ShortLock _ = lock.hold()) {
      countChange();
      residency.resume();
      if (current != null) {
        current.wakeUp();
      }
    }
  }

  private void setRequests(RunHead.Requests changed) {
    boolean changesSteps = !requests.steps().equals(changed.steps());
    requests = changed;
    if (changesSteps) {
      checkBugReport();
    }
  }

  private void checkBugReport() {
    if (bugReporter != null || requests.steps().hasBug()) {
      bugReporter().onChanged();
    }
  }

  @Override
  public boolean isBlockedByBug() {
    return blockage.isBlockedBy(BlockCause.SUSPENSION);
  }

  private BugReporter bugReporter() {
    if (bugReporter == null) {
      bugReporter = new BugReporter(this, services);
    }
    return bugReporter;
  }

  /** Called when an effect in flight has reported progress. */
  public void onProgressReported(BranchPath path, long atMs) {
    mayHaveStoredProgress = true;
    try (ShortLock _ = lock.hold()) {
      Branch branch = branch(path);
      if (branch != null) {
        branch.onProgressReported(atMs);
      }
    }
  }

  /** Records that the run has just been created, so this host will see all its progress reports. */
  public void markNoStoredProgress() {
    mayHaveStoredProgress = false;
  }

  /** Returns false if it is certain that the store has no progress of this run's effects. */
  public boolean mayHaveStoredProgress() {
    return mayHaveStoredProgress;
  }

  /**
   * Called when a child has ended. Wakes only its waiters, since thousands of branches may each
   * await their own child.
   */
  public void onChildEnded(String child) {
    try (ShortLock _ = lock.hold()) {
      residency.resume();
      if (current != null) {
        current.onChildEnded(child);
      }
    }
  }

  /** Called when the applier has rejected a proposal. */
  public void onProposalRejected(
      BranchPath path, Author author, long position, Applied.RejectionReason reason) {
    try (ShortLock _ = lock.hold()) {
      if (current != null && current.hasAuthor(author)) {
        current.onProposalApplied(path, position);
        if (reason == Applied.RejectionReason.MESSAGE_PENDING) {
          overtakenEnds++;
          lastOvertakingMessage = requests.signals();
          holdMessages();
        }
        discardAndRebuild("a proposal was rejected (" + reason + ")");
      } else {
        onDrainingProposalApplied(author, path, position);
      }
    }
  }

  /**
   * Called when the run has finished. A lagging shadow may continue its replay, to verify that it
   * reaches the same end. An active replica is discarded, because its threads would execute past
   * the end.
   */
  public void onRunEnded() {
    try (ShortLock _ = lock.hold()) {
      markClosed();
      if (current != null && (isActive() || current.hasBeenActive())) {
        discardIncarnation("the run is over");
      }
      discardIfEndedAndCaughtUp();
      if (current != null) {
        // The watchdog no longer sees this run, so a shadow that loops would otherwise go
        // unreported.
        current.branches().forEach(Branch::expectThreadExit);
      }
    }
  }

  /**
   * Discards the shadow of a finished run once it has replayed the journal. If the run was ended
   * externally, its threads would otherwise wait at the end of the journal forever. Requires the
   * lock.
   */
  void discardIfEndedAndCaughtUp() {
    if (closed && current != null && current.isCaughtUp()) {
      discardIncarnation("the run is over");
    }
  }

  private void markClosed() {
    releaseMessages();
    closed = true;
    draining = null;
    blockage.end();
    residency.close();
    if (deadline != null) {
      deadline.cancel();
    }
  }

  /**
   * Discards the current incarnation without a successor, and releases its memory. Requires the
   * lock.
   */
  void discardIncarnation(String why) {
    if (current != null) {
      current.discard(why);
      current = null;
    }
    residency.release();
  }

  /**
   * Called when the run has been put to sleep. Closes the replica if possible.
   *
   * @return whether the replica can be dropped. It cannot while it has a problem to report, or if
   *     its threads have continued in the meantime; their proposals will then wake the run or be
   *     refused
   */
  public boolean tryCloseForSleep() {
    try (ShortLock _ = lock.hold()) {
      if (blockage.isBlocked()
          || draining != null
          || current != null && current.hasBeenActive() && !current.allConfirmed()) {
        return false;
      }
      markClosed();
      discardIncarnation("the run sleeps");
      return true;
    }
  }

  /** Sets the run's revision after a change has been applied. */
  public void setRevision(long changed) {
    try (ShortLock _ = lock.hold()) {
      revision = changed;
      signalCountCurrent = true;
    }
  }

  /** Requires the lock. */
  public long revision() {
    return revision;
  }

  /**
   * Called when the state has been replaced by a snapshot, in which the run's head is {@code
   * newHead}.
   */
  public void onSnapshotRestored(RunHead newHead) {
    mayHaveStoredProgress = true;
    try (ShortLock _ = lock.hold()) {
      head = newHead.main();
      revision = newHead.revision();
      retainedQueuePositions = !newHead.parkedWaiters().isEmpty();
      setRequests(newHead.requests());
      countChange();
      if (current != null && current.hasBeenActive()) {
        discardAndRebuild("the state was replaced by a snapshot");
      } else if (current != null) {
        current.onSnapshotRestored();
      }
      residency.resume();
    }
  }

  /** Closes the replica of a finished or deleted run without replaying the rest of its journal. */
  public void closeAndDiscard() {
    try (ShortLock _ = lock.hold()) {
      markClosed();
      discardIncarnation("the run is over");
    }
  }

  /**
   * Closes the replica because the node is stopping.
   *
   * @param abandon whether to leave parked threads as they are, as if the process had died: their
   *     code does not unwind
   */
  public void stop(boolean abandon) {
    try (ShortLock _ = lock.hold()) {
      closed = true;
      draining = null;
      residency.close();
      if (current != null) {
        current.stop(abandon);
        current = null;
      }
    }
  }

  // The following methods are called by the incarnation, under the lock.

  /** Counts an event that a thread may be waiting for. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // written under the lock, read anywhere
  void countChange() {
    changeCount++;
  }

  /** The applied head of a branch whose thread is about to start. */
  BranchHead head(BranchPath path) {
    return path.equals(BranchPath.MAIN) ? head : services.reader().branch(info, path);
  }

  public Epoch activeEpoch() {
    return activeEpoch;
  }

  @Override
  public boolean isActive() {
    return !activeEpoch.isNone();
  }

  /** See {@link RunDeadline#awaitIfOverdue}. */
  boolean awaitIfOverdue(Branch branch, Operation operation, BooleanSupplier interrupted) {
    return deadline == null || deadline.awaitIfOverdue(branch, operation, interrupted);
  }

  /**
   * Holds back a step as {@link AncestorDeadlines} requires. Called without the lock.
   *
   * @return false if {@code interrupted} ended the wait
   */
  boolean awaitOverdueAncestors(Branch branch, Operation operation, BooleanSupplier interrupted) {
    if (ancestorDeadlines == null || !RunDeadline.isExternal(operation)) {
      return true;
    }
    boolean[] wasInterrupted = {false};
    while (!wasInterrupted[0] && cancelReason() == null && ancestorDeadlines.mustWait()) {
      // The wait is idle, so that the child can be evicted if its ancestor needs the memory.
      branch.parkUntil(
          () -> {
            wasInterrupted[0] = interrupted.getAsBoolean();
            return wasInterrupted[0] || cancelReason() != null;
          },
          services.clock().nowMs() + AncestorDeadlines.POLL_MS,
          true);
      branch.markProgress();
    }
    return !wasInterrupted[0];
  }

  private static boolean enforceDeadline(@Nullable RunHost replica) {
    if (replica == null) {
      return true;
    }
    replica.checkDeadlineNow();
    return !replica.isBlockedAndOpen();
  }

  /** See {@link RunDeadline#checkNow}. Takes the lock. */
  public void checkDeadlineNow() {
    try (ShortLock _ = lock.hold()) {
      if (deadline != null) {
        deadline.checkNow();
      }
    }
  }

  boolean mayHaveLostEffects() {
    return mayHaveLostEffects;
  }

  /** See {@link RunDeadline#warningDueMs}. */
  long cleanupWarningDueMs() {
    return deadline == null ? RunHead.NEVER : deadline.warningDueMs();
  }

  /** Whether a saga may be opened. */
  boolean allowsSaga() {
    return deadline == null || deadline.allowsSaga();
  }

  /**
   * Discards the current incarnation and builds another one, under the same epoch if this node
   * stays active.
   */
  void discardAndRebuild(String reason) {
    Incarnation discardedIncarnation = current;
    if (discardedIncarnation == null) {
      return;
    }
    mayHaveLostEffects = true;
    discardedIncarnation.discard(reason);
    current = null;
    if (closed) {
      return;
    }
    if (activeEpoch.isNone()) {
      spawn();
    } else {
      draining = discardedIncarnation;
      rebuildIfResolved();
    }
  }

  /**
   * Rule <b>Rebuild barrier</b>: within one epoch, a run is rebuilt only after every proposal of
   * its discarded incarnation has been refused or applied. Otherwise the new threads would read
   * journals to which the old outcomes are still being appended.
   */
  private void rebuildIfResolved() {
    Incarnation discardedIncarnation = draining;
    if (discardedIncarnation != null && discardedIncarnation.isResolved()) {
      services
          .runtime()
          .schedule(services.backoffMs(rebuilds++), () -> rebuild(discardedIncarnation));
    }
  }

  private void rebuild(Incarnation discardedIncarnation) {
    try (ShortLock _ = lock.hold()) {
      if (draining == discardedIncarnation) {
        if (Invariants.ENABLED) {
          checkInvariant(discardedIncarnation.isResolved(), "no discarded proposal is in flight");
        }
        draining = null;
        spawn();
      }
    }
  }

  /**
   * Called when a proposal of another incarnation than the current one has been applied, whether
   * accepted or rejected.
   */
  private void onDrainingProposalApplied(Author author, BranchPath path, long position) {
    if (draining != null && draining.hasAuthor(author)) {
      draining.onProposalApplied(path, position);
      rebuildIfResolved();
    }
  }

  /** Called when a proposal of a discarded incarnation has been refused. */
  void onDrainingProposalRefused(Incarnation discardedIncarnation) {
    if (draining == discardedIncarnation) {
      rebuildIfResolved();
    }
  }

  /**
   * Discards the incarnation and reports this replica as blocked. Other runs and other nodes are
   * not affected.
   */
  @Override
  public void block(RunProblem problem) {
    block(problem, BlockCause.OTHER);
  }

  void blockOnBug(RunProblem problem, Bug bug) {
    block(problem, BlockCause.SUSPENSION);
    if (!isProbe) {
      bugReporter().onBlocked(bug);
    }
  }

  void block(RunProblem problem, BlockCause cause) {
    mayHaveLostEffects = true;
    discardIncarnation("this replica is blocked");
    blockage.block(problem, cause);
  }

  /**
   * Whether the replica was just created or retried, and a thread is still working through its
   * journal. The time limit keeps callers from waiting for code that loops.
   */
  @Override
  public boolean isReplaying() {
    try (ShortLock _ = lock.hold()) {
      return current != null
          && services.runtime().nanoTime() - replayStartNanos < RECENT_REPLAY_NANOS
          && current.branches().stream().anyMatch(RunHost::mayYetBlock);
    }
  }

  /**
   * A branch that has found a problem may become active, or wait for a commit, before it blocks.
   */
  private static boolean mayYetBlock(Branch branch) {
    BranchBlocker blocker = branch.journal().blocker();
    return !branch.isFinished()
        && (blocker.isBlocking()
            || branch.isRunning()
                && (!branch.journal().hasBeenActive() || blocker.hasDeferredProblem()));
  }

  /** Whether the replica is blocked and its run is still open. */
  boolean isBlockedAndOpen() {
    try (ShortLock _ = lock.hold()) {
      return !closed && blockage.isBlocked();
    }
  }

  /**
   * Whether the replica is closed: the run has finished, is sleeping or was deleted, or the node
   * has stopped.
   */
  @Override
  public boolean isClosed() {
    return closed;
  }

  boolean isCurrent(Incarnation incarnation) {
    return current == incarnation;
  }

  /**
   * Builds an incarnation if the run has none, immediately or when memory is available. Requires
   * the lock.
   */
  void load() {
    if (current == null && draining == null) {
      spawn();
    }
  }

  @Override
  public void onAdmitted() {
    residency.load();
  }

  /** Leaves the run on cold standby, so that only its owner downloads values. Requires the lock. */
  void stopShadowing() {
    skipped = true;
    discardIncarnation("shadows do not download large values");
  }

  /** Whether a thread of the run is transferring a large value. */
  public boolean isTransferring() {
    try (ShortLock _ = lock.hold()) {
      return current != null && current.branches().stream().anyMatch(Branch::isTransferring);
    }
  }

  /** Builds the shadow that was withheld during recovery. */
  public void loadShadow() {
    try (ShortLock _ = lock.hold()) {
      if (!isActive()) {
        load();
      }
    }
  }

  private void spawn() {
    if (Invariants.ENABLED) {
      checkInvariant(current == null || !current.isAlive(), "a run has one incarnation at a time");
    }
    blockage.updateStuck(null);
    boolean cold =
        activeEpoch.isNone()
            && (skipped
                || info.hasInput() && ValueReference.is(info.input())
                || code.missingCodeMessage() != null
                || code.standby() == Standby.COLD);
    current = null;
    if (closed || blockage.isBlocked() || cold || !services.crashGuard().tryAdmit(this)) {
      residency.release();
    } else if (residency.reserve()) {
      startIncarnation();
    }
  }

  private void startIncarnation() {
    if (Invariants.ENABLED) {
      checkInvariant(draining == null, "a rebuild waits for the discarded proposals");
    }
    current = new Incarnation(this, services, services.incarnationCounter().incrementAndGet());
    current.start();
  }

  boolean mayHaveOtherChecks() {
    return info.has(RecordedRule.LOSSLESS_VALUES) && !info.has(RecordedRule.LENIENT_VALUE_CHECKS);
  }

  /** Whether the code's values are checked as in release 0.6.0. */
  public boolean usesFirstValueChecks() {
    ValueCheckChoice choice = valueChecks;
    return choice != null && choice.usesFirstChecks();
  }

  /**
   * Discards the calling thread and replays the run again, if a {@link ValueCheckChoice} may
   * explain a mismatch with the journal. Takes the lock.
   */
  void replayIfChecksMayDiffer(Incarnation caller, long position, boolean blocks) {
    if (!mayHaveOtherChecks()) {
      return;
    }
    try (ShortLock _ = lock.hold()) {
      caller.checkAlive();
      ValueCheckChoice choice = Objects.requireNonNullElseGet(valueChecks, ValueCheckChoice::new);
      valueChecks = choice;
      if (caller.hasBeenActive() || !choice.onMismatch(position, blocks)) {
        return;
      }
      String reason = "the journal may have been written with other value checks";
      caller.discard(reason);
      if (isProbe) {
        startIncarnation();
      } else {
        spawn();
      }
      throw new Incarnation.ThreadDiscarded(reason);
    }
  }

  // The following methods may be called from any thread.

  /** The part of {@link Branch#changeCount} that all branches share. */
  long changeCount() {
    return changeCount;
  }

  long firstSignal() {
    return firstSignal;
  }

  /** The sequence number up to which the threads may take messages. The store may have more. */
  public long lastVisibleSignal() {
    return signalCountCurrent ? requests.signals() : Long.MAX_VALUE;
  }

  /**
   * Called when a thread has found another run's end in the store. That run's last signals may be
   * there too, before this one is notified of them.
   */
  void onStoreAhead() {
    signalCountCurrent = false;
  }

  /** Whether a message goes before a timer or a child's end that became due at {@code dueMs}. */
  public boolean precedes(long message, long arrivedMs, long dueMs) {
    return arrivedMs <= dueMs || message <= lastOvertakingMessage;
  }

  /** On the owner, delays further messages until the run ends or {@link #releaseMessages}. */
  public void holdMessages() {
    try (ShortLock _ = lock.hold()) {
      if (isActive() && !closed) {
        holdsMessages = true;
        services.proposer().messageHolds().hold(info.workflowId());
      }
    }
  }

  public void releaseMessages() {
    try (ShortLock _ = lock.hold()) {
      if (holdsMessages) {
        holdsMessages = false;
        overtakenEnds = 0;
        services.proposer().messageHolds().release(info.workflowId());
      }
    }
  }

  public int overtakenEnds() {
    try (ShortLock _ = lock.hold()) {
      return overtakenEnds;
    }
  }

  /** The signal counts and cancellation status as of the last notification. */
  @Override
  public RunHead.Requests requests() {
    return requests;
  }

  /** Why the run was cancelled, or null. */
  @Nullable String cancelReason() {
    return requests.cancelReason();
  }

  /** Whether the run has timed out and continues only to compensate its sagas. */
  boolean isTimedOut() {
    return requests.timedOut();
  }

  /** The problem, if any, that blocks this replica. Requires the lock. */
  public Watchdog.Blockage blockage() {
    return blockage;
  }

  /**
   * Retries or skips a blocked replica, usually at an operator's request.
   *
   * @param retry true to rebuild it from the journal; false to stop shadowing the run until this
   *     node becomes its owner
   * @return false if the replica is not blocked, is closed, or lacks its code
   */
  @Override
  public boolean unblock(boolean retry) {
    try (ShortLock _ = lock.hold()) {
      if (!blockage.isBlocked() || closed || code.missingCodeMessage() != null) {
        return false;
      }
      blockage.clear();
      valueChecks = null;
      skipped = !retry;
      replayStartNanos = services.runtime().nanoTime();
      spawn();
      if (deadline != null) {
        deadline.onUnblocked();
      }
      return true;
    }
  }

  /** When the run times out. The pauses of its type do not count. */
  long deadlineMs() {
    return info.origin().deadlineMs() == RunInfo.Origin.NO_DEADLINE
        ? RunInfo.Origin.NO_DEADLINE
        : services.permits().pauses().deadlineMs(info, services.clock().nowMs());
  }

  /** Whether an effect would be lost or repeated if another process took over the run now. */
  public boolean hasEffectInFlight() {
    try (ShortLock _ = lock.hold()) {
      return current != null && current.hasEffectInFlight();
    }
  }

  /** Like {@link #hasEffectInFlight}, except for tasks that may be repeated. */
  public boolean hasLocalOrAtMostOnceInFlight() {
    try (ShortLock _ = lock.hold()) {
      return current != null
          && current.branches().stream()
              .anyMatch(branch -> branch.effects().isLocalOrAtMostOnceInFlight());
    }
  }

  /** Wakes the run's threads once effects that were held back may start again. */
  public void onEffectsReleased() {
    try (ShortLock _ = lock.hold()) {
      if (current != null) {
        current.wakeUp();
      }
    }
  }

  /** Whether an at-most-once effect is running here, or its outcome is still in flight. */
  public boolean hasAtMostOnceInFlight() {
    try (ShortLock _ = lock.hold()) {
      return current != null && current.hasAtMostOnceInFlight();
    }
  }
}
