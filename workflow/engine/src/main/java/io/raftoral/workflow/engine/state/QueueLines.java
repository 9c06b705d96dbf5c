package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Who waits in queues, and whose turn it is. Knows nothing of what waits but a reference that its owner understands.
 *
 * <p>Those that wait stand in <i>lines</i>: one for each key and priority, in the order of the log. What waits for a place are not they
 * but the lines, each with a <i>turn</i>. The lowest priority number goes first, and of one priority the line that has waited for
 * longest; when its first one has begun, it goes to the end. So a key with a million entries takes turns with one that has two. Every
 * {@value #FOR_THE_ELDEST}th place goes to the eldest turn of all priorities: none waits for ever. A key that has as many places as it
 * may has no turns, and costs nothing until one of them is free.
 */
final class QueueLines {
  /** Each place of which this many have been given goes to whoever waits for longest. */
  static final int FOR_THE_ELDEST = 10;

  private final StateWriter writer;
  private final LiveKeys keys;

  QueueLines(StateWriter writer, LiveKeys keys) {
    this.writer = writer;
    this.keys = keys;
  }

  /**
   * The first of those whose turn it is.
   *
   * @param ref as it was {@linkplain #add added}
   * @param behind how many still wait in its line
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Next(byte[] ref, long ticket, String key, int priority, long behind) {}

  /** Reads what is kept in memory of a queue beside its numbers. */
  void load(LiveQueue queue) {
    if (queue.running + queue.waiting > 0) {
      keys.load(queue);
    }
    if (queue.running > 0) {
      writer.each(queue.keys.placesOfEffects(), (key, value) -> queue.countEffects(Stored.parse(WorkflowProto.QueuePlace.parser(), value).getKey(), 1));
    }
  }

  // -------------------------------------------------------------------------------------------- to wait

  /** Somebody waits from now on. */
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

  /** A side effect that waits is known by another reference from now on. */
  void refer(LiveQueue queue, QueueEntry entry, long ticket, byte[] ref) {
    if (!queue.youngTickets.replace(ticket, ref)) {
      writer.put(queue.keys.ticket(ticket), ref);
    }
    if (Objects.requireNonNull(keys.get(queue, entry.key()).line(entry.priority())).hasRecord(ticket)) {
      writer.put(queue.keys.line(entry.key(), entry.priority(), ticket), ref);
    }
  }

  /** Somebody does not wait any more, and gets no place. */
  void remove(LiveQueue queue, String keyName, int priority, long ticket) {
    LiveKey key = keys.get(queue, keyName);
    takeTicket(queue, ticket);
    leave(queue, key, Objects.requireNonNull(key.line(priority)), ticket);
    keys.changed(queue, key);
  }

  /** Removes a ticket, and returns who has waited under it. */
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

  // ------------------------------------------------------------------------------------------- to begin

  /** Gives a side effect a place without a ticket, if its turn would come at once. Returns whether it has one. */
  boolean beginsAtOnce(LiveQueue queue, String keyName) {
    if (!queue.hasRoom(writer.clockMs()) || queue.hasTurns()) {
      return false;
    }
    // Nobody waits with this key if that has room: their line would have a turn.
    int runs = queue.isLimited(keyName) && queue.hasRuns() ? keys.get(queue, keyName).running : 0;
    if (!queue.admits(keyName, runs)) {
      return false;
    }
    queue.begins(writer.clockMs());
    queue.countEffects(keyName, 1);
    return true;
  }

  /** The priority whose first turn is next; 0 if there is none. */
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

  /** The first turn of a priority, which has some, with the key whose it is. */
  private Map.Entry<Long, String> firstTurn(LiveQueue queue, int priority) {
    if (queue.firstTurn(priority) == null) {
      writer.scan(
          queue.keys.turns(priority, queue.turnsFrom(priority)),
          (key, value) -> queue.learn(priority, QueueKeys.number(key), new String(value, StandardCharsets.UTF_8)));
    }
    return Objects.requireNonNull(queue.firstTurn(priority));
  }

  /** The first ticket of a line, in which some wait. */
  private long firstTicket(LiveQueue queue, LiveKey key, LiveKey.Line line) {
    if (line.known.isEmpty() && line.waiting == queue.endOfTickets() - line.firstTicket) {
      // It has all tickets since its first, as the one line of a queue without keys has.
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

  /** The first one of the line whose turn is the first of a priority has its place from now on. */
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

  /** A side effect's place is free. */
  void freeOfEffect(LiveQueue queue, String keyName) {
    queue.running--;
    queue.countEffects(keyName, -1);
    if (queue.isLimited(keyName) && queue.hasLinesWithoutTurns()) {
      follow(queue, keys.get(queue, keyName));
    }
  }

  /** A run's place is free. */
  void free(LiveQueue queue, String keyName) {
    queue.running--;
    if (!keyName.isEmpty()) {
      LiveKey key = keys.get(queue, keyName);
      key.running--;
      follow(queue, key);
    }
  }

  /** Keys may have other numbers of places from now on: those that have some get their turns, or lose them. */
  void unblock(LiveQueue queue) {
    for (String name : holders(queue)) {
      follow(queue, keys.get(queue, name));
    }
  }

  /** The keys that have places. */
  Set<String> holders(LiveQueue queue) {
    Set<String> keys = new LinkedHashSet<>();
    writer.each(queue.keys.places(), (key, value) -> keys.add(Stored.parse(WorkflowProto.QueuePlace.parser(), value).getKey()));
    return keys;
  }

  // --------------------------------------------------------------------------------------------- turns

  /** A line goes to the end of those that wait for a place. */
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

  /** Gives turns to the lines of a key that may have changed, or takes them, as its limit says. */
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
