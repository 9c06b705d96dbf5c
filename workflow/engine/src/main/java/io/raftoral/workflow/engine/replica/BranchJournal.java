package io.raftoral.workflow.engine.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.cluster.Deployments;
import io.raftoral.workflow.engine.owners.CommandRelay;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.wire.Format;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Replays one branch's journal for its thread, and appends to it once the thread reaches the end.
 *
 * <p>At the end of the journal, the thread waits until there are more entries or this node is
 * active. In the latter case the branch <em>becomes active</em>: its base is fixed, and it stops
 * reading the journal. Every entry that is applied from then on either confirms one of its outcomes
 * or discards the incarnation.
 *
 * <p><b>Reading.</b> Recently applied entries are passed to the thread in memory. A thread that is
 * further behind reads the store.
 *
 * <p><b>Appending.</b> Batching follows Nagle's algorithm. An outcome is sent immediately if no
 * proposal is in flight. Otherwise outcomes are batched until that proposal is applied, the batch
 * is full, or the thread has to wait. A single assignment is therefore not delayed, and a busy
 * workflow fills its entries, without a timer. Only the outcome of an effect lingers briefly,
 * because the next outcome usually follows immediately.
 *
 * <p><b>Retries.</b> A proposal that is refused because the leader is overloaded or transferring
 * leadership is resent after a backoff, provided it is the only one in flight. For the journal,
 * this is equivalent to waiting in a queue. Any other refusal discards the incarnation.
 */
public final class BranchJournal {
  /** Indicates that no version marker is recorded. */
  public static final int NO_VERSION = -1;

  /**
   * The maximum number of applied entries buffered for a lagging thread. Beyond it, the thread
   * reads the store.
   */
  static final int MAX_TAIL = 1024;

  /**
   * The maximum size of the buffered entries. A single entry can be as large as the largest
   * payload.
   */
  static final int MAX_TAIL_BYTES = 256 << 10;

  /** The number of entries per read from the store. */
  static final int READ_AHEAD = 256;

  /** A batch with this many outcomes is sent even while a proposal is in flight. */
  static final int MAX_BATCH = 256;

  /** A batch of this size is sent even while a proposal is in flight. */
  static final int MAX_BATCH_BYTES = 64 << 10;

  /** The maximum number of unconfirmed outcomes before the thread has to wait. */
  static final int MAX_UNCONFIRMED = 4 * MAX_BATCH;

  /**
   * The maximum size of unconfirmed outcomes before the thread has to wait. A single outcome may
   * exceed it.
   */
  static final int MAX_UNCONFIRMED_BYTES = 4 * MAX_BATCH_BYTES;

  /**
   * The maximum backoff before a refused proposal is resent. An overloaded leader clears its
   * backlog in a few hundred milliseconds, and would be idle if all runs waited longer.
   */
  private static final long MAX_BACKOFF_MS = 160;

  /** Replaces the timestamp of an outcome that this thread has just produced itself. */
  private static final long JUST_NOW = -1;

  private final Branch branch;
  private final RunHost host;
  private final RunServices services;
  private final BranchBlocker blocker;

  /**
   * The base if no entry was read. It is passed in because the fork of a branch that this
   * incarnation forked may not be in the journal yet.
   */
  private final long emptyBase;

  // Applied state. Guarded by the run's lock.

  private BranchHead head;

  /**
   * The most recently applied entries, up to {@code head.next() - 1}, that the thread has not taken
   * yet.
   */
  private List<JournalEntry> tail = List.of();

  private long tailBytes;

  // Produced outcomes; unused while the branch is passive. Guarded by the run's lock.

  /** The author of this branch's outcomes; null until the branch becomes active. */
  private @Nullable Author author;

  /** The last position that was read from the applied journal. */
  private long base;

  /** The last position that has an outcome, applied or not. */
  private long lastProduced;

  /** The last position that is known to be applied with this incarnation's outcome. */
  private long lastConfirmed;

  /** The {@link OutcomeOrder} sequence number of the oldest unconfirmed outcome. */
  private long oldestUnconfirmed = OutcomeOrder.NONE;

  private List<ByteString> batch = List.of();
  private long batchFirstPosition;
  private int batchBytes;

  /** The {@link OutcomeOrder} sequence number of the first outcome in the unsent batch. */
  private long batchSequence = OutcomeOrder.NONE;

  /** Proposals that have been neither applied nor refused, in the order of sending. */
  private List<Proposal> inFlight = List.of();

  private int inFlightBytes;

  /** Whether the batch is being held back only to be sent with the next outcome. */
  private boolean lingering;

  /**
   * Whether the only proposal in flight was refused and is waiting to be resent. No other proposal
   * may overtake it.
   */
  private boolean awaitingResend;

  /** The number of consecutive refusals. */
  private int refusals;

  // Confined to the branch's thread.

  /** Entries from the tail or the store that have not been replayed yet. */
  private final ArrayDeque<JournalEntry> readAhead = new ArrayDeque<>(1);

  /** The first position without an outcome when the thread last checked. */
  private long appliedEnd;

  private long position;
  private long lastOutcomeMs;

  /** When the entry that was replayed last was first applied, on the group's clock. */
  private long replayedEntryMs;

  /** The event that the thread waits for at the end of the journal, or null. Read by any thread. */
  private volatile Branch.@Nullable AwaitedEvent awaited;

  /**
   * Creates a journal that is positioned before its first entry.
   *
   * @param head the branch's applied head
   * @param startedMs when the branch started, on the group's clock
   */
  BranchJournal(
      Branch branch,
      RunHost host,
      RunServices services,
      BranchHead head,
      long emptyBase,
      long startedMs) {
    this.branch = branch;
    this.host = host;
    this.services = services;
    blocker = new BranchBlocker(branch);
    this.head = head;
    this.emptyBase = emptyBase;
    lastOutcomeMs = startedMs;
  }

  // -------------------------------------------------------------------------------- on the
  // branch's thread

  /** The last position that the thread has replayed or produced. */
  public long position() {
    return position;
  }

  /**
   * The timestamp of the last outcome, on the group's clock; {@link #JUST_NOW} if this thread
   * produced it.
   */
  long lastOutcomeMs() {
    return lastOutcomeMs;
  }

  /** When the next operation started, on the group's clock: the timestamp of the last outcome. */
  public long operationStartMs() {
    return lastOutcomeMs == JUST_NOW ? services.clock().nowMs() : lastOutcomeMs;
  }

  /**
   * Replays the next position if it is recorded. While this node is passive, waits for it to be
   * recorded.
   *
   * @return its outcome, or null if the caller must perform the operation and {@link #produce} its
   *     outcome
   */
  public @Nullable Outcome replayNext(Operation operation) {
    if (awaitEntryOrActive(true)) {
      return replayEntry(operation);
    }
    branch.incarnation().guard().beforeNewStep(branch, operation);
    return null;
  }

  /** Like {@link #replayNext}, but neither compares nor consumes the outcome. */
  public @Nullable Outcome peekNext() {
    return awaitEntryOrActive(true) ? unseal(readAhead.getFirst().outcome()) : null;
  }

  /**
   * Replays the next position if it is the version marker that {@code operation} asks for.
   *
   * @return the version; 0 if another outcome is recorded, because the run passed this point before
   *     the code changed; {@link #NO_VERSION} if nothing is recorded, and the caller must {@link
   *     #chooseVersion}
   */
  public int replayVersion(Operation.MarkVersion operation) {
    if (host.isProbe() && isPastMarkerAtEnd(operation)) {
      return 0;
    }
    if (!awaitEntryOrActive(true)) {
      return NO_VERSION;
    }
    boolean isMarker =
        readAhead.getFirst().outcome() instanceof Outcome.VersionMarked next
            && next.changeId().equals(operation.changeId());
    return isMarker && replayEntry(operation) instanceof Outcome.VersionMarked marked
        ? marked.version()
        : 0;
  }

  /**
   * Chooses the version of a change at the end of the journal; see {@link
   * Deployments#activeVersion}.
   *
   * <p>The answer 0 is not recorded, so that code without the marker can follow the run. Replay
   * arrives at it again, because the previous outcome is applied before the answer is given, and so
   * before any later rollout completes.
   */
  public int chooseVersion(Operation.MarkVersion operation) {
    int version =
        activeVersion(operation, lastOutcomeMs == JUST_NOW ? Deployments.NOW : lastOutcomeMs);
    if (version < operation.newest() && lastOutcomeMs == JUST_NOW) {
      awaitOutputCommit();
      return activeVersion(operation, Deployments.NOW);
    }
    if (version < operation.newest() && host.info().origin().queued() != null) {
      return activeVersion(
          operation, Math.max(lastOutcomeMs, services.reader().dispatchedMs(host.info())));
    }
    return version;
  }

  /**
   * Whether the journal ends here and the owner skips the marker. A probe must see that such a run
   * needs the old code. A shadow waits for the next entry instead, because its head may lag behind
   * the rollouts that it compares with.
   */
  private boolean isPastMarkerAtEnd(Operation.MarkVersion operation) {
    return nextPosition() <= position + 1
        && !services.reader().isQueued(host.info())
        && activeVersion(
                operation, Math.max(lastOutcomeMs, services.reader().dispatchedMs(host.info())))
            == 0;
  }

  private int activeVersion(Operation.MarkVersion operation, long lastEventMs) {
    return services
        .capabilities()
        .deployments()
        .activeVersion(host.info(), operation.changeId(), operation.newest(), lastEventMs);
  }

  /**
   * Replays the next position, or produces its outcome once the awaited event has occurred. The
   * branch does not become active while it waits, so a waiting run need not be rebuilt when its
   * owner changes.
   */
  Outcome await(Operation operation, Branch.AwaitedEvent waiting) {
    while (true) {
      long seen = host.changeCount();
      if (awaitEntryOrActive(false)) {
        return replayEntry(operation);
      }
      branch.incarnation().guard().beforeNewStep(branch, operation);
      Outcome arrived = branch.scope().pendingCancel() == null ? waiting.pollBeforeCommit() : null;
      if (arrived == null) {
        awaitOutputCommit();
        String cancel = operation.isCancellable() ? branch.scope().pendingCancel() : null;
        arrived =
            cancel == null || waiting.defersCancel()
                ? waiting.poll()
                : new Outcome.Cancelled(cancel);
      }
      if (arrived == null) {
        parkForEvent(waiting, seen);
      } else if (lockAndTryActivate() && tryClaim(arrived)) {
        produce(arrived);
        // A child's result is read from the state, where it is sealed.
        return unseal(arrived);
      }
    }
  }

  /**
   * Claims a signal for this branch, since only one branch may receive it. Returns true for any
   * other outcome.
   */
  private boolean tryClaim(Outcome arrived) {
    return !(arrived instanceof Outcome.Received received)
        || branch.incarnation().tryClaimSignal(received.entry().sequence());
  }

  private void parkForEvent(Branch.AwaitedEvent waiting, long seen) {
    if (!waiting.awaitedChildId().isEmpty()) {
      try (ShortLock _ = host.hold()) {
        branch.incarnation().registerChildWaiter(waiting.awaitedChildId(), branch);
      }
    }
    awaited = waiting;
    branch.parkUntil(() -> shouldPollAgain(seen), waiting.deadlineMs(), true);
    awaited = null;
  }

  /**
   * Whether the run has changed since {@code seen}, or the branch may no longer produce outcomes.
   * Requires the lock.
   */
  private boolean shouldPollAgain(long seen) {
    return host.changeCount() != seen || !canProduce();
  }

  /** Whether the code is executing for the first time, rather than replaying the journal. */
  public boolean isLive() {
    if (!readAhead.isEmpty()) {
      return false;
    }
    try (ShortLock _ = host.hold()) {
      return canProduce();
    }
  }

  /**
   * Waits until the next position is recorded or this node is active. Implements the rule
   * <b>Active</b>: both facts are read from the same applied state.
   *
   * @param activate whether the branch becomes active if it can; false if the caller only polls for
   *     an event
   * @return whether the position is recorded; if so, its entry has been loaded
   */
  private boolean awaitEntryOrActive(boolean activate) {
    branch.incarnation().checkAlive();
    if (hasBeenActive()) {
      blocker.checkMayContinue();
      return false;
    }
    if (readAhead.isEmpty()) {
      branch.parkUntil(
          () -> takeTail() || (activate ? tryActivate() : canProduce()), RunHead.NEVER, !activate);
      if (!readFromStore()) {
        // The run finished so long ago that its journal was deleted before this thread replayed it.
        host.closeAndDiscard();
        throw new Incarnation.ThreadDiscarded("the run was removed");
      }
    }
    if (readAhead.isEmpty()) {
      blocker.checkMayContinue();
    }
    return !readAhead.isEmpty();
  }

  /**
   * Reads from the store the entries that {@link #takeTail} did not find in the tail. Returns false
   * if they are gone.
   */
  private boolean readFromStore() {
    return !readAhead.isEmpty()
        || appliedEnd <= position + 1
        || readAhead.addAll(
            services
                .reader()
                .journal(host.info(), branch.path(), position + 1, appliedEnd, READ_AHEAD));
  }

  private Outcome unseal(Outcome outcome) {
    return branch.withCodec(() -> SealedOutcomes.open(services.config().envelopes(), outcome));
  }

  private Outcome replayEntry(Operation operation) {
    JournalEntry stored = readAhead.getFirst();
    JournalEntry entry =
        new JournalEntry(
            stored.position(),
            stored.author(),
            stored.timeMs(),
            unseal(stored.outcome()),
            stored.sizeBytes());
    replayedEntryMs = entry.timeMs();
    compare(operation, entry);
    if (!(entry.outcome() instanceof Outcome.Received) && branch.scope().runningHandler == null) {
      blocker.onStepMatched();
    }
    // Entries that a restart carried over are older than the run.
    lastOutcomeMs = Math.max(lastOutcomeMs, readAhead.removeFirst().timeMs());
    position++;
    branch.markProgress();
    branch.incarnation().countPosition();
    return entry.outcome();
  }

  /**
   * Blocks the replica if the operation is incompatible with the entry, and reports a difference
   * that is not.
   */
  private void compare(Operation operation, JournalEntry entry) {
    if (operation.matches(entry.outcome())) {
      branch.incarnation().guard().onReplayed(branch, operation, entry.outcome());
      RunProblem arguments = operation.argumentDivergence(entry, services::sealOrRedact);
      if (arguments != null) {
        reportNonBlocking(arguments);
      }
    } else if (operation.tolerates(entry.outcome())) {
      onToleratedDifference(
          () ->
              Operation.nonDeterminism(
                  entry.position(),
                  Operation.describe(entry.outcome(), services::sealOrRedact),
                  operation.describe(services::sealOrRedact)));
    } else {
      throw blocker.block(
          blocker.rootCause(
              operation.divergence(
                  entry, id -> branch.scope().version(id) != null, services::sealOrRedact)));
    }
  }

  /**
   * Accounts for a tolerated difference from the entry that was replayed last. It is a divergence
   * if the same code wrote the entry; otherwise a deployment explains it.
   */
  public void onToleratedDifference(Supplier<RunProblem> divergence) {
    if (mayBeWrittenByThisCode()) {
      reportNonBlocking(divergence.get());
    } else {
      try (ShortLock _ = host.hold()) {
        host.blockage().countToleratedDifference();
      }
    }
  }

  /** Older formats do not record deployments, so every difference is reported. */
  private boolean mayBeWrittenByThisCode() {
    return services.capabilities().format() < Format.FOURTH
        || services.capabilities().deployments().wasWrittenByThisCode(host.info(), replayedEntryMs);
  }

  private void reportNonBlocking(RunProblem divergence) {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      host.blockage().reportNonBlockingDivergence(divergence);
    }
  }

  /** Blocks the replica for reasons other than a mismatch with the journal. */
  public BranchBlocker blocker() {
    return blocker;
  }

  /**
   * Appends the outcome of the next position. Waits for it to commit only if too many outcomes are
   * unconfirmed.
   */
  public void produce(Outcome outcome) {
    byte[] encoded = OutcomeCodec.encode(branch.withCodec(() -> services.seal(outcome)));
    boolean full;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      // The outcome of an at-most-once effect must not linger: if it is lost, the effect's result
      // is unknown.
      boolean hasIntent = head.intent() != null && head.next() == position + 1;
      // Keep this order, so that a stack overflow anywhere below leaves the thread's state
      // consistent.
      addToBatch(encoded);
      lastOutcomeMs = JUST_NOW;
      position++;
      branch.incarnation().countPosition();
      if (outcome instanceof Outcome.EffectDone && !hasIntent) {
        linger();
      } else {
        flushIfDue();
      }
      full = isWindowFull();
    }
    if (full) {
      branch.parkUntil(this::flushUnlessWindowOpen);
    }
    branch.markProgress();
  }

  /**
   * Waits until every outcome that this incarnation has produced so far, in any branch, has been
   * applied. Implements the rule <b>Output commit</b>. It is not enough that the positions are
   * filled: another author could have filled them.
   */
  public void awaitOutputCommit() {
    OutcomeOrder order;
    long sequence;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      order = branch.incarnation().order();
      if (order.allConfirmed()) {
        return;
      }
      sequence = order.nextSequence();
      flush();
    }
    branch.parkUntil(() -> order.checkConfirmedOrRegister(sequence, branch));
  }

  // -------------------------------------------------------------------------------- any thread

  /** The first position without an applied outcome. */
  public long nextPosition() {
    try (ShortLock _ = host.hold()) {
      return head.next();
    }
  }

  /** Whether an intent is recorded for the thread's next position. */
  public boolean hasIntent() {
    try (ShortLock _ = host.hold()) {
      return head.intent() != null && head.next() == position + 1;
    }
  }

  /**
   * The type that the signal's payload will be decoded as, or null if the thread is not waiting for
   * that signal.
   */
  public @Nullable Type awaitedSignalType(String signal) {
    Branch.AwaitedEvent present = awaited;
    return present == null ? null : present.signalType(signal);
  }

  // ---------------------------------------------------------------- under the run's lock: applied
  // state

  BranchHead head() {
    return head;
  }

  /**
   * Advances the head, but never moves it back: a head that was read from the store may be ahead of
   * the apply thread's notifications.
   */
  void advanceHead(BranchHead changed) {
    if (changed.next() >= head.next()) {
      head = changed;
    }
  }

  /** Resets the head after the state was replaced by a snapshot. */
  void resetHead(BranchHead other) {
    head = other;
    clearTail();
  }

  /**
   * Buffers applied entries for the thread, or clears the buffer if they would exceed its limits.
   */
  void publish(List<JournalEntry> entries) {
    long bytes = tailBytes;
    for (JournalEntry entry : entries) {
      bytes += entry.sizeBytes();
    }
    if (tail.size() + entries.size() > MAX_TAIL || bytes > MAX_TAIL_BYTES) {
      clearTail();
    } else {
      if (tail.isEmpty()) {
        tail = new ArrayList<>();
      }
      tail.addAll(entries);
      tailBytes = bytes;
    }
  }

  private void clearTail() {
    tail = List.of();
    tailBytes = 0;
  }

  /**
   * Moves the buffered entries to the thread. Returns whether the journal has new entries; {@link
   * #readFromStore} loads those that were not buffered.
   */
  private boolean takeTail() {
    appliedEnd = head.next();
    if (isAtEnd()) {
      return false;
    }
    if (!tail.isEmpty() && tail.getFirst().position() <= position + 1) {
      tail.removeIf(entry -> entry.position() <= position);
      readAhead.addAll(tail);
    }
    clearTail();
    return true;
  }

  /** Whether the thread has reached the end of the applied journal. */
  private boolean isAtEnd() {
    return head.next() <= position + 1;
  }

  /** Like {@link #isAtEnd}, for callers on other threads. */
  boolean hasReplayedAll() {
    // The position is confined to the branch's thread. Reading the atomic counter first makes it
    // visible.
    return branch.incarnation().positionCount() >= 0 && isAtEnd();
  }

  /**
   * Whether the branch is active, or can become so: it is at the end of its journal and this node
   * is active.
   */
  private boolean canProduce() {
    return hasBeenActive() || host.isActive() && isAtEnd();
  }

  private boolean tryActivate() {
    boolean may = canProduce();
    if (may && !hasBeenActive()) {
      author = branch.incarnation().activate();
      inFlight = new ArrayList<>(1);
      base = position == 0 ? emptyBase : position;
      lastProduced = position;
      lastConfirmed = position;
    }
    return may;
  }

  boolean lockAndTryActivate() {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return tryActivate();
    }
  }

  /** Whether the branch has become active, and so no longer reads the journal. */
  boolean hasBeenActive() {
    return author != null;
  }

  // ---------------------------------------------------------------- under the run's lock:
  // appending

  /** The author of this branch's outcomes. The branch must be active. */
  Author author() {
    if (author == null) {
      throw new IllegalStateException("the branch has no author because it has not become active");
    }
    return author;
  }

  private OutcomeOrder order() {
    return branch.incarnation().order();
  }

  /**
   * Whether this incarnation produced the outcome before {@code position}. If so, once that outcome
   * has committed, no other incarnation can have reached {@code position} earlier.
   */
  public boolean followsOwnOutcome(long position) {
    return base < position - 1;
  }

  /** Adds the outcome of the next position to the batch without sending it. */
  void addToBatch(byte[] outcome) {
    if (batch.isEmpty()) {
      batch = new ArrayList<>(1);
      batchFirstPosition = lastProduced + 1;
      batchSequence = order().nextSequence();
    }
    batch.add(UnsafeByteOperations.unsafeWrap(outcome));
    batchBytes += outcome.length;
    lastProduced++;
  }

  /** Sends the batch if it is full or no proposal is in flight. */
  private void flushIfDue() {
    if (inFlight.isEmpty() || batch.size() >= MAX_BATCH || batchBytes >= MAX_BATCH_BYTES) {
      flush();
    }
    updateOutcomeOrder();
  }

  /**
   * Holds a single outcome back until the next one is produced, the thread waits, or the linger
   * time expires.
   */
  private void linger() {
    if (inFlight.isEmpty() && batch.size() == 1) {
      lingering = true;
      services.lingerBuffer().add(branch);
      updateOutcomeOrder();
    } else {
      flushIfDue();
    }
  }

  /** Sends the batch if it is lingering. */
  void sendLingering() {
    if (lingering) {
      flush();
    }
  }

  /** Sends the batch, unless a refused proposal has not been applied yet. */
  void flush() {
    lingering = false;
    if (batch.isEmpty() || isBackingOff()) {
      return;
    }
    byte[] command =
        CommandCodec.encode(
            new Command.Checkpoint(
                services.clock().nowMs(),
                host.info().run(),
                host.info().slot(),
                branch.path(),
                author(),
                base,
                batchFirstPosition,
                batch));
    Proposal proposal = new Proposal(command, batchFirstPosition, batchBytes, batchSequence);
    batch = List.of();
    batchBytes = 0;
    batchSequence = OutcomeOrder.NONE;
    propose(proposal);
  }

  /**
   * Proposes an intent for {@code position}, after all earlier outcomes.
   *
   * @return false if it cannot be sent now; the thread is woken when it can
   */
  boolean tryProposeIntent(long position) {
    flush();
    if (isBackingOff()) {
      return false;
    }
    propose(
        new Proposal(
            CommandCodec.encode(
                new Command.Intent(
                    services.clock().nowMs(),
                    host.info().run(),
                    host.info().slot(),
                    branch.path(),
                    author(),
                    base,
                    position)),
            position,
            0,
            OutcomeOrder.NONE));
    return true;
  }

  private boolean isBackingOff() {
    return awaitingResend || refusals > 0 && !inFlight.isEmpty();
  }

  private void propose(Proposal proposal) {
    services.permits().flushLingering();
    inFlight.addLast(proposal);
    inFlightBytes += proposal.bytes;
    services.proposer().proposeAsOwner(proposal.command, proposal);
  }

  /** Whether the unconfirmed outcomes have reached their limit, so that the thread has to wait. */
  private boolean isWindowFull() {
    return lastProduced - lastConfirmed >= MAX_UNCONFIRMED
        || inFlightBytes + batchBytes >= MAX_UNCONFIRMED_BYTES;
  }

  /**
   * Returns whether another outcome may be produced. If not, sends the batch so that capacity is
   * freed.
   */
  private boolean flushUnlessWindowOpen() {
    if (!isWindowFull()) {
      return true;
    }
    flush();
    return false;
  }

  // ---------------------------------------------------------------- under the run's lock:
  // proposals in flight

  /**
   * Called when this incarnation's outcomes for these positions have been applied. Sends the next
   * batch.
   */
  void onConfirmed(long first, long last) {
    lastConfirmed = last;
    onProposalApplied(first);
    flush();
    updateOutcomeOrder();
  }

  private void updateOutcomeOrder() {
    long oldest = findOldestUnconfirmed();
    if (oldest != oldestUnconfirmed) {
      order().updateOldest(branch, oldestUnconfirmed, oldest);
      oldestUnconfirmed = oldest;
    }
  }

  /** Whether everything up to {@code position} is confirmed. */
  boolean isConfirmed(long position) {
    return position <= lastConfirmed;
  }

  /** Whether every produced outcome is confirmed. */
  public boolean allConfirmed() {
    return lastProduced == lastConfirmed;
  }

  /**
   * Called when the proposal that starts at {@code position} has been applied, whether accepted or
   * rejected.
   */
  void onProposalApplied(long position) {
    for (Proposal proposal : inFlight) {
      if (proposal.position == position) {
        removeInFlight(proposal);
        break;
      }
    }
    refusals = 0;
  }

  private void removeInFlight(Proposal proposal) {
    if (inFlight.remove(proposal)) {
      inFlightBytes -= proposal.bytes;
    }
  }

  /** The sequence number of the oldest unconfirmed outcome, or {@link OutcomeOrder#NONE}. */
  private long findOldestUnconfirmed() {
    for (Proposal proposal : inFlight) {
      if (proposal.sequence != OutcomeOrder.NONE) {
        return proposal.sequence;
      }
    }
    return batchSequence;
  }

  /** Whether every proposal has been applied or refused. */
  boolean isResolved() {
    return inFlight.isEmpty();
  }

  /** Drops the unsent batch, and any proposal that is waiting to be resent. */
  void dropUnsent() {
    lingering = false;
    batch = List.of();
    batchBytes = 0;
    batchSequence = OutcomeOrder.NONE;
    if (awaitingResend) {
      awaitingResend = false;
      inFlight.clear();
      inFlightBytes = 0;
    }
  }

  /**
   * Schedules a refused proposal to be resent.
   *
   * @return false if another proposal could overtake it, or the refusal is not transient
   */
  private boolean tryScheduleResend(Proposal proposal, ProposalResult.Reason reason) {
    long backoffMs = Math.min(MAX_BACKOFF_MS, services.backoffMs(refusals));
    if (reason == ProposalResult.Reason.OVERLOADED) {
      services.proposer().markOverloaded(backoffMs);
    }
    boolean isTransient =
        reason == ProposalResult.Reason.OVERLOADED || reason == ProposalResult.Reason.TRANSFERRING;
    if (!isTransient || inFlight.size() != 1 || inFlight.getFirst() != proposal) {
      return false;
    }
    awaitingResend = true;
    refusals++;
    services.runtime().schedule(backoffMs, () -> branch.incarnation().resend(branch, proposal));
    return true;
  }

  /** Resends a refused proposal after its backoff. */
  void resend(Proposal proposal) {
    if (awaitingResend && !inFlight.isEmpty() && inFlight.getFirst() == proposal) {
      awaitingResend = false;
      services.proposer().proposeAsOwner(proposal.command.clone(), proposal);
    }
  }

  /**
   * Handles the refusal of a proposal, which means that it was not appended to the log.
   *
   * @param alive whether the incarnation is still alive
   * @return whether the proposal will be resent, so that the incarnation can continue
   */
  boolean handleRefusal(Proposal proposal, ProposalResult.Reason reason, boolean alive) {
    if (alive && tryScheduleResend(proposal, reason)) {
      return true;
    }
    removeInFlight(proposal);
    return false;
  }

  /** A checkpoint or intent command in flight. */
  final class Proposal implements CommandRelay.RetryableListener {
    private final byte[] command;
    private final long position;
    private final int bytes;
    private final long sequence;

    Proposal(byte[] command, long position, int bytes, long sequence) {
      this.command = command;
      this.position = position;
      this.bytes = bytes;
      this.sequence = sequence;
    }

    @Override
    public void appended(long term, long index) {
      // The result is learned when the entry is applied. Fencing rejects it if another owner has
      // taken over.
    }

    @Override
    public boolean isWanted() {
      return branch.incarnation().isAlive()
          && services.ownership().epoch(host.info().ownerSlot()).equals(author().epoch());
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      branch.incarnation().onProposalRefused(branch, this, reason);
    }
  }
}
