package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.EffectPlace.Question;
import io.raftoral.workflow.engine.state.EffectPlace.Taken;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.List;

/**
 * Places of queues that side effects ask for before they run. They belong to the process in which the effect runs, and not to its
 * workflow: where another process goes on with the workflow, the body may still run in the former one, and the place is taken until it
 * has returned. A process says again and again that it is there. One that has said nothing for {@linkplain #silenceMs long enough}, on
 * the group's clock, has lost its places.
 */
final class PlaceState {
  private final StateWriter writer;
  private final QueueState queues;
  private final QueueLines lines;
  private final PlaceHolders holders;
  private final YoungRecords<EffectPlace, Question> questions;
  private final YoungRecords<InQueue, Taken> taken;

  private record InQueue(LiveQueue queue, EffectPlace place) {}

  PlaceState(StateWriter writer, QueueState queues, QueueLines lines) {
    this.writer = writer;
    this.queues = queues;
    this.lines = lines;
    holders = new PlaceHolders(writer);
    questions = new YoungRecords<>(writer, this::key, Question::encode, Question::decode);
    taken = new YoungRecords<>(writer, in -> in.queue.keys.place(in.place.ref()), Taken::encode, Taken::decode);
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
    if (holders.find(k.holder()) != null) {
      holders.seen(k.holder(), 0);
    } else {
      writer.events.add(new Applied.PlacesLost(k.holder()));
    }
  }

  void lose(Command.LosePlaces l) {
    l.holders().forEach(this::lose);
  }

  /** A process has said nothing for long, unless it has since. */
  private void lose(Holder holder) {
    PlaceHolders.Held held = holders.find(holder);
    if (held == null) {
      return;
    }
    long silentMs = writer.clockMs() - held.seenMs();
    if (silentMs < held.keptMs()) {
      return;
    }
    List<byte[]> lost = new ArrayList<>();
    long[] left = {0, LiveQueue.NEVER};
    writer.each(
        writer.keys.placesAskedBy(holder),
        (place, value) -> {
          LiveQueue queue = queues.find(Question.decode(value).entry().queue());
          long keptMs = queue == null ? 0 : silenceMs(queue);
          if (silentMs >= keptMs) {
            lost.add(place);
          } else {
            left[0]++;
            left[1] = Math.min(left[1], keptMs);
          }
        });
    for (byte[] place : lost) {
      release(new EffectPlace(holder, QueueKeys.number(place)));
    }
    holders.left(holder, held, left[0], left[1]);
    if (!lost.isEmpty()) {
      writer.events.add(new Applied.PlacesLost(holder));
    }
  }

  // ---------------------------------------------------------------------------------------------- places

  private byte[] key(EffectPlace place) {
    return writer.keys.placeAsked(place.holder(), place.number());
  }

  void ask(Command.AskPlace a) {
    giveBack(a.holder(), a.returned());
    EffectPlace place = new EffectPlace(a.holder(), a.number());
    long highest = holders.highest(a.holder());
    if (a.number() <= highest && questions.get(place) != null) {
      return;
    }
    QueueEntry entry = a.entry();
    LiveQueue queue = queues.find(entry.queue());
    if (queue == null || queues.refusal(entry) != null) {
      writer.events.add(new Applied.PlaceGiven(a.holder(), a.number(), false, Lending.NOT));
      return;
    }
    if (a.number() / RecordPage.SIZE > highest / RecordPage.SIZE) {
      writer.beginsPage(key(place));
      writer.beginsPage(queue.keys.place(place.ref()));
    }
    holders.asked(a.holder(), a.number(), silenceMs(queue));
    boolean atOnce = lines.beginsAtOnce(queue, entry.key());
    Question question = new Question(entry, a.run(), a.effect(), writer.clockMs(), atOnce ? 0 : queue.nextTicket(), atOnce, false, 0);
    questions.add(place, question);
    if (atOnce) {
      give(queue, place, question, 0);
    } else {
      lines.add(queue, entry, question.ticket(), place.ref());
      queue.waitingEffects++;
    }
    queues.touch(queue);
  }

  /** A run is to sleep until its effects have these places. Returns whether all of them are still to come. */
  boolean sleeps(RunInfo run, Holder holder, List<Long> numbers) {
    List<Question> waiting = new ArrayList<>();
    for (long number : numbers) {
      Question question = questions.get(new EffectPlace(holder, number));
      if (question == null || question.given()) {
        return false;
      }
      // Another run may have asked the question, and left it to this one.
      waiting.add(question.awaitedBy(new Command.Ref(run.run(), run.slot())));
    }
    for (int i = 0; i < numbers.size(); i++) {
      questions.replace(new EffectPlace(holder, numbers.get(i)), waiting.get(i));
    }
    return true;
  }

  /** An effect has its place, or has to ask again: that is for its run to do. */
  private void wake(Question question) {
    OpenRun run = question.sleeps() ? writer.open(question.run().slot(), question.run().run()) : null;
    if (run != null && run.asleep()) {
      writer.touch(run);
    }
  }

  /** It is an effect's turn. */
  void given(LiveQueue queue, QueueLines.Next next) {
    queue.waitingEffects--;
    EffectPlace place = EffectPlace.of(next.ref());
    Question question = questions.get(place);
    if (question == null) {
      throw new IllegalStateException(place + " waits in queue " + queue.name + " and was not asked for");
    }
    wake(question);
    questions.replace(place, question.answered());
    give(queue, place, question, next.behind());
  }

  /** An effect has a place that the queue counts already; so many wait behind it in its line. */
  private void give(LiveQueue queue, EffectPlace place, Question question, long behind) {
    String key = question.entry().key();
    taken.add(new InQueue(queue, place), new Taken(question.run(), question.effect(), key, writer.clockMs()));
    // Passing it on must not undo what keys and priorities have decided.
    Lending lending = key.isEmpty() && behind == queue.waiting ? queue.lending() : Lending.NOT;
    writer.events.add(new Applied.PlaceGiven(place.holder(), place.number(), true, lending));
  }

  /** Counts the effects that have had a place since, and shows the last one with it, or with the question if that is not answered yet. */
  void passed(Command.PassPlace p) {
    EffectPlace place = new EffectPlace(p.holder(), p.number());
    Question question = questions.get(place);
    if (question != null && !question.given()) {
      // News that comes late must not have another run woken than the one that sleeps.
      if (!question.sleeps()) {
        questions.replace(place, question.inheritedBy(p.run(), p.effect()));
      }
      return;
    }
    LiveQueue queue = question == null ? null : queues.find(question.entry().queue());
    Taken before = queue == null ? null : taken.get(new InQueue(queue, place));
    if (question == null || queue == null || before == null || p.passes() < question.passes()) {
      return;
    }
    questions.replace(place, question.passedOn(p.passes()));
    taken.replace(new InQueue(queue, place), new Taken(p.run(), p.effect(), before.key(), writer.clockMs()));
    queue.begun += p.passes() - question.passes();
    queues.touch(queue);
  }

  void giveBack(Holder holder, List<Long> numbers) {
    for (int i = 0; i < numbers.size(); i++) {
      if (release(new EffectPlace(holder, numbers.get(i)))) {
        holders.seen(holder, 1);
      }
    }
  }

  /** An operator wants nobody to wait who does: the effect asks again. */
  void purged(byte[] ref) {
    EffectPlace place = EffectPlace.of(ref);
    if (release(place)) {
      holders.seen(place.holder(), 1);
      writer.events.add(new Applied.PlaceGiven(place.holder(), place.number(), false, Lending.NOT));
    }
  }

  /** Whether there was such a place, or somebody waited for it. */
  private boolean release(EffectPlace place) {
    Question question = questions.take(place);
    if (question == null) {
      return false;
    }
    QueueEntry entry = question.entry();
    LiveQueue queue = queues.find(entry.queue());
    if (queue == null) {
      return true;
    }
    if (!question.given()) {
      wake(question);
      lines.remove(queue, entry.key(), entry.priority(), question.ticket());
      queue.waitingEffects--;
      queues.touch(queue);
      return true;
    }
    if (taken.take(new InQueue(queue, place)) != null) {
      lines.freeOfEffect(queue, entry.key());
      queues.touch(queue);
    }
    return true;
  }
}
