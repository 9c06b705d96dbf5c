package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one concurrency key of a queue. The stored fields are documented at {@code
 * QueueKey} in {@code workflow.proto}. {@link QueueScheduler} explains waiters, tickets and per-key
 * queues.
 */
public final class ConcurrencyKeyState {
  /**
   * The maximum number of a per-key queue's first tickets that are stored in the key's own record.
   */
  public static final int MAX_INLINE_TICKETS = 32;

  /** The {@link #number} of a key that is not in use. */
  static final long UNUSED = 0;

  /** The {@link #number} of a key that is stored under its name. */
  static final long STORED_BY_NAME = -1;

  final String name;
  final List<KeyQueue> keyQueues = new ArrayList<>(1);
  int running;

  /** The number under which {@link ConcurrencyKeyTable} stores the key. */
  long number = UNUSED;

  /** Whether the key's record has been passed to the writer under that number. */
  boolean isWritten;

  /** Whether the current batch has changed the key. */
  boolean isChanged;

  /** A per-key queue: the key's waiters of one priority, in FIFO order. */
  static final class KeyQueue {
    final int priority;
    long waiting;
    long firstTicket;
    long position;
    long firstOverflowTicket;
    final Deque<Long> inlineTickets = new ArrayDeque<>(2);

    KeyQueue(int priority, long firstTicket) {
      this.priority = priority;
      this.firstTicket = firstTicket;
    }

    /** Whether a ticket also has an overflow record in this per-key queue's key range. */
    boolean hasOverflowRecord(long ticket) {
      return firstOverflowTicket > 0 && ticket >= firstOverflowTicket;
    }
  }

  /** Creates a key without permits or waiters. */
  ConcurrencyKeyState(String name) {
    this.name = name;
  }

  static ConcurrencyKeyState decode(String name, long number, QueueKey in) {
    ConcurrencyKeyState key = new ConcurrencyKeyState(name);
    key.number = number;
    key.isWritten = true;
    key.running = in.getRunning();
    for (QueueKey.Line stored : in.getLinesList()) {
      KeyQueue keyQueue = new KeyQueue(stored.getPriority(), stored.getFirstTicket());
      keyQueue.waiting = stored.getWaiting();
      keyQueue.position = stored.getTurn();
      keyQueue.firstOverflowTicket = stored.getRecordsFrom();
      keyQueue.inlineTickets.addAll(stored.getKnownList());
      key.keyQueues.add(keyQueue);
    }
    return key;
  }

  QueueKey.Builder encode() {
    QueueKey.Builder out = QueueKey.newBuilder().setRunning(running);
    for (KeyQueue keyQueue : keyQueues) {
      out.addLines(
          QueueKey.Line.newBuilder()
              .setPriority(keyQueue.priority)
              .setWaiting(keyQueue.waiting)
              .setFirstTicket(keyQueue.firstTicket)
              .setTurn(keyQueue.position)
              .setRecordsFrom(keyQueue.firstOverflowTicket)
              .addAllKnown(keyQueue.inlineTickets));
    }
    return out;
  }

  @Nullable KeyQueue keyQueue(int priority) {
    for (KeyQueue keyQueue : keyQueues) {
      if (keyQueue.priority == priority) {
        return keyQueue;
      }
    }
    return null;
  }

  /** Whether the key has no running runs and no waiters. */
  boolean isUnused() {
    return running == 0 && keyQueues.isEmpty();
  }
}
