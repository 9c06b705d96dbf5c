package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one concurrency key of a queue. The stored fields are documented at {@code QueueKey} in
 * {@code workflow.proto}.
 */
public final class LiveKey {
  /** The maximum number of a per-key queue's first tickets that are stored in the key's own record. */
  public static final int MAX_KNOWN = 32;

  /** Special values of {@link #number}: the key is not in use, or (next constant) it is stored under its name. */
  static final long NOWHERE = 0;

  static final long NAMED = -1;

  final String name;
  final List<Line> lines = new ArrayList<>(1);
  int running;

  /** The number under which {@link LiveKeys} stores the key. */
  long number = NOWHERE;

  /** Whether the key's record has been passed to the writer under that number. */
  boolean isWritten;

  /** Whether the current batch has changed the key. */
  boolean isChanged;

  /** A per-key queue: the key's waiters of one priority, in FIFO order. */
  static final class Line {
    final int priority;
    long waiting;
    long firstTicket;
    long turn;
    long recordsFrom;
    final Deque<Long> known = new ArrayDeque<>(2);

    Line(int priority, long firstTicket) {
      this.priority = priority;
      this.firstTicket = firstTicket;
    }

    /** Whether a ticket also has an overflow record in this per-key queue's key range. */
    boolean hasRecord(long ticket) {
      return recordsFrom > 0 && ticket >= recordsFrom;
    }
  }

  /** Creates a key without permits or waiters. */
  LiveKey(String name) {
    this.name = name;
  }

  static LiveKey decode(String name, long number, QueueKey in) {
    LiveKey key = new LiveKey(name);
    key.number = number;
    key.isWritten = true;
    key.running = in.getRunning();
    for (QueueKey.Line stored : in.getLinesList()) {
      Line line = new Line(stored.getPriority(), stored.getFirstTicket());
      line.waiting = stored.getWaiting();
      line.turn = stored.getTurn();
      line.recordsFrom = stored.getRecordsFrom();
      line.known.addAll(stored.getKnownList());
      key.lines.add(line);
    }
    return key;
  }

  QueueKey.Builder encode() {
    QueueKey.Builder out = QueueKey.newBuilder().setRunning(running);
    for (Line line : lines) {
      out.addLines(
          QueueKey.Line.newBuilder()
              .setPriority(line.priority)
              .setWaiting(line.waiting)
              .setFirstTicket(line.firstTicket)
              .setTurn(line.turn)
              .setRecordsFrom(line.recordsFrom)
              .addAllKnown(line.known));
    }
    return out;
  }

  @Nullable Line line(int priority) {
    for (Line line : lines) {
      if (line.priority == priority) {
        return line;
      }
    }
    return null;
  }

  /** Whether the key has no running runs and no waiters. */
  boolean isOver() {
    return running == 0 && lines.isEmpty();
  }
}
