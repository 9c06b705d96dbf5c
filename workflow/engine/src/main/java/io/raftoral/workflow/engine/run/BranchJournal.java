package io.raftoral.workflow.engine.run;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.owners.CommandRelay;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.CommandCodec;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A branch's journal, as its thread goes through it and goes on where it ends.
 *
 * <p>The thread takes outcomes from the journal. Where that ends it waits, until there is more or until this node is active. In
 * that moment it <em>begins to act</em>: its base is fixed, and it reads nothing more from the journal; what it finds there from now
 * on confirms it or ends the incarnation.
 *
 * <p><b>To follow.</b> The newest applied entries are handed to the thread in memory; one that is further behind reads the store.
 *
 * <p><b>To append.</b> Batching follows Nagle: what is produced while nothing is in flight goes out at once; while something is,
 * outcomes gather and go out together when it is applied, when there are many, or when the thread has to wait. So a lone assignment
 * is not delayed, and a busy workflow fills its entries, without a timer. Only the outcome of an effect {@linkplain Lingering waits
 * for a moment} for the next one, which is mostly there at once.
 *
 * <p><b>In flight.</b> A proposal that is refused because the leader has too much to do is sent again after a while, if nothing was
 * sent after it: to the journal that is the same as having waited in a queue. Otherwise a refusal is the end of the incarnation.
 */
final class BranchJournal {
  /** Says that no version was marked. */
  static final int NO_VERSION = -1;

  /** How many applied entries are kept for a thread that is behind; past it, the thread reads the store. */
  static final int MAX_TAIL = 1024;

  /** How many bytes of applied entries are kept: entries are as large as payloads may be. */
  static final int MAX_TAIL_BYTES = 256 << 10;

  /** How many entries are read from the store at a time. */
  static final int READ_AHEAD = 256;

  /** Outcomes that are sent although something is in flight. */
  static final int MAX_BATCH = 256;

  /** Bytes of outcomes that are sent although something is in flight. */
  static final int MAX_BATCH_BYTES = 64 << 10;

  /** Outcomes that may be produced ahead of what is applied. */
  static final int MAX_AHEAD = 4 * MAX_BATCH;

  /** Bytes of outcomes that may be produced ahead of what is applied; a single larger one is let through. */
  static final int MAX_AHEAD_BYTES = 4 * MAX_BATCH_BYTES;

  /**
   * The longest wait before a refused proposal is sent again, in milliseconds. The leader gets through what it had too much of
   * in a few hundred; if everybody waited for longer, it would have nothing to do.
   */
  private static final long MAX_BACKOFF_MS = 160;

  /** The thread goes on from what it has just done itself. */
  private static final long JUST_NOW = -1;

  private final Branch branch;
  private final RunHost host;
  private final RunServices services;

  /** The base while nothing was read: that of a branch which this very incarnation has forked is not in the journal. */
  private final long emptyBase;

  // What was applied. Guarded by the run's lock.

  private BranchHead head;

  /** The newest applied entries, up to the one before {@code head.next()}; the thread has not taken them yet. */
  private List<JournalEntry> tail = List.of();

  private long tailBytes;

  // What the thread has produced; nothing as long as it only follows. Guarded by the run's lock.

  /** Who computes the outcomes; null until the branch acts. */
  private @Nullable Author author;

  /** The last position that was read from the applied journal. */
  private long base;

  /** The last position that has an outcome, and the last one that is known to be applied as this incarnation's own. */
  private long produced;

  private long confirmed;

  /** When the oldest outcome was produced that is not confirmed, as {@link OutcomeOrder} knows it. */
  private long oldestUnconfirmed = OutcomeOrder.NONE;

  private List<ByteString> gathered = List.of();
  private long gatheredFrom;
  private int gatheredBytes;

  /** When the first of what has gathered was produced, in the order of all branches. */
  private long gatheredSince = OutcomeOrder.NONE;

  /** Proposals of which it is not known yet what became of them, in the order of sending. */
  private List<Proposal> inFlight = List.of();

  private int inFlightBytes;

  /** Whether what has gathered waits for the next outcome only. */
  private boolean lingers;

  /** Whether the only proposal in flight was refused and waits to be sent again: nothing may overtake it. */
  private boolean stalled;

  /** How often it was refused. */
  private int refusals;

  // The thread's own.

  /** Entries that were taken or read, and not passed yet. */
  private final ArrayDeque<JournalEntry> ahead = new ArrayDeque<>(1);

  /** The next position that lacked its outcome when the thread last looked. */
  private long end;

  private long position;
  private long filledMs;

  /** What the thread waits for at the journal's end, null for nothing. Read by any. */
  private volatile Branch.@Nullable Waiting awaited;

  /**
   * A journal that the thread begins to go through.
   *
   * @param head where the branch stands
   * @param begunMs when the branch began, on the group's clock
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

  /** The last position that the thread has passed. */
  long position() {
    return position;
  }

  /** When the last position was filled, on the group's clock; {@link #JUST_NOW} if this thread has done that. */
  long filledMs() {
    return filledMs;
  }

  /** Since when the thread wants to do what comes next, on the group's clock. */
  long sinceMs() {
    return filledMs == JUST_NOW ? services.clock().nowMs() : filledMs;
  }

  /**
   * Passes the next position if the journal has it, waiting for it while this node is passive.
   *
   * @return its outcome, or null if the thread is to perform the operation and {@link #produce} its outcome
   */
  @Nullable Outcome take(Operation operation) {
    return isRecorded(true) ? pass(operation) : null;
  }

  /**
   * Passes the next position if it marks the version that {@code operation} asks for.
   *
   * @return the version; 0 if something else is recorded: the run had passed this place before it was changed; {@link
   *     #NO_VERSION} if nothing is, and the thread is to mark one
   */
  int takeVersion(Operation.MarkVersion operation) {
    if (!isRecorded(true)) {
      return NO_VERSION;
    }
    return operation.matches(ahead.getFirst().outcome()) && pass(operation) instanceof Outcome.VersionMarked marked
        ? marked.version()
        : 0;
  }

  /**
   * Takes the next position from the journal, or produces its outcome once what the branch waits for has come. Until then the
   * thread does not act: a run that waits costs nothing when leaders change.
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
        // A child's result comes sealed from the state.
        return opened(arrived);
      }
    }
  }

  /** A signal is received by one branch only. */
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

  /** Whether something was applied that the thread has not looked at, or it may not act any more. Needs the lock. */
  private boolean hasNews(long seen) {
    return host.changes() != seen || !mayAct();
  }

  /** Whether what the code does now has not been done before: it is not going through its journal. */
  boolean isLive() {
    if (!ahead.isEmpty()) {
      return false;
    }
    try (ShortLock _ = host.hold()) {
      return mayAct();
    }
  }

  /**
   * Rule <b>Active</b>: waits until the journal has the next position, or this node is active; one applied state decides.
   *
   * @param acts whether the caller acts if it may, and does not only look whether there is something to do
   * @return whether the journal has it, and it is at hand
   */
  private boolean isRecorded(boolean acts) {
    branch.incarnation().checkAlive();
    if (hasActed()) {
      return false;
    }
    if (ahead.isEmpty()) {
      branch.until(() -> advance() || (acts ? beginsToAct() : mayAct()), RunHead.NEVER, !acts);
      if (!read()) {
        // It is over for so long that its journal is gone, which this thread has not gone through.
        host.removed();
        throw new Incarnation.ThreadDiscarded("the run was removed");
      }
    }
    return !ahead.isEmpty();
  }

  /** Reads from the store what {@link #advance} has found and not taken. Returns whether it was there. */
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
      // Where there are no owners, this was no reason to stop in earlier releases.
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
    // What a restart has kept is older than the run.
    filledMs = Math.max(filledMs, ahead.removeFirst().timeMs());
    position++;
    branch.moves();
    branch.incarnation().passedOne();
    return entry.outcome();
  }

  /** Adds the outcome of the next position and runs ahead, as far as bounds allow. */
  void produce(Outcome outcome) {
    byte[] encoded = branch.withKeys(() -> services.sealed(outcome)).encode();
    boolean full;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      // What became of an effect that runs at most once is nobody's guess if it is lost.
      boolean held = head.intent() != null && head.next() == position + 1;
      // In this order, a stack overflow anywhere below leaves the thread with what it has.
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
   * Rule <b>Output commit</b>: returns when every outcome that this incarnation has produced so far, in whichever
   * branch, was accepted and applied as its own. That the positions are filled would not be enough.
   */
  void outputCommit() {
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

  /** The next position that lacks its outcome, as far as was applied. */
  long next() {
    try (ShortLock _ = host.hold()) {
      return head.next();
    }
  }

  /** Whether an intent is held for the thread's next position. */
  boolean holdsIntent() {
    try (ShortLock _ = host.hold()) {
      return head.intent() != null && head.next() == position + 1;
    }
  }

  /** As what a signal will be read that the thread waits for; null if it does not wait for that one. */
  @Nullable Type awaitedAs(String signal) {
    Branch.Waiting present = awaited;
    return present == null ? null : present.signalType(signal);
  }

  // -------------------------------------------------------------------------------- under the run's lock: what was applied

  BranchHead head() {
    return head;
  }

  /**
   * Where the branch stands now. A head that was read from the store may be ahead of what the apply thread has told so far,
   * and never goes back.
   */
  void head(BranchHead changed) {
    if (changed.next() >= head.next()) {
      head = changed;
    }
  }

  /** Another state took the place of the one before. */
  void replaced(BranchHead other) {
    head = other;
    clearTail();
  }

  /** Keeps applied entries for the thread, if they are not too many. */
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

  /** Takes what was applied since the thread last looked. Returns whether there is anything; {@link #read} may have to get it. */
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

  /** Whether the thread has come to the end of what was applied. */
  private boolean atEnd() {
    return head.next() <= position + 1;
  }

  /** Likewise, for other threads than the branch's. */
  boolean hasPassedAll() {
    // The position belongs to the thread; having read this one makes it visible.
    return branch.incarnation().passed() >= 0 && atEnd();
  }

  /** Whether the journal ends here and this node is active. */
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

  /** Whether the thread acts: it reads no more from the journal. */
  boolean hasActed() {
    return author != null;
  }

  // -------------------------------------------------------------------------------- under the run's lock: to append

  /** Who computes the outcomes. */
  Author author() {
    if (author == null) {
      throw new IllegalStateException("a thread that has not begun to act has no outcomes of its own");
    }
    return author;
  }

  private OutcomeOrder order() {
    return branch.incarnation().order();
  }

  /**
   * Whether the outcome before {@code position} is this incarnation's own. Once that has committed, nobody else has come there
   * before.
   */
  boolean continuesOwn(long position) {
    return base < position - 1;
  }

  /** Takes the outcome of the next position; sends nothing yet. */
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

  /** Sends what has gathered, if it is time to. */
  private void flushIfDue() {
    if (inFlight.isEmpty() || gathered.size() >= MAX_BATCH || gatheredBytes >= MAX_BATCH_BYTES) {
      flush();
    }
    reindex();
  }

  /** Sends what has gathered with the next outcome, when the thread has to wait, or in a moment. */
  private void linger() {
    if (inFlight.isEmpty() && gathered.size() == 1) {
      lingers = true;
      services.lingering().add(branch);
      reindex();
    } else {
      flushIfDue();
    }
  }

  /** Sends what lingers. */
  void sendLingering() {
    if (lingers) {
      flush();
    }
  }

  /** Sends what has gathered. While the leader is overloaded, nothing is sent after what it has refused. */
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
   * Sends an intent for {@code position}, after all outcomes before it.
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

  /** Whether the thread has run so far ahead that it has to wait. */
  private boolean full() {
    return produced - confirmed >= MAX_AHEAD || inFlightBytes + gatheredBytes >= MAX_AHEAD_BYTES;
  }

  /** Whether there is room for more; if not, sends what may make some. */
  private boolean makesRoom() {
    if (!full()) {
      return true;
    }
    flush();
    return false;
  }

  // -------------------------------------------------------------------------------- under the run's lock: what is in flight

  /** Own outcomes of these positions were applied: the next ones can go. */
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

  /** Whether everything that was produced is confirmed. */
  boolean allConfirmed() {
    return produced == confirmed;
  }

  /** The proposal that began at {@code position} was applied, accepted or not. */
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

  /** When the oldest outcome was produced that is not known to be applied; {@link OutcomeOrder#NONE} if there is none. */
  private long oldest() {
    for (Proposal proposal : inFlight) {
      if (proposal.since != OutcomeOrder.NONE) {
        return proposal.since;
      }
    }
    return gatheredSince;
  }

  /** Whether it is known of every proposal what became of it. */
  boolean resolved() {
    return inFlight.isEmpty();
  }

  /** Forgets what has not been sent, and what waits to be sent again. */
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
   * Keeps a refused proposal, to be sent again.
   *
   * @return false if that would let it be overtaken, or would not help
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

  /** Sends a proposal again that was kept. */
  void resend(Proposal proposal) {
    if (stalled && !inFlight.isEmpty() && inFlight.getFirst() == proposal) {
      stalled = false;
      services.proposer().proposeAsOwner(proposal.command.clone(), proposal);
    }
  }

  /**
   * A proposal was refused; nothing was appended.
   *
   * @param alive whether the incarnation has a use for it
   * @return whether the incarnation can go on
   */
  boolean refused(Proposal proposal, ProposalResult.Reason reason, boolean alive) {
    if (alive && keep(proposal, reason)) {
      return true;
    }
    forget(proposal);
    return false;
  }

  /** One command in flight. */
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
      // Whether it commits is seen by applying. What another owner has overtaken is rejected by the fence.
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
