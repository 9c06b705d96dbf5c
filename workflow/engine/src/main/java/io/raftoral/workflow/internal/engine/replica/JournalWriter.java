package io.raftoral.workflow.internal.engine.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.internal.engine.owners.CommandRelay;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends an incarnation's outcomes to one stored journal, and tracks them until they are applied.
 *
 * <p><b>Appending.</b> Batching follows Nagle's algorithm. An outcome is sent immediately if no
 * proposal is in flight. Otherwise outcomes are batched until that proposal is applied, the batch
 * is full, or the thread has to wait. Assignments and the outcomes of effects also linger briefly
 * while the thread runs, because the next outcome usually follows immediately.
 *
 * <p><b>Whole turns.</b> Once a run accepts messages, the outcomes of the current turn are held
 * until its code pauses. If the turn ends the run, the applier can then drop it in favour of a
 * message that has just arrived. A turn that is very large or slow is sent in parts.
 *
 * <p><b>Retries.</b> A proposal that is refused because the leader is overloaded or transferring
 * leadership is resent after a backoff, provided it is the only one in flight. For the journal,
 * this is equivalent to waiting in a queue. Any other refusal discards the incarnation.
 */
final class JournalWriter {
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

  /** How long the outcomes of an unfinished turn are held at most. */
  private static final long MAX_HOLD_MS = 1_000;

  private static final long NOTHING_HELD = Long.MAX_VALUE;

  /** The branch under which the journal is stored. */
  private final Branch branch;

  private final RunHost host;
  private final RunServices services;
  private final PendingWarnings warnings = new PendingWarnings();

  /**
   * The value of {@link #base} if the branch has read no entry: 0, or -1 if this incarnation forked
   * the branch itself, because that fork may not be in the journal yet.
   */
  private final long emptyBase;

  // Produced outcomes; unused while the branch is passive. Guarded by the run's lock.

  /** The author of this branch's outcomes; null until the branch becomes active. */
  private volatile @Nullable Author author;

  /** The last position that was read from the applied journal. */
  private volatile long base;

  /** The last position that has an outcome, applied or not. */
  @GuardedByRun private long lastProduced;

  /** The last position that is known to be applied with this incarnation's outcome. */
  @GuardedByRun private long lastConfirmed;

  /** The {@link OutcomeOrder} sequence number of the oldest unconfirmed outcome. */
  @GuardedByRun private long oldestUnconfirmed = OutcomeOrder.NONE;

  @GuardedByRun private List<ByteString> batch = List.of();
  @GuardedByRun private long batchFirstPosition;
  @GuardedByRun private int batchBytes;

  /** The {@link OutcomeOrder} sequence number of the first outcome in the unsent batch. */
  @GuardedByRun private long batchSequence = OutcomeOrder.NONE;

  /** Proposals that have been neither applied nor refused, in the order of sending. */
  @GuardedByRun private List<Proposal> inFlight = List.of();

  @GuardedByRun private int inFlightBytes;

  /** Whether the batch is being held back only to be sent with the next outcome. */
  @GuardedByRun private boolean lingering;

  /**
   * Whether the only proposal in flight was refused and is waiting to be resent. No other proposal
   * may overtake it.
   */
  @GuardedByRun private boolean awaitingResend;

  /** The number of consecutive refusals. */
  @GuardedByRun private int refusals;

  private volatile boolean holdsTurns;

  /** The first position of the batch that belongs to the unfinished turn. */
  @GuardedByRun private long heldFrom = NOTHING_HELD;

  @GuardedByRun private int heldBytes;
  @GuardedByRun private long heldSequence;

  /** The {@link #heldFrom} for which a time limit was last scheduled. */
  @GuardedByRun private long timedHold;

  JournalWriter(Branch branch, RunHost host, RunServices services, long emptyBase) {
    this.branch = branch;
    this.host = host;
    this.services = services;
    this.emptyBase = emptyBase;
  }

  /** Starts to append after {@code position}. */
  void activate(long position) {
    if (Invariants.ENABLED) {
      host.checkInvariant(host.isActive() && !host.isProbe(), "only the owner becomes active");
    }
    inFlight = new ArrayList<>(1);
    base = position == 0 ? emptyBase : position;
    lastProduced = position;
    lastConfirmed = position;
    author = branch.incarnation().activate();
  }

  boolean isActive() {
    return author != null;
  }

  /** Sends the batch if it is due, unless its last outcome may wait briefly for the next one. */
  void send(boolean mayLinger) {
    if (holdsTurns) {
      holdLast();
    } else if (mayLinger) {
      linger();
    } else {
      flushIfDue();
    }
  }

  /** Sends whole turns from now on. */
  void holdTurns() {
    holdsTurns = true;
  }

  private void holdLast() {
    if (heldFrom == NOTHING_HELD) {
      heldFrom = lastProduced;
      heldSequence = order().nextSequence();
      services.lingerBuffer().add(branch);
    }
    heldBytes += batch.getLast().size();
    if (lastProduced - heldFrom + 1 >= MAX_BATCH || heldBytes >= MAX_BATCH_BYTES) {
      endTurn();
    }
    updateOutcomeOrder();
  }

  /** Whether this position is held, and so will share a checkpoint with the next outcome. */
  boolean isHeld(long position) {
    return position >= heldFrom;
  }

  /** Adds notes to the last outcome, if that is still held. */
  boolean tryAnnotateLast(EntryNotes notes) {
    if (isHeld(lastProduced)) {
      batch.add(OutcomeCodec.addNotes(batch.removeLast(), notes));
    }
    return isHeld(lastProduced);
  }

  /** Releases the held outcomes. */
  void endTurn() {
    if (heldFrom != NOTHING_HELD) {
      heldFrom = NOTHING_HELD;
      heldBytes = 0;
      flushIfDue();
    }
  }

  /** Called after the linger time. Few turns last that long, so only those get a timer. */
  void limitHold() {
    long held = heldFrom;
    if (held != NOTHING_HELD && held != timedHold) {
      timedHold = held;
      services
          .runtime()
          .schedule(
              MAX_HOLD_MS,
              () -> {
                try (ShortLock _ = host.hold()) {
                  if (heldFrom == held) {
                    endTurn();
                  }
                }
              });
    }
  }

  /** The author of this branch's outcomes. The branch must be active. */
  Author author() {
    if (author == null) {
      throw new IllegalStateException("the branch has no author because it has not become active");
    }
    return author;
  }

  PendingWarnings warnings() {
    return warnings;
  }

  private OutcomeOrder order() {
    return branch.incarnation().order();
  }

  /**
   * Whether this incarnation produced the outcome before {@code position}. If so, once that outcome
   * has committed, no other incarnation can have reached {@code position} earlier.
   */
  boolean followsOwnOutcome(long position) {
    return base < position - 1;
  }

  /** Adds the outcome of the next position to the batch without sending it. */
  void addToBatch(byte[] outcome) {
    if (Invariants.ENABLED) {
      host.checkInvariant(
          isActive() && author().epoch().equals(host.activeEpoch()),
          "outcomes have the owner's epoch");
      host.checkInvariant(
          lastProduced - lastConfirmed <= MAX_UNCONFIRMED, "unconfirmed outcomes are bounded");
    }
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
    if (inFlight.isEmpty() || isBatchFull()) {
      flush();
    }
    updateOutcomeOrder();
  }

  /** Holds the batch back until it is full, the thread waits, or the linger time expires. */
  private void linger() {
    if (inFlight.isEmpty() && !isBatchFull()) {
      if (!lingering) {
        services.lingerBuffer().add(branch);
        lingering = true;
      }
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

  /** Sends the batch up to the held turn, unless a refused proposal has not been applied yet. */
  void flush() {
    flush(false);
  }

  /** Sends every outcome, so that an end that is proposed next does not overtake it. */
  void flushBeforeEnd() {
    endTurn();
    flush(true);
  }

  private void flush(boolean skipGroupCommit) {
    lingering = false;
    int count = (int) Math.min(batch.size(), heldFrom - batchFirstPosition);
    if (count == 0 || isBackingOff() || !skipGroupCommit && awaitsGroupCommit()) {
      return;
    }
    if (Invariants.ENABLED) {
      host.checkInvariant(
          batchFirstPosition + batch.size() - 1 == lastProduced, "the batch has no gap");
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
                batch.subList(0, count)));
    Proposal proposal =
        new Proposal(
            command,
            batchFirstPosition,
            batchFirstPosition + count - 1,
            batchBytes - heldBytes,
            batchSequence);
    batch = count == batch.size() ? List.of() : new ArrayList<>(batch.subList(count, batch.size()));
    batchFirstPosition += count;
    batchBytes = heldBytes;
    batchSequence = batch.isEmpty() ? OutcomeOrder.NONE : heldSequence;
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
    if (Invariants.ENABLED) {
      host.checkInvariant(
          position == lastProduced + 1 && batch.isEmpty(),
          "an intent follows all earlier outcomes");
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
            position,
            0,
            OutcomeOrder.NONE));
    return true;
  }

  private boolean isBatchFull() {
    return batch.size() >= MAX_BATCH || batchBytes >= MAX_BATCH_BYTES;
  }

  /**
   * Whether the batch must wait for the proposal in flight. Branches that share the journal have
   * one proposal in flight at a time. It can then be resent if it is refused, so overload does not
   * interrupt their effects.
   */
  private boolean awaitsGroupCommit() {
    return !inFlight.isEmpty()
        && branch.turn() != null
        && branch.incarnation().branches().size() > 1;
  }

  private boolean isBackingOff() {
    return awaitingResend || refusals > 0 && !inFlight.isEmpty();
  }

  private void propose(Proposal proposal) {
    if (Invariants.ENABLED) {
      host.checkInvariant(!awaitingResend, "no proposal overtakes a refused one");
      host.checkInvariant(
          branch.incarnation().isAlive(), "a discarded incarnation proposes nothing");
    }
    services.permits().flushLingering();
    inFlight.addLast(proposal);
    inFlightBytes += proposal.bytes;
    services.proposer().proposeAsOwner(proposal.command, proposal);
  }

  /** Whether the unconfirmed outcomes have reached their limit, so that the thread has to wait. */
  boolean isWindowFull() {
    return lastProduced - lastConfirmed >= MAX_UNCONFIRMED
        || inFlightBytes + batchBytes >= MAX_UNCONFIRMED_BYTES
        || isBatchFull() && awaitsGroupCommit();
  }

  /**
   * Returns whether another outcome may be produced. If not, sends the batch so that capacity is
   * freed.
   */
  boolean flushUnlessWindowOpen() {
    if (!isWindowFull()) {
      return true;
    }
    flush();
    return false;
  }

  /**
   * Called when this incarnation's outcomes for these positions have been applied. Sends the next
   * batch.
   */
  void onConfirmed(long first, long last) {
    if (Invariants.ENABLED) {
      host.checkInvariant(
          first == lastConfirmed + 1 && last <= lastProduced, "outcomes are confirmed in order");
    }
    lastConfirmed = last;
    for (Proposal proposal : inFlight) {
      if (proposal.position == first && proposal.lastPosition > last) {
        // The applier has dropped the last turn. It is unconfirmed until its rejection is reported.
        proposal.position = last + 1;
      }
    }
    onProposalApplied(first);
    flush();
    updateOutcomeOrder();
  }

  private void updateOutcomeOrder() {
    long oldest = findOldestUnconfirmed();
    if (Invariants.ENABLED) {
      host.checkInvariant(
          allConfirmed() == (oldest == OutcomeOrder.NONE) || !branch.incarnation().isAlive(),
          "output commit sees every unconfirmed outcome");
    }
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
  boolean allConfirmed() {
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
    heldFrom = NOTHING_HELD;
    heldBytes = 0;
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
    private final long lastPosition;
    private final int bytes;
    private final long sequence;

    /** The first position that has not been applied. */
    private long position;

    Proposal(byte[] command, long position, long lastPosition, int bytes, long sequence) {
      this.command = command;
      this.position = position;
      this.lastPosition = lastPosition;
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
