package io.raftoral.workflow.internal.engine.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.replica.HandoffBarrier;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which slots move so that a failed side effect is retried on another node. The backoff is
 * in the journal, so the slot's next owner simply continues it.
 *
 * <p>Every node sees the failures as it applies them. The owner uses them to move the slot, and the
 * recipient to keep rebalancing from returning the slot before the retry has started.
 *
 * <p>Thread-safe. Holds at most one failure per slot.
 */
final class RetryMoves {
  /** A move is tried, and protected from rebalancing, for at most this part of a backoff. */
  private static final long MAX_BACKOFF_MS = 60_000;

  /** Keeps a slot pinned for a recipient that lags, and so starts the retry late. */
  private static final long PIN_SLACK_NANOS = TimeUnit.SECONDS.toNanos(4);

  private final RunServices services;
  private final Ownership ownership;

  /** The failures of this process whose slots have yet to move. */
  @GuardedBy("this")
  private final Map<Integer, Failure> pending = new TreeMap<>();

  /** For slots with a failure in another process, the time by which the retry should start. */
  @GuardedBy("this")
  private final Map<Integer, Long> pinnedUntilNanos = new TreeMap<>();

  /** For slots in which an operator has retried a step, how many later attempts may still move. */
  @GuardedBy("this")
  private final Map<Integer, Integer> renewedMoves = new TreeMap<>();

  /** The slots whose latest failed step had its last attempt in this process. */
  @GuardedBy("this")
  private final BitSet failedHere = new BitSet();

  /** The latest effect of each slot that has begun to wait for an operator. */
  @GuardedBy("this")
  private final Map<Integer, String> waitingEffects = new TreeMap<>();

  private record Failure(String effect, boolean onlyWhileFailing, long untilNanos) {}

  RetryMoves(RunServices services) {
    this.services = services;
    ownership = services.ownership();
  }

  /** Notes the failed attempts among applied outcomes, and returns whether a slot should move. */
  boolean onApplied(Applied.Advanced advanced) {
    boolean requested = false;
    for (int i = 0; i < advanced.entries().size(); i++) {
      Outcome.JournalEntry entry = advanced.entries().get(i);
      if (entry.outcome() instanceof Outcome.TimerFired fired
          && (fired.action() == StepAction.STEP_ACTION_RETRY
              || fired.action() == StepAction.STEP_ACTION_REPEAT)) {
        requested |= onOperatorRetry(advanced.info().ownerSlot());
      } else if (entry.outcome() instanceof Outcome.EffectDone done
          && done.handling() != null
          && done.worker().isEmpty()
          && isEnabled()) {
        int slot = advanced.info().ownerSlot();
        String effect = advanced.info().type() + "." + done.name();
        if (done.handling().awaitsOperator()) {
          noteWaiting(slot, effect);
        }
        if (!done.handling().allowsRetry()) {
          noteFinalFailure(slot);
        } else if (done.attempt() <= HandoffBarrier.MOVED_RETRIES || takeRenewedMove(slot)) {

          requested |=
              add(
                  slot,
                  new Failure(
                      effect, done.attempt() == 1, untilNanos(done.handling().backoffMs())));
        }
      }
    }
    return requested;
  }

  /** Notes the failed steps that a new run retries, and returns whether its slot should move. */
  boolean onCreated(RunInfo run) {
    if (run.origin().inheritedKeys().isEmpty() || !isEnabled()) {
      return false;
    }
    boolean requested = false;
    for (InheritedKey key : run.origin().inheritedKeys()) {
      requested |= addRetried(run.ownerSlot(), run.type() + "." + key.getEffect());
    }
    return requested;
  }

  private boolean isEnabled() {
    return services.capabilities().avoidsSlowNodes() && ownership.isShared();
  }

  private long untilNanos(long backoffMs) {
    long validMs = Math.min(backoffMs, MAX_BACKOFF_MS) + HandoffBarrier.MAX_RETRY_DELAY_MS;
    return services.runtime().nanoTime() + TimeUnit.MILLISECONDS.toNanos(validMs);
  }

  private synchronized void noteFinalFailure(int slot) {
    failedHere.set(slot, ownership.owns(slot));
  }

  private synchronized void noteWaiting(int slot, String effect) {
    noteFinalFailure(slot);
    waitingEffects.put(slot, effect);
  }

  private synchronized boolean addRetried(int slot, String effect) {
    // An operator may retry long after the statistics have forgotten the failure.
    boolean forgotten = failedHere.get(slot) && !ownership.effectStats().isTracked(effect);
    return add(slot, new Failure(effect, !forgotten, untilNanos(0)));
  }

  private synchronized boolean onOperatorRetry(int slot) {
    renewedMoves.put(slot, HandoffBarrier.MOVED_RETRIES);
    String effect = waitingEffects.remove(slot);
    return effect != null && isEnabled() && addRetried(slot, effect);
  }

  private synchronized boolean takeRenewedMove(int slot) {
    Integer left = renewedMoves.remove(slot);
    if (left != null && left > 1) {
      renewedMoves.put(slot, left - 1);
    }
    return left != null;
  }

  private synchronized boolean add(int slot, Failure failure) {
    if (!ownership.owns(slot)) {
      pinnedUntilNanos.merge(
          slot, failure.untilNanos + PIN_SLACK_NANOS, (a, b) -> a - b > 0 ? a : b);
    }
    if (recipient(slot, failure) == null) {
      return false;
    }
    pending.put(slot, failure);
    services.handoffBarrier().setRetriesHeld(slot, true);
    return true;
  }

  /** Returns the slots to move, by recipient, and releases the retries of all other slots. */
  synchronized Map<Holder, BitSet> plan() {
    Map<Holder, BitSet> moves = new LinkedHashMap<>();
    for (var entries = pending.entrySet().iterator(); entries.hasNext(); ) {
      Map.Entry<Integer, Failure> entry = entries.next();
      int slot = entry.getKey();
      Holder recipient = recipient(slot, entry.getValue());
      if (recipient == null) {
        entries.remove();
        services.handoffBarrier().setRetriesHeld(slot, false);
      } else {
        moves.computeIfAbsent(recipient, _ -> new BitSet()).set(slot);
      }
    }
    return moves;
  }

  /** Returns the process that should retry; null if there is none, or no reason to move. */
  private @Nullable Holder recipient(int slot, Failure failure) {
    if (!ownership.owns(slot)
        || services.runtime().nanoTime() - failure.untilNanos > 0
        // The effect has succeeded here since. Moving after every sporadic failure would be costly.
        || failure.onlyWhileFailing && !isFailingOn(ownership.self(), failure)) {
      return null;
    }
    OwnerTable table = ownership.owners();
    TypeVersion type = table.type(slot);
    List<Holder> candidates =
        table.owners().stream()
            .filter(owner -> !owner.equals(ownership.self()) && ownership.isEligibleOwner(owner))
            .filter(owner -> type == null || services.capabilities().canRun(owner.node(), type))
            .filter(owner -> !isFailingOn(owner, failure))
            .toList();
    return candidates.isEmpty() ? null : candidates.get(slot % candidates.size());
  }

  private boolean isFailingOn(Holder owner, Failure failure) {
    return ownership.effectStats().lastAttemptFailed(owner.node(), failure.effect);
  }

  /** Returns the slots that rebalancing must skip; none if this process is being drained. */
  synchronized BitSet pinnedSlots() {
    long nowNanos = services.runtime().nanoTime();
    pinnedUntilNanos.values().removeIf(untilNanos -> nowNanos - untilNanos > 0);
    BitSet slots = new BitSet();
    if (ownership.isEligibleOwner(ownership.self())) {
      pinnedUntilNanos.keySet().forEach(slots::set);
    }
    return slots;
  }
}
