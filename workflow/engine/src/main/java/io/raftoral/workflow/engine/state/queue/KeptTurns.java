package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.queue.PlaceHolders.Held;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Preserves the queue positions of side effects whose runs are asleep. These parked waiters belong to their run rather
 * than to a process. They use no memory, and a node failure or slot handoff neither wakes the runs nor loses their
 * positions.
 *
 * <p>When a run goes to sleep, its permit requests move to {@link #SLEEPERS} and keep their tickets. When one is
 * dispatched, the queue counts the permit as held and wakes the run. The run's owner then replays up to the effect and
 * requests a permit. That request {@linkplain #claim claims} the permit, or the ticket if something else woke the run.
 * No effect runs under an unclaimed permit, so it can be revoked at any time.
 */
public final class KeptTurns {
  /** The placeholder process that holds all parked waiters. It sends no heartbeats and never times out. */
  public static final Holder SLEEPERS = Holder.NOBODY;

  /**
   * How long a granted permit waits to be claimed. The run must first replay its journal, possibly on a new owner.
   * Part of the state machine.
   */
  static final long CLAIMED_WITHIN_MS = 10_000;

  private final StateWriter writer;
  private final QueueState queues;
  private final QueueLines lines;
  private final PlaceHolders holders;

  KeptTurns(StateWriter writer, QueueState queues, QueueLines lines, PlaceHolders holders) {
    this.writer = writer;
    this.queues = queues;
    this.lines = lines;
    this.holders = holders;
  }

  /**
   * Parks a process's waiting requests for a run that is going to sleep. The run must have no other parked waiters.
   */
  void keep(OpenRun run, Held asker, List<EffectPlace> waiting) {
    Held known = holders.find(SLEEPERS);
    Held sleepers = known != null ? known : holders.add(SLEEPERS);
    // Use this run's reference: another run may have made the request and passed it on.
    Command.Ref ref = new Command.Ref(run.info.run(), run.info.slot());
    List<Long> numbers = new ArrayList<>(waiting.size());
    for (EffectPlace place : waiting) {
      long number = holders.numbered(sleepers);
      move(place, asker, place.as(SLEEPERS, number, ref), sleepers);
      numbers.add(number);
    }
    run.turns(numbers);
  }

  /** Returns the parked waiter that matches a permit request, or null if the run has none for that effect. */
  @Nullable EffectPlace find(Command.AskPlace question) {
    Held sleepers = holders.find(SLEEPERS);
    OpenRun run = sleepers == null ? null : writer.open(question.run().slot(), question.run().run());
    // A request from a sleeping run is stale: nothing is waiting for the response.
    if (sleepers == null || run == null || run.asleep()) {
      return null;
    }
    for (long number : run.turns()) {
      EffectPlace kept = sleepers.places.find(number);
      if (kept != null && kept.entry.equals(question.entry()) && kept.effect.equals(question.effect()) && !kept.isOfDeletedQueue()) {
        return kept;
      }
    }
    return null;
  }

  /** Transfers a parked waiter to a process under the number of its request, and returns the transferred permit. */
  EffectPlace claim(EffectPlace kept, Held asker, long number) {
    Held sleepers = holders.find(SLEEPERS);
    if (sleepers == null) {
      throw new IllegalStateException("cannot claim parked waiter " + kept.number + ": no waiters are parked");
    }
    forget(kept);
    EffectPlace claimed = kept.as(asker.holder, number, kept.run);
    move(kept, sleepers, claimed, asker);
    return claimed;
  }

  private void move(EffectPlace before, Held from, EffectPlace after, Held to) {
    from.places.remove(before);
    holders.fewer(from, 1);
    to.places.add(after);
    LiveQueue queue = queues.find(after.entry.queue());
    if (queue != null && !after.given) {
      lines.refer(queue, after.entry, after.ticket, after.ref());
    }
  }

  /** Wakes the run of a parked waiter that was granted a permit, so that the run claims it. */
  void called(EffectPlace kept) {
    OpenRun run = writer.open(kept.run.slot(), kept.run.run());
    if (run != null) {
      writer.touch(run);
    }
  }

  /**
   * Detaches a parked waiter from its run. An open run that still lists it is woken, so that its effect requests a
   * permit.
   */
  void forget(EffectPlace kept) {
    OpenRun run = writer.open(kept.run.slot(), kept.run.run());
    if (run != null && run.turns().contains(kept.number)) {
      writer.touch(run);
      run.turns(run.turns().stream().filter(number -> number != kept.number).toList());
    }
  }

  /** A permit that was granted to a parked waiter and has not been claimed yet. */
  record Unclaimed(long number, boolean isOverdue) {}

  /** Returns unclaimed permits, up to the number that one command may process. */
  List<Unclaimed> unclaimed() {
    List<Unclaimed> found = new ArrayList<>();
    for (LiveQueue queue : queues.all()) {
      if (queue.hasEffects() && found.size() < QueueState.MAX_AT_ONCE) {
        writer.scan(
            queue.keys.placesOfSleepers(),
            (key, value) -> {
              long sinceMs = Stored.parse(WorkflowProto.QueuePlace.parser(), value).getSinceMs();
              found.add(new Unclaimed(QueueKeys.number(key), writer.clockMs() - sinceMs >= CLAIMED_WITHIN_MS));
              return found.size() < QueueState.MAX_AT_ONCE;
            });
      }
    }
    return found;
  }
}
