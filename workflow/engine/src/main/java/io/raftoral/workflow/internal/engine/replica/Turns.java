package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The cooperative scheduler of one incarnation: decides which branch holds the <em>turn</em>. Only
 * the holder runs workflow code, and only it replays or appends an entry.
 *
 * <p>When the holder yields, the turn goes to the first ready branch, else to the first branch
 * whose condition is true, else to the first deferred branch. Otherwise it is free, and the next
 * <em>event</em> in the journal (an outcome that a branch waits for, such as an effect's result)
 * gives it to the branch that the entry names. While a signal or update handler is
 * <em>exclusive</em>, only its own branches count as ready or have their conditions evaluated.
 *
 * <p>This order is part of the journal format: changing it breaks the replay of open runs. See
 * {@code docs/spec/scheduling.md}.
 */
final class Turns {
  /**
   * A point at which all branches of a cooperative run have yielded.
   *
   * @param cancelling the branches that are about to receive a cancellation
   * @param handler the message position of the handler that excludes all other code, or 0
   */
  record Pause(YieldPoint point, Set<Branch> cancelling, long handler) {}

  /** Why a branch has received the turn. */
  enum Grant {
    /** The branch was ready, or has to evaluate its condition itself. */
    READY,
    /** Its condition is true. */
    CONDITION,
    /** The next recorded entry is its event. */
    ENTRY,
    /** The owner may append its event. */
    APPEND,
    /** The next entry names no waiting branch, so the code has diverged. */
    UNEXPECTED_ENTRY
  }

  private final RunHost host;
  private final Branch main;
  private final JournalReader reader;
  private final EventOrder eventOrder;

  @GuardedByRun private @Nullable BranchTurn holder;
  @GuardedByRun private final Set<BranchTurn> ready = new LinkedHashSet<>();

  /** The branches that have an event to append, in arrival order. */
  @GuardedByRun private final SequencedSet<BranchTurn> contenders = new LinkedHashSet<>();

  // Confined to the holder of the turn.

  /** The branches that wait for a condition, in the order in which they started to wait. */
  private final Set<BranchTurn> conditions = new LinkedHashSet<>();

  /** The handler that excludes all other code, or null. Polling branches also read it. */
  private volatile @Nullable BranchTurn exclusive;

  /** How often workflow code has resumed. A condition cannot change between two resumptions. */
  private long resumptions;

  /** The latest time that any branch has observed. */
  private long latestMs;

  private int openHandlers;

  /** The open handlers whose end the journal has recorded, by the positions of their messages. */
  private final Set<Long> recordedEnds = new HashSet<>();

  /**
   * The branches that continue once no other can, oldest first: their event was recorded while they
   * could not resume, or their code has returned.
   */
  private final SequencedSet<BranchTurn> deferred = new LinkedHashSet<>(2);

  /** Whether the replica is about to block, and only records the effects that are in flight. */
  private boolean halted;

  /** Whether a query waits for the turn to become free. Guarded by the run's lock. */
  private boolean pauseWanted;

  /** The last pause that a query has asked for. Guarded by the run's lock. */
  private @Nullable Pause lastPause;

  Turns(Branch main) {
    this.main = main;
    host = main.incarnation().host();
    reader = main.journal().reader();
    eventOrder = new EventOrder(main.incarnation());
  }

  EventOrder eventOrder() {
    return eventOrder;
  }

  // Called by the holder of the turn.

  /** Passes the turn on. Evaluates conditions on the calling thread. */
  void passOn(BranchTurn from) {
    if (Invariants.ENABLED) {
      from.checkIsHolder();
    }
    latestMs = Math.max(latestMs, from.branch().scope().latestMs);
    BranchTurn lender = from.takeLender();
    if (lender != null) {
      grant(lender, Grant.READY);
      return;
    }
    while (!halted) {
      if (grantToReady() || grantToCondition(from) || grantToDeferred()) {
        return;
      }
      if (exclusive == null || exclusive.hasOpenEffects()) {
        break;
      }

      exclusive = null;
    }
    release();
  }

  private boolean grantToReady() {
    try (ShortLock _ = host.hold()) {
      for (BranchTurn next : ready) {
        if (mayResume(next)) {
          ready.remove(next);
          grant(next, Grant.READY);
          return true;
        }
      }
      return false;
    }
  }

  private boolean grantToCondition(BranchTurn evaluator) {
    for (BranchTurn next : conditions) {
      Grant result = mayResume(next) ? next.evaluateCondition(evaluator, resumptions) : null;
      if (result != null) {
        grant(next, result);
        return true;
      }
    }
    return false;
  }

  private boolean grantToDeferred() {
    for (BranchTurn next : deferred) {
      if (mayResume(next)) {
        deferred.remove(next);
        grant(next, Grant.READY);
        return true;
      }
    }
    return false;
  }

  void addDeferred(BranchTurn turn) {
    deferred.add(turn);
  }

  /** Frees the turn for the next event. No branch may be able to resume. */
  void release() {
    try (ShortLock _ = host.hold()) {
      main.journal().writer().endTurn();
      if (!halted && main.journal().hasBeenActive()) {
        eventOrder.wakeNext(exclusive);
      }
      JournalEntry next = reader.peek();
      if (pauseWanted && next == null) {
        capturePause(Set.of());
      }
      BranchTurn target = next == null ? null : waitingBranch(next);
      if (next != null
          && next.outcome() instanceof Outcome.Received
          && exclusive != null
          && target != null
          && !mayResume(target)) {
        // No message is recorded during a handler's side effect, so the code has gained that
        // effect.
        grant(exclusive, Grant.UNEXPECTED_ENTRY);
      } else if (next != null) {
        grant(
            target == null ? main.requireTurn() : target,
            target == null ? Grant.UNEXPECTED_ENTRY : Grant.ENTRY);
      } else if (!contenders.isEmpty()) {
        grant(contenders.getFirst(), Grant.APPEND);
      } else {
        holder = null;
        if (!reader.isAtEnd()) {
          main.wakeUp();
        }
      }
    }
  }

  /** Returns the branch that an entry names, or null unless that branch waits for an event. */
  @Nullable BranchTurn waitingBranch(JournalEntry entry) {
    try (ShortLock _ = host.hold()) {
      Branch branch = main.incarnation().branch(entry.tag().branch());
      return branch != null && branch.requireTurn().isWaiting() ? branch.requireTurn() : null;
    }
  }

  void grant(BranchTurn next, Grant reason) {
    try (ShortLock _ = host.hold()) {
      holder = next;

      contenders.remove(next);
      next.onGranted(reason);
    }
  }

  void addReady(BranchTurn turn) {
    try (ShortLock _ = host.hold()) {
      ready.add(turn);
    }
  }

  void removeReady(BranchTurn turn) {
    try (ShortLock _ = host.hold()) {
      ready.remove(turn);
    }
  }

  /** Registers a condition that was just found false, and returns the current resumption count. */
  long addCondition(BranchTurn turn) {
    conditions.add(turn);
    return resumptions;
  }

  void removeCondition(BranchTurn turn) {
    conditions.remove(turn);
  }

  /** Whether the branch may run workflow code or take a message. */
  boolean mayResume(BranchTurn turn) {
    return !halted && (exclusive == null || exclusive == turn.handler());
  }

  @Nullable BranchTurn exclusive() {
    return exclusive;
  }

  /** Called when the holder is about to run workflow code. */
  void onResumed(BranchTurn turn) {
    if (Invariants.ENABLED) {
      turn.checkIsHolder();
      host.checkInvariant(!halted, "no workflow code runs after a halt");
    }
    resumptions++;
    exclusive = turn.handler();
    BranchScope scope = turn.branch().scope();
    scope.latestMs = Math.max(scope.latestMs, latestMs);
  }

  void onHandlerStarted() {
    openHandlers++;
  }

  void onHandlerEndsReplayed(List<Long> messagePositions) {
    recordedEnds.addAll(messagePositions);
  }

  boolean hasRecordedEnd(BranchTurn handler) {
    return recordedEnds.contains(handler.messagePosition());
  }

  /** Has all conditions evaluated again, although no code has run. */
  void invalidateConditions() {
    resumptions++;
  }

  void onHandlerFinished(BranchTurn handler) {
    recordedEnds.remove(handler.messagePosition());
    openHandlers--;
    if (Invariants.ENABLED) {
      host.checkInvariant(openHandlers >= 0, "only a started handler finishes");
    }
    if (exclusive == handler) {

      exclusive = null;
    }
  }

  int openHandlers() {
    return openHandlers;
  }

  /** Ends the current turn prematurely. No workflow code runs afterwards. */
  void halt() {
    halted = true;
    release();
  }

  boolean isHalted() {
    return halted;
  }

  // Under the run's lock.

  @Nullable BranchTurn holder() {
    return holder;
  }

  /** Returns how often workflow code has resumed, or -1 if a branch holds the turn. */
  long resumptionsIfFree() {
    return holder == null ? resumptions : -1;
  }

  /** Takes the turn if it is free, without changing what the branch waits for. */
  boolean tryTake(BranchTurn turn) {
    if (holder != null) {
      return false;
    }
    holder = turn;
    return true;
  }

  /** Requests the turn in order to append an event. */
  void contend(BranchTurn turn) {
    if (holder == null) {
      grant(turn, Grant.APPEND);
    } else {
      contenders.add(turn);
    }
  }

  /**
   * Returns the latest known point at which no branch could run, or the holder has called {@code
   * commit()}. If the run is not at such a point now, the next one is saved for a later call.
   */
  @Nullable Pause latestPause() {
    YieldPoint holderYield = holder == null ? null : holder.branch().lastYield();
    if (holder == null) {
      capturePause(Set.of());
    } else if (holderYield != null
        && holderYield.kind() == YieldPoint.Kind.COMMIT
        && holderYield.position() == reader.position()) {
      capturePause(holderYield.messages());
    } else {
      pauseWanted = true;
    }
    return lastPause;
  }

  private void capturePause(Set<String> acceptedByHolder) {
    pauseWanted = false;
    Set<String> messages = new HashSet<>(acceptedByHolder);
    if (exclusive != null) {
      messages.addAll(main.incarnation().handlerGate().acceptedBy(main));
    }
    // Otherwise every branch has already looked at the inbox.
    if (exclusive != null || !main.incarnation().isIdle()) {
      eventOrder.addAcceptedMessages(messages);
    }
    Set<Branch> cancelling =
        main.incarnation().branches().stream()
            .filter(each -> each.isBeingCancelled() && each.idleUntilMs() == Branch.NOT_IDLE)
            .collect(Collectors.toSet());
    lastPause =
        halted
            ? null
            : new Pause(
                new YieldPoint(YieldPoint.Kind.WAIT, reader.position(), messages),
                cancelling,
                exclusive == null ? 0 : exclusive.messagePosition());
  }
}
