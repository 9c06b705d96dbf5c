package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.queue.PermitHolders.HolderState;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Preserves the queue positions of side effects whose runs are asleep. These parked waiters belong
 * to their run rather than to a process. They use no memory, and a node failure or slot handoff
 * neither wakes the runs nor loses their positions.
 *
 * <p>When a run goes to sleep, its permit requests move to {@link QueueKeys#PARKED_HOLDER} and keep
 * their tickets. When one is dispatched, the queue counts the permit as held and wakes the run. The
 * run's owner then replays up to the effect and requests a permit. That request {@linkplain #claim
 * claims} the permit, or the ticket if something else woke the run. No effect runs under an
 * unclaimed permit, so it can be revoked at any time.
 */
public final class ParkedWaiters {
  /**
   * How long a granted permit waits to be claimed. The run must first replay its journal, possibly
   * on a new owner. Must be the same on every node.
   */
  static final long CLAIM_TIMEOUT_MS = 10_000;

  private final StateWriter writer;
  private final QueueState queues;
  private final QueueScheduler scheduler;
  private final PermitHolders holders;

  ParkedWaiters(
      StateWriter writer, QueueState queues, QueueScheduler queueScheduler, PermitHolders holders) {
    this.writer = writer;
    this.queues = queues;
    this.scheduler = queueScheduler;
    this.holders = holders;
  }

  /**
   * Parks a process's waiting requests for a run that is going to sleep. The run must have no other
   * parked waiters.
   */
  void park(OpenRun run, HolderState requester, List<EffectPermit> waiting) {
    HolderState existing = holders.find(QueueKeys.PARKED_HOLDER);
    HolderState parkedHolder = existing != null ? existing : holders.add(QueueKeys.PARKED_HOLDER);
    // Use this run's reference: another run may have made the request and passed it on.
    Command.RunRef ref = new Command.RunRef(run.info.run(), run.info.slot());
    List<Long> numbers = new ArrayList<>(waiting.size());
    for (EffectPermit permit : waiting) {
      long number = holders.allocateParkedNumber(parkedHolder);
      move(permit, requester, permit.copyFor(QueueKeys.PARKED_HOLDER, number, ref), parkedHolder);
      numbers.add(number);
    }
    run.parkedWaiters(numbers);
  }

  /**
   * Returns the parked waiter that matches a permit request, or null if the run has none for that
   * effect.
   */
  @Nullable EffectPermit find(Command.RequestPermit request) {
    HolderState parkedHolder = holders.find(QueueKeys.PARKED_HOLDER);
    OpenRun run =
        parkedHolder == null ? null : writer.openRun(request.run().slot(), request.run().run());
    // A request from a sleeping run is stale: nothing is waiting for the response.
    if (parkedHolder == null || run == null || run.isAsleep()) {
      return null;
    }
    for (long number : run.parkedWaiters()) {
      EffectPermit parked = parkedHolder.permits.find(number);
      if (parked != null
          && parked.entry.equals(request.entry())
          && parked.effect.equals(request.effect())
          && !parked.isFromDeletedQueue()) {
        return parked;
      }
    }
    return null;
  }

  /**
   * Transfers a parked waiter to a process under the number of its request, and returns the
   * transferred permit.
   */
  EffectPermit claim(EffectPermit parked, HolderState requester, long number) {
    HolderState parkedHolder = holders.find(QueueKeys.PARKED_HOLDER);
    if (parkedHolder == null) {
      throw new IllegalStateException(
          "cannot claim parked waiter " + parked.number + ": no waiters are parked");
    }
    detachFromRun(parked);
    EffectPermit claimed = parked.copyFor(requester.holder, number, parked.run);
    move(parked, parkedHolder, claimed, requester);
    return claimed;
  }

  private void move(EffectPermit before, HolderState from, EffectPermit after, HolderState to) {
    from.permits.remove(before);
    holders.reduceRequestCount(from, 1);
    to.permits.add(after);
    LiveQueue queue = queues.find(after.entry.queue());
    if (queue != null && !after.granted) {
      scheduler.replaceRef(queue, after.entry, after.ticket, after.ref());
    }
  }

  /** Wakes the run of a parked waiter that was granted a permit, so that the run claims it. */
  void wakeToClaim(EffectPermit parked) {
    OpenRun run = writer.openRun(parked.run.slot(), parked.run.run());
    if (run != null) {
      writer.recordChangeAndWake(run);
    }
  }

  /**
   * Detaches a parked waiter from its run. An open run that still lists it is woken, so that its
   * effect requests a permit.
   */
  void detachFromRun(EffectPermit parked) {
    OpenRun run = writer.openRun(parked.run.slot(), parked.run.run());
    if (run != null && run.parkedWaiters().contains(parked.number)) {
      writer.recordChangeAndWake(run);
      run.parkedWaiters(
          run.parkedWaiters().stream().filter(number -> number != parked.number).toList());
    }
  }

  /** A permit that was granted to a parked waiter and has not been claimed yet. */
  record Unclaimed(long number, boolean isOverdue) {}

  /** Returns unclaimed permits, up to the number that one command may process. */
  List<Unclaimed> unclaimed() {
    List<Unclaimed> found = new ArrayList<>();
    for (LiveQueue queue : queues.all()) {
      if (queue.hasEffectPermits() && found.size() < QueueState.MAX_WAITERS_PER_COMMAND) {
        writer.scan(
            queue.keys.parkedPermits(),
            (key, value) -> {
              long sinceMs =
                  RecordCodec.parse(WorkflowProto.QueuePlace.parser(), value).getSinceMs();
              found.add(
                  new Unclaimed(
                      QueueKeys.trailingNumber(key),
                      writer.clockMs() - sinceMs >= CLAIM_TIMEOUT_MS));
              return found.size() < QueueState.MAX_WAITERS_PER_COMMAND;
            });
      }
    }
    return found;
  }
}
