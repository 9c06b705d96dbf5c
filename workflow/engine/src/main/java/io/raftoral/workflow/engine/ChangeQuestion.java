package io.raftoral.workflow.engine;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.engine.run.ChangedWay;
import io.raftoral.workflow.engine.run.Runs;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.wire.SearchConditions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the runs of one page that go a certain way at a changed place of their code. To know that takes each run's code a moment: until
 * all are known, the page is {@linkplain #conclude refused}, and what was found out is there when it is asked for again.
 */
final class ChangeQuestion {
  /** Of how many runs one page finds it out. */
  private static final int MAX_JUDGED = 500;

  private final @Nullable String changed;
  private final @Nullable String unchanged;
  private final @Nullable Runs runs;
  private final List<Long> judged = new ArrayList<>();

  /** Whether some are not known yet. */
  private boolean waits;

  /** Whether some have not come to the place, if there is one. */
  private boolean needsPlace;

  ChangeQuestion(RunFilter filter, @Nullable Runs runs) {
    changed = filter.changed();
    unchanged = filter.unchanged();
    this.runs = SearchConditions.asksForChange(filter) ? runs : null;
  }

  /** Whether an open run is one of those; also if that cannot be known. */
  boolean passes(RunInfo info) {
    if (changed == null && unchanged == null) {
      return true;
    }
    if (runs != null && runs.leavesToOthers(info)) {
      return false;
    }
    judged.add(info.run());
    ChangedWay isNew = way(info, changed);
    ChangedWay isOld = way(info, unchanged);
    if (isOld != null && isOld.known() && !isOld.unchanged()) {
      needsPlace = true;
    }
    return (isNew == null || isNew.changed() || !isNew.known()) && (isOld == null || isOld.unchanged() || !isOld.known());
  }

  private @Nullable ChangedWay way(RunInfo info, @Nullable String changeId) {
    ChangedWay way = changeId == null || runs == null ? null : runs.way(info, changeId);
    waits |= changeId != null && way == null;
    return way;
  }

  /** Whether the page has to end here. */
  boolean isFull() {
    return judged.size() == MAX_JUDGED;
  }

  /**
   * The page is complete.
   *
   * @throws RefusedException if it is not known yet which runs belong to it, or if nobody can know
   */
  void conclude() {
    if (waits) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, "the code of runs has yet to go through their journals to find out which way they take; try again");
    }
    if (runs == null) {
      return;
    }
    for (long run : judged) {
      forget(runs, run, changed);
      forget(runs, run, unchanged);
    }
    if (needsPlace && unchanged != null) {
      runs.checkKnowsChange(unchanged);
    }
  }

  private static void forget(Runs runs, long run, @Nullable String changeId) {
    if (changeId != null) {
      runs.forgetWay(run, changeId);
    }
  }
}
