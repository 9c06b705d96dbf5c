package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.OverlapPolicy;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An independent model of how schedules advance, which records from the log when each due time was
 * processed. Times that are missed in an outage must be caught up, unless they are outside the
 * catch-up window.
 */
final class ScheduleModel {
  /** Picks a policy under which every due time is started, skipped or buffered. */
  static OverlapPolicy randomPolicy(SimRandom random) {
    return random.pick(
        EnumSet.complementOf(EnumSet.of(OverlapPolicy.WAIT)).toArray(OverlapPolicy[]::new));
  }

  /** The time of an event that never occurs. */
  static final long NEVER = Long.MAX_VALUE;

  /** A due time that is processed this late counts as delayed by an outage. */
  private static final long OUTAGE_MS = 1_000;

  /**
   * A schedule's history.
   *
   * @param decidedMs the cluster time at which each due time was processed
   * @param deletedMs when it was deleted, {@link #NEVER} if it was not
   */
  record Decisions(SortedMap<Long, Long> decidedMs, long deletedMs) {}

  private static final class Entry {
    private final long periodMs;
    private final long catchUpMs;
    private final SortedMap<Long, Long> decidedMs = new TreeMap<>();
    private long nextMs;
    private boolean paused;
    private long deletedMs = NEVER;

    private Entry(WorkflowProto.Schedule schedule) {
      periodMs = schedule.getEveryMs();
      catchUpMs = schedule.getCatchUpMs();
    }
  }

  private final Report report;
  private final Marks marks;
  private final Map<String, Entry> entries = new HashMap<>();
  private long clockMs;

  ScheduleModel(Report report, Marks marks) {
    this.report = report;
    this.marks = marks;
  }

  /** Returns the history of a schedule, which must have been created. */
  Decisions of(String schedule) {
    Entry entry = entries.get(schedule);
    if (entry == null) {
      throw new IllegalArgumentException("the log has no schedule " + schedule);
    }
    return new Decisions(entry.decidedMs, entry.deletedMs);
  }

  /** A command was applied. */
  void read(int node, Committed entry, WorkflowProto.Command command) {
    clockMs = Math.max(clockMs, command.getTimeMs());
    if (command.hasCreateSchedule()) {
      created(node, command.getTimeMs(), command.getCreateSchedule().getSchedule());
    } else if (command.hasChangeSchedule()) {
      changed(node, command.getTimeMs(), command.getChangeSchedule());
    } else if (command.hasScheduleDue()) {
      due(node, command.getTimeMs(), command.getScheduleDue());
    }
  }

  private void created(int node, long atMs, WorkflowProto.Schedule schedule) {
    if (!entries.containsKey(schedule.getId())) {
      Entry entry = new Entry(schedule);
      entries.put(schedule.getId(), entry);
      checkNextDueTime(node, schedule.getId(), entry, atMs, schedule.getNextMs());
    }
  }

  private void changed(int node, long atMs, WorkflowProto.ChangeSchedule change) {
    Entry entry = open(change.getId());
    if (entry == null) {
      return;
    }
    switch (change.getAction()) {
      case ACTION_PAUSE -> {
        entry.paused = true;
        entry.nextMs = NEVER;
      }
      case ACTION_RESUME -> {
        if (entry.paused) {
          entry.paused = false;
          checkNextDueTime(node, change.getId(), entry, atMs, change.getNextMs());
        }
      }
      case ACTION_DELETE -> entry.deletedMs = clockMs;
      case ACTION_BACKFILL, UNRECOGNIZED -> {}
    }
  }

  private void due(int node, long atMs, WorkflowProto.ScheduleDue due) {
    Entry entry = open(due.getId());
    if (entry == null || entry.nextMs != due.getDueMs() || clockMs < due.getDueMs()) {
      return;
    }
    entry.decidedMs.put(due.getDueMs(), clockMs);
    long lateMs = clockMs - due.getDueMs();
    if (lateMs > OUTAGE_MS) {
      marks.hit(lateMs > entry.catchUpMs ? Mark.SCHEDULE_TIME_MISSED : Mark.SCHEDULE_CAUGHT_UP);
    }
    checkNextDueTime(
        node,
        due.getId(),
        entry,
        Math.max(due.getDueMs(), atMs - entry.catchUpMs - 1),
        due.getNextMs());
  }

  private @Nullable Entry open(String schedule) {
    Entry entry = entries.get(schedule);
    return entry == null || entry.deletedMs != NEVER ? null : entry;
  }

  /** Checks that the next due time is the first one after {@code afterMs}. */
  private void checkNextDueTime(int node, String schedule, Entry entry, long afterMs, long nextMs) {
    long first = (Math.floorDiv(afterMs, entry.periodMs) + 1) * entry.periodMs;
    if (nextMs != first) {
      report.violated(
          Invariant.I9_JOURNAL,
          node,
          "schedule "
              + schedule
              + " to wait for "
              + Instant.ofEpochMilli(first)
              + " next, its first time after "
              + Instant.ofEpochMilli(afterMs),
          "it waits for " + Instant.ofEpochMilli(nextMs));
    }
    entry.nextMs = nextMs;
  }
}
