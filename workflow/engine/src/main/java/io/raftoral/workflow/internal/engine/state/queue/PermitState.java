package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import io.raftoral.workflow.internal.engine.state.queue.PermitHolders.HolderState;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of the state machine that manages the queue permits of side effects.
 *
 * <p>A permit belongs to the process that runs the effect, not to the workflow. If another process
 * takes over the workflow, the effect may still be running in the old one, and the permit stays
 * held until it returns. Each process sends heartbeats, and loses its permits after a {@linkplain
 * #heartbeatTimeoutMs timeout} on the group's clock.
 *
 * <p>A dead process still has waiting requests, and would be granted one permit after another, each
 * retained for a minute. A permit that is granted more than {@value #RECENT_HEARTBEAT_MS} ms after
 * the process's last heartbeat is therefore <i>unconfirmed</i>: it may not be used before the next
 * heartbeat, which a live process sends immediately. Without that heartbeat, no effect can have
 * started, so the permit is released after two seconds and the process's waiting requests are
 * dropped.
 *
 * <p>The waiting effects of a sleeping run belong to no process; see {@link ParkedWaiters}.
 */
public final class PermitState {
  /**
   * A permit granted within this time of a heartbeat needs no confirmation, which saves a busy
   * process a command. Must be the same on every node.
   */
  static final long RECENT_HEARTBEAT_MS = 100;

  /**
   * Passed instead of the number of waiters behind an effect, to forbid reuse of its permit by
   * other effects.
   */
  private static final long NOT_REUSABLE = -1;

  private final StateWriter writer;
  private final QueueState queues;
  private final QueueScheduler scheduler;
  private final PermitHolders holders;
  private final ParkedWaiters parked;
  private final ExecutionPermits executions;

  PermitState(StateWriter writer, QueueState queues, QueueScheduler queueScheduler) {
    this.writer = writer;
    this.queues = queues;
    this.scheduler = queueScheduler;
    holders = new PermitHolders(writer, queues);
    parked = new ParkedWaiters(writer, queues, queueScheduler, holders);
    executions = new ExecutionPermits(writer, this, holders);
  }

  /** Returns the permits of recorded tasks. */
  public ExecutionPermits executions() {
    return executions;
  }

  /**
   * Returns how long after its last heartbeat a process loses its permits of this queue. An effect
   * starts only in the first third of that time, so the remaining two thirds provide the retention
   * time that the queue guarantees.
   */
  private static long heartbeatTimeoutMs(LiveQueue queue) {
    return queue.limits().keptFor().toMillis() / 2 * 3;
  }

  /** Reloads the in-memory state from the store. */
  void load() {
    holders.load();
  }

  /** Writes what the batch has changed. */
  void write() {
    holders.write();
  }

  public void applyHeartbeat(Command.RenewPermits k) {
    HolderState holderState = holders.find(k.holder());
    if (holderState != null) {
      holders.recordHeartbeat(holderState, 0);
    } else {
      writer.events.add(new Applied.PermitsRevoked(k.holder(), List.of()));
    }
  }

  public void revokeExpired(Command.RevokePermits l) {
    for (Holder holder : l.holders()) {
      if (holder.equals(QueueKeys.PARKED_HOLDER)) {
        revokeUnclaimed();
      } else if (holder.equals(ExecutionPermits.RETAINED)) {
        executions.releaseDue();
      } else {
        revokeExpired(holder);
      }
    }
  }

  /** Revokes the permits that woken runs have not claimed in time. */
  private void revokeUnclaimed() {
    List<ParkedWaiters.Unclaimed> all = parked.unclaimed();
    List<ParkedWaiters.Unclaimed> overdue =
        all.stream().filter(ParkedWaiters.Unclaimed::isOverdue).toList();
    overdue.forEach(permit -> releaseParked(permit.number()));
    HolderState parkedHolder = holders.find(QueueKeys.PARKED_HOLDER);
    if (parkedHolder != null && overdue.size() < QueueState.MAX_WAITERS_PER_COMMAND) {
      holders.recordUnclaimedCheck(parkedHolder, overdue.size() < all.size());
    }
  }

  /**
   * Revokes the expired permits of an unresponsive process, unless a heartbeat has arrived in the
   * meantime. One command revokes a limited number, since it delays all other commands.
   */
  private void revokeExpired(Holder holder) {
    HolderState holderState = holders.find(holder);
    if (holderState == null) {
      return;
    }
    long sinceHeartbeatMs = writer.clockMs() - holderState.lastHeartbeatMs();
    boolean unconfirmed = holderState.isConfirmationOverdue(writer.clockMs());
    boolean timedOut = sinceHeartbeatMs >= holderState.timeoutMs();
    if (!timedOut && !unconfirmed) {
      return;
    }
    List<Long> revokedNumbers = new ArrayList<>();
    long[] remainingCountAndTimeout = {0, LiveQueue.NEVER};
    writer.scan(
        writer.keys.permitRequests(holder),
        (key, value) -> {
          EffectPermit permit =
              EffectPermit.decodeRequest(holder, QueueKeys.trailingNumber(key), value);
          LiveQueue queue = queues.find(permit.entry.queue());
          long timeoutMs = queue == null ? 0 : heartbeatTimeoutMs(queue);
          if (timedOut && sinceHeartbeatMs >= timeoutMs
              || unconfirmed
                  && (!permit.granted || holderState.lastHeartbeatMs() < permit.minHeartbeatMs)) {
            revokedNumbers.add(permit.number);
          } else {
            remainingCountAndTimeout[0]++;
            remainingCountAndTimeout[1] = Math.min(remainingCountAndTimeout[1], timeoutMs);
          }
          return revokedNumbers.size() < QueueState.MAX_WAITERS_PER_COMMAND;
        });
    revokedNumbers.forEach(number -> release(holderState, number));
    if (!revokedNumbers.isEmpty()) {
      writer.events.add(new Applied.PermitsRevoked(holder, revokedNumbers));
    }
    if (revokedNumbers.size() == QueueState.MAX_WAITERS_PER_COMMAND) {
      holders.reduceRequestCount(holderState, revokedNumbers.size());
    } else {
      // Until its timeout expires, the process relies on the timeout it was given, even if a
      // queue's is shorter by
      // now.
      holders.recordRemaining(
          holderState,
          remainingCountAndTimeout[0],
          timedOut ? remainingCountAndTimeout[1] : holderState.timeoutMs());
    }
  }

  public void applyRequest(Command.RequestPermit request) {
    HolderState existing = releaseAll(holders.find(request.holder()), request.released());
    if (existing != null && existing.permits.find(request.number()) != null) {
      return;
    }
    QueueEntry entry = request.entry();
    LiveQueue queue = queues.find(entry.queue());
    EffectPermit parkedWaiter = parked.find(request);
    if (queue == null || parkedWaiter == null && queues.rejectionReasonIn(queue, entry) != null) {
      writer.events.add(Applied.PermitDecision.refused(request.holder(), request.number()));
      return;
    }
    HolderState holderState = existing != null ? existing : holders.add(request.holder());
    holders.recordRequest(holderState, heartbeatTimeoutMs(queue));
    if (parkedWaiter != null) {
      EffectPermit claimed = parked.claim(parkedWaiter, holderState, request.number());
      if (claimed.granted) {
        grant(queue, claimed, NOT_REUSABLE);
      }
      return;
    }
    EffectPermit permit =
        new EffectPermit(
            holderState.holder,
            request.number(),
            entry,
            request.run(),
            request.effect(),
            writer.clockMs());
    holderState.permits.add(permit);
    if (scheduler.tryGrantImmediately(queue, entry.key())) {
      grant(queue, permit, 0);
    } else {
      permit.ticket = queue.nextTicket();
      scheduler.add(queue, entry, permit.ticket, permit.ref());
      queue.waitingEffects++;
    }
    queues.scheduleDispatch(queue);
  }

  /**
   * Parks the given permit requests of a run that is about to sleep, so that the run keeps their
   * queue positions. Returns false, and changes nothing, unless all of them are still waiting.
   */
  public boolean tryPark(OpenRun run, Holder holder, List<Long> numbers) {
    HolderState holderState = holders.find(holder);
    List<EffectPermit> waiting = new ArrayList<>();
    for (long number : numbers) {
      EffectPermit permit = holderState == null ? null : holderState.permits.find(number);
      if (permit == null || permit.granted) {
        return false;
      }
      waiting.add(permit);
    }
    // The workflow code has reached all of its waits and claimed what it needs, so earlier parked
    // entries are unused.
    List<Long> unused = run.parkedWaiters();
    run.parkedWaiters(List.of());
    unused.forEach(this::releaseParked);
    if (holderState != null && !waiting.isEmpty()) {
      parked.park(run, holderState, waiting);
    }
    return true;
  }

  /** Removes a parked waiter, and releases its permit if it has been granted one. */
  void releaseParked(long number) {
    releaseOfPlaceholder(QueueKeys.PARKED_HOLDER, number);
  }

  /**
   * Releases a permit or request of a holder that is not a real process, and so sends no
   * heartbeats.
   */
  void releaseOfPlaceholder(Holder placeholder, long number) {
    HolderState holderState = holders.find(placeholder);
    if (holderState != null && release(holderState, number)) {
      holders.reduceRequestCount(holderState, 1);
    }
  }

  /** Returns the run of a waiting side effect. */
  Command.RunRef runOf(byte[] ref) {
    HolderState holderState = Objects.requireNonNull(holders.find(EffectPermit.holder(ref)));
    return Objects.requireNonNull(holderState.permits.find(QueueKeys.trailingNumber(ref))).run;
  }

  /** Handles the dispatch of a waiting side effect. */
  void onDispatched(LiveQueue queue, QueueScheduler.Dispatched next) {
    queue.waitingEffects--;
    Holder holder = EffectPermit.holder(next.ref());
    long number = QueueKeys.trailingNumber(next.ref());
    HolderState holderState = holders.find(holder);
    EffectPermit permit = holderState == null ? null : holderState.permits.find(number);
    if (holderState == null || permit == null) {
      throw new IllegalStateException(
          "permit "
              + number
              + " of "
              + holder
              + " is in queue "
              + queue.name
              + " but was never requested");
    }
    if (permit.isParked()) {
      parked.wakeToClaim(permit);
    }
    holderState.permits.markChanged(permit);
    grant(queue, permit, next.behind());
    if (holderState.lastHeartbeatMs() < permit.minHeartbeatMs) {
      holders.markUnconfirmed(holderState);
    }
  }

  /**
   * Grants a permit that the queue has already counted. {@code waitersBehind} waiters remain in the
   * effect's per-key queue.
   */
  private void grant(LiveQueue queue, EffectPermit permit, long waitersBehind) {
    permit.granted = true;
    permit.minHeartbeatMs = writer.clockMs() - RECENT_HEARTBEAT_MS;
    permit.assign(queue, permit.run, permit.effect, writer.clockMs());
    // Local reuse of the permit must not override the order that keys and priorities impose.
    PermitReuse reuse =
        waitersBehind == queue.waiting && permit.entry.key().isEmpty()
            ? queue.lending()
            : PermitReuse.NONE;
    writer.events.add(
        new Applied.PermitDecision(
            permit.holder, permit.number, true, reuse, permit.minHeartbeatMs));
  }

  /**
   * Records that a process has reused a permit locally: counts the additional starts and records
   * the current effect as its holder. If the request is still waiting, only the run and effect that
   * it names are updated.
   */
  public void recordReuse(Command.TransferPermit p) {
    HolderState holderState = holders.find(p.holder());
    EffectPermit permit = holderState == null ? null : holderState.permits.find(p.number());
    if (holderState == null || permit == null) {
      return;
    }
    LiveQueue queue = permit.grantingQueue;
    if (!permit.granted) {
      permit.run = p.run();
      permit.effect = p.effect();
      holderState.permits.markChanged(permit);
    } else if (queue != null && !queue.isDeleted && p.transfers() >= permit.reuseCount) {
      queue.recordStarts(p.transfers() - permit.reuseCount, writer.clockMs());
      permit.reuseCount = p.transfers();
      permit.assign(queue, p.run(), p.effect(), writer.clockMs());
      holderState.permits.markChanged(permit);
      queues.scheduleDispatch(queue);
    }
  }

  public void releaseAll(Holder holder, List<Long> numbers) {
    releaseAll(holders.find(holder), numbers);
  }

  /** Releases permits. Returns the holder, or null if it has no permits or requests left. */
  private @Nullable HolderState releaseAll(@Nullable HolderState holderState, List<Long> numbers) {
    for (int i = 0; holderState != null && i < numbers.size(); i++) {
      if (release(holderState, numbers.get(i)) && !holders.recordHeartbeat(holderState, 1)) {
        return null;
      }
    }
    return holderState;
  }

  /**
   * Rejects a waiting request because an operator has purged the queue. The effect then requests a
   * permit again.
   */
  void rejectPurged(byte[] ref) {
    HolderState holderState = holders.find(EffectPermit.holder(ref));
    long number = QueueKeys.trailingNumber(ref);
    if (holderState != null && release(holderState, number)) {
      holders.reduceRequestCount(holderState, 1);
      writer.events.add(Applied.PermitDecision.refused(holderState.holder, number));
    }
  }

  /** Releases a permit or cancels a waiting request. Returns whether it existed. */
  private boolean release(HolderState holderState, long number) {
    EffectPermit permit = holderState.permits.find(number);
    if (permit == null) {
      return false;
    }
    holderState.permits.remove(permit);
    if (permit.isParked()) {
      parked.detachFromRun(permit);
    }
    LiveQueue queue = permit.granted ? permit.grantingQueue : queues.find(permit.entry.queue());
    if (queue == null || queue.isDeleted) {
      return true;
    }
    if (permit.granted) {
      scheduler.releaseEffectPermit(queue, permit.entry.key());
    } else {
      scheduler.remove(queue, permit.entry.key(), permit.entry.priority(), permit.ticket);
      queue.waitingEffects--;
    }
    queues.scheduleDispatch(queue);
    return true;
  }
}
