package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.codec.RecordPage;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.store.StateWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Tracks the waiters of all queues and decides which one gets the next permit. A waiter is an opaque reference to a
 * run or side effect.
 *
 * <p>Waiters form <i>per-key queues</i>: one FIFO queue, in log order, for each key and priority. Permits go to the
 * per-key queues in round-robin order, in which each has a <i>queue position</i>. The lowest priority number is served
 * first. Within a priority, the per-key queue with the oldest position dispatches its first waiter and moves to the
 * back. A key with a million entries therefore alternates with a key that has two.
 *
 * <p>To prevent starvation, every {@value #FOR_THE_ELDEST}th permit goes to the oldest position of any priority. A key
 * that is at its concurrency limit has no positions, and costs nothing until one of its permits is released.
 */
final class QueueLines {
  /** One permit in this many goes to the oldest queue position, regardless of priority. */
  static final int FOR_THE_ELDEST = 10;

  private final StateWriter writer;
  private final LiveKeys keys;

  QueueLines(StateWriter writer, LiveKeys keys) {
    this.writer = writer;
    this.keys = keys;
  }

  /**
   * A waiter that has been granted a permit.
   *
   * @param ref the reference with which it was {@linkplain #add added}
   * @param behind the number of waiters that remain in its per-key queue
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Next(byte[] ref, long ticket, String key, int priority, long behind) {}

  /** Loads a queue's keys and counts the permits that its side effects hold. */
  void load(LiveQueue queue) {
    if (queue.running + queue.waiting > 0) {
      keys.load(queue);
    }
    if (queue.running > 0) {
      writer.each(queue.keys.placesOfEffects(), (key, value) -> queue.countEffects(Stored.parse(WorkflowProto.QueuePlace.parser(), value).getKey(), 1));
    }
  }

  // ----------------------------------------------------------------------------------------- enqueueing

  /** Appends a waiter to its per-key queue. */
  void add(LiveQueue queue, QueueEntry entry, long ticket, byte[] ref) {
    if (QueueKeys.isRun(ref)) {
      putNumbered(queue.keys.ticket(ticket), ref);
    } else {
      queue.youngTickets.add(writer, ticket, ref);
    }
    LiveKey key = keys.get(queue, entry.key());
    LiveKey.Line line = key.line(entry.priority());
    if (line == null) {
      line = new LiveKey.Line(entry.priority(), ticket);
      line.turn = queue.admits(key.name, key.running) ? turn(queue, entry.priority(), entry.key()) : 0;
      key.lines.add(line);
    }
    if (line.known.size() == line.waiting && line.waiting < LiveKey.MAX_KNOWN) {
      line.known.addLast(ticket);
    } else if (line.recordsFrom == 0) {
      line.recordsFrom = ticket;
    }
    if (line.hasRecord(ticket)) {
      putNumbered(queue.keys.line(entry.key(), entry.priority(), ticket), ref);
    }
    line.waiting++;
    queue.waiting++;
    keys.changed(queue, key);
  }

  /** Puts a record whose key ends with the highest ticket so far. */
  private void putNumbered(byte[] key, byte[] value) {
    if (QueueKeys.number(key) % RecordPage.SIZE == 0 && KeyLayout.isPaged(key)) {
      writer.beginsPage(key);
    }
    writer.putNew(key, value);
  }

  /** Replaces the reference of a waiting side effect, which keeps its ticket. */
  void refer(LiveQueue queue, QueueEntry entry, long ticket, byte[] ref) {
    if (!queue.youngTickets.replace(ticket, ref)) {
      writer.put(queue.keys.ticket(ticket), ref);
    }
    if (Objects.requireNonNull(keys.get(queue, entry.key()).line(entry.priority())).hasRecord(ticket)) {
      writer.put(queue.keys.line(entry.key(), entry.priority(), ticket), ref);
    }
  }

  /** Removes a waiter without granting it a permit. */
  void remove(LiveQueue queue, String keyName, int priority, long ticket) {
    LiveKey key = keys.get(queue, keyName);
    takeTicket(queue, ticket);
    leave(queue, key, Objects.requireNonNull(key.line(priority)), ticket);
    keys.changed(queue, key);
  }

  /** Removes a ticket and returns the reference of its waiter. */
  private byte[] takeTicket(LiveQueue queue, long ticket) {
    byte[] ref = queue.youngTickets.take(ticket);
    if (ref == null) {
      byte[] at = queue.keys.ticket(ticket);
      ref = Objects.requireNonNull(writer.get(at));
      writer.delete(at);
    }
    return ref;
  }

  private void leave(LiveQueue queue, LiveKey key, LiveKey.Line line, long ticket) {
    if (line.hasRecord(ticket)) {
      writer.delete(queue.keys.line(key.name, line.priority, ticket));
    }
    queue.waiting--;
    if (ticket == queue.firstTicket()) {
      queue.firstTicket(queue.waiting == 0 ? queue.endOfTickets() : ticket + 1);
    }
    line.waiting--;
    line.known.remove(ticket);
    if (line.waiting == 0) {
      endTurn(queue, line);
      key.lines.remove(line);
    }
  }

  // ---------------------------------------------------------------------------------------- dispatching

  /** Grants a side effect a permit without a ticket if it would not have to wait. Returns whether it did. */
  boolean beginsAtOnce(LiveQueue queue, String keyName) {
    if (!queue.hasRoom(writer.clockMs()) || queue.hasTurns()) {
      return false;
    }
    // If the key is below its limit, it has no waiters: their per-key queue would have a position.
    int runs = queue.isLimited(keyName) && queue.hasRuns() ? keys.get(queue, keyName).running : 0;
    if (!queue.admits(keyName, runs)) {
      return false;
    }
    queue.begins(writer.clockMs());
    queue.countEffects(keyName, 1);
    return true;
  }

  /** Returns the priority to serve next, or 0 if no waiter is eligible. */
  int nextPriority(LiveQueue queue) {
    boolean forTheEldest = (queue.begun + 1) % FOR_THE_ELDEST == 0;
    int next = 0;
    long eldest = Long.MAX_VALUE;
    for (int priority = QueueEntry.FIRST; priority <= QueueEntry.LAST && (forTheEldest || next == 0); priority++) {
      if (queue.ready(priority) > 0) {
        long turn = forTheEldest ? firstTurn(queue, priority).getKey() : 0;
        if (turn < eldest) {
          eldest = turn;
          next = priority;
        }
      }
    }
    return next;
  }

  /** Returns the first queue position of a priority, with its key. The priority must have one. */
  private Map.Entry<Long, String> firstTurn(LiveQueue queue, int priority) {
    if (queue.firstTurn(priority) == null) {
      writer.scan(
          queue.keys.turns(priority, queue.turnsFrom(priority)),
          (key, value) -> queue.learn(priority, QueueKeys.number(key), new String(value, StandardCharsets.UTF_8)));
    }
    return Objects.requireNonNull(queue.firstTurn(priority));
  }

  /** Returns the first ticket of a non-empty per-key queue, refilling its cached tickets if necessary. */
  private long firstTicket(LiveQueue queue, LiveKey key, LiveKey.Line line) {
    if (line.known.isEmpty() && line.waiting == queue.endOfTickets() - line.firstTicket) {
      // It holds every ticket since its first, as is usual in a queue without keys, so no scan is needed.
      for (int i = 0; i < Math.min(line.waiting, LiveKey.MAX_KNOWN); i++) {
        line.known.addLast(line.firstTicket + i);
      }
    } else if (line.known.isEmpty()) {
      writer.scan(
          queue.keys.line(key.name, line.priority, line.firstTicket, queue.endOfTickets()),
          (at, value) -> {
            line.known.addLast(QueueKeys.number(at));
            return line.known.size() < LiveKey.MAX_KNOWN;
          });
    }
    return line.known.getFirst();
  }

  /** Grants a permit to the first waiter of the per-key queue that is next at this priority. */
  Next begin(LiveQueue queue, int priority) {
    LiveKey key = keys.get(queue, firstTurn(queue, priority).getValue());
    LiveKey.Line line = Objects.requireNonNull(key.line(priority));
    long ticket = firstTicket(queue, key, line);
    byte[] ref = takeTicket(queue, ticket);
    leave(queue, key, line, ticket);
    queue.begins(writer.clockMs());
    if (!QueueKeys.isRun(ref)) {
      queue.countEffects(key.name, 1);
    } else if (!key.name.isEmpty()) {
      key.running++;
    }
    if (line.waiting > 0) {
      line.firstTicket = ticket + 1;
      endTurn(queue, line);
    }
    follow(queue, key);
    return new Next(ref, ticket, key.name, priority, line.waiting);
  }

  /** Releases a side effect's permit. */
  void freeOfEffect(LiveQueue queue, String keyName) {
    queue.running--;
    queue.countEffects(keyName, -1);
    if (queue.isLimited(keyName) && queue.hasLinesWithoutTurns()) {
      follow(queue, keys.get(queue, keyName));
    }
  }

  /** Releases a run's permit. */
  void free(LiveQueue queue, String keyName) {
    queue.running--;
    if (!keyName.isEmpty()) {
      LiveKey key = keys.get(queue, keyName);
      key.running--;
      follow(queue, key);
    }
  }

  /** Updates the queue positions of all keys that hold permits, after the per-key limit has changed. */
  void unblock(LiveQueue queue) {
    for (String name : holders(queue)) {
      follow(queue, keys.get(queue, name));
    }
  }

  /** Returns the keys that hold permits. */
  Set<String> holders(LiveQueue queue) {
    Set<String> keys = new LinkedHashSet<>();
    writer.each(queue.keys.places(), (key, value) -> keys.add(Stored.parse(WorkflowProto.QueuePlace.parser(), value).getKey()));
    return keys;
  }

  // ----------------------------------------------------------------------------------- queue positions

  /** Allocates a queue position at the back of a priority's round-robin order. */
  private long turn(LiveQueue queue, int priority, String key) {
    long turn = queue.addTurn(priority, key);
    queue.youngTurns.add(writer, turn, new LiveQueue.Turn(key, priority));
    return turn;
  }

  private void endTurn(LiveQueue queue, LiveKey.Line line) {
    if (line.turn > 0) {
      queue.removeTurn(line.priority, line.turn);
      if (queue.youngTurns.take(line.turn) == null) {
        writer.delete(queue.keys.turn(line.priority, line.turn));
      }
      line.turn = 0;
    }
  }

  /**
   * Adds or removes the queue positions of a key, depending on whether it is below its limit, and marks it as changed.
   */
  private void follow(LiveQueue queue, LiveKey key) {
    for (int i = 0; i < key.lines.size(); i++) {
      LiveKey.Line line = key.lines.get(i);
      if (!queue.admits(key.name, key.running)) {
        endTurn(queue, line);
      } else if (line.turn == 0) {
        line.turn = turn(queue, line.priority, key.name);
      }
    }
    keys.changed(queue, key);
  }
}
