package io.raftoral.workflow.engine.limiter;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The side effects of this process that wait for {@linkplain LentPlaces cached permits} of one queue and priority, in
 * arrival order.
 *
 * <p>While the queue is full, most effects get their permit from the preceding effect, so a request to the group would
 * be wasted. Only the first effects send one, one request per {@value #PARTY} waiting effects, and each granted permit
 * serves a batch of that size. The other effects <i>defer</i> their requests. When an effect with a pending request is
 * passed a permit, the first deferred effect <i>inherits</i> the request. Each process's share of the replicated queue
 * thus matches its share of the waiting effects.
 *
 * <p>An effect that has waited for {@link #HELD_NANOS} sends its request, or reports that it has inherited one, so
 * that it becomes visible in the replicated queue.
 *
 * <p>Effects are identified by the numbers that {@link Places} assigns. All state is guarded by its lock.
 */
final class WaitingEffects {
  /** The number of effects that share one request. */
  static final int PARTY = 16;

  static final long HELD_NANOS = 250_000_000;

  /** The operations that {@link Places} performs on waiting effects. */
  interface Effects {
    /** Returns whether the effect with this number is still waiting. */
    boolean waits(long number);

    /** Sends the request of a deferred effect, under a new number. */
    void ask(long number);

    /** Reports to the group which effect has inherited a request. */
    void name(long question);

    /** Gives a deferred effect the number of a pending request. */
    void inherit(long heir, long question);
  }

  private final Effects effects;

  // Oldest first. Both may contain effects that are no longer waiting.
  private final ArrayDeque<Long> asked = new ArrayDeque<>();
  private final ArrayDeque<Held> held = new ArrayDeque<>();

  /** For each inherited request, when its current effect began to wait. */
  private final Map<Long, Long> inherited = new LinkedHashMap<>();

  private record Held(long number, long sinceNanos) {}

  WaitingEffects(Effects effects) {
    this.effects = effects;
  }

  /** Records that an effect has sent a request. */
  void asked(long number) {
    dropFirstThatAreGone();
    asked.add(number);
  }

  /** Defers the request of an effect whose queue is full. Sends the oldest deferred request if too few are pending. */
  void holdBack(long number, long nowNanos) {
    held.add(new Held(number, nowNanos));
    askIfTooFew();
  }

  /** Sends the oldest deferred request if the pending requests do not cover all waiting effects. */
  void askIfTooFew() {
    dropFirstThatAreGone();
    if (held.size() > asked.size() * (PARTY - 1)) {
      ask(held.removeFirst().number());
    }
  }

  /**
   * Sends two deferred requests, for a queue that has no waiters and an unknown free capacity. The number of requests
   * thus doubles with each commit until the queue is full.
   *
   * @return whether any request is still deferred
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

  /** Returns the number of the effect that is next to receive a cached permit, or {@link LentPlaces#NONE}. */
  long first() {
    dropFirstThatAreGone();
    return !asked.isEmpty() ? asked.getFirst() : !held.isEmpty() ? held.getFirst().number() : LentPlaces.NONE;
  }

  /**
   * Offers the request of the first effect, which has received a cached permit, to the oldest deferred effect.
   *
   * @return false if no effect needs the request
   */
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

  /** Makes the effects that have waited for {@link #HELD_NANOS} visible to the group. */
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

  /** Returns whether at least a full batch is deferred, counting effects that may have stopped waiting. */
  boolean holdsAParty() {
    return held.size() >= PARTY;
  }

  /** Returns whether any waiting effect may be missing from the replicated queue. */
  boolean hidesAny() {
    return !held.isEmpty() || !inherited.isEmpty();
  }

  /** Sends all deferred requests, because permits no longer serve batches. */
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

  /** Removes the requests of effects that no longer wait. Returns whether nothing remains. */
  boolean tidy() {
    asked.removeIf(number -> !effects.waits(number));
    return asked.isEmpty() && !hidesAny();
  }
}
