package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import org.jspecify.annotations.Nullable;

/** Follows the links of {@link Lineage}s through the stored runs, any of which may be deleted. */
public final class LineageReader {
  private final StateReader reader;

  LineageReader(StateReader reader) {
    this.reader = reader;
  }

  /** Returns the run that {@code run} directly continues or restarts, if it is stored. */
  public @Nullable RunInfo previous(RunInfo run) {
    return run.lineage().isStart() ? null : reader.info(run.slot(), run.lineage().previous());
  }

  /** Returns the source of the lineage's latest restart, if it is stored. */
  public @Nullable RunInfo restartSource(RunInfo run) {
    return run.lineage().wasRestarted() ? reader.info(run.slot(), run.lineage().restartOf()) : null;
  }

  /** Whether a run of the same ID certainly belongs to another lineage than {@code newest}. */
  public static boolean isBeforeReuse(long run, RunInfo newest) {
    return run != RunInfo.Origin.NO_RUN && run < newest.run() && newest.lineage().excludes(run);
  }

  /**
   * Returns the last stored run of the lineage of {@code run}, or null if it and its successors are
   * deleted. Scans the slot only for an earlier lineage, or for one that predates format 8.
   *
   * @param newest the newest run of the same ID, which must not be older
   */
  public @Nullable RunInfo last(long run, RunInfo newest) {
    if (run == newest.run()
        || newest.lineage().includes(run)
        || reader.isContinuationOf(newest, run)) {
      return newest;
    }
    @Nullable RunInfo[] last = {null};
    reader.scanRunsBetween(
        run,
        newest.run() + 1,
        newest.slot(),
        run,
        (later, _) -> {
          if (!later.workflowId().equals(newest.workflowId())) {
            return later.slot() == newest.slot();
          }
          if (isBeforeReuse(run, later)) {
            return false;
          }
          last[0] = later;
          return later.run() < newest.run();
        });
    return last[0];
  }

  /**
   * Whether the newest run of the same ID has inherited this run's children, which find it through
   * this run's number. This holds even if the newest run has finished, because it may be restarted.
   */
  public boolean hasInheritedChildren(RunInfo run) {
    RunInfo newest = reader.isNewest(run) ? null : reader.info(run.workflowId());
    return newest != null && newest.family() == run.run();
  }

  /**
   * Returns the last run of a parent's child, if it is stored. A client may have reused the child's
   * ID before the parent was restarted; only then is the slot scanned.
   */
  public @Nullable RunInfo child(RunInfo parent, String id) {
    RunInfo newest = reader.info(id);
    if (newest == null || parent.isParentOf(newest)) {
      return newest;
    }
    @Nullable RunInfo[] last = {null};
    if (parent.lineage().wasRestarted()) {
      reader.scanRunsBetween(
          parent.family(),
          newest.run(),
          newest.slot(),
          parent.family(),
          (earlier, _) -> {
            if (earlier.workflowId().equals(id) && parent.isParentOf(earlier)) {
              last[0] = earlier;
            }
            return earlier.slot() == newest.slot();
          });
    }
    // If the child's last run is deleted, an earlier one would be awaited forever.
    RunHead head = last[0] == null ? null : reader.headOrNull(last[0].slot(), last[0].run());
    return head == null || head.status() == RunStatus.CONTINUED_AS_NEW ? null : last[0];
  }

  /** Returns the newest run of a parent's ID, if that is responsible for the child. */
  public @Nullable RunInfo currentParent(RunInfo child) {
    RunInfo.Origin origin = child.origin();
    RunInfo starter =
        origin.parent() == RunInfo.Origin.NO_RUN
            ? null
            : reader.info(origin.parentSlot(), origin.parent());
    RunInfo newest = starter == null ? null : reader.info(starter.workflowId());
    if (newest == null) {
      return null;
    }
    // The appliers of older releases count every child of the ID.
    boolean countsAll =
        newest.lineage().wasRestarted() && !RecordedRule.EXACT_CHILDREN.isIn(newest.format());
    return countsAll || newest.isParentOf(child) ? newest : null;
  }
}
