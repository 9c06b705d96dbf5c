package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.PlaceHolders.Held;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Places of queues that side effects ask for before they run. They belong to the process in which the effect runs, and not to its
 * workflow: where another process goes on with the workflow, the body may still run in the former one, and the place is taken until it
 * has returned. A process says again and again that it is there. One that has said nothing for {@linkplain #silenceMs long enough}, on
 * the group's clock, has lost its places.
 *
 * <p>A dead process still stands in line, and would get one place after the other, each to be kept for a minute. So a place that comes
 * more than {@value #PROMPT_MS} ms after a process was heard may not be used before it is heard again, which one that lives sees to at
 * once. If it is not, nothing has begun in such places: they are free after two seconds, and the process loses its turns.
 *
 * <p>An effect whose run sleeps belongs to no process: see {@link KeptTurns}.
 */
final class PlaceState {
  /** A busy process is heard more often, and needs no further command. Part of the state machine. */
  static final long PROMPT_MS = 100;

  /** In place of how many wait behind an effect: its place is not to be passed on. */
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
   * After which silence a process loses its places of a queue. An effect begins only if its process was heard in the first third of that:
   * so the place is kept for the other two, which are what the queue has promised.
   */
  private static long silenceMs(LiveQueue queue) {
    return queue.limits().keptFor().toMillis() / 2 * 3;
  }

  /** The store may hold another state. */
  void load() {
    holders.load();
  }

  /** Writes what the batch has changed. */
  void write() {
    holders.write();
  }

  // ------------------------------------------------------------------------------------------- processes

  void keep(Command.KeepPlaces k) {
    Held held = holders.find(k.holder());
    if (held != null) {
      holders.seen(held, 0);
    } else {
      writer.events.add(new Applied.PlacesLost(k.holder(), List.of()));
    }
  }

  void lose(Command.LosePlaces l) {
    for (Holder holder : l.holders()) {
      if (holder.equals(KeptTurns.SLEEPERS)) {
        loseUnclaimed();
      } else {
        lose(holder);
      }
    }
  }

  /** Takes places back for which runs were woken long ago. */
  private void loseUnclaimed() {
    List<KeptTurns.Unclaimed> all = kept.unclaimed();
    List<KeptTurns.Unclaimed> overdue = all.stream().filter(KeptTurns.Unclaimed::isOverdue).toList();
    overdue.forEach(place -> giveUp(place.number()));
    Held sleepers = holders.find(KeptTurns.SLEEPERS);
    if (sleepers != null && overdue.size() < QueueState.MAX_AT_ONCE) {
      holders.looked(sleepers, overdue.size() < all.size());
    }
  }

  /** A process has said nothing for long, unless it has since. One command takes a part of what it has, as it holds up all others. */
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
      // Until its time is over it goes by what it was told, though a queue may keep places for less by now.
      holders.left(held, left[0], silent ? left[1] : held.keptMs());
    }
  }

  // ---------------------------------------------------------------------------------------------- places

  void ask(Command.AskPlace a) {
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

  /** A run is to sleep until its effects have these places. Returns whether all of them are still to come: then it keeps their turns. */
  boolean sleeps(OpenRun run, Holder holder, List<Long> numbers) {
    Held held = holders.find(holder);
    List<EffectPlace> waiting = new ArrayList<>();
    for (long number : numbers) {
      EffectPlace place = held == null ? null : held.places.find(number);
      if (place == null || place.given) {
        return false;
      }
      waiting.add(place);
    }
    // Its code has come to all that it waits for, and has claimed what it needs.
    List<Long> unused = run.turns();
    run.turns(List.of());
    unused.forEach(this::giveUp);
    if (held != null && !waiting.isEmpty()) {
      kept.keep(run, held, waiting);
    }
    return true;
  }

  /** A turn that a run has kept is over, or its place is free. */
  void giveUp(long number) {
    Held sleepers = holders.find(KeptTurns.SLEEPERS);
    if (sleepers != null && release(sleepers, number)) {
      holders.fewer(sleepers, 1);
    }
  }

  /** It is an effect's turn. */
  void given(LiveQueue queue, QueueLines.Next next) {
    queue.waitingEffects--;
    Holder holder = EffectPlace.holder(next.ref());
    long number = QueueKeys.number(next.ref());
    Held held = holders.find(holder);
    EffectPlace place = held == null ? null : held.places.find(number);
    if (held == null || place == null) {
      throw new IllegalStateException("place " + number + " of " + holder + " waits in queue " + queue.name + " and was not asked for");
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

  /** An effect has a place that the queue counts already; so many wait behind it in its line. */
  private void give(LiveQueue queue, EffectPlace place, long behind) {
    place.given = true;
    place.heardFromMs = writer.clockMs() - PROMPT_MS;
    place.take(queue, place.run, place.effect, writer.clockMs());
    // Passing it on must not undo what keys and priorities have decided.
    Lending lending = behind == queue.waiting && place.entry.key().isEmpty() ? queue.lending() : Lending.NOT;
    writer.events.add(new Applied.PlaceGiven(place.holder, place.number, true, lending, place.heardFromMs));
  }

  /** Counts the effects that have had a place since, and shows the last one with it, or with the question if that is not answered yet. */
  void passed(Command.PassPlace p) {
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

  void giveBack(Holder holder, List<Long> numbers) {
    giveBack(holders.find(holder), numbers);
  }

  /** Returns the process, null if it has no more places. */
  private @Nullable Held giveBack(@Nullable Held held, List<Long> numbers) {
    for (int i = 0; held != null && i < numbers.size(); i++) {
      if (release(held, numbers.get(i)) && !holders.seen(held, 1)) {
        return null;
      }
    }
    return held;
  }

  /** An operator wants nobody to wait who does: the effect asks again. */
  void purged(byte[] ref) {
    Held held = holders.find(EffectPlace.holder(ref));
    long number = QueueKeys.number(ref);
    if (held != null && release(held, number)) {
      holders.fewer(held, 1);
      writer.events.add(Applied.PlaceGiven.refused(held.holder, number));
    }
  }

  /** Whether there was such a place, or somebody waited for it. */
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
