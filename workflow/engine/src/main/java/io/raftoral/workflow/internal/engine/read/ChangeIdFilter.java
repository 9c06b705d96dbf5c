package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.internal.engine.lifecycle.ChangePath;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.SearchConditions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Filters one page of runs by the code path that they take at a change ID ({@code
 * WorkflowContext.changed}). Determining the path requires replaying each run, which is
 * asynchronous. Until every result is available, the page is {@linkplain #finishPage rejected} with
 * a retryable error. The results are cached for the retry.
 */
final class ChangeIdFilter {
  /** The maximum number of runs that are evaluated for one page. */
  private static final int MAX_EVALUATED_RUNS = 500;

  private final @Nullable String newPathChangeId;
  private final @Nullable String oldPathChangeId;
  private final @Nullable Runs runs;
  private final List<Long> evaluatedRuns = new ArrayList<>();

  /** Whether the result for any run is still pending. */
  private boolean hasPendingResults;

  /**
   * Whether any run does not take the old path. The change ID is then validated, because it may not
   * exist at all.
   */
  private boolean needsChangeIdCheck;

  ChangeIdFilter(RunFilter filter, @Nullable Runs runs) {
    newPathChangeId = filter.changed();
    oldPathChangeId = filter.unchanged();
    this.runs = SearchConditions.asksForChange(filter) ? runs : null;
  }

  /** Whether an open run matches the filter. A run whose path cannot be determined also matches. */
  boolean evaluate(RunInfo info) {
    if (newPathChangeId == null && oldPathChangeId == null) {
      return true;
    }
    if (runs != null && runs.isCodeOnlyElsewhere(info)) {
      return false;
    }
    evaluatedRuns.add(info.run());
    ChangePath newPathResult = resolvePath(info, newPathChangeId);
    ChangePath oldPathResult = resolvePath(info, oldPathChangeId);
    if (oldPathResult != null && oldPathResult.known() && !oldPathResult.unchanged()) {
      needsChangeIdCheck = true;
    }
    return (newPathResult == null || newPathResult.changed() || !newPathResult.known())
        && (oldPathResult == null || oldPathResult.unchanged() || !oldPathResult.known());
  }

  private @Nullable ChangePath resolvePath(RunInfo info, @Nullable String changeId) {
    ChangePath path =
        changeId == null || runs == null ? null : runs.probeChangePath(info, changeId);
    hasPendingResults |= changeId != null && path == null;
    return path;
  }

  /** Whether the page has reached its limit of evaluated runs. */
  boolean isFull() {
    return evaluatedRuns.size() == MAX_EVALUATED_RUNS;
  }

  /**
   * Finishes the page and discards the cached results.
   *
   * @throws RefusedException if any result is still pending, or if this node does not know the
   *     change ID
   */
  void finishPage() {
    if (hasPendingResults) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "runs are still being replayed to determine which code path they take; try again");
    }
    if (runs == null) {
      return;
    }
    for (long run : evaluatedRuns) {
      discardCachedPath(runs, run, newPathChangeId);
      discardCachedPath(runs, run, oldPathChangeId);
    }
    if (needsChangeIdCheck && oldPathChangeId != null) {
      runs.requireKnownChangeId(oldPathChangeId);
    }
  }

  private static void discardCachedPath(Runs runs, long run, @Nullable String changeId) {
    if (changeId != null) {
      runs.invalidateChangePath(run, changeId);
    }
  }
}
