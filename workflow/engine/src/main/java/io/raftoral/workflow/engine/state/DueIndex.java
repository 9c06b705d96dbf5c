package io.raftoral.workflow.engine.state;

import java.util.ArrayList;
import java.util.List;

/** What has to be done at a time, in applied state: runs to wake, runs to forget, schedules that are due. Any thread. */
public final class DueIndex {
  private final StateReader reader;
  private final KeyLayout keys;

  DueIndex(StateReader reader) {
    this.reader = reader;
    this.keys = reader.keys;
  }

  /**
   * A run that sleeps.
   *
   * @param wakeMs when it is to be woken
   */
  public record Sleeping(int slot, long run, long wakeMs) {}

  /** Reads what removing these runs will ask for, so that it is in the store's cache by then. */
  public void read(List<Command.Ref> runs) {
    for (Command.Ref ref : runs) {
      RunInfo info = reader.info(ref.slot(), ref.run());
      if (info != null) {
        var _ = reader.info(info.workflowId());
      }
    }
  }

  /** Whether a finished run must be kept: its parent is open, or the latest run of its ID finds its children through it. */
  public boolean isNeeded(RunInfo info) {
    RunInfo successor = reader.info(info.workflowId());
    if (successor != null && successor.origin().family() == info.run()) {
      return true;
    }
    if (info.origin().parent() == RunInfo.Origin.NOBODY) {
      return false;
    }
    // Whether the one that is asked for is open: the parent, or the run that has taken its place.
    RunInfo parent = reader.info(info.origin().parentSlot(), info.origin().parent());
    RunInfo newest = parent == null ? null : reader.info(parent.workflowId());
    return newest != null && isOpen(newest);
  }

  /** Whether an open run is the parent of this one, or has taken the parent's children over. The applier decides by the same rule. */
  public boolean hasOpenParent(RunInfo child) {
    long parentRun = child.origin().parent();
    RunInfo parent = parentRun == RunInfo.Origin.NOBODY ? null : reader.info(child.origin().parentSlot(), parentRun);
    if (parent == null || isOpen(parent)) {
      return parent != null;
    }
    RunInfo newest = reader.info(parent.workflowId());
    return newest != null && (newest.family() == parentRun || newest.origin().restartOf() != RunInfo.Origin.NOBODY) && isOpen(newest);
  }

  private boolean isOpen(RunInfo info) {
    RunHead head = reader.headOrNull(info.slot(), info.run());
    return head != null && !head.status().ended();
  }

  /** Some runs that sleep and are to be woken before {@code beforeMs}: all of them, or {@code limit}. */
  public List<Sleeping> asleep(long beforeMs, int limit) {
    List<Sleeping> due = new ArrayList<>();
    for (int slot = 0; slot < KeyLayout.SLOTS && due.size() < limit; slot++) {
      int of = slot;
      reader.scan(
          keys.asleepBefore(slot, beforeMs),
          (key, value) -> {
            due.add(new Sleeping(of, KeyLayout.timedRun(key), KeyLayout.timeMs(key)));
            return due.size() < limit;
          });
    }
    return due;
  }

  /** When the first of the runs that sleep is to be woken, {@link RunHead#NEVER} if none is. */
  public long nextWakeMs() {
    long[] next = {RunHead.NEVER};
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      reader.scan(
          keys.asleep(slot),
          (key, value) -> {
            next[0] = Math.min(next[0], KeyLayout.timeMs(key));
            return false;
          });
    }
    return next[0];
  }

  /** A schedule that is due. */
  public record Due(String id, long dueMs) {}

  /** The first schedules that will be due, at most {@code limit} of them, the earliest first. */
  public List<Due> due(int limit) {
    List<Due> due = new ArrayList<>();
    reader.scan(
        keys.schedulesDue(),
        (key, value) -> {
          due.add(new Due(KeyLayout.scheduleDueId(key), KeyLayout.timeMs(key)));
          return due.size() < limit;
        });
    return due;
  }
}
