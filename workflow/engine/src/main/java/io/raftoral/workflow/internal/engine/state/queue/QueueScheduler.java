package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Tracks the waiters of all queues and decides which one gets the next permit. A waiter is an
 * opaque reference to a run or side effect, and its <i>ticket</i> is its sequence number in the
 * queue.
 *
 * <p>Waiters form <i>per-key queues</i>: one FIFO queue, in log order, for each key and priority.
 * Permits go to the per-key queues in round-robin order, in which each has a <i>queue position</i>.
 * The lowest priority number is served first. Within a priority, the per-key queue with the oldest
 * position dispatches its first waiter and moves to the back. A key with a million entries
 * therefore alternates with a key that has two.
 *
 * <p>To prevent starvation, every {@value #ANTI_STARVATION_INTERVAL}th permit goes to the oldest
 * position of any priority. A key that is at its concurrency limit has no positions, and costs
 * nothing until one of its permits is released.
 */
final class QueueScheduler {
  /** One permit in this many goes to the oldest queue position, regardless of priority. */
  static final int ANTI_STARVATION_INTERVAL = 10;

  private final StateWriter writer;
  private final ConcurrencyKeyTable keys;

  QueueScheduler(StateWriter writer, ConcurrencyKeyTable keys) {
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
  record Dispatched(byte[] ref, long ticket, String key, int priority, long behind) {}

  /** Loads a queue's keys and counts the permits that its side effects hold. */
  void load(LiveQueue queue) {
    if (queue.running + queue.waiting > 0) {
      keys.load(queue);
    }
    if (queue.running > 0) {
      writer.forEach(
          queue.keys.effectPermits(),
          (key, value) ->
              queue.addEffectPermits(
                  RecordCodec.parse(WorkflowProto.QueuePlace.parser(), value).getKey(), 1));
    }
  }

  /** Appends a waiter to its per-key queue. */
  void add(LiveQueue queue, QueueEntry entry, long ticket, byte[] ref) {
    if (QueueKeys.isRun(ref)) {
      putNumbered(queue.keys.ticket(ticket), ref);
    } else {
      queue.unflushedTickets.add(writer, ticket, ref);
    }
    ConcurrencyKeyState key = keys.get(queue, entry.key());
    ConcurrencyKeyState.KeyQueue keyQueue = key.keyQueue(entry.priority());
    if (keyQueue == null) {
      keyQueue = new ConcurrencyKeyState.KeyQueue(entry.priority(), ticket);
      keyQueue.position =
          queue.isBelowKeyLimit(key.name, key.running)
              ? allocatePosition(queue, entry.priority(), entry.key())
              : 0;
      key.keyQueues.add(keyQueue);
    }
    if (keyQueue.inlineTickets.size() == keyQueue.waiting
        && keyQueue.waiting < ConcurrencyKeyState.MAX_INLINE_TICKETS) {
      keyQueue.inlineTickets.addLast(ticket);
    } else if (keyQueue.firstOverflowTicket == 0) {
      keyQueue.firstOverflowTicket = ticket;
    }
    if (keyQueue.hasOverflowRecord(ticket)) {
      putNumbered(queue.keys.keyQueue(entry.key(), entry.priority(), ticket), ref);
    }
    keyQueue.waiting++;
    queue.waiting++;
    keys.markChanged(queue, key);
  }

  /** Puts a record whose key ends with the highest ticket so far. */
  private void putNumbered(byte[] key, byte[] value) {
    if (QueueKeys.trailingNumber(key) % RecordPage.CAPACITY == 0 && KeyLayout.isPaged(key)) {
      writer.markPageEmpty(key);
    }
    writer.putNew(key, value);
  }

  /** Replaces the reference of a waiting side effect, which keeps its ticket. */
  void replaceRef(LiveQueue queue, QueueEntry entry, long ticket, byte[] ref) {
    if (!queue.unflushedTickets.replace(ticket, ref)) {
      writer.put(queue.keys.ticket(ticket), ref);
    }
    if (Objects.requireNonNull(keys.get(queue, entry.key()).keyQueue(entry.priority()))
        .hasOverflowRecord(ticket)) {
      writer.put(queue.keys.keyQueue(entry.key(), entry.priority(), ticket), ref);
    }
  }

  /** Removes a waiter without granting it a permit. */
  void remove(LiveQueue queue, String keyName, int priority, long ticket) {
    ConcurrencyKeyState key = keys.get(queue, keyName);
    takeTicket(queue, ticket);
    removeFromKeyQueue(queue, key, Objects.requireNonNull(key.keyQueue(priority)), ticket);
    keys.markChanged(queue, key);
  }

  /** Removes a ticket and returns the reference of its waiter. */
  private byte[] takeTicket(LiveQueue queue, long ticket) {
    byte[] ref = queue.unflushedTickets.take(ticket);
    if (ref == null) {
      byte[] storeKey = queue.keys.ticket(ticket);
      ref = Objects.requireNonNull(writer.get(storeKey));
      writer.delete(storeKey);
    }
    return ref;
  }

  private void removeFromKeyQueue(
      LiveQueue queue,
      ConcurrencyKeyState key,
      ConcurrencyKeyState.KeyQueue keyQueue,
      long ticket) {
    if (keyQueue.hasOverflowRecord(ticket)) {
      writer.delete(queue.keys.keyQueue(key.name, keyQueue.priority, ticket));
    }
    queue.waiting--;
    if (ticket == queue.firstTicket()) {
      queue.setFirstTicket(queue.waiting == 0 ? queue.endOfTickets() : ticket + 1);
    }
    keyQueue.waiting--;
    keyQueue.inlineTickets.remove(ticket);
    if (keyQueue.waiting == 0) {
      removePosition(queue, keyQueue);
      key.keyQueues.remove(keyQueue);
    }
  }

  /**
   * Grants a side effect a permit without a ticket if it would not have to wait. Returns whether it
   * did.
   */
  boolean tryGrantImmediately(LiveQueue queue, String keyName) {
    if (!queue.hasCapacity(writer.clockMs())
        || queue.hasEligibleWaiters()
        || writer.deferred.isSweeping(queue.name)) {
      return false;
    }
    // If the key is below its limit, it has no waiters: their per-key queue would have a position.
    int runs =
        queue.hasPerKeyLimit(keyName) && queue.hasRunPermits()
            ? keys.get(queue, keyName).running
            : 0;
    if (!queue.isBelowKeyLimit(keyName, runs)) {
      return false;
    }
    queue.recordGrant(writer.clockMs());
    queue.addEffectPermits(keyName, 1);
    return true;
  }

  /** Returns the priority to serve next, or 0 if no waiter is eligible. */
  int nextPriority(LiveQueue queue) {
    boolean serveOldest = (queue.started + 1) % ANTI_STARVATION_INTERVAL == 0;
    int next = 0;
    long oldest = Long.MAX_VALUE;
    for (int priority = QueueEntry.FIRST;
        priority <= QueueEntry.LAST && (serveOldest || next == 0);
        priority++) {
      if (queue.positionCount(priority) > 0) {
        long position = serveOldest ? firstPosition(queue, priority).getKey() : 0;
        if (position < oldest) {
          oldest = position;
          next = priority;
        }
      }
    }
    return next;
  }

  /** Returns the first queue position of a priority, with its key. The priority must have one. */
  private Map.Entry<Long, String> firstPosition(LiveQueue queue, int priority) {
    if (queue.firstPosition(priority) == null) {
      writer.scan(
          queue.keys.positions(priority, queue.scanPositionsFrom(priority)),
          (key, value) ->
              queue.cachePosition(
                  priority,
                  QueueKeys.trailingNumber(key),
                  new String(value, StandardCharsets.UTF_8)));
    }
    return Objects.requireNonNull(queue.firstPosition(priority));
  }

  /**
   * Returns the first ticket of a non-empty per-key queue, refilling its cached tickets if
   * necessary.
   */
  private long firstTicket(
      LiveQueue queue, ConcurrencyKeyState key, ConcurrencyKeyState.KeyQueue keyQueue) {
    if (keyQueue.inlineTickets.isEmpty()
        && key.name.isEmpty()
        && keyQueue.waiting == queue.endOfTickets() - keyQueue.firstTicket) {
      // It holds every ticket since its first, as is usual in a queue without keys, so no scan is
      // needed. The first ticket of another key may be wrong; see below.
      for (int i = 0; i < Math.min(keyQueue.waiting, ConcurrencyKeyState.MAX_INLINE_TICKETS); i++) {
        keyQueue.inlineTickets.addLast(keyQueue.firstTicket + i);
      }
    } else if (keyQueue.inlineTickets.isEmpty()) {
      refill(queue, key, keyQueue, keyQueue.firstTicket);
    }
    if (keyQueue.inlineTickets.isEmpty()) {
      // Releases up to 0.7.0 could dispatch out of order, and store a first ticket beyond waiters.
      refill(queue, key, keyQueue, 0);
    }
    return keyQueue.inlineTickets.getFirst();
  }

  private void refill(
      LiveQueue queue, ConcurrencyKeyState key, ConcurrencyKeyState.KeyQueue keyQueue, long from) {
    writer.scan(
        queue.keys.keyQueue(key.name, keyQueue.priority, from, queue.endOfTickets()),
        (storeKey, value) -> {
          keyQueue.inlineTickets.addLast(QueueKeys.trailingNumber(storeKey));
          return keyQueue.inlineTickets.size() < ConcurrencyKeyState.MAX_INLINE_TICKETS;
        });
  }

  /** Returns the reference of the waiter that {@link #dispatchNext} would choose. */
  byte[] peek(LiveQueue queue, int priority) {
    ConcurrencyKeyState key = keys.get(queue, firstPosition(queue, priority).getValue());
    long ticket = firstTicket(queue, key, Objects.requireNonNull(key.keyQueue(priority)));
    // The inline tickets are stored, and may have been refilled.
    keys.markChanged(queue, key);
    byte[] ref = queue.unflushedTickets.get(ticket);
    return ref != null ? ref : Objects.requireNonNull(writer.get(queue.keys.ticket(ticket)));
  }

  /** Grants a permit to the first waiter of the per-key queue that is next at this priority. */
  Dispatched dispatchNext(LiveQueue queue, int priority) {
    ConcurrencyKeyState key = keys.get(queue, firstPosition(queue, priority).getValue());
    ConcurrencyKeyState.KeyQueue keyQueue = Objects.requireNonNull(key.keyQueue(priority));
    long ticket = firstTicket(queue, key, keyQueue);
    byte[] ref = takeTicket(queue, ticket);
    removeFromKeyQueue(queue, key, keyQueue, ticket);
    queue.recordGrant(writer.clockMs());
    if (!QueueKeys.isRun(ref)) {
      queue.addEffectPermits(key.name, 1);
    } else if (!key.name.isEmpty()) {
      key.running++;
    }
    if (keyQueue.waiting > 0) {
      keyQueue.firstTicket = ticket + 1;
      removePosition(queue, keyQueue);
    }
    updatePositions(queue, key);
    return new Dispatched(ref, ticket, key.name, priority, keyQueue.waiting);
  }

  /** Releases a side effect's permit. */
  void releaseEffectPermit(LiveQueue queue, String keyName) {
    queue.running--;
    queue.addEffectPermits(keyName, -1);
    if (queue.hasPerKeyLimit(keyName) && queue.mayHaveKeyLimitedWaiters()) {
      updatePositions(queue, keys.get(queue, keyName));
    }
  }

  /** Releases a run's permit. */
  void releaseRunPermit(LiveQueue queue, String keyName) {
    queue.running--;
    if (!keyName.isEmpty()) {
      ConcurrencyKeyState key = keys.get(queue, keyName);
      key.running--;
      updatePositions(queue, key);
    }
  }

  /**
   * Updates the queue positions of all keys that hold permits, after the per-key limit has changed.
   */
  void applyPerKeyLimit(LiveQueue queue) {
    for (String name : keysWithPermits(queue)) {
      updatePositions(queue, keys.get(queue, name));
    }
  }

  /** Returns the keys that hold permits. */
  Set<String> keysWithPermits(LiveQueue queue) {
    Set<String> keys = new LinkedHashSet<>();
    writer.forEach(
        queue.keys.permits(),
        (key, value) ->
            keys.add(RecordCodec.parse(WorkflowProto.QueuePlace.parser(), value).getKey()));
    return keys;
  }

  /** Allocates a queue position at the back of a priority's round-robin order. */
  private long allocatePosition(LiveQueue queue, int priority, String key) {
    long position = queue.addPosition(priority, key);
    queue.unflushedPositions.add(writer, position, new LiveQueue.KeyQueueId(key, priority));
    return position;
  }

  private void removePosition(LiveQueue queue, ConcurrencyKeyState.KeyQueue keyQueue) {
    if (keyQueue.position > 0) {
      queue.removePosition(keyQueue.priority, keyQueue.position);
      if (queue.unflushedPositions.take(keyQueue.position) == null) {
        writer.delete(queue.keys.position(keyQueue.priority, keyQueue.position));
      }
      keyQueue.position = 0;
    }
  }

  /**
   * Adds or removes the queue positions of a key, depending on whether it is below its limit, and
   * marks it as changed.
   */
  void updatePositions(LiveQueue queue, ConcurrencyKeyState key) {
    for (int i = 0; i < key.keyQueues.size(); i++) {
      ConcurrencyKeyState.KeyQueue keyQueue = key.keyQueues.get(i);
      if (!queue.isBelowKeyLimit(key.name, key.running)) {
        removePosition(queue, keyQueue);
      } else if (keyQueue.position == 0) {
        keyQueue.position = allocatePosition(queue, keyQueue.priority, key.name);
      }
    }
    keys.markChanged(queue, key);
  }
}
