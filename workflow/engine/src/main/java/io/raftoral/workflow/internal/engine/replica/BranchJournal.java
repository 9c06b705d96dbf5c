package io.raftoral.workflow.internal.engine.replica;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.EndGuard;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Replays one branch's journal for its thread, and appends to it once the thread reaches the end.
 *
 * <p>At the end of the journal, the thread waits until there are more entries or this node is
 * active. In the latter case the branch <em>becomes active</em>: it stops reading the journal, and
 * appends its own outcomes after the last position that it read. Every entry that is applied from
 * then on either confirms one of its outcomes or discards the incarnation.
 *
 * <p>The branches of a cooperative run share one {@link JournalReader} and one {@link
 * JournalWriter}, and become active together.
 *
 * <p>A <em>probe</em> is a separate replica that replays a run only to inspect it, and never
 * becomes active.
 */
public final class BranchJournal {

  private final Branch branch;
  private final RunHost host;
  private final RunServices services;
  private final BranchBlocker blocker;
  private final JournalReader reader;
  private final JournalWriter writer;

  // Confined to the branch's thread.

  /** Whether an entry records the intent of the effect that the branch is calling. */
  private boolean hasIntentEntry;

  private long replayedEntryMs;

  /** The change IDs for which the branch has been warned that it stays on an old code path. */
  Set<String> outdatedChanges = Set.of();

  /** The notes for the next entry that this branch produces. */
  private EntryNotes nextNotes = EntryNotes.getDefaultInstance();

  /** The notes of the entry that this branch replayed or produced last. */
  private EntryNotes lastNotes = EntryNotes.getDefaultInstance();

  private boolean isLastCopied;

  /** The event that the thread waits for at the end of the journal, or null. Read by any thread. */
  private volatile Branch.@Nullable AwaitedEvent awaitedEvent;

  BranchJournal(
      Branch branch,
      RunHost host,
      RunServices services,
      JournalReader reader,
      JournalWriter writer) {
    this.branch = branch;
    this.host = host;
    this.services = services;
    this.reader = reader;
    this.writer = writer;
    blocker = new BranchBlocker(branch);
  }

  JournalReader reader() {
    return reader;
  }

  JournalWriter writer() {
    return writer;
  }

  /** The last position that the thread has replayed or produced. */
  public long position() {
    return reader.position();
  }

  /** When the next operation started, on the group's clock: the timestamp of the last outcome. */
  public long operationStartMs() {
    return reader.lastOutcomeMs() == JournalReader.JUST_NOW
        ? services.clock().nowMs()
        : reader.lastOutcomeMs();
  }

  /**
   * Replays the next position if it is recorded. While this node is passive, waits for it to be
   * recorded.
   *
   * @return its outcome, or null if the caller must perform the operation and {@link #produce} its
   *     outcome
   */
  public @Nullable Outcome replayNext(Operation operation) {
    if (awaitOwnEntryOrActive(true)) {
      return replayEntry(operation);
    }
    branch.incarnation().guard().beforeNewStep(branch, operation);
    return null;
  }

  /** Like {@link #replayNext}, but neither compares nor consumes the outcome. */
  public @Nullable Outcome peekNext() {
    if (host.isProbe() && nextPosition() <= position() + 1) {
      // A probe receives no further entries, so it continues as the owner would.
      return null;
    }
    return awaitEntryOrActive(true) ? unseal(reader.next().outcome()) : null;
  }

  /**
   * Replays the out-of-turn entries that come next, if the caller's optional entry follows them.
   * Otherwise they may belong to a later turn, and replaying them now would change the keys of
   * effects.
   *
   * @param isExpected tests the outcome after them, which is null if the owner has yet to decide it
   */
  public void replayOutOfTurnBefore(Predicate<@Nullable Outcome> isExpected) {
    if (!host.info().has(RecordedRule.DECISIONS_AFTER_OUT_OF_TURN_ENTRIES)
        || host.isProbe() && nextPosition() <= position() + 1
        || !awaitEntryOrActive(true)
        || !reader.next().tag().outOfTurn()) {
      return;
    }
    JournalEntry entry = reader.next();
    while (entry != null && entry.tag().outOfTurn() && isInEffect(entry.tag().branch())) {
      entry = awaitStored(entry.position() + 1);
    }
    if (entry == null ? isExpected.test(null) : isOwn(entry) && isExpected.test(entry.outcome())) {
      var _ = awaitOwnEntryOrActive(true);
    }
  }

  private boolean isInEffect(BranchPath path) {
    try (ShortLock _ = host.hold()) {
      Branch other = branch.incarnation().branch(path);
      return other != null && other.currentOperation() instanceof Operation.Effect;
    }
  }

  /** Reads a later entry. If there is none, a shadow waits, and an owner or a probe gets null. */
  private @Nullable JournalEntry awaitStored(long position) {
    branch.parkUntil(() -> nextPosition() > position || host.isActive() || host.isProbe());
    return nextPosition() <= position
        ? null
        : services.reader().journal(host.info(), reader.path(), position, position + 1, 1).stream()
            .findFirst()
            .orElse(null);
  }

  /**
   * Replays the next position, or produces its outcome once the awaited event has occurred. The
   * branch does not become active while it waits, so a waiting run need not be rebuilt when its
   * owner changes.
   */
  Outcome await(Operation operation, Branch.AwaitedEvent event) {
    while (true) {
      long lastChangeCount = branch.changeCount();
      if (awaitEntryOrActive(false)) {
        return replayEntry(operation);
      }
      Outcome eventOutcome = poll(operation, event, () -> false);
      if (eventOutcome == null) {
        parkForEvent(event, lastChangeCount, event.deadlineMs(), () -> false);
      } else if (lockAndTryActivate() && tryClaim(eventOutcome)) {
        return produceEvent(eventOutcome);
      }
    }
  }

  /**
   * Returns the event that ends a wait on the owner; null if there is none, or the wait is {@code
   * interrupted}.
   */
  @Nullable Outcome poll(
      Operation operation, Branch.AwaitedEvent event, BooleanSupplier interrupted) {
    String child = event.awaitedChildId();
    if (child.isEmpty()) {
      return pollEvent(operation, event, interrupted);
    }
    // Register before reading, so that an end in between is not missed.
    try (ShortLock _ = host.hold()) {
      branch.incarnation().registerChildWaiter(child, branch);
    }
    Outcome eventOutcome = pollEvent(operation, event, interrupted);
    if (eventOutcome != null) {
      try (ShortLock _ = host.hold()) {
        branch.incarnation().removeChildWaiter(child, branch);
      }
    }
    return eventOutcome;
  }

  private @Nullable Outcome pollEvent(
      Operation operation, Branch.AwaitedEvent event, BooleanSupplier interrupted) {
    branch.incarnation().guard().beforeNewStep(branch, operation);
    if (!host.awaitOverdueAncestors(
            branch, operation, () -> !canProduce() || interrupted.getAsBoolean())
        || !host.awaitIfOverdue(
            branch, operation, () -> !canProduce() || interrupted.getAsBoolean())) {
      return null;
    }
    Outcome eventOutcome =
        branch.cancellation().pendingCancel() == null ? event.pollBeforeCommit() : null;
    if (eventOutcome != null || !awaitOutputCommitUnless(interrupted)) {
      return eventOutcome;
    }
    String cancel = operation.isCancellable() ? branch.cancellation().pendingCancel() : null;
    return cancel == null || event.defersCancel() ? event.poll() : new Outcome.Cancelled(cancel);
  }

  /** Appends an event, and returns it as replay would. */
  Outcome produceEvent(Outcome eventOutcome) {
    produce(eventOutcome);
    // A child's result is read from the state, where it is sealed.
    return unseal(eventOutcome);
  }

  /**
   * Claims a signal for this branch, since only one branch may receive it. Returns true for any
   * other outcome.
   */
  boolean tryClaim(Outcome eventOutcome) {
    return !(eventOutcome instanceof Outcome.Received received)
        || branch.incarnation().inbox().tryClaim(received.entry());
  }

  void parkForEvent(
      Branch.AwaitedEvent event, long lastChangeCount, long untilMs, BooleanSupplier interrupted) {
    awaitedEvent = event;
    branch.parkUntil(
        () -> shouldPollAgain(lastChangeCount) || interrupted.getAsBoolean(), untilMs, true);
    awaitedEvent = null;
  }

  /**
   * Whether the run has changed since {@code lastChangeCount}, or the branch may no longer produce
   * outcomes. Requires the lock.
   */
  private boolean shouldPollAgain(long lastChangeCount) {
    return branch.changeCount() != lastChangeCount || !canProduce();
  }

  /** Whether the code is executing for the first time, rather than replaying the journal. */
  public boolean isLive() {
    if (reader.peek() != null) {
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
  boolean awaitEntryOrActive(boolean activate) {
    branch.incarnation().checkAlive();
    if (hasBeenActive()) {
      blocker.checkMayContinue();
      return false;
    }
    if (reader.peek() == null) {
      branch.parkUntil(
          () -> reader.takeTail() || (activate ? tryActivate() : canProduce()),
          RunHead.NEVER,
          !activate);
      reader.readFromStore();
    }
    if (reader.peek() == null) {
      blocker.checkMayContinue();
    }
    return reader.peek() != null;
  }

  /**
   * Like {@link #awaitEntryOrActive}, but first has other branches replay their out-of-turn
   * entries.
   */
  private boolean awaitOwnEntryOrActive(boolean activate) {
    while (awaitEntryOrActive(activate)) {
      BranchTurn turn = branch.turn();
      if (turn == null || !reader.next().tag().outOfTurn()) {
        return true;
      }
      turn.replayOutOfTurn(reader.next());
    }
    return false;
  }

  /**
   * Blocks the replica before the branch yields its turn, if it has a deferred problem at the end
   * of the journal. Corrected code can then continue the same turn after a deployment.
   */
  void checkMayYield() {
    if (blocker.hasDeferredProblem()) {
      var _ = awaitOwnEntryOrActive(false);
    }
  }

  /** Whether this branch is a handler that, according to the journal, took no further step. */
  public boolean isPastHandlerEnd() {
    BranchTurn turn = branch.turn();
    return turn != null && turn.hasRecordedEnd();
  }

  /** Keeps a step that was added to a handler from being executed for past messages. */
  void checkHandlerIsOpen(Operation operation) {
    if (isPastHandlerEnd()) {
      host.replayIfChecksMayDiffer(branch.incarnation(), position(), true);
      throw blocker.block(operation.divergenceAfterHandlerEnd(position(), services::sealOrRedact));
    }
  }

  /** Replays a query's run again if other value checks may explain why its code has ended here. */
  public void checkEndForQuery(Operation.End end) {
    if (host.mayHaveOtherChecks()
        && end.end().status() == RunStatus.CONTINUED_AS_NEW
        && awaitEntryOrActive(false)) {
      Outcome recorded = unseal(reader.next().outcome());
      if (!end.matches(recorded) && !end.tolerates(recorded)) {
        host.replayIfChecksMayDiffer(branch.incarnation(), position(), true);
      }
    }
  }

  /** Whether an entry names this branch. */
  boolean isOwn(JournalEntry entry) {
    BranchTurn turn = branch.turn();
    return entry.tag().branch().equals(turn == null ? BranchPath.MAIN : turn.entryPath());
  }

  /** Blocks the replica because the next entry belongs to a branch that cannot have it. */
  Incarnation.ThreadDiscarded blockOnUnexpectedBranch() {
    return blockOnDivergence(
        Objects.requireNonNullElse(branch.currentOperation(), new Operation.AwaitJoin(Set.of(), 0)),
        unseal(reader.next()));
  }

  private Incarnation.ThreadDiscarded blockOnDivergence(Operation operation, JournalEntry entry) {
    host.replayIfChecksMayDiffer(branch.incarnation(), position(), true);
    RunProblem problem =
        blocker.rootCause(
            operation.divergence(
                entry,
                isOwn(entry),
                id -> branch.scope().version(id) != null,
                services::sealOrRedact));

    return blocker.block(problem);
  }

  private Outcome unseal(Outcome outcome) {
    if (SealedOutcomes.isPlainStep(outcome)) {
      return outcome;
    }
    return SealedOutcomes.mapLarge(
        branch.withCodec(() -> SealedOutcomes.open(services.config().envelopes(), outcome)),
        stored ->
            ValueReference.is(stored)
                ? branch.open(outcome.kind() + " " + outcome.name(), stored)
                : stored);
  }

  /** Returns the outcome with references in place of large values, which are durable by then. */
  private Outcome offload(Outcome outcome) {
    Envelopes envelopes = services.config().envelopes();
    return !envelopes.offloads()
        ? outcome
        : SealedOutcomes.mapLarge(
            outcome,
            json -> envelopes.isLarge(json) ? branch.transfers().upload(envelopes, json) : json);
  }

  private JournalEntry unseal(JournalEntry stored) {
    return new JournalEntry(
        stored.position(),
        stored.author(),
        stored.timeMs(),
        unseal(stored.outcome()),
        stored.sizeBytes(),
        stored.tag());
  }

  /** Replays the next entry, which must have been loaded. */
  Outcome replayEntry(Operation operation) {
    if (Invariants.ENABLED) {
      branch.checkMayRecord();
      host.checkInvariant(!hasBeenActive(), "an active branch reads no entries");
      host.checkInvariant(reader.next().position() == position() + 1, "replay skips no entry");
    }
    JournalEntry entry = unseal(reader.next());
    replayedEntryMs = entry.timeMs();
    branch.incarnation().guard().changedValues.onEntryReplayed(entry.tag().notes(), entry.timeMs());
    compare(operation, entry);
    if (!(entry.outcome() instanceof Outcome.Received)
        && (branch.scope().runningHandler == null || branch.scope().isHandler())) {
      blocker.onStepMatched();
    }
    reader.onReplayed();
    lastNotes = entry.tag().notes();
    writer.warnings().clear();
    if (lastNotes.getEndedHandlersCount() > 0) {
      branch.requireTurn().turns().onHandlerEndsReplayed(lastNotes.getEndedHandlersList());
    }
    branch.markProgress();
    count(entry.outcome(), entry.sizeBytes());
    // An intent that a restart has copied belongs to the source run, whose effect had a different
    // idempotency key.
    isLastCopied = entry.author().incarnation() == 0;
    hasIntentEntry &= !isLastCopied;
    if (branch.turn() != null && reader.peek() == null) {
      wakeAllIfLive();
    }
    return entry.outcome();
  }

  /**
   * At the end of a shared journal, the owner's waiting branches start their effects and timers.
   */
  private void wakeAllIfLive() {
    try (ShortLock _ = host.hold()) {
      if (canProduce()) {
        branch.incarnation().wakeUp();
      }
    }
  }

  /**
   * Blocks the replica if the operation is incompatible with the entry. A compatible difference is
   * only reported.
   */
  private void compare(Operation operation, JournalEntry entry) {
    if (!isOwn(entry)) {
      throw blockOnDivergence(operation, entry);
    }
    if (operation.matches(entry.outcome())) {
      branch.incarnation().guard().onReplayed(branch, operation, entry.outcome());
      RunProblem arguments = operation.argumentDivergence(entry, services::sealOrRedact);
      if (arguments != null) {
        reportNonBlocking(arguments);
      } else if (operation instanceof Operation.Effect effect
          && effect.hasOtherArgumentsThan(entry.outcome())) {
        host.blockage().warnAboutChange("an argument of effect " + effect.name());
      }
    } else if (operation.tolerates(entry.outcome())) {
      if (operation instanceof Operation.SetTimer) {
        host.blockage().warnAboutChange("the duration of a timer");
      } else if (entry.author().incarnation() == 0
          && !host.info().has(RecordedRule.EXCEPTION_VALUES)) {
        // A restart has copied the entry from a run that may have had another encoding.
        return;
      }
      onToleratedDifference(
          entry.timeMs(),
          () ->
              Operation.nonDeterminism(
                  entry.position(),
                  Operation.describe(entry.outcome(), services::sealOrRedact),
                  operation.describe(services::sealOrRedact)));
    } else {
      throw blockOnDivergence(operation, entry);
    }
  }

  /** When the entry that was replayed last was first applied, on the group's clock. */
  public long replayedEntryMs() {
    return replayedEntryMs;
  }

  /**
   * Accounts for a tolerated difference from the entry that was applied at {@code entryMs}. It is a
   * divergence if the same code wrote the entry; otherwise a deployment explains it.
   */
  public void onToleratedDifference(long entryMs, Supplier<RunProblem> divergence) {
    if (mayBeWrittenByThisCode(entryMs)) {
      reportNonBlocking(divergence.get());
    } else {
      try (ShortLock _ = host.hold()) {
        host.blockage().countToleratedDifference();
      }
    }
  }

  /**
   * Whether this build may have written an entry. Older formats do not record deployments, so every
   * difference is reported.
   */
  private boolean mayBeWrittenByThisCode(long entryMs) {
    return services.capabilities().deployments().wasWrittenByThisCode(host.info(), entryMs);
  }

  private void reportNonBlocking(RunProblem divergence) {
    host.replayIfChecksMayDiffer(branch.incarnation(), position(), false);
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
    produce(outcome, 0);
  }

  /** Appends an outcome with its {@linkplain Outcome.EntryTag#keyPosition key position}. */
  void produce(Outcome outcome, long keyPosition) {
    produce(outcome, keyPosition, null);
  }

  /**
   * Appends the end of the run.
   *
   * @param guard called under the run's lock, so that {@link #isHeld} stays valid; returns null for
   *     an unconditional end
   */
  public void produceEnd(Outcome.Ended end, Supplier<@Nullable EndGuard> guard) {
    produce(end, 0, guard);
  }

  private void produce(
      Outcome outcome, long keyPosition, @Nullable Supplier<@Nullable EndGuard> endGuard) {
    lastNotes = takeNotes();
    isLastCopied = false;
    long next = position() + 1;
    BranchTurn turn = branch.turn();
    Outcome.EntryTag tag =
        turn == null
            ? Outcome.EntryTag.NONE.withNotes(lastNotes)
            : new Outcome.EntryTag(
                turn.entryPath(),
                keyPosition == next ? 0 : keyPosition,
                turn.turns().isHalted(),
                lastNotes);
    Outcome outcomeWithReferences = offload(outcome);
    byte[] encoded =
        OutcomeCodec.encode(branch.withCodec(() -> services.seal(outcomeWithReferences)), tag);
    boolean windowFull;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      if (Invariants.ENABLED) {
        branch.checkMayRecord();
        host.checkInvariant(
            !(outcome instanceof Outcome.Received && reader.hasIntent()),
            "no message takes an intent's position");
      }
      // The outcome of an at-most-once effect must not linger: if it is lost, the effect's result
      // is unknown.
      boolean mayLinger =
          outcome instanceof Outcome.Assigned
              || outcome instanceof Outcome.EffectDone && !hasIntentEntry && !reader.hasIntent();
      if (outcome instanceof Outcome.ChildEnded
          || outcome instanceof Outcome.MessageSent sent && sent.refusal() != null) {
        host.onStoreAhead();
      }

      EndGuard guard = endGuard == null ? null : endGuard.get();
      if (guard != null) {
        encoded =
            OutcomeCodec.addNotes(
                    ByteString.copyFrom(encoded),
                    EntryNotes.newBuilder().setEndGuard(guard).build())
                .toByteArray();
      }
      // Keep this order, so that a stack overflow anywhere below leaves the thread's state
      // consistent.
      writer.addToBatch(encoded);
      reader.onProduced(next);
      count(outcome, encoded.length);
      writer.send(mayLinger);
      if (endGuard != null) {
        writer.endTurn();
      }
      windowFull = writer.isWindowFull();
    }
    if (windowFull) {
      branch.parkUntil(writer::flushUnlessWindowOpen);
    }
    branch.markProgress();
  }

  /** Adds notes to the outcome that this branch is about to produce. */
  public void annotateNext(EntryNotes notes) {
    nextNotes = nextNotes.toBuilder().mergeFrom(notes).build();
  }

  /**
   * Notes that the cancellation that is about to be recorded may have interrupted a side effect.
   */
  public void noteEffectInFlight() {
    annotateNext(EntryNotes.newBuilder().setEffectInFlight(true).build());
  }

  /** Returns all notes for the next entry, and clears them. */
  EntryNotes takeNotes() {
    EntryNotes notes = branch.sagas().withCompensation(nextNotes);
    nextNotes = EntryNotes.getDefaultInstance();
    return writer.warnings().moveTo(branch.incarnation().guard().changedValues.addConstants(notes));
  }

  public EntryNotes lastNotes() {
    return lastNotes;
  }

  /** Whether a restart has copied this branch's last entry from another run. */
  public boolean isLastCopied() {
    return isLastCopied;
  }

  /** Has this journal's turns sent as a whole; see {@link JournalWriter}. */
  public void holdTurns() {
    writer.holdTurns();
  }

  /** Whether a position would share its checkpoint with an outcome that is produced now. */
  public boolean isHeld(long position) {
    try (ShortLock _ = host.hold()) {
      return writer.isHeld(position);
    }
  }

  /** Whether the main branch has to handle the pending messages before it resumes from here. */
  public boolean areMessagesFirst() {
    return reader.areMessagesFirst();
  }

  public void clearMessagesFirst() {
    reader.clearMessagesFirst();
  }

  /**
   * Releases the held outcomes if this branch's code is about to wait for them. Requires the lock.
   */
  private void endOwnTurn() {
    BranchTurn turn = branch.turn();
    if (turn == null || turn.isExecuting()) {
      writer.endTurn();
    }
  }

  /** Accounts for an outcome that was replayed or produced. */
  private void count(Outcome outcome, long bytes) {
    branch.incarnation().countPosition(branch.limit().isItem(), bytes);
    if (!(outcome instanceof Outcome.Received)) {
      hasIntentEntry = outcome instanceof Outcome.EffectIntent;
    }
  }

  /**
   * Waits until every outcome that this incarnation has produced so far, in any branch, has been
   * applied. Implements the rule <b>Output commit</b>. It is not enough that the positions are
   * filled: another author could have filled them.
   */
  public void awaitOutputCommit() {
    var _ = awaitOutputCommitUnless(() -> false);
  }

  /** Returns false if {@code interrupted} became true first. */
  private boolean awaitOutputCommitUnless(BooleanSupplier interrupted) {
    OutcomeOrder order;
    long sequence;
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      order = branch.incarnation().order();
      if (order.allConfirmed()) {
        return true;
      }
      sequence = order.nextSequence();
      endOwnTurn();
      writer.flush();
    }
    boolean[] committed = {false};
    branch.parkUntil(() -> {
      committed[0] = order.checkConfirmedOrRegister(sequence, branch);
      return committed[0] || interrupted.getAsBoolean();
    });
    return committed[0];
  }

  /** The first position without an applied outcome. */
  public long nextPosition() {
    try (ShortLock _ = host.hold()) {
      return reader.head().next();
    }
  }

  /** Whether an intent is recorded for the thread's next position. */
  public boolean hasIntent() {
    try (ShortLock _ = host.hold()) {
      return hasIntentEntry || reader.hasIntent();
    }
  }

  /**
   * The type that the signal's payload will be decoded as, or null if the thread is not waiting for
   * that signal.
   */
  public @Nullable Type awaitedSignalType(String signal) {
    Branch.AwaitedEvent currentEvent = awaitedEvent;
    return currentEvent == null ? null : currentEvent.signalType(signal);
  }

  /**
   * Whether the branch is active, or can become so: it is at the end of its journal and this node
   * is active.
   */
  boolean canProduce() {
    return hasBeenActive() || host.isActive() && reader.isAtEnd();
  }

  boolean tryActivate() {
    boolean mayProduce = canProduce();
    if (mayProduce && !hasBeenActive()) {
      writer.activate(position());
    }
    return mayProduce;
  }

  boolean lockAndTryActivate() {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return tryActivate();
    }
  }

  /** Whether the branch has become active, and so no longer reads the journal. */
  public boolean hasBeenActive() {
    return writer.isActive();
  }

  /** Whether an intent reserves the next position, which no message may take then. */
  public boolean isNextPositionReserved() {
    try (ShortLock _ = host.hold()) {
      return reader.hasIntent();
    }
  }

  /** See {@link JournalWriter#followsOwnOutcome}. */
  public boolean followsOwnOutcome(long position) {
    return writer.followsOwnOutcome(position);
  }

  /** Whether every produced outcome is confirmed. */
  public boolean allConfirmed() {
    return writer.allConfirmed();
  }
}
