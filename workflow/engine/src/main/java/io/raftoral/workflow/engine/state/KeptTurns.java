package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.engine.state.PlaceHolders.Held;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The turns of side effects whose runs sleep. They are the run's and no process's: they take nobody's memory, and a node that dies or
 * gives its workflows away neither wakes these runs nor costs them their turns.
 *
 * <p>When a run falls asleep, its questions pass to {@link #SLEEPERS}, with their tickets. When one has its turn, the queue counts the
 * place as taken and the run is woken. Whichever process acts for the run then comes to the effect and asks, and that question
 * {@linkplain #claim claims} the place, or the ticket if something else has woken the run. No body runs in a place that is not claimed, so
 * it can be taken back at any time.
 */
final class KeptTurns {
  /** Stands for the process of these questions. It is never heard, and loses nothing by that. */
  static final Holder SLEEPERS = Holder.NOBODY;

  /** How long a place waits to be claimed: the run's code has to go through its journal, perhaps on a new owner. Part of the state machine. */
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

  /** A run falls asleep, and keeps the turns of these questions of a process. It has no others. */
  void keep(OpenRun run, Held asker, List<EffectPlace> waiting) {
    Held known = holders.find(SLEEPERS);
    Held sleepers = known != null ? known : holders.add(SLEEPERS);
    // Another run may have asked a question, and left it to this one.
    Command.Ref ref = new Command.Ref(run.info.run(), run.info.slot());
    List<Long> numbers = new ArrayList<>(waiting.size());
    for (EffectPlace place : waiting) {
      long number = holders.numbered(sleepers);
      move(place, asker, place.as(SLEEPERS, number, ref), sleepers);
      numbers.add(number);
    }
    run.turns(numbers);
  }

  /** The turn that a question is meant for; null if its run has kept none for such an effect. */
  @Nullable EffectPlace find(Command.AskPlace question) {
    Held sleepers = holders.find(SLEEPERS);
    OpenRun run = sleepers == null ? null : writer.open(question.run().slot(), question.run().run());
    // Nobody waits for the answer to a question of a run that sleeps: it is late.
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

  /** A process has a turn from now on, under the number of its question. Returns it as such. */
  EffectPlace claim(EffectPlace kept, Held asker, long number) {
    Held sleepers = holders.find(SLEEPERS);
    if (sleepers == null) {
      throw new IllegalStateException("turn " + kept.number + " is claimed, and none is kept");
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

  /** It has its place: the run has to claim that. */
  void called(EffectPlace kept) {
    OpenRun run = writer.open(kept.run.slot(), kept.run.run());
    if (run != null) {
      writer.touch(run);
    }
  }

  /** Its run has this turn no more. If that is open and has not given it up, its effect has to ask. */
  void forget(EffectPlace kept) {
    OpenRun run = writer.open(kept.run.slot(), kept.run.run());
    if (run != null && run.turns().contains(kept.number)) {
      writer.touch(run);
      run.turns(run.turns().stream().filter(number -> number != kept.number).toList());
    }
  }

  /** A place that waits to be claimed. */
  record Unclaimed(long number, boolean isOverdue) {}

  /** Some of them, as many as one command may look at. */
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
