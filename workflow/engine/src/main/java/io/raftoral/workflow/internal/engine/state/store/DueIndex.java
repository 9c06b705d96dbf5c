package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads time-triggered work from the applied state: runs to wake, runs to delete and schedules to
 * fire. Thread-safe.
 */
public final class DueIndex {
  private final StateReader reader;
  private final KeyLayout keys;

  DueIndex(StateReader reader) {
    this.reader = reader;
    this.keys = reader.keys;
  }

  /**
   * A sleeping run.
   *
   * @param wakeMs when it is to be woken
   */
  public record SleepingRun(int slot, long run, long wakeMs) {}

  /** Warms the store's cache with the records that deleting these runs will read. */
  public void prefetchForDeletion(List<Command.RunRef> runs) {
    for (Command.RunRef ref : runs) {
      RunInfo info = reader.info(ref.slot(), ref.run());
      if (info != null) {
        var _ = reader.isNewest(info);
      }
    }
  }

  /**
   * Whether a finished run must be kept: its parent is open, or the latest run of its ID has
   * inherited its children.
   */
  public boolean mustRetain(RunInfo info) {
    if (reader.lineages().hasInheritedChildren(info)) {
      return true;
    }
    if (info.origin().parent() == RunInfo.Origin.NO_RUN) {
      return false;
    }
    // Check the newest run of the parent's ID: the parent itself, or the run that has replaced it.
    RunInfo parent = reader.info(info.origin().parentSlot(), info.origin().parent());
    RunInfo newest = parent == null ? null : reader.info(parent.workflowId());
    return newest != null && isOpen(newest);
  }

  /**
   * Whether an open run is the parent of this one, or has taken the parent's children over. The
   * applier decides by the same rule.
   */
  public boolean hasOpenParent(RunInfo child) {
    RunInfo parent = reader.lineages().currentParent(child);
    return parent != null && isOpen(parent);
  }

  private boolean isOpen(RunInfo info) {
    RunHead head = reader.headOrNull(info.slot(), info.run());
    return head != null && !head.status().ended();
  }

  /**
   * Returns up to {@code limit} sleeping runs that are to be woken before {@code beforeMs}, not
   * necessarily the earliest.
   */
  public List<SleepingRun> runsToWake(long beforeMs, int limit) {
    List<SleepingRun> due = new ArrayList<>();
    for (int slot = 0;
        slot < KeyLayout.SLOTS && due.size() < limit;
        slot = reader.slotAfter(slot)) {
      int currentSlot = slot;
      reader.scan(
          keys.asleepBefore(slot, beforeMs),
          (key, value) -> {
            due.add(
                new SleepingRun(currentSlot, KeyLayout.runOfTimeIndex(key), KeyLayout.timeMs(key)));
            return due.size() < limit;
          });
    }
    return due;
  }

  /**
   * Returns the earliest wake time of any sleeping run, or {@link RunHead#NEVER} if there is none.
   */
  public long nextWakeMs() {
    long[] next = {RunHead.NEVER};
    for (int slot = 0; slot < KeyLayout.SLOTS; slot = reader.slotAfter(slot)) {
      reader.scan(
          keys.asleep(slot),
          (key, value) -> {
            next[0] = Math.min(next[0], KeyLayout.timeMs(key));
            return false;
          });
    }
    return next[0];
  }

  /** A schedule's ID and its next fire time. */
  public record DueSchedule(String id, long dueMs) {}

  /** Returns the next {@code limit} schedules to fire, earliest first. */
  public List<DueSchedule> nextSchedules(int limit) {
    List<DueSchedule> due = new ArrayList<>();
    reader.scan(
        keys.schedulesDue(),
        (key, value) -> {
          due.add(new DueSchedule(KeyLayout.scheduleDueId(key), KeyLayout.timeMs(key)));
          return due.size() < limit;
        });
    return due;
  }
}
