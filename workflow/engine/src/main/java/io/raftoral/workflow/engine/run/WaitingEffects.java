package io.raftoral.workflow.engine.run;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The side effects of a process that wait for {@linkplain LentPlaces lent places} of one queue with one priority, in the order in which
 * they came.
 *
 * <p>While the queue is full, most get their place from the effect before them, and asking the group would be in vain. So only the first
 * ones ask, one for every {@value #PARTY} that wait, and a place that comes serves as many. The others are <i>held back</i>. When one that
 * has asked is passed a place, the first that is held back <i>inherits</i> its question. So each process keeps as large a part of the
 * group's line as it has of those that wait.
 *
 * <p>Whoever has waited for {@link #HELD_NANOS} asks, or says that the question is its own now: then the group shows it.
 *
 * <p>Effects are known by the numbers that {@link Places} gives them, and guarded by its lock.
 */
final class WaitingEffects {
  /** For how many effects one asks. */
  static final int PARTY = 16;

  static final long HELD_NANOS = 250_000_000;

  /** What is left to {@link Places}. */
  interface Effects {
    /** Whether the effect with this number still waits. */
    boolean waits(long number);

    /** Has an effect that was held back ask the group, under a new number. */
    void ask(long number);

    /** Tells the group who has inherited a question. */
    void name(long question);

    /** An effect that was held back has the number of a question from now on. */
    void inherit(long heir, long question);
  }

  private final Effects effects;

  // The oldest first. Some wait no more.
  private final ArrayDeque<Long> asked = new ArrayDeque<>();
  private final ArrayDeque<Held> held = new ArrayDeque<>();

  /** Since when the heirs of questions wait. */
  private final Map<Long, Long> inherited = new LinkedHashMap<>();

  private record Held(long number, long sinceNanos) {}

  WaitingEffects(Effects effects) {
    this.effects = effects;
  }

  /** An effect has asked the group. */
  void asked(long number) {
    dropFirstThatAreGone();
    asked.add(number);
  }

  /** An effect has come to a queue that is full. It asks, or one before it does, if too few have. */
  void holdBack(long number, long nowNanos) {
    held.add(new Held(number, nowNanos));
    askIfTooFew();
  }

  /** The first that is held back asks, if the others' questions are not enough for all. */
  void askIfTooFew() {
    dropFirstThatAreGone();
    if (held.size() > asked.size() * (PARTY - 1)) {
      ask(held.removeFirst().number());
    }
  }

  /**
   * Nobody waits in the group, which may have room for one or for all. Two more ask, so that twice as many do with each commit until it
   * is full. Returns whether any is still held back.
   */
  boolean askMore() {
    for (int more = 0; more < 2; more++) {
      dropFirstThatAreGone();
      if (!held.isEmpty()) {
        ask(held.removeFirst().number());
      }
    }
    return !held.isEmpty();
  }

  /** Who is next to have a place that is passed on, or {@link LentPlaces#NONE}. */
  long first() {
    dropFirstThatAreGone();
    return !asked.isEmpty() ? asked.getFirst() : !held.isEmpty() ? held.getFirst().number() : LentPlaces.NONE;
  }

  /** The first one has a place, and no use for its question. Returns whether another one has. */
  boolean bequeaths(long question) {
    dropFirstThatAreGone();
    inherited.remove(question);
    if (held.isEmpty() || asked.size() > 2 * Math.ceilDiv(held.size(), PARTY)) {
      return false;
    }
    Held heir = held.removeFirst();
    effects.inherit(heir.number(), question);
    asked.add(question);
    inherited.put(question, heir.sinceNanos());
    return true;
  }

  /** Tells the group of those that have waited for long. */
  void showOverdue(long nowNanos) {
    for (long question : List.copyOf(inherited.keySet())) {
      if (!effects.waits(question)) {
        inherited.remove(question);
      } else if (nowNanos - inherited.getOrDefault(question, nowNanos) >= HELD_NANOS) {
        inherited.remove(question);
        effects.name(question);
      }
    }
    while (!held.isEmpty() && nowNanos - held.getFirst().sinceNanos() >= HELD_NANOS) {
      ask(held.removeFirst().number());
    }
  }

  /** Whether about as many are held back as one asks for, or more. */
  boolean holdsAParty() {
    return held.size() >= PARTY;
  }

  /** Whether there may be one that the group does not show. */
  boolean hidesAny() {
    return !held.isEmpty() || !inherited.isEmpty();
  }

  /** All that are held back ask: places do not serve parties any more. */
  void askAll() {
    while (!held.isEmpty()) {
      ask(held.removeFirst().number());
    }
  }

  private void ask(long number) {
    if (effects.waits(number)) {
      effects.ask(number);
    }
  }

  private void dropFirstThatAreGone() {
    while (!asked.isEmpty() && !effects.waits(asked.getFirst())) {
      asked.removeFirst();
    }
    while (!held.isEmpty() && !effects.waits(held.getFirst().number())) {
      held.removeFirst();
    }
  }

  /** Lets go of all that wait no more. Returns whether none is left. */
  boolean tidy() {
    asked.removeIf(number -> !effects.waits(number));
    return asked.isEmpty() && !hidesAny();
  }
}
