package io.raftoral.workflow.engine.state.queue;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Lending;
import io.raftoral.workflow.engine.state.queue.PlaceHolders.Held;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of the state machine that manages the queue permits of side effects.
 *
 * <p>A permit belongs to the process that runs the effect, not to the workflow. If another process takes over the
 * workflow, the effect may still be running in the old one, and the permit stays held until it returns. Each process
 * sends heartbeats, and loses its permits after a {@linkplain #silenceMs timeout} on the group's clock.
 *
 * <p>A dead process still has waiting requests, and would be granted one permit after another, each retained for a
 * minute. A permit that is granted more than {@value #PROMPT_MS} ms after the process's last heartbeat is therefore
 * <i>unconfirmed</i>: it may not be used before the next heartbeat, which a live process sends immediately. Without
 * that heartbeat, no effect can have started, so the permit is released after two seconds and the process's waiting
 * requests are dropped.
 *
 * <p>The waiting effects of a sleeping run belong to no process; see {@link KeptTurns}.
 */
public final class PlaceState {
  /**
   * A permit granted within this time of a heartbeat needs no confirmation, which saves a busy process a command. Part
   * of the state machine.
   */
  static final long PROMPT_MS = 100;

  /** Passed instead of the number of waiters behind an effect, to forbid reuse of its permit by other effects. */
  private static final long NOT_LENT = -1;

  private final StateWriter writer;
  private final QueueState queues;
  private final QueueLines lines;
  private final PlaceHolders holders;
  private final KeptTurns kept;

  PlaceState(StateWriter writer, QueueState queues, QueueLines lines) {
    this.writer = writer;
    this.queues = queues;
    this.lines = lines;
    holders = new PlaceHolders(writer, queues);
    kept = new KeptTurns(writer, queues, lines, holders);
  }

  /**
   * Returns how long after its last heartbeat a process loses its permits of this queue. An effect starts only in the
   * first third of that time, so the remaining two thirds provide the retention time that the queue guarantees.
   */
  private static long silenceMs(LiveQueue queue) {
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

  // ------------------------------------------------------------------------------------------- processes

  public void keep(Command.KeepPlaces k) {
    Held held = holders.find(k.holder());
    if (held != null) {
      holders.seen(held, 0);
    } else {
      writer.events.add(new Applied.PlacesLost(k.holder(), List.of()));
    }
  }

  public void lose(Command.LosePlaces l) {
    for (Holder holder : l.holders()) {
      if (holder.equals(KeptTurns.SLEEPERS)) {
        loseUnclaimed();
      } else {
        lose(holder);
      }
    }
  }

  /** Revokes the permits that woken runs have not claimed in time. */
  private void loseUnclaimed() {
    List<KeptTurns.Unclaimed> all = kept.unclaimed();
    List<KeptTurns.Unclaimed> overdue = all.stream().filter(KeptTurns.Unclaimed::isOverdue).toList();
    overdue.forEach(place -> giveUp(place.number()));
    Held sleepers = holders.find(KeptTurns.SLEEPERS);
    if (sleepers != null && overdue.size() < QueueState.MAX_AT_ONCE) {
      holders.looked(sleepers, overdue.size() < all.size());
    }
  }

  /**
   * Revokes the expired permits of an unresponsive process, unless a heartbeat has arrived in the meantime. One
   * command revokes a limited number, since it delays all other commands.
   */
  private void lose(Holder holder) {
    Held held = holders.find(holder);
    if (held == null) {
      return;
    }
    long silentMs = writer.clockMs() - held.seenMs();
    boolean absent = held.isAbsent(writer.clockMs());
    boolean silent = silentMs >= held.keptMs();
    if (!silent && !absent) {
      return;
    }
    List<Long> lost = new ArrayList<>();
    long[] left = {0, LiveQueue.NEVER};
    writer.scan(
        writer.keys.placesAskedBy(holder),
        (key, value) -> {
          EffectPlace place = EffectPlace.decodeQuestion(holder, QueueKeys.number(key), value);
          LiveQueue queue = queues.find(place.entry.queue());
          long keptMs = queue == null ? 0 : silenceMs(queue);
          if (silent && silentMs >= keptMs || absent && (!place.given || held.seenMs() < place.heardFromMs)) {
            lost.add(place.number);
          } else {
            left[0]++;
            left[1] = Math.min(left[1], keptMs);
          }
          return lost.size() < QueueState.MAX_AT_ONCE;
        });
    lost.forEach(number -> release(held, number));
    if (!lost.isEmpty()) {
      writer.events.add(new Applied.PlacesLost(holder, lost));
    }
    if (lost.size() == QueueState.MAX_AT_ONCE) {
      holders.fewer(held, lost.size());
    } else {
      // Until its timeout expires, the process relies on the timeout it was given, even if a queue's is shorter by
      // now.
      holders.left(held, left[0], silent ? left[1] : held.keptMs());
    }
  }

  // --------------------------------------------------------------------------------------------- permits

  public void ask(Command.AskPlace a) {
    Held known = giveBack(holders.find(a.holder()), a.returned());
    if (known != null && known.places.find(a.number()) != null) {
      return;
    }
    QueueEntry entry = a.entry();
    LiveQueue queue = queues.find(entry.queue());
    EffectPlace turn = kept.find(a);
    if (queue == null || turn == null && queues.refusalOf(queue, entry) != null) {
      writer.events.add(Applied.PlaceGiven.refused(a.holder(), a.number()));
      return;
    }
    Held held = known != null ? known : holders.add(a.holder());
    holders.asked(held, silenceMs(queue));
    if (turn != null) {
      EffectPlace claimed = kept.claim(turn, held, a.number());
      if (claimed.given) {
        give(queue, claimed, NOT_LENT);
      }
      return;
    }
    EffectPlace place = new EffectPlace(held.holder, a.number(), entry, a.run(), a.effect(), writer.clockMs());
    held.places.add(place);
    if (lines.beginsAtOnce(queue, entry.key())) {
      give(queue, place, 0);
    } else {
      place.ticket = queue.nextTicket();
      lines.add(queue, entry, place.ticket, place.ref());
      queue.waitingEffects++;
    }
    queues.touch(queue);
  }

  /**
   * Parks the given permit requests of a run that is about to sleep, so that the run keeps their queue positions.
   * Returns false, and changes nothing, unless all of them are still waiting.
   */
  public boolean sleeps(OpenRun run, Holder holder, List<Long> numbers) {
    Held held = holders.find(holder);
    List<EffectPlace> waiting = new ArrayList<>();
    for (long number : numbers) {
      EffectPlace place = held == null ? null : held.places.find(number);
      if (place == null || place.given) {
        return false;
      }
      waiting.add(place);
    }
    // The workflow code has reached all of its waits and claimed what it needs, so earlier parked entries are unused.
    List<Long> unused = run.turns();
    run.turns(List.of());
    unused.forEach(this::giveUp);
    if (held != null && !waiting.isEmpty()) {
      kept.keep(run, held, waiting);
    }
    return true;
  }

  /** Removes a parked waiter, and releases its permit if it has been granted one. */
  void giveUp(long number) {
    Held sleepers = holders.find(KeptTurns.SLEEPERS);
    if (sleepers != null && release(sleepers, number)) {
      holders.fewer(sleepers, 1);
    }
  }

  /** Handles the dispatch of a waiting side effect. */
  void given(LiveQueue queue, QueueLines.Next next) {
    queue.waitingEffects--;
    Holder holder = EffectPlace.holder(next.ref());
    long number = QueueKeys.number(next.ref());
    Held held = holders.find(holder);
    EffectPlace place = held == null ? null : held.places.find(number);
    if (held == null || place == null) {
      throw new IllegalStateException(
          "permit " + number + " of " + holder + " is in queue " + queue.name + " but was never requested");
    }
    if (place.isKept()) {
      kept.called(place);
    }
    held.places.changed(place);
    give(queue, place, next.behind());
    if (held.seenMs() < place.heardFromMs) {
      holders.doubt(held);
    }
  }

  /**
   * Grants a permit that the queue has already counted. {@code behind} waiters remain in the effect's per-key queue.
   */
  private void give(LiveQueue queue, EffectPlace place, long behind) {
    place.given = true;
    place.heardFromMs = writer.clockMs() - PROMPT_MS;
    place.take(queue, place.run, place.effect, writer.clockMs());
    // Local reuse of the permit must not override the order that keys and priorities impose.
    Lending lending = behind == queue.waiting && place.entry.key().isEmpty() ? queue.lending() : Lending.NOT;
    writer.events.add(new Applied.PlaceGiven(place.holder, place.number, true, lending, place.heardFromMs));
  }

  /**
   * Records that a process has reused a permit locally: counts the additional starts and records the current effect as
   * its holder. If the request is still waiting, only the run and effect that it names are updated.
   */
  public void passed(Command.PassPlace p) {
    Held held = holders.find(p.holder());
    EffectPlace place = held == null ? null : held.places.find(p.number());
    if (held == null || place == null) {
      return;
    }
    LiveQueue queue = place.takenIn;
    if (!place.given) {
      place.run = p.run();
      place.effect = p.effect();
      held.places.changed(place);
    } else if (queue != null && !queue.isDeleted && p.passes() >= place.passes) {
      queue.count(p.passes() - place.passes, writer.clockMs());
      place.passes = p.passes();
      place.take(queue, p.run(), p.effect(), writer.clockMs());
      held.places.changed(place);
      queues.touch(queue);
    }
  }

  public void giveBack(Holder holder, List<Long> numbers) {
    giveBack(holders.find(holder), numbers);
  }

  /** Releases permits. Returns the holder, or null if it has no permits or requests left. */
  private @Nullable Held giveBack(@Nullable Held held, List<Long> numbers) {
    for (int i = 0; held != null && i < numbers.size(); i++) {
      if (release(held, numbers.get(i)) && !holders.seen(held, 1)) {
        return null;
      }
    }
    return held;
  }

  /** Rejects a waiting request because an operator has purged the queue. The effect then requests a permit again. */
  void purged(byte[] ref) {
    Held held = holders.find(EffectPlace.holder(ref));
    long number = QueueKeys.number(ref);
    if (held != null && release(held, number)) {
      holders.fewer(held, 1);
      writer.events.add(Applied.PlaceGiven.refused(held.holder, number));
    }
  }

  /** Releases a permit or cancels a waiting request. Returns whether it existed. */
  private boolean release(Held held, long number) {
    EffectPlace place = held.places.find(number);
    if (place == null) {
      return false;
    }
    held.places.remove(place);
    if (place.isKept()) {
      kept.forget(place);
    }
    LiveQueue queue = place.given ? place.takenIn : queues.find(place.entry.queue());
    if (queue == null || queue.isDeleted) {
      return true;
    }
    if (place.given) {
      lines.freeOfEffect(queue, place.entry.key());
    } else {
      lines.remove(queue, place.entry.key(), place.entry.priority(), place.ticket);
      queue.waitingEffects--;
    }
    queues.touch(queue);
    return true;
  }
}
