package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An independent model of one queue, as specified in {@code docs/schedules.md#queues}. It receives
 * operator requests and the applier's decisions in log order, and reports each illegal step.
 *
 * <p>The workflows of one key and priority form a FIFO subqueue. A subqueue has a queue position
 * while its key is below its limit, and gets a new one after each dispatch. A permit goes to the
 * oldest position of the best priority, and every tenth to the oldest overall. Positions from the
 * same step are equally old.
 *
 * <p>A side effect's permit request counts as a workflow here, and an ID covers a whole
 * continue-as-new chain. Each step scans all waiters, so the model suits only a few dozen.
 */
final class QueueModel {
  private static final int OLDEST_FIRST_INTERVAL = 10;

  private record Subqueue(String key, int priority) {
    static Subqueue of(QueueEntry entry) {
      return new Subqueue(entry.key(), entry.priority());
    }
  }

  /** The counts that the queue's description must report. */
  record Counts(long waiting, long running, long begun) {}

  private final Report report;
  private final Marks marks;

  /** All entries that were ever accepted, by ID. */
  private final Map<String, QueueEntry> accepted = new HashMap<>();

  /** The waiting entries by workflow ID, in the order of their starts. */
  private final Map<String, QueueEntry> waiting = new LinkedHashMap<>();

  /** The keys of the permit holders, by workflow ID. */
  private final Map<String, String> running = new LinkedHashMap<>();

  /** Open workflows that released their permits before a long sleep. */
  private final Set<String> withoutPermit = new LinkedHashSet<>();

  /** Queued workflows that a purge must terminate. */
  private final Set<String> purged = new LinkedHashSet<>();

  /** The step in which each eligible subqueue got its position. */
  private final Map<Subqueue, Long> positions = new LinkedHashMap<>();

  /** When workflows have begun since the rate was last changed. */
  private final List<Long> dispatchedMs = new ArrayList<>();

  private QueueLimits limits = QueueLimits.NONE;
  private PermitReuse reuseMode = PermitReuse.NONE;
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

  /** Whether the queue has accepted this workflow, even if it has ended since. */
  boolean hasTaken(String id) {
    return accepted.containsKey(id);
  }

  boolean isWaiting(String id) {
    return waiting.containsKey(id);
  }

  boolean isOpen(String id) {
    return waiting.containsKey(id) || running.containsKey(id) || withoutPermit.contains(id);
  }

  /** Returns the number of open workflows, whether queued or dispatched. */
  int open() {
    return waiting.size() + running.size() + withoutPermit.size();
  }

  /** Whether the queue is paused or drains. */
  boolean isPausedOrDraining() {
    return paused || draining;
  }

  QueueLimits limits() {
    return limits;
  }

  /** Returns a counter that increases whenever the counts may have changed. */
  long steps() {
    return steps;
  }

  void put(QueueLimits newLimits) {
    if (newLimits.rate() != limits.rate()
        || newLimits.burst() != limits.burst()
        || !newLimits.period().equals(limits.period())) {
      dispatchedMs.clear();
    }
    limits = newLimits;
    updatePositions();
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

  /** Records a purge. A duplicate request does not affect workflows that were queued since. */
  void purge(String requestId) {
    if (!requestId.equals(lastPurge)) {
      lastPurge = requestId;
      purged.addAll(waiting.keySet());
    }
  }

  /** Checks and records an enqueued workflow. */
  void enqueue(String id, QueueEntry entry) {
    if (accepted.put(id, entry) != null) {
      violated("a workflow to be enqueued once", id + " is enqueued again");
    } else if (draining) {
      violated("a draining queue to accept nothing", id + " is accepted");
    } else if (isBacklogFull()) {
      violated(limits.waiting() + " to wait at most", id + " is accepted");
    } else if (isDuplicate(entry)) {
      violated("one workflow to wait under a deduplication key", id + " is accepted with " + entry);
    }
    waiting.put(id, entry);
    updatePositions();
  }

  /**
   * Enqueues a child, even if the queue is full or draining. A restarted parent may start it again.
   */
  void enqueueChild(String id, QueueEntry entry) {
    if (isOpen(id)) {
      violated("a workflow to be enqueued once", id + " is enqueued again");
    }
    accepted.put(id, entry);
    waiting.put(id, entry);
    updatePositions();
  }

  /**
   * Moves a restarted workflow to the end of its subqueue, even if the queue is full or draining.
   */
  void requeue(String id) {
    QueueEntry entry = accepted.get(id);
    if (entry == null || isOpen(id) && !isWaiting(id)) {
      violated("a dispatched workflow to continue without waiting again", id + " waits");
      return;
    }
    waiting.remove(id);
    waiting.put(id, entry.withDeduplicationKey(""));
    updatePositions();
  }

  /** Checks a restart that bypasses the queue. */
  void restartWithoutQueueing(String id) {
    if (!isOpen(id) || isWaiting(id)) {
      violated(
          "a queued or finished workflow that is restarted to wait for a permit", id + " runs");
    }
    steps++;
  }

  /** Checks the rejection of a side effect or scheduled run, which has no reported reason. */
  void refuses(String id) {
    if (!draining && !isBacklogFull()) {
      violated("a queue that is neither full nor draining to accept new work", id + " is refused");
    }
  }

  /** Checks a start that was refused because the queue is full. */
  void refusesAsFull(String id) {
    if (!isBacklogFull()) {
      violated(
          "a queue to accept workflows until " + limits.waiting() + " wait", id + " is refused");
    }
  }

  private boolean isBacklogFull() {
    return waiting.size() >= limits.waiting();
  }

  /** Checks a start that was refused because the queue is draining. */
  void refusesAsDraining(String id) {
    marks.hit(Mark.QUEUE_DRAINED);
    if (!draining) {
      violated("a queue that does not drain to accept workflows", id + " is refused");
    }
  }

  /** Checks a start that was refused because of its deduplication key. */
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

  /** Checks and records the grant of a permit, at this cluster time. */
  void dispatch(String id, long nowMs) {
    QueueEntry entry = waiting.get(id);
    if (entry == null) {
      violated("a workflow to be dispatched once, and only if it is queued", id + " begins");
      return;
    }
    checkCapacity(id, entry);
    checkRate(id, nowMs);
    checkOrder(id, Subqueue.of(entry));
    waiting.remove(id);
    running.put(id, entry.key());
    begun++;
    positions.remove(Subqueue.of(entry));
    updatePositions();
  }

  private void checkCapacity(String id, QueueEntry entry) {
    if (purged.contains(id)) {
      violated("a purged workflow never to be dispatched", id + " begins");
    } else if (paused) {
      violated("no dispatch while the queue is paused", id + " begins");
    } else if (isAtConcurrencyLimit()) {
      violated(limits.running() + " to run at a time", id + " begins");
    } else if (!isBelowKeyLimit(entry.key())) {
      violated(limits.runningPerKey() + " of a key to run at a time", id + " begins with " + entry);
    }
  }

  private void checkRate(String id, long nowMs) {
    if (limits.rate() == 0) {
      return;
    }
    dispatchedMs.add(nowMs);
    for (int first = 0; first < dispatchedMs.size(); first++) {
      int count = dispatchedMs.size() - first;
      long withinMs = nowMs - dispatchedMs.get(first);
      if ((count - limits.burst()) * limits.period().toMillis() > limits.rate() * withinMs) {
        violated(
            "the rate of " + limits + " to hold",
            "with " + id + ", " + count + " begin within " + withinMs + " ms");
        return;
      }
    }
  }

  private void checkOrder(String id, Subqueue subqueue) {
    String first =
        waiting.entrySet().stream()
            .filter(each -> Subqueue.of(each.getValue()).equals(subqueue))
            .findFirst()
            .orElseThrow()
            .getKey();
    if (!first.equals(id)) {
      violated(
          "workflows of one key and priority to be dispatched in the order of their starts",
          id + " begins before " + first);
    }
    boolean oldestGoesFirst = (begun + 1) % OLDEST_FIRST_INTERVAL == 0;
    long since = positions.getOrDefault(subqueue, steps);
    positions.forEach((other, otherSince) -> {
      if (oldestGoesFirst && otherSince < since) {
        violated(
            "every tenth permit to go to the oldest queue position",
            id + " begins before " + other);
      } else if (!oldestGoesFirst && other.priority() < subqueue.priority()) {
        violated("a better priority to go first", id + " begins before " + other);
      } else if (other.priority() == subqueue.priority() && otherSince < since) {
        violated("keys to take turns", id + " begins before " + other);
      } else if (other.priority() < subqueue.priority()) {
        marks.hit(Mark.QUEUE_PASSED_PRIORITY_OVER);
      }
    });
  }

  /** Records that a workflow is suspended in a wait of up to {@code waitMs} in total. */
  void sleeps(String id, long waitMs, boolean awaitsPermits) {
    boolean isLong = !limits.longSleep().isZero() && waitMs >= limits.longSleep().toMillis();
    if (isLong && !awaitsPermits && running.remove(id) != null) {
      withoutPermit.add(id);
    }
    updatePositions();
  }

  /** Checks the reuse mode of a permit that is about to be granted. */
  void allowReuse(String id, PermitReuse mode) {
    QueueEntry entry = waiting.get(id);
    if (entry != null
        && mode != PermitReuse.NONE
        && (limits.rate() > 0
            || !entry.key().isEmpty()
            || !waiting.values().stream().allMatch(entry::equals))) {
      violated(
          "no permit reuse with a rate limit, with a key, or ahead of another subqueue",
          id + " gets one " + mode);
    }
  }

  /** Sets the reuse mode of cached permits. */
  void allowReuse(PermitReuse mode) {
    reuseMode = mode;
  }

  /** Counts side effects that have reused cached permits. */
  void countReuses(long reuses) {
    begun += reuses;
    steps++;
  }

  /**
   * Records an end that was not requested for this workflow. If it was queued, only a purge
   * explains that.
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

  /** Records an end that a client, parent or schedule has requested. */
  void stops(String id) {
    waiting.remove(id);
    running.remove(id);
    withoutPermit.remove(id);
    purged.remove(id);
    updatePositions();
  }

  /** Removes a side effect's permit or pending request. */
  void removeRequest(String id) {
    accepted.remove(id);
    stops(id);
  }

  /**
   * Checks the state after a command and all its events. With a rate limit, dispatch may wait for a
   * later command.
   */
  void settled() {
    if (!purged.isEmpty()) {
      violated("a purge to end all queued workflows", purged + " are left");
    } else if (!paused && !isAtConcurrencyLimit() && limits.rate() == 0 && !positions.isEmpty()) {
      violated(
          "workflows to be dispatched when there is capacity",
          "none is dispatched of " + positions.keySet());
    } else if (reuseMode != PermitReuse.NONE && !mayStayCached()) {
      violated(
          "permit reuse to end with a pause, and to be short while others wait",
          "the reuse mode is " + reuseMode);
    }
  }

  private boolean mayStayCached() {
    return !paused
        && (reuseMode == PermitReuse.BRIEF
            || reuseMode == PermitReuse.ONE_BATCH && positions.size() <= 1
            || waiting.isEmpty());
  }

  private boolean isAtConcurrencyLimit() {
    return limits.running() > 0 && running.size() >= limits.running();
  }

  private boolean isBelowKeyLimit(String key) {
    return key.isEmpty()
        || limits.runningPerKey() == 0
        || Collections.frequency(running.values(), key) < limits.runningPerKey();
  }

  private void updatePositions() {
    steps++;
    Map<Subqueue, Long> before = new HashMap<>(positions);
    positions.clear();
    for (QueueEntry entry : waiting.values()) {
      if (isBelowKeyLimit(entry.key())) {
        positions.put(Subqueue.of(entry), before.getOrDefault(Subqueue.of(entry), steps));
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
        + (withoutPermit.isEmpty() ? "" : ", and " + withoutPermit + " have no permits");
  }
}
