package io.raftoral.simulation.workflow;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The promises of {@code docs/queues.md} for one queue of workflows, written down a second time. The model is told in the order of the
 * log what operators have asked for and what the applier did, and reports each step that the queue was not allowed to take.
 *
 * <p>The workflows of one key and priority are a <i>line</i>. A line has a <i>turn</i> while its key has room, and a new one after each
 * of its workflows that begins. A place goes to the oldest turn of the best priority, and every tenth to the oldest of all. Turns that
 * one step has brought about are equally old.
 *
 * <p>It knows neither {@code longSleep} nor restarts, and looks at all that waits in each step: it is made for a few dozen workflows.
 */
final class QueueModel {
  private static final int FOR_THE_OLDEST = 10;

  private record Line(String key, int priority) {
    static Line of(QueueEntry entry) {
      return new Line(entry.key(), entry.priority());
    }
  }

  /** What a description of the queue has to say. */
  record Counts(long waiting, long running, long begun) {}

  private final Report report;
  private final Marks marks;
  private final Set<String> taken = new HashSet<>();

  /** By workflow id, in the order of their starts. */
  private final Map<String, QueueEntry> waiting = new LinkedHashMap<>();

  /** The keys of those that have places, by workflow id. */
  private final Map<String, String> running = new LinkedHashMap<>();

  /** Those that wait, and that a purge has to end. */
  private final Set<String> purged = new LinkedHashSet<>();

  /** The lines that have turns, and since which step. */
  private final Map<Line, Long> turns = new LinkedHashMap<>();

  /** When workflows have begun since the rate was last changed. */
  private final List<Long> begunMs = new ArrayList<>();

  private QueueLimits limits = QueueLimits.NONE;
  private boolean paused;
  private boolean draining;
  private String lastPurge = "";
  private long begun;
  private long steps;

  QueueModel(Report report, Marks marks) {
    this.report = report;
    this.marks = marks;
  }

  Counts counts() {
    return new Counts(waiting.size(), running.size(), begun);
  }

  boolean hasTaken(String id) {
    return taken.contains(id);
  }

  boolean isWaiting(String id) {
    return waiting.containsKey(id);
  }

  // ----------------------------------------------------------------------------------- what operators ask

  void put(QueueLimits changed) {
    if (changed.rate() != limits.rate() || changed.burst() != limits.burst() || !changed.period().equals(limits.period())) {
      begunMs.clear();
    }
    limits = changed;
    updateTurns();
  }

  void pause() {
    paused = true;
  }

  void drain() {
    draining = true;
  }

  void resume() {
    paused = false;
    draining = false;
  }

  /** A purge that its client repeats spares those that have come since. */
  void purge(String requestId) {
    if (!requestId.equals(lastPurge)) {
      lastPurge = requestId;
      purged.addAll(waiting.keySet());
    }
  }

  // --------------------------------------------------------------------------------- what the applier did

  /** A workflow waits from now on. */
  void takes(String id, QueueEntry entry) {
    if (!taken.add(id)) {
      violated("a workflow to be taken once", id + " is taken again");
    } else if (draining) {
      violated("a queue that drains to take nothing", id + " is taken");
    } else if (isDuplicate(entry)) {
      violated("one workflow to wait under a deduplication key", id + " is taken with " + entry);
    }
    waiting.put(id, entry);
    updateTurns();
  }

  /** A start was refused because the queue drains. */
  void refusesAsDraining(String id) {
    marks.hit(Mark.QUEUE_DRAINED);
    if (!draining) {
      violated("a queue that does not drain to take workflows", id + " is refused");
    }
  }

  /** A start was refused because of its deduplication key. */
  void refusesAsDuplicate(String id, QueueEntry entry) {
    marks.hit(Mark.QUEUE_REFUSED_DUPLICATE);
    if (!isDuplicate(entry)) {
      violated("a deduplication key to be free unless a workflow waits under it", id + " is refused with " + entry);
    }
  }

  private boolean isDuplicate(QueueEntry entry) {
    String key = entry.deduplicationKey();
    return !key.isEmpty() && waiting.values().stream().anyMatch(other -> other.deduplicationKey().equals(key));
  }

  /** A workflow gets a place, at this time of the group. */
  void begins(String id, long nowMs) {
    QueueEntry entry = waiting.get(id);
    if (entry == null) {
      violated("a workflow to begin once, and only if it waits", id + " begins");
      return;
    }
    checkRoom(id, entry);
    checkRate(id, nowMs);
    checkOrder(id, Line.of(entry));
    waiting.remove(id);
    running.put(id, entry.key());
    begun++;
    turns.remove(Line.of(entry));
    updateTurns();
  }

  private void checkRoom(String id, QueueEntry entry) {
    if (purged.contains(id)) {
      violated("a workflow that was purged never to begin", id + " begins");
    } else if (paused) {
      violated("nothing to begin while the queue is paused", id + " begins");
    } else if (isFull()) {
      violated(limits.running() + " to run at a time", id + " begins");
    } else if (!hasRoom(entry.key())) {
      violated(limits.runningPerKey() + " of a key to run at a time", id + " begins with " + entry);
    }
  }

  private void checkRate(String id, long nowMs) {
    if (limits.rate() == 0) {
      return;
    }
    begunMs.add(nowMs);
    for (int first = 0; first < begunMs.size(); first++) {
      int count = begunMs.size() - first;
      long withinMs = nowMs - begunMs.get(first);
      if ((count - limits.burst()) * limits.period().toMillis() > limits.rate() * withinMs) {
        violated("the rate of " + limits + " to hold", "with " + id + ", " + count + " begin within " + withinMs + " ms");
        return;
      }
    }
  }

  private void checkOrder(String id, Line line) {
    String first = waiting.entrySet().stream().filter(each -> Line.of(each.getValue()).equals(line)).findFirst().orElseThrow().getKey();
    if (!first.equals(id)) {
      violated("those of a key and priority to begin in the order of their starts", id + " begins before " + first);
    }
    boolean forTheOldest = (begun + 1) % FOR_THE_OLDEST == 0;
    long since = turns.getOrDefault(line, steps);
    turns.forEach((other, otherSince) -> {
      if (forTheOldest && otherSince < since) {
        violated("every tenth place to go to the oldest turn", id + " begins before " + other);
      } else if (!forTheOldest && other.priority() < line.priority()) {
        violated("a better priority to go first", id + " begins before " + other);
      } else if (other.priority() == line.priority() && otherSince < since) {
        violated("keys to take turns", id + " begins before " + other);
      } else if (other.priority() < line.priority()) {
        marks.hit(Mark.QUEUE_PASSED_PRIORITY_OVER);
      }
    });
  }

  /** A workflow is over. Nothing but a purge ends one that waits: no client here asks for that. */
  void ends(String id, boolean terminated) {
    if (waiting.containsKey(id)) {
      marks.hit(Mark.QUEUE_PURGED);
      if (!purged.remove(id) || !terminated) {
        violated("a workflow to wait until it begins, or a purge terminates it", id + " ends");
      }
    }
    waiting.remove(id);
    running.remove(id);
    updateTurns();
  }

  /** A command is over, and with it all that follows from it. Under a rate, a later command may be the one that lets the next begin. */
  void settled() {
    if (!purged.isEmpty()) {
      violated("a purge to end all that wait", purged + " are left");
    } else if (!paused && !isFull() && limits.rate() == 0 && !turns.isEmpty()) {
      violated("workflows to begin when there is room", "none begins of " + turns.keySet());
    }
  }

  // ------------------------------------------------------------------------------------------------- room

  private boolean isFull() {
    return limits.running() > 0 && running.size() >= limits.running();
  }

  private boolean hasRoom(String key) {
    return key.isEmpty() || limits.runningPerKey() == 0 || Collections.frequency(running.values(), key) < limits.runningPerKey();
  }

  private void updateTurns() {
    steps++;
    Map<Line, Long> before = new HashMap<>(turns);
    turns.clear();
    for (QueueEntry entry : waiting.values()) {
      if (hasRoom(entry.key())) {
        turns.put(Line.of(entry), before.getOrDefault(Line.of(entry), steps));
      }
    }
  }

  private void violated(String expected, String actual) {
    report.violated(Invariant.QUEUES, 0, expected, actual + ", while " + running + " run and " + waiting.keySet() + " wait");
  }
}
