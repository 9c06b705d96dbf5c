package io.raftoral.workflow.engine.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.owners.CommandRelay;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replays one branch's journal for its thread, and appends to it once the thread reaches the end.
 *
 * <p>At the end of the journal, the thread waits until there are more entries or this node is active. In the latter
 * case the branch <em>becomes active</em>: its base is fixed, and it stops reading the journal. Every entry that is
 * applied from then on either confirms one of its outcomes or discards the incarnation.
 *
 * <p><b>Reading.</b> Recently applied entries are passed to the thread in memory. A thread that is further behind
 * reads the store.
 *
 * <p><b>Appending.</b> Batching follows Nagle's algorithm. An outcome is sent immediately if no proposal is in flight.
 * Otherwise outcomes are batched until that proposal is applied, the batch is full, or the thread has to wait. A
 * single assignment is therefore not delayed, and a busy workflow fills its entries, without a timer. Only the outcome
 * of an effect {@linkplain Lingering lingers briefly}, because the next outcome usually follows immediately.
 *
 * <p><b>Retries.</b> A proposal that is refused because the leader is overloaded or transferring leadership is resent
 * after a backoff, provided it is the only one in flight. For the journal, this is equivalent to waiting in a queue.
 * Any other refusal discards the incarnation.
 */
public final class BranchJournal {
  /** Indicates that no version marker is recorded. */
  public static final int NO_VERSION = -1;

  /** The maximum number of applied entries buffered for a lagging thread. Beyond it, the thread reads the store. */
  static final int MAX_TAIL = 1024;

  /** The maximum size of the buffered entries. A single entry can be as large as the largest payload. */
  static final int MAX_TAIL_BYTES = 256 << 10;

  /** The number of entries per read from the store. */
  static final int READ_AHEAD = 256;

  /** A batch with this many outcomes is sent even while a proposal is in flight. */
  static final int MAX_BATCH = 256;

  /** A batch of this size is sent even while a proposal is in flight. */
  static final int MAX_BATCH_BYTES = 64 << 10;

  /** The maximum number of unconfirmed outcomes before the thread has to wait. */
  static final int MAX_AHEAD = 4 * MAX_BATCH;

  /** The maximum size of unconfirmed outcomes before the thread has to wait. A single outcome may exceed it. */
  static final int MAX_AHEAD_BYTES = 4 * MAX_BATCH_BYTES;

  /**
   * The maximum backoff before a refused proposal is resent. An overloaded leader clears its backlog in a few hundred
   * milliseconds, and would be idle if all runs waited longer.
   */
  private static final long MAX_BACKOFF_MS = 160;

  /** Replaces the timestamp of an outcome that this thread has just produced itself. */
  private static final long JUST_NOW = -1;

  private final Branch branch;
  private final RunHost host;
  private final RunServices services;

  /**
   * The base if no entry was read. It is passed in because the fork of a branch that this incarnation forked may not
   * be in the journal yet.
   */
  private final long emptyBase;

  // Applied state. Guarded by the run's lock.

  private BranchHead head;

  /** The most recently applied entries, up to {@code head.next() - 1}, that the thread has not taken yet. */
  private List<JournalEntry> tail = List.of();

  private long tailBytes;

  // Produced outcomes; unused while the branch is passive. Guarded by the run's lock.

  /** The author of this branch's outcomes; null until the branch becomes active. */
  private @Nullable Author author;

  /** The last position that was read from the applied journal. */
  private long base;

  /** The last position that has an outcome, applied or not. */
  private long produced;

  /** The last position that is known to be applied with this incarnation's outcome. */
  private long confirmed;

  /** The {@link OutcomeOrder} sequence number of the oldest unconfirmed outcome. */
  private long oldestUnconfirmed = OutcomeOrder.NONE;

  private List<ByteString> gathered = List.of();
  private long gatheredFrom;
  private int gatheredBytes;

  /** The {@link OutcomeOrder} sequence number of the first outcome in the unsent batch. */
  private long gatheredSince = OutcomeOrder.NONE;

  /** Proposals that have been neither applied nor refused, in the order of sending. */
  private List<Proposal> inFlight = List.of();

  private int inFlightBytes;

  /** Whether the batch is being held back only to be sent with the next outcome. */
  private boolean lingers;

  /**
   * Whether the only proposal in flight was refused and is waiting to be resent. No other proposal may overtake it.
   */
  private boolean stalled;

  /** The number of consecutive refusals. */
  private int refusals;

  // Confined to the branch's thread.

  /** Entries from the tail or the store that have not been replayed yet. */
  private final ArrayDeque<JournalEntry> ahead = new ArrayDeque<>(1);

  /** The first position without an outcome when the thread last checked. */
  private long end;

  private long position;
  private long filledMs;

  /** The event that the thread waits for at the end of the journal, or null. Read by any thread. */
  private volatile Branch.@Nullable Waiting awaited;

  /**
   * Creates a journal that is positioned before its first entry.
   *
   * @param head the branch's applied head
   * @param begunMs when the branch started, on the group's clock
   */
  BranchJournal(Branch branch, RunHost host, RunServices services, BranchHead head, long emptyBase, long begunMs) {
    this.branch = branch;
    this.host = host;
    this.services = services;
    this.head = head;
    this.emptyBase = emptyBase;
    filledMs = begunMs;
  }

  // -------------------------------------------------------------------------------- on the branch's thread

  /** The last position that the thread has replayed or produced. */
  public long position() {
    return position;
  }

  /** The timestamp of the last outcome, on the group's clock; {@link #JUST_NOW} if this thread produced it. */
  long filledMs() {
    return filledMs;
  }

  /** When the next operation started, on the group's clock: the timestamp of the last outcome. */
  public long sinceMs() {
    return filledMs == JUST_NOW ? services.clock().nowMs() : filledMs;
  }

  /**
   * Replays the next position if it is recorded. While this node is passive, waits for it to be recorded.
   *
   * @return its outcome, or null if the caller must perform the operation and {@link #produce} its outcome
   */
  public @Nullable Outcome take(Operation operation) {
    return isRecorded(true) ? pass(operation) : null;
  }

  /**
   * Replays the next position if it is the version marker that {@code operation} asks for.
   *
   * @return the version; 0 if another outcome is recorded, because the run passed this point before the code changed;
   *     {@link #NO_VERSION} if nothing is recorded, and the caller must produce the marker
   */
  public int takeVersion(Operation.MarkVersion operation) {
    if (!isRecorded(true)) {
      return NO_VERSION;
    }
    return operation.matches(ahead.getFirst().outcome()) && pass(operation) instanceof Outcome.VersionMarked marked
        ? marked.version()
        : 0;
  }

  /**
   * Replays the next position, or produces its outcome once the awaited event has occurred. The branch does not become
   * active while it waits, so a waiting run need not be rebuilt when its owner changes.
   */
  Outcome await(Operation operation, Branch.Waiting waiting) {
    while (true) {
      long seen = host.changes();
      if (isRecorded(false)) {
        return pass(operation);
      }
      Outcome arrived = branch.scope().pendingCancel() == null ? waiting.pollBeforeCommit() : null;
      if (arrived == null) {
        outputCommit();
        String cancel = operation.isCancellable() ? branch.scope().pendingCancel() : null;
        arrived = cancel == null ? waiting.poll() : new Outcome.Cancelled(cancel);
      }
      if (arrived == null) {
        sleep(waiting, seen);
      } else if (beginsToActAtOnce() && isMine(arrived)) {
        produce(arrived);
        // A child's result is read from the state, where it is sealed.
        return opened(arrived);
      }
    }
  }

  /** Claims a signal for this branch, since only one branch may receive it. Returns true for any other outcome. */
  private boolean isMine(Outcome arrived) {
    return !(arrived instanceof Outcome.Received received) || branch.incarnation().tryClaim(received.entry().sequence());
  }

  private void sleep(Branch.Waiting waiting, long seen) {
    if (!waiting.child().isEmpty()) {
      try (ShortLock _ = host.hold()) {
        branch.incarnation().waitsFor(waiting.child(), branch);
      }
    }
    awaited = waiting;
    branch.until(() -> hasNews(seen), waiting.untilMs(), true);
    awaited = null;
  }

  /**
   * Whether the run has changed since {@code seen}, or the branch may no longer produce outcomes. Requires the lock.
   */
  private boolean hasNews(long seen) {
    return host.changes() != seen || !mayAct();
  }

  /** Whether the code is executing for the first time, rather than replaying the journal. */
  public boolean isLive() {
    if (!ahead.isEmpty()) {
      return false;
    }
    try (ShortLock _ = host.hold()) {
      return mayAct();
    }
  }

  /**
   * Waits until the next position is recorded or this node is active. Implements the rule <b>Active</b>: both facts
   * are read from the same applied state.
   *
   * @param acts whether the branch becomes active if it can; false if the caller only polls for an event
   * @return whether the position is recorded; if so, its entry has been loaded
   */
  private boolean isRecorded(boolean acts) {
    branch.incarnation().checkAlive();
    if (hasActed()) {
      return false;
    }
    if (ahead.isEmpty()) {
      branch.until(() -> advance() || (acts ? beginsToAct() : mayAct()), RunHead.NEVER, !acts);
      if (!read()) {
        // The run finished so long ago that its journal was deleted before this thread replayed it.
        host.removed();
        throw new Incarnation.ThreadDiscarded("the run was removed");
      }
    }
    return !ahead.isEmpty();
  }

  /**
   * Reads from the store the entries that {@link #advance} did not find in the tail. Returns false if they are gone.
   */
  private boolean read() {
    return !ahead.isEmpty()
        || end <= position + 1
        || ahead.addAll(services.reader().journal(host.info(), branch.path(), position + 1, end, READ_AHEAD));
  }

  private Outcome opened(Outcome outcome) {
    return branch.withKeys(() -> SealedOutcomes.open(services.config().envelopes(), outcome));
  }

  private Outcome pass(Operation operation) {
    JournalEntry stored = ahead.getFirst();
    JournalEntry entry = new JournalEntry(stored.position(), stored.author(), stored.timeMs(), opened(stored.outcome()), stored.bytes());
    boolean matches = operation.matches(entry.outcome());
    RunProblem what = matches
        ? operation.otherArguments(entry, services::secret)
        : operation.divergence(entry, id -> branch.scope().version(id) != null, services::secret);
    if (what != null) {
      // Earlier releases, which have no owners, do not block a replica for differing arguments.
      boolean stops = !matches || services.ownership().owners().inForce();
      try (ShortLock _ = host.hold()) {
        branch.incarnation().checkAlive();
        if (stops) {
          host.block(what);
        } else {
          host.blockage().differs(what);
        }
      }
      if (stops) {
        throw new Incarnation.ThreadDiscarded(what.message());
      }
    }
    // Entries that a restart carried over are older than the run.
    filledMs = Math.max(filledMs, ahead.removeFirst().timeMs());
    position++;
    branch.moves();
    branch.incarnation().passedOne();
    return entry.outcome();
  }

  /** Appends the outcome of the next position. Waits for it to commit only if too many outcomes are unconfirmed. */
  public void produce(Outcome outcome) {
    byte[] encoded = branch.withKeys(() -> services.sealed(outcome)).encode();
    boolean full;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      // The outcome of an at-most-once effect must not linger: if it is lost, the effect's result is unknown.
      boolean held = head.intent() != null && head.next() == position + 1;
      // Keep this order, so that a stack overflow anywhere below leaves the thread's state consistent.
      add(encoded);
      filledMs = JUST_NOW;
      position++;
      branch.incarnation().passedOne();
      if (outcome instanceof Outcome.EffectDone && !held) {
        linger();
      } else {
        flushIfDue();
      }
      full = full();
    }
    if (full) {
      branch.until(this::makesRoom);
    }
    branch.moves();
  }

  /**
   * Waits until every outcome that this incarnation has produced so far, in any branch, has been applied. Implements
   * the rule <b>Output commit</b>. It is not enough that the positions are filled: another author could have filled
   * them.
   */
  public void outputCommit() {
    OutcomeOrder order;
    long moment;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      order = branch.incarnation().order();
      if (order.allConfirmed()) {
        return;
      }
      moment = order.next();
      flush();
    }
    branch.until(() -> order.committedBefore(moment, branch));
  }

  // -------------------------------------------------------------------------------- any thread

  /** The first position without an applied outcome. */
  public long next() {
    try (ShortLock _ = host.hold()) {
      return head.next();
    }
  }

  /** Whether an intent is recorded for the thread's next position. */
  public boolean holdsIntent() {
    try (ShortLock _ = host.hold()) {
      return head.intent() != null && head.next() == position + 1;
    }
  }

  /** The type that the signal's payload will be decoded as, or null if the thread is not waiting for that signal. */
  public @Nullable Type awaitedAs(String signal) {
    Branch.Waiting present = awaited;
    return present == null ? null : present.signalType(signal);
  }

  // ---------------------------------------------------------------- under the run's lock: applied state

  BranchHead head() {
    return head;
  }

  /**
   * Advances the head, but never moves it back: a head that was read from the store may be ahead of the apply thread's
   * notifications.
   */
  void head(BranchHead changed) {
    if (changed.next() >= head.next()) {
      head = changed;
    }
  }

  /** Resets the head after the state was replaced by a snapshot. */
  void replaced(BranchHead other) {
    head = other;
    clearTail();
  }

  /** Buffers applied entries for the thread, or clears the buffer if they would exceed its limits. */
  void publish(List<JournalEntry> entries) {
    long bytes = tailBytes;
    for (JournalEntry entry : entries) {
      bytes += entry.bytes();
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
   * Moves the buffered entries to the thread. Returns whether the journal has new entries; {@link #read} loads those
   * that were not buffered.
   */
  private boolean advance() {
    end = head.next();
    if (atEnd()) {
      return false;
    }
    if (!tail.isEmpty() && tail.getFirst().position() <= position + 1) {
      tail.removeIf(entry -> entry.position() <= position);
      ahead.addAll(tail);
    }
    clearTail();
    return true;
  }

  /** Whether the thread has reached the end of the applied journal. */
  private boolean atEnd() {
    return head.next() <= position + 1;
  }

  /** Like {@link #atEnd}, for callers on other threads. */
  boolean hasPassedAll() {
    // The position is confined to the branch's thread. Reading the atomic counter first makes it visible.
    return branch.incarnation().passed() >= 0 && atEnd();
  }

  /** Whether the branch is active, or can become so: it is at the end of its journal and this node is active. */
  private boolean mayAct() {
    return hasActed() || host.isActive() && atEnd();
  }

  private boolean beginsToAct() {
    boolean may = mayAct();
    if (may && !hasActed()) {
      author = branch.incarnation().startActing();
      inFlight = new ArrayList<>(1);
      base = position == 0 ? emptyBase : position;
      produced = position;
      confirmed = position;
    }
    return may;
  }

  private boolean beginsToActAtOnce() {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return beginsToAct();
    }
  }

  /** Whether the branch has become active, and so no longer reads the journal. */
  boolean hasActed() {
    return author != null;
  }

  // ---------------------------------------------------------------- under the run's lock: appending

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
   * Whether this incarnation produced the outcome before {@code position}. If so, once that outcome has committed, no
   * other incarnation can have reached {@code position} earlier.
   */
  public boolean continuesOwn(long position) {
    return base < position - 1;
  }

  /** Adds the outcome of the next position to the batch without sending it. */
  void add(byte[] outcome) {
    if (gathered.isEmpty()) {
      gathered = new ArrayList<>(1);
      gatheredFrom = produced + 1;
      gatheredSince = order().next();
    }
    gathered.add(UnsafeByteOperations.unsafeWrap(outcome));
    gatheredBytes += outcome.length;
    produced++;
  }

  /** Sends the batch if it is full or no proposal is in flight. */
  private void flushIfDue() {
    if (inFlight.isEmpty() || gathered.size() >= MAX_BATCH || gatheredBytes >= MAX_BATCH_BYTES) {
      flush();
    }
    reindex();
  }

  /** Holds a single outcome back until the next one is produced, the thread waits, or the linger time expires. */
  private void linger() {
    if (inFlight.isEmpty() && gathered.size() == 1) {
      lingers = true;
      services.lingering().add(branch);
      reindex();
    } else {
      flushIfDue();
    }
  }

  /** Sends the batch if it is lingering. */
  void sendLingering() {
    if (lingers) {
      flush();
    }
  }

  /** Sends the batch, unless a refused proposal has not been applied yet. */
  void flush() {
    lingers = false;
    if (gathered.isEmpty() || held()) {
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
                gatheredFrom,
                gathered));
    Proposal proposal = new Proposal(command, gatheredFrom, gatheredBytes, gatheredSince);
    gathered = List.of();
    gatheredBytes = 0;
    gatheredSince = OutcomeOrder.NONE;
    propose(proposal);
  }

  /**
   * Proposes an intent for {@code position}, after all earlier outcomes.
   *
   * @return false if it cannot be sent now; the thread is woken when it can
   */
  boolean intent(long position) {
    flush();
    if (held()) {
      return false;
    }
    propose(
        new Proposal(
            CommandCodec.encode(
                new Command.Intent(
                    services.clock().nowMs(), host.info().run(), host.info().slot(), branch.path(), author(), base, position)),
            position,
            0,
            OutcomeOrder.NONE));
    return true;
  }

  private boolean held() {
    return stalled || refusals > 0 && !inFlight.isEmpty();
  }

  private void propose(Proposal proposal) {
    services.places().sendLingering();
    inFlight.addLast(proposal);
    inFlightBytes += proposal.bytes;
    services.proposer().proposeAsOwner(proposal.command, proposal);
  }

  /** Whether the unconfirmed outcomes have reached their limit, so that the thread has to wait. */
  private boolean full() {
    return produced - confirmed >= MAX_AHEAD || inFlightBytes + gatheredBytes >= MAX_AHEAD_BYTES;
  }

  /** Returns whether another outcome may be produced. If not, sends the batch so that capacity is freed. */
  private boolean makesRoom() {
    if (!full()) {
      return true;
    }
    flush();
    return false;
  }

  // ---------------------------------------------------------------- under the run's lock: proposals in flight

  /** Called when this incarnation's outcomes for these positions have been applied. Sends the next batch. */
  void confirmed(long first, long last) {
    confirmed = last;
    applied(first);
    flush();
    reindex();
  }

  private void reindex() {
    long oldest = oldest();
    if (oldest != oldestUnconfirmed) {
      order().changed(branch, oldestUnconfirmed, oldest);
      oldestUnconfirmed = oldest;
    }
  }

  /** Whether everything up to {@code position} is confirmed. */
  boolean isConfirmed(long position) {
    return position <= confirmed;
  }

  /** Whether every produced outcome is confirmed. */
  public boolean allConfirmed() {
    return produced == confirmed;
  }

  /** Called when the proposal that starts at {@code position} has been applied, whether accepted or rejected. */
  void applied(long position) {
    for (Proposal proposal : inFlight) {
      if (proposal.position == position) {
        forget(proposal);
        break;
      }
    }
    refusals = 0;
  }

  private void forget(Proposal proposal) {
    if (inFlight.remove(proposal)) {
      inFlightBytes -= proposal.bytes;
    }
  }

  /** The sequence number of the oldest unconfirmed outcome, or {@link OutcomeOrder#NONE}. */
  private long oldest() {
    for (Proposal proposal : inFlight) {
      if (proposal.since != OutcomeOrder.NONE) {
        return proposal.since;
      }
    }
    return gatheredSince;
  }

  /** Whether every proposal has been applied or refused. */
  boolean resolved() {
    return inFlight.isEmpty();
  }

  /** Drops the unsent batch, and any proposal that is waiting to be resent. */
  void drop() {
    lingers = false;
    gathered = List.of();
    gatheredBytes = 0;
    gatheredSince = OutcomeOrder.NONE;
    if (stalled) {
      stalled = false;
      inFlight.clear();
      inFlightBytes = 0;
    }
  }

  /**
   * Schedules a refused proposal to be resent.
   *
   * @return false if another proposal could overtake it, or the refusal is not transient
   */
  private boolean keep(Proposal proposal, ProposalResult.Reason reason) {
    long backoffMs = Math.min(MAX_BACKOFF_MS, services.backoffMs(refusals));
    if (reason == ProposalResult.Reason.OVERLOADED) {
      services.proposer().overloaded(backoffMs);
    }
    boolean passing =
        reason == ProposalResult.Reason.OVERLOADED || reason == ProposalResult.Reason.TRANSFERRING;
    if (!passing || inFlight.size() != 1 || inFlight.getFirst() != proposal) {
      return false;
    }
    stalled = true;
    refusals++;
    services.runtime().schedule(backoffMs, () -> branch.incarnation().resend(branch, proposal));
    return true;
  }

  /** Resends a refused proposal after its backoff. */
  void resend(Proposal proposal) {
    if (stalled && !inFlight.isEmpty() && inFlight.getFirst() == proposal) {
      stalled = false;
      services.proposer().proposeAsOwner(proposal.command.clone(), proposal);
    }
  }

  /**
   * Handles the refusal of a proposal, which means that it was not appended to the log.
   *
   * @param alive whether the incarnation is still alive
   * @return whether the proposal will be resent, so that the incarnation can continue
   */
  boolean refused(Proposal proposal, ProposalResult.Reason reason, boolean alive) {
    if (alive && keep(proposal, reason)) {
      return true;
    }
    forget(proposal);
    return false;
  }

  /** A checkpoint or intent command in flight. */
  final class Proposal implements CommandRelay.Lasting {
    private final byte[] command;
    private final long position;
    private final int bytes;
    private final long since;

    Proposal(byte[] command, long position, int bytes, long since) {
      this.command = command;
      this.position = position;
      this.bytes = bytes;
      this.since = since;
    }

    @Override
    public void appended(long term, long index) {
      // The result is learned when the entry is applied. Fencing rejects it if another owner has taken over.
    }

    @Override
    public boolean isWanted() {
      return branch.incarnation().isAlive() && services.ownership().epoch(host.info().ownerSlot()) == author().epoch();
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      branch.incarnation().refused(branch, this, reason);
    }
  }
}
