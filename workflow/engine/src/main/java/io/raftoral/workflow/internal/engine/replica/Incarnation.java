package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads of a run's branches on this node, from their creation until they are discarded
 * together.
 *
 * <p>An incarnation starts passive: its branches read outcomes from their journals. When the first
 * branch becomes active, the incarnation gets an {@code Author}, which consists of the epoch and
 * its number. It never becomes passive again: it finishes the run, or is discarded and replaced by
 * another incarnation.
 */
public final class Incarnation {
  private static final Logger LOG = QueuedLog.of(Incarnation.class);

  /** How often a replica that lacks an encryption key checks for it. */
  private static final long KEY_CHECK_MS = 5_000;

  private static final int MAX_WARNING_CHARS = 1_000;

  private final RunHost host;
  private final RunServices services;
  private final long number;
  private final RunProgram.Execution execution;
  private final ReplayGuard guard;
  private final HandlerGate handlerGate = new HandlerGate(this);

  /**
   * Unwinds a thread whose incarnation was discarded. It is an {@link Error}, so that ordinary
   * catch blocks let it pass. Swallowing it has no effect: every later operation throws it again,
   * and the code's result is ignored.
   */
  public static final class ThreadDiscarded extends Error {
    private static final long serialVersionUID = 1L;

    public ThreadDiscarded(String reason) {
      super("this replica of the workflow was discarded: " + reason, null, false, false);
    }
  }

  @GuardedByRun private int openSagas;

  /** The number of effects in flight. They share one fencing token. */
  @GuardedByRun private int runningEffects;

  @GuardedByRun private long fencingToken;
  @GuardedByRun private @Nullable OutcomeOrder order;

  /** Null until the incarnation is started. */
  @GuardedByRun private @Nullable Branch main;

  /**
   * All branches, including the main one. Null until the first fork, since most runs never fork.
   */
  @GuardedByRun private @Nullable TreeMap<BranchPath, Branch> forked;

  @GuardedByRun private @Nullable Author author;

  /** Created on first use, under the lock. Shadows need none. */
  private volatile @Nullable InboxIndex inbox;

  /**
   * The branches that wait for a child, by the child's workflow ID. Some may have stopped waiting.
   */
  @GuardedByRun private Map<String, Set<Branch>> waitingForChild = Map.of();

  /**
   * The branches that are about to be forked. Each function updates a head that was read from the
   * store with what has been applied since the branch was registered here.
   */
  @GuardedByRun private Map<BranchPath, UnaryOperator<BranchHead>> pendingForks = Map.of();

  /** The number of positions replayed or produced, summed over all branches. */
  private final AtomicLong positionCount = new AtomicLong();

  /** The part of {@link #positionCount} that items of a bounded {@code all} have used. */
  private final AtomicLong itemPositionCount = new AtomicLong();

  /** The part of {@link #positionCount} that the journal limit ignores. */
  private final AtomicLong exemptPositionCount = new AtomicLong();

  /** The stored size of the entries that {@link #positionCount} counts. */
  private final AtomicLong journalBytes = new AtomicLong();

  /** Growth of its estimated size that the memory budget has not been charged yet. */
  private final AtomicLong unchargedBytes = new AtomicLong();

  @GuardedByRun private boolean hasCallStack;

  /**
   * Why this incarnation was discarded, or null. Written under the lock; also read without it, to
   * stop early.
   */
  private volatile @Nullable String discardReason;

  /** Whether the code has run to its end. */
  private volatile boolean mainEnded;

  /** Whether the entry method has returned a result. Handlers may still be open. */
  private volatile boolean mainReturned;

  /**
   * Whether the main code has received the run's cancellation, or compensated past its deadline.
   */
  private volatile boolean cutShort;

  /** The sequence number of the last message that preceded this incarnation, or its activation. */
  private volatile long waitingMessages;

  private final UpdateHold updateHold;
  private final WorkLedger ledger;
  private final Suspension suspension;

  Incarnation(RunHost host, RunServices services, long number) {
    this.host = host;
    this.services = services;
    this.number = number;
    guard = new ReplayGuard(this, host.info(), services);
    ledger = new WorkLedger(new LedgerJournal(), services.reader(), host.info());
    suspension = new Suspension(host);
    updateHold = new UpdateHold(host, host.info().cooperative());
    waitingMessages = host.requests().signals();
    execution = host.code().newExecution(this, host);
  }

  // The following methods may be called from any thread.

  /** The context that workflow code sees, shared by all branches. */
  WorkflowContext context() {
    return execution.context();
  }

  void beforeOperation() {
    execution.beforeOperation();
  }

  public HandlerGate handlerGate() {
    return handlerGate;
  }

  public Suspension suspension() {
    return suspension;
  }

  public UpdateHold updateHold() {
    return updateHold;
  }

  public ReplayGuard guard() {
    return guard;
  }

  /**
   * Stores a warning with the next entry of the caller's journal. The message must contain no
   * payload values.
   */
  public void warn(String kind, String message) {

    callingBranch()
        .journal()
        .writer()
        .warnings()
        .add(new RunWarning(kind, Texts.cut(message, MAX_WARNING_CHARS), 1));
  }

  private Branch callingBranch() {
    Branch caller = Branch.current();
    try (ShortLock _ = host.hold()) {
      return caller == null ? Objects.requireNonNull(main) : caller;
    }
  }

  public WorkLedger ledger() {
    return ledger;
  }

  private final class LedgerJournal implements WorkLedger.Journal {
    @Override
    public void warn(String message) {
      Incarnation.this.warn(RunWarning.OUTCOME_UNKNOWN, message);
    }

    @Override
    public void noteAccounted(RunRef child) {
      callingBranch().journal().writer().warnings().addAccounted(child);
    }

    @Override
    public BooleanSupplier discardCheck() {
      return callingBranch().journal().writer().warnings().discardCheck();
    }

    @Override
    public boolean isLive() {
      return callingBranch().journal().isLive();
    }
  }

  public void markMainReturned() {
    mainReturned = true;
  }

  public boolean hasMainReturned() {
    return mainReturned;
  }

  void markCutShort() {
    cutShort = true;
  }

  /** Whether a timeout may have changed what the main code did. */
  public boolean wasCutShort() {
    return cutShort;
  }

  public RunHost host() {
    return host;
  }

  /** Throws {@link ThreadDiscarded} if this incarnation was discarded. */
  public void checkAlive() {
    String cause = discardReason;
    if (cause != null) {
      throw new ThreadDiscarded(cause);
    }
  }

  /** Whether this incarnation has not been discarded. */
  public boolean isAlive() {
    return discardReason == null;
  }

  /** The number of positions replayed or produced, summed over all branches. */
  public long positionCount() {
    return positionCount.get();
  }

  /**
   * Keeps one of the engine's own entries out of the journal limit and {@code journalLength()}. At
   * most three quarters of a journal are exempt, so it stays bounded.
   */
  public void exemptLastPosition() {
    if (4 * exemptPositionCount.get() < 3 * positionCount.get()) {
      exemptPositionCount.incrementAndGet();
    }
  }

  public long exemptPositionCount() {
    return exemptPositionCount.get();
  }

  long journalBytes() {
    return journalBytes.get();
  }

  long itemPositionCount() {
    return itemPositionCount.get();
  }

  /** Counts a position that a branch has replayed or produced. */
  void countPosition(boolean ofItem, long bytes) {
    journalBytes.addAndGet(bytes);
    if (ofItem) {
      itemPositionCount.incrementAndGet();
    }
    positionCount.incrementAndGet();
  }

  /**
   * Adjusts the memory estimate by a change, positive or negative, in the JSON size of the
   * workflow's values.
   */
  public void chargeJsonBytes(long bytes) {
    chargeBytes(RunMemory.DECODED_FACTOR * bytes);
  }

  /**
   * Charges the stack of a failed call. Once is enough, since the bodies of forked branches run on
   * threads that end with them.
   */
  public void chargeCallStack() {
    try (ShortLock _ = host.hold()) {
      if (!hasCallStack) {
        hasCallStack = true;
        chargeBytes(Residency.CALL_STACK_BYTES);
      }
    }
  }

  /** Returns what a branch's call in flight adds to the memory estimate. Requires the lock. */
  long callBytes(Branch branch) {
    return hasCallStack && branch == main ? 0 : Residency.CALL_STACK_BYTES;
  }

  /** Adjusts the memory estimate when a step starts or stops retrying. */
  public void chargeRetry(boolean starts) {
    chargeBytes(starts ? Residency.RETRY_BYTES : -Residency.RETRY_BYTES);
  }

  /**
   * Adjusts the run's memory estimate. Small changes are accumulated and charged together, so that
   * most steps take no lock for them.
   */
  void chargeBytes(long bytes) {
    if (Math.abs(unchargedBytes.addAndGet(bytes)) >= Residency.BRANCH_BYTES) {
      try (ShortLock _ = host.hold()) {
        if (host.isCurrent(this)) {
          host.residency().resized(this, unchargedBytes.getAndSet(0));
        }
      }
    }
  }

  /**
   * Registers a saga that a branch opens. Does not return if the run is about to be ended by its
   * timeout.
   */
  void openSaga(Branch branch) {
    updateHold.onCarryingOn(branch.scope());
    branch.parkUntil(() -> {
      boolean allowed = host.allowsSaga();
      if (allowed) {
        openSagas++;
      }
      return allowed;
    });
  }

  /** Unregisters a saga that has ended. */
  void closeSaga() {
    try (ShortLock _ = host.hold()) {
      openSagas--;
      if (Invariants.ENABLED) {
        host.checkInvariant(openSagas >= 0, "only an open saga is closed");
      }
    }
  }

  /** The sequence number of the newest known message. The store can be ahead of notifications. */
  public long lastKnownMessage() {
    try (ShortLock _ = host.hold()) {
      return Math.max(inbox == null ? 0 : inbox.lastClaimed(), host.requests().signals());
    }
  }

  public InboxIndex inbox() {
    InboxIndex index = inbox;
    if (index != null) {
      return index;
    }
    try (ShortLock _ = host.hold()) {
      if (inbox == null) {
        inbox =
            new InboxIndex(
                host.info(),
                host,
                services.reader(),
                host.firstSignal(),
                this::chargeBytes,
                updateHold::isActive,
                this::arrivalMs);
      }
      return inbox;
    }
  }

  /**
   * A message without a stored time precedes all events if it was waiting for this incarnation, and
   * otherwise arrives when it is first seen.
   */
  private long arrivalMs(InboxEntry message) {
    // Older runs cannot take their end back if a late message fulfils their condition.
    return message.arrivedMs() != 0 && host.info().has(RecordedRule.END_OF_RUN_MESSAGES)
        ? message.arrivedMs()
        : message.sequence() <= waitingMessages ? 0 : services.clock().nowMs();
  }

  /**
   * Blocks the replica after an engine failure. Failures of workflow code are results and do not
   * come here.
   */
  void onEngineFailure(Throwable unexpected) {
    LOG.error(
        "the engine failed while it ran {} on node {}",
        host.info(),
        services.config().node(),
        unexpected);
    try (ShortLock _ = host.hold()) {
      if (retainIfNeeded()) {
        host.block(
            RunProblem.of(
                RunProblem.Kind.ENGINE_FAILURE,
                "the engine failed while it ran this replica: " + unexpected),
            BlockCause.of(unexpected));
      }
    }
  }

  /**
   * Blocks the replica because a value cannot be decrypted or encrypted, and rebuilds it once
   * {@code probe} succeeds.
   */
  void blockOnMissingKey(PayloadException cause, Supplier<?> probe, int downloadBytes) {
    try (ShortLock _ = host.hold()) {
      if (!retainIfNeeded()) {
        return;
      }
      String message =
          cause.getMessage() + "; the workflow resumes on this node once that is fixed";
      host.block(RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, message), BlockCause.of(cause));
    }
    if (downloadBytes == 0 || !host.isProbe()) {
      schedulePayloadCheck(probe, downloadBytes, KEY_CHECK_MS);
    }
  }

  /**
   * Retries the codec or download later, on a thread that may block, and within the memory budget.
   */
  private void schedulePayloadCheck(Supplier<?> probe, int bytes, long delayMs) {
    Runnable check = () -> checkPayload(probe, bytes);
    var _ =
        services
            .runtime()
            .schedule(delayMs, () -> services.runtime().spawn("payload-check", check));
  }

  private void checkPayload(Supplier<?> probe, int bytes) {
    boolean downloads;
    try (ShortLock _ = host.hold()) {
      if (!host.isBlockedAndOpen()) {
        return;
      }
      downloads = bytes > 0 && host.isActive();
    }
    try (RunMemory.Transfer memory = services.memory().new Transfer()) {
      if (downloads && !memory.tryAdd(bytes)) {
        schedulePayloadCheck(probe, bytes, BranchTransfers.MEMORY_POLL_MS);
        return;
      }
      if (downloads || bytes == 0) {
        var _ = probe.get();
      }
    } catch (PayloadException stillFailing) {
      schedulePayloadCheck(probe, bytes, KEY_CHECK_MS);
      return;
    }
    host.unblock(true);
  }

  /**
   * Returns whether this incarnation is still needed, and so should be reported as blocked. The
   * shadow of a finished run is discarded instead. Requires the lock.
   */
  private boolean retainIfNeeded() {
    if (host.isCurrent(this) && host.isClosed()) {
      host.closeAndDiscard();
    }
    return host.isCurrent(this);
  }

  /**
   * Registers branches that are about to be {@linkplain #fork forked}, and reads their heads. The
   * read happens outside the run's lock: a reader may have to wait for the store and then for a
   * carrier thread, which would stall the apply thread.
   */
  public List<BranchHead> prepareForks(List<BranchPath> paths) {
    if (Invariants.ENABLED) {
      host.checkUnlocked();
    }
    try (ShortLock _ = host.hold()) {
      checkAlive();
      if (pendingForks.isEmpty()) {
        pendingForks = new HashMap<>();
      }
      paths.forEach(path -> pendingForks.put(path, UnaryOperator.identity()));
    }
    return paths.stream().map(path -> services.reader().branch(host.info(), path)).toList();
  }

  /** Handles the refusal of a proposal. Called on the driver's thread. */
  void onProposalRefused(
      Branch branch, JournalWriter.Proposal proposal, ProposalResult.Reason reason) {
    try (ShortLock _ = host.hold()) {
      if (branch.journal().writer().handleRefusal(proposal, reason, discardReason == null)) {
        return;
      }
      if (discardReason != null) {
        host.onDrainingProposalRefused(this);
      } else if (host.isCurrent(this)) {
        host.discardAndRebuild("a proposal was refused (" + reason + ")");
      }
    }
  }

  /** Resends a refused proposal after its backoff. */
  void resend(Branch branch, JournalWriter.Proposal proposal) {
    try (ShortLock _ = host.hold()) {
      if (discardReason == null) {
        branch.journal().writer().resend(proposal);
        branch.wakeUp();
      }
    }
  }

  // The following methods run under the run's lock.

  /** Starts the main branch. */
  void start() {
    main =
        new Branch(
            this,
            host,
            services,
            BranchPath.MAIN,
            host.head(BranchPath.MAIN),
            null,
            0,
            BranchScope.Kind.BRANCH);
    main.start(
        host.info().workflowId(),
        () -> {
          execution.run(host::isTimedOut);
          mainEnded = true;
        });
  }

  /** Whether every branch has ended, or is parked at the end of its journal. */
  boolean hasReplayedAll() {
    return mainEnded
        || branches().stream()
            .allMatch(branch ->
                branch.isFinished() || !branch.isRunning() && branch.journal().reader().isAtEnd());
  }

  /** Creates a branch that was {@linkplain #prepareForks registered} before. */
  public Branch fork(BranchPath path, BranchHead storedHead, Branch parent, long emptyBase) {
    BranchHead head = Objects.requireNonNull(pendingForks.remove(path)).apply(storedHead);
    return add(
        new Branch(this, host, services, path, head, parent, emptyBase, BranchScope.Kind.BRANCH),
        parent);
  }

  /** Creates a branch that shares its parent's journal. */
  Branch forkCooperative(BranchPath path, Branch parent, BranchScope.Kind kind) {
    return add(new Branch(this, host, services, path, BranchHead.EMPTY, parent, 0, kind), parent);
  }

  private Branch add(Branch branch, Branch parent) {
    chargeBytes(Residency.BRANCH_BYTES);
    checkAlive();
    if (forked == null) {
      forked = new TreeMap<>();
      forked.put(parent.path(), parent);
    }
    if (Invariants.ENABLED) {
      host.checkInvariant(!forked.containsKey(branch.path()), "branch paths are unique");
    }
    forked.put(branch.path(), branch);
    return branch;
  }

  /** Removes a cooperative branch that has ended and passed the turn on. Takes the lock. */
  void removeCooperative(Branch branch) {
    try (ShortLock _ = host.hold()) {
      Objects.requireNonNull(main).effects().inheritUnconfirmed(branch.effects());
      Objects.requireNonNull(forked).remove(branch.path());
      chargeBytes(-Residency.BRANCH_BYTES);
      branch.markFinished();
      host.onThreadIdle();
    }
  }

  /** Wakes the threads that may take a new message. */
  void onMessageArrived(String name) {
    Branch root = Objects.requireNonNull(main);
    BranchTurn turn = root.turn();
    // If no branch accepts the message, the main one checks whether a deployment has retired it.
    if (turn == null) {
      for (Branch branch : branches()) {
        if (branch == root
            || !(branch.currentOperation() instanceof Operation.Wait wait)
            || wait.signals().contains(name)) {
          branch.pollAgain();
        }
      }
    } else if (!turn.turns().eventOrder().wakeListeners(name)) {
      root.pollAgain();
    }
  }

  /**
   * Called when outcomes have been applied to a branch that has not been created here, or has been
   * removed.
   */
  void onUnknownBranchAdvanced(BranchPath path, BranchHead head) {
    if (pendingForks.containsKey(path)) {
      pendingForks.put(path, storedHead -> storedHead.next() > head.next() ? storedHead : head);
    }
  }

  /**
   * Called when an intent has been applied to a branch that has not been created here, or has been
   * removed.
   */
  void onUnknownBranchIntent(BranchPath path, Author intentAuthor, long position) {
    UnaryOperator<BranchHead> earlierUpdate = pendingForks.get(path);
    if (earlierUpdate != null) {
      pendingForks.put(
          path, storedHead -> earlierUpdate.apply(storedHead).withIntent(intentAuthor, position));
    }
  }

  /** Removes a joined branch if it has finished and has no proposals in flight. */
  public void removeIfFinished(Branch branch) {
    if (forked != null && branch.isFinished() && branch.journal().writer().isResolved()) {
      forked.remove(branch.path());
      chargeBytes(-Residency.BRANCH_BYTES);
    }
  }

  /**
   * The order of this incarnation's outcomes. Created on first use, since a passive incarnation
   * needs none.
   */
  OutcomeOrder order() {
    OutcomeOrder currentOrder = order;
    if (currentOrder == null) {
      currentOrder = new OutcomeOrder();
      order = currentOrder;
    }
    return currentOrder;
  }

  /** Marks this incarnation as active, if it is not yet, and returns its author. */
  Author activate() {
    Author currentAuthor = author;
    if (currentAuthor == null) {
      currentAuthor = new Author(host.activeEpoch(), number);
      author = currentAuthor;
      waitingMessages = host.requests().signals();
      if (inbox != null) {
        inbox.reset();
      }
    }
    return currentAuthor;
  }

  /** Whether any branch has become active. */
  boolean hasBeenActive() {
    return author != null;
  }

  boolean hasAuthor(Author other) {
    return other.equals(author);
  }

  /** The branch at {@code path}, or null if it has not been created or has been removed. */
  public @Nullable Branch branch(BranchPath path) {
    return forked != null ? forked.get(path) : path.equals(BranchPath.MAIN) ? main : null;
  }

  /** The branches, starting with the main one. Some may have finished. */
  public Collection<Branch> branches() {
    return forked != null ? forked.values() : main == null ? List.of() : List.of(main);
  }

  /** Registers a branch to be woken when the child ends. */
  void registerChildWaiter(String child, Branch branch) {
    if (waitingForChild.isEmpty()) {
      waitingForChild = new HashMap<>();
    }
    waitingForChild.computeIfAbsent(child, any -> new LinkedHashSet<>()).add(branch);
  }

  void removeChildWaiter(String child, Branch branch) {
    Set<Branch> waiting = waitingForChild.get(child);
    if (waiting != null && waiting.remove(branch) && waiting.isEmpty()) {
      waitingForChild.remove(child);
    }
  }

  /** Wakes the branches that wait for a child that has ended. */
  void onChildEnded(String child) {
    BranchTurn turn = Objects.requireNonNull(main).turn();
    if (turn != null) {
      turn.turns().eventOrder().onChildEnded(child);
    }

    Set<Branch> waiting = waitingForChild.isEmpty() ? null : waitingForChild.remove(child);
    if (waiting != null) {
      waiting.forEach(Branch::pollAgain);
    }
  }

  /**
   * Called when the run or some of its branches are cancelled. Interrupts their effects and wakes
   * all threads.
   */
  public void onCancelRequested() {
    host.countChange();
    branches().forEach(branch -> branch.effects().interruptIfCancelled());
    wakeUp();
  }

  /**
   * Called when this incarnation's outcomes have been applied. {@code branch} is null if it has
   * been removed.
   */
  void onConfirmed(@Nullable Branch branch, long first, long last) {
    if (branch != null) {
      branch.onConfirmed(first, last);
      order().takeReadyWaiters().forEach(Branch::wakeUp);
    }
  }

  /**
   * Called when the proposal that starts at {@code position} has been applied, whether accepted or
   * rejected.
   */
  void onProposalApplied(BranchPath path, long position) {
    Branch branch = branch(path);
    if (branch != null) {
      branch.journal().writer().onProposalApplied(position);
    }
  }

  /** Reloads the branch heads after the state was replaced by a snapshot. */
  void onSnapshotRestored() {
    for (Branch branch : branches()) {
      // Branches that take turns share the main journal.
      branch
          .journal()
          .reader()
          .resetHead(host.head(branch.turn() == null ? branch.path() : BranchPath.MAIN));
    }
    for (BranchPath path : List.copyOf(pendingForks.keySet())) {
      BranchHead head = host.head(path);
      pendingForks.put(path, _ -> head);
    }
    wakeUp();
  }

  /** Wakes all parked threads. */
  void wakeUp() {
    branches().forEach(Branch::wakeUp);
  }

  /**
   * Called when the lease ends, or leadership is transferred, while an effect of this incarnation
   * is running.
   */
  void onLeaseLost() {
    if (host.isCurrent(this)) {
      host.discardAndRebuild("the lease ended while an effect ran");
    }
  }

  /**
   * Discards this incarnation. Its threads unwind at their next operation, and effects in flight
   * are interrupted.
   */
  void discard(String cause) {
    if (discardReason == null) {
      discardReason = cause;
      branches().forEach(Branch::discard);
    }
  }

  /** Discards this incarnation because the node is stopping. */
  void stop(boolean abandon) {
    if (abandon) {
      branches().forEach(Branch::abandon);
    }
    discard("the node was stopped");
  }

  /**
   * Registers a starting effect and returns its fencing token: that of the effects in flight, or
   * {@code newestToken} if there are none. Concurrent effects reach their target in any order, so
   * with different tokens the target could reject the older one although the owner has not changed.
   */
  long beginEffect(long newestToken) {
    if (Invariants.ENABLED) {
      host.checkInvariant(newestToken >= fencingToken, "fencing tokens never decrease");
    }
    if (runningEffects++ == 0) {
      fencingToken = newestToken;
    }
    return fencingToken;
  }

  /** Unregisters a started effect once its branch no longer waits for it. */
  void endEffect() {
    runningEffects--;
    if (Invariants.ENABLED) {
      host.checkInvariant(runningEffects >= 0, "only a started effect ends");
    }
  }

  /** The latest {@link Branch#cleanupDelayedUntilMs} of all branches. */
  long cleanupDelayedUntilMs(long nowMs) {
    return branches().stream()
        .mapToLong(branch -> branch.cleanupDelayedUntilMs(nowMs))
        .max()
        .orElse(0);
  }

  /** Returns the wait of an idle run, which ends at its first timer or at the deadline. */
  IdleWait idleWait(long deadlineMs) {
    long nowNanos = services.runtime().nanoTime();
    long untilMs = deadlineMs;
    long idleNanos = Long.MAX_VALUE;
    for (Branch branch : branches()) {
      if (!branch.isFinished()) {
        untilMs = Math.min(untilMs, branch.idleUntilMs());
        idleNanos = Math.min(idleNanos, nowNanos - branch.lastProgressNanos());
      }
    }
    return new IdleWait(
        untilMs, nowNanos - idleNanos, cleanupDelayedUntilMs(services.clock().nowMs()) != 0);
  }

  /** Whether an attempt with {@code finishOnCancel} is running. */
  boolean hasFinishingAttempt() {
    return branches().stream().anyMatch(branch -> branch.effects().isFinishing());
  }

  /** The number of open sagas in all branches. */
  int openSagas() {
    return openSagas;
  }

  /** Whether every outcome is confirmed and no proposal is in flight. */
  public boolean allConfirmed() {
    return (order == null || order.allConfirmed()) && isResolved();
  }

  /** Whether every proposal has been applied or refused. */
  boolean isResolved() {
    return branches().stream().allMatch(branch -> branch.journal().writer().isResolved());
  }

  /** Whether an at-most-once effect is running, or its outcome is still in flight. */
  boolean hasAtMostOnceInFlight() {
    return branches().stream().anyMatch(branch -> branch.effects().hasUnconfirmedAtMostOnce());
  }

  /**
   * Whether an effect would be lost or repeated if another process resumed the run from the current
   * journals.
   */
  boolean hasEffectInFlight() {
    return branches().stream().anyMatch(branch -> branch.effects().isInFlight());
  }

  /**
   * Whether no thread has entries left to read. Threads usually catch up in path order, so the last
   * is checked first.
   */
  boolean isCaughtUp() {
    return (forked != null ? forked.descendingMap().values() : branches())
        .stream().allMatch(Branch::isCaughtUp);
  }

  /** Whether every unfinished branch is waiting for an external event. */
  boolean isIdle() {
    // A branch that has lent its turn to a handler is parked as idle, even during a side effect.
    return runningEffects == 0
        && branches().stream()
            .allMatch(branch -> branch.isFinished() || branch.idleUntilMs() != Branch.NOT_IDLE);
  }
}
