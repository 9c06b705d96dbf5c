package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a queue has of one key, in memory. What each number means stands with {@code QueueKey} in {@code workflow.proto}. */
final class LiveKey {
  /** How many first tickets of a line are kept with its key. */
  static final int MAX_KNOWN = 32;

  /** In place of a number: the queue has nothing of it, or has it under its name. */
  static final long NOWHERE = 0;

  static final long NAMED = -1;

  final String name;
  final List<Line> lines = new ArrayList<>(1);
  int running;

  /** Under which {@link LiveKeys} has it. */
  long number = NOWHERE;

  /** Whether the writer was given it under that. */
  boolean isWritten;

  /** Whether the present batch has changed it. */
  boolean isChanged;

  /** Those that wait with one priority. */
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

    /** Whether one of its tickets has a record in the line too. */
    boolean hasRecord(long ticket) {
      return recordsFrom > 0 && ticket >= recordsFrom;
    }
  }

  /** One of which the queue has nothing. */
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

  /** Whether none runs and none waits. */
  boolean isOver() {
    return running == 0 && lines.isEmpty();
  }
}
