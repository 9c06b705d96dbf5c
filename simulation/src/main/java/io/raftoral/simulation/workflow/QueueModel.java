package io.raftoral.simulation.workflow;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.engine.state.model.PermitReuse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The promises of {@code docs/queues.md} for one queue, written down a second time. The model is
 * told in the order of the log what operators have asked for and what the applier did, and reports
 * each step that the queue was not allowed to take.
 *
 * <p>The workflows of one key and priority are a <i>line</i>. A line has a <i>turn</i> while its
 * key has room, and a new one after each of its workflows that begins. A place goes to the oldest
 * turn of the best priority, and every tenth to the oldest of all. Turns that one step has brought
 * about are equally old.
 *
 * <p>A side effect's question for a place counts as a workflow here, and an id stands for all runs
 * that continue one another. The model looks at all that waits in each step: it is made for a few
 * dozen.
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

  /** All that were ever taken, by id. */
  private final Map<String, QueueEntry> taken = new HashMap<>();

  /** By workflow id, in the order of their starts. */
  private final Map<String, QueueEntry> waiting = new LinkedHashMap<>();

  /** The keys of those that have places, by workflow id. */
  private final Map<String, String> running = new LinkedHashMap<>();

  /** Those that have given their places back before a long sleep, and have not ended. */
  private final Set<String> placeless = new LinkedHashSet<>();

  /** Those that wait, and that a purge has to end. */
  private final Set<String> purged = new LinkedHashSet<>();

  /** The lines that have turns, and since which step. */
  private final Map<Line, Long> turns = new LinkedHashMap<>();

  /** When workflows have begun since the rate was last changed. */
  private final List<Long> begunMs = new ArrayList<>();

  private QueueLimits limits = QueueLimits.NONE;
  private PermitReuse lending = PermitReuse.NONE;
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
    return taken.containsKey(id);
  }

  boolean isWaiting(String id) {
    return waiting.containsKey(id);
  }

  boolean isOpen(String id) {
    return waiting.containsKey(id) || running.containsKey(id) || placeless.contains(id);
  }

  /** How many wait or have begun, and have not ended. */
  int open() {
    return waiting.size() + running.size() + placeless.size();
  }

  /** Whether the queue is paused or drains. */
  boolean isHeldUp() {
    return paused || draining;
  }

  QueueLimits limits() {
    return limits;
  }

  /** Grows with everything that may have changed the counts. */
  long steps() {
    return steps;
  }

  // ----------------------------------------------------------------------------------- what
  // operators ask

  void put(QueueLimits changed) {
    if (changed.rate() != limits.rate()
        || changed.burst() != limits.burst()
        || !changed.period().equals(limits.period())) {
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

  // --------------------------------------------------------------------------------- what the
  // applier did

  /** A workflow waits from now on. */
  void takes(String id, QueueEntry entry) {
    if (taken.put(id, entry) != null) {
      violated("a workflow to be taken once", id + " is taken again");
    } else if (draining) {
      violated("a queue that drains to take nothing", id + " is taken");
    } else if (hasEnoughWaiting()) {
      violated(limits.waiting() + " to wait at most", id + " is taken");
    } else if (isDuplicate(entry)) {
      violated("one workflow to wait under a deduplication key", id + " is taken with " + entry);
    }
    waiting.put(id, entry);
    updateTurns();
  }

  /**
   * A child waits from now on, also if the queue is full or drains. A parent that was restarted
   * starts it again.
   */
  void takesChild(String id, QueueEntry entry) {
    if (isOpen(id)) {
      violated("a workflow to be taken once", id + " is taken again");
    }
    taken.put(id, entry);
    waiting.put(id, entry);
    updateTurns();
  }

  /**
   * A workflow was restarted, and goes to the end of its line, also if the queue is full or drains.
   */
  void waitsAgain(String id) {
    QueueEntry entry = taken.get(id);
    if (entry == null || isOpen(id) && !isWaiting(id)) {
      violated("a workflow that has begun to go on without waiting again", id + " waits");
      return;
    }
    waiting.remove(id);
    waiting.put(id, entry.withDeduplicationKey(""));
    updateTurns();
  }

  /** A workflow was restarted, and does not wait. */
  void goesOnAtOnce(String id) {
    if (!isOpen(id) || isWaiting(id)) {
      violated(
          "a workflow that is restarted while it waits, or after its end, to wait for a place",
          id + " runs");
    }
    steps++;
  }

  /** A side effect or the run of a schedule was refused, which are not told why. */
  void refuses(String id) {
    if (!draining && !hasEnoughWaiting()) {
      violated(
          "a queue that is not full and does not drain to take what comes", id + " is refused");
    }
  }

  /** A start was refused because too many wait. */
  void refusesAsFull(String id) {
    if (!hasEnoughWaiting()) {
      violated("a queue to take workflows until " + limits.waiting() + " wait", id + " is refused");
    }
  }

  private boolean hasEnoughWaiting() {
    return waiting.size() >= limits.waiting();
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
      violated(
          "a deduplication key to be free unless a workflow waits under it",
          id + " is refused with " + entry);
    }
  }

  private boolean isDuplicate(QueueEntry entry) {
    String key = entry.deduplicationKey();
    return !key.isEmpty()
        && waiting.values().stream().anyMatch(other -> other.deduplicationKey().equals(key));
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
        violated(
            "the rate of " + limits + " to hold",
            "with " + id + ", " + count + " begin within " + withinMs + " ms");
        return;
      }
    }
  }

  private void checkOrder(String id, Line line) {
    String first =
        waiting.entrySet().stream()
            .filter(each -> Line.of(each.getValue()).equals(line))
            .findFirst()
            .orElseThrow()
            .getKey();
    if (!first.equals(id)) {
      violated(
          "those of a key and priority to begin in the order of their starts",
          id + " begins before " + first);
    }
    boolean forTheOldest = (begun + 1) % FOR_THE_OLDEST == 0;
    long since = turns.getOrDefault(line, steps);
    turns.forEach(
        (other, otherSince) -> {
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

  /** A workflow falls asleep in a wait that is to last for so long in all, or may. */
  void sleeps(String id, long waitMs, boolean awaitsPlaces) {
    boolean isLong = !limits.longSleep().isZero() && waitMs >= limits.longSleep().toMillis();
    if (isLong && !awaitsPlaces && running.remove(id) != null) {
      placeless.add(id);
    }
    updateTurns();
  }

  /** A side effect that waits is about to get its place, and its process may pass that on so. */
  void lends(String id, PermitReuse lent) {
    QueueEntry entry = waiting.get(id);
    if (entry != null
        && lent != PermitReuse.NONE
        && (limits.rate() > 0
            || !entry.key().isEmpty()
            || !waiting.values().stream().allMatch(entry::equals))) {
      violated(
          "no place to be lent with a rate, a key, or past another line", id + " gets one " + lent);
    }
  }

  /** From now on this holds for the places that were lent. */
  void lends(PermitReuse lent) {
    lending = lent;
  }

  /** So many more side effects have had places that were lent. */
  void passes(long more) {
    begun += more;
    steps++;
  }

  /**
   * A workflow is over, and nobody has asked for that: nothing but a purge ends it while it waits.
   */
  void ends(String id, boolean terminated) {
    if (waiting.containsKey(id)) {
      marks.hit(Mark.QUEUE_PURGED);
      if (!purged.remove(id) || !terminated) {
        violated("a workflow to wait until it begins, or a purge terminates it", id + " ends");
      }
    }
    stops(id);
  }

  /** A workflow is over because its client, its parent or its schedule wants that. */
  void stops(String id) {
    waiting.remove(id);
    running.remove(id);
    placeless.remove(id);
    purged.remove(id);
    updateTurns();
  }

  /** A side effect has its place or its turn no more. */
  void forgets(String id) {
    taken.remove(id);
    stops(id);
  }

  /**
   * A command is over, and with it all that follows from it. Under a rate, a later command may be
   * the one that lets the next begin.
   */
  void settled() {
    if (!purged.isEmpty()) {
      violated("a purge to end all that wait", purged + " are left");
    } else if (!paused && !isFull() && limits.rate() == 0 && !turns.isEmpty()) {
      violated("workflows to begin when there is room", "none begins of " + turns.keySet());
    } else if (lending != PermitReuse.NONE && !mayStayLent()) {
      violated(
          "loans to end with a pause, and to be short while others wait",
          "places are lent " + lending);
    }
  }

  private boolean mayStayLent() {
    return !paused
        && (lending == PermitReuse.BRIEF
            || lending == PermitReuse.ONE_BATCH && turns.size() <= 1
            || waiting.isEmpty());
  }

  // ------------------------------------------------------------------------------------------------- room

  private boolean isFull() {
    return limits.running() > 0 && running.size() >= limits.running();
  }

  private boolean hasRoom(String key) {
    return key.isEmpty()
        || limits.runningPerKey() == 0
        || Collections.frequency(running.values(), key) < limits.runningPerKey();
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
    report.violated(Invariant.QUEUES, 0, expected, actual + ", while " + this);
  }

  @Override
  public String toString() {
    return running
        + " run and "
        + waiting.keySet()
        + " wait"
        + (placeless.isEmpty() ? "" : ", and " + placeless + " have no places");
  }
}
