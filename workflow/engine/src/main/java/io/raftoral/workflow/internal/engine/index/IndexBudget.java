package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.SearchConditions;
import java.time.Instant;
import java.util.Arrays;
import java.util.Set;

/**
 * Keeps the search index's {@link RunTable} within a heap budget by omitting runs, and remembers
 * which runs may be missing. Finished runs are omitted first, in the order in which they ended, and
 * then open runs, oldest first. A run's <em>rank</em> is its sort key in that order.
 *
 * <p>A table is copied when it is sorted or trimmed, so it may take only a part of the budget. The
 * index thread calls {@link #admits} and {@link #trim}; any thread may ask what was omitted.
 */
final class IndexBudget {
  /**
   * The share of the budget at which a table is trimmed. The rest is reserved because a table grows
   * in steps of 50%, and is copied for trimming.
   */
  private static final double TABLE_SHARE = 0.4;

  /**
   * The share of a table's limit that remains after trimming, so that the cost of trimming is
   * spread over many runs.
   */
  private static final double TRIMMED_SHARE = 0.6;

  /** Ranks every open run above every finished one. */
  private static final long OPEN_RANK_OFFSET = 1L << 62;

  private final long maxTableBytes;

  /** Runs of this rank or lower have been omitted; negative if none has. */
  private volatile long omittedRank = -1;

  /** The latest start time of an omitted run. */
  private volatile long omittedStartMs;

  /**
   * The average size of a row before runs were last omitted. Omitted rows may be much larger than
   * those that remain.
   */
  private double omittedRowBytes;

  IndexBudget(long budgetBytes) {
    maxTableBytes = (long) (budgetBytes * TABLE_SHARE);
  }

  private static long rank(long startedMs, long endedMs) {
    return endedMs == 0 ? OPEN_RANK_OFFSET + startedMs : endedMs;
  }

  /**
   * Whether a run that is read from the state belongs in the table. One that does not counts as
   * omitted.
   *
   * @param endedMs 0 for an open run
   */
  boolean admits(long startedMs, long endedMs) {
    if (rank(startedMs, endedMs) > omittedRank) {
      return true;
    }
    omittedStartMs = Math.max(omittedStartMs, startedMs);
    return false;
  }

  boolean isExceededBy(RunTable table) {
    return table.heapBytes() > maxTableBytes;
  }

  /**
   * Returns a sorted copy that is within the budget. Does not change {@code table}, which searches
   * may be reading.
   */
  RunTable trim(RunTable table) {
    // Deleted rows and replaced values take space too: omit nothing if dropping those is enough.
    RunTable copy = table.sorted();
    int keep =
        (int) Math.min(copy.size(), copy.size() * TRIMMED_SHARE * maxTableBytes / copy.heapBytes());
    if (copy.heapBytes() <= maxTableBytes * (1 + TRIMMED_SHARE) / 2 || keep == copy.size()) {
      return copy;
    }
    omittedRowBytes = (double) copy.heapBytes() / copy.size();
    long[] ranks = new long[copy.size()];
    Arrays.setAll(ranks, row -> rank(copy.startedMs(row), copy.endedMs(row)));
    Arrays.sort(ranks);
    int drop = ranks.length - keep;
    long limit = ranks[drop - 1];
    // Many runs may share the limit's millisecond: drop only as many of them as necessary.
    long ties = drop - Arrays.stream(ranks).filter(rank -> rank < limit).count();
    for (int row = 0; row < copy.size(); row++) {
      long rank = rank(copy.startedMs(row), copy.endedMs(row));
      if (rank < limit || rank == limit && ties-- > 0) {
        omittedStartMs = Math.max(omittedStartMs, copy.startedMs(row));
        copy.removeRow(row);
      }
    }
    omittedRank = Math.max(omittedRank, limit);
    return copy.sorted();
  }

  /**
   * Whether runs were omitted, but all {@code storedRuns} would now fit easily, judging by the size
   * of rows so far.
   */
  boolean hasRecovered(RunTable table, long storedRuns) {
    double rowBytes =
        Math.max(omittedRowBytes, (double) table.heapBytes() / Math.max(1, table.size()));
    return hasOmitted()
        && (storedRuns <= table.liveRows()
            || storedRuns * rowBytes < maxTableBytes * TRIMMED_SHARE / 2);
  }

  boolean hasOmitted() {
    return omittedRank >= 0;
  }

  /** Whether an omitted run could match the search. */
  boolean affects(RunSearch search) {
    boolean onlyOpen =
        search.filter().status() == RunStatus.RUNNING
            || search.statuses().equals(Set.of(RunStatus.RUNNING))
            || SearchConditions.onlyOpen(search.filter());
    Instant startedFrom = search.filter().startedFrom();
    Instant endedFrom = search.endedFrom();
    boolean onlyFinishedOmitted = omittedRank < OPEN_RANK_OFFSET;
    return hasOmitted()
        && !(onlyOpen && onlyFinishedOmitted)
        && !(endedFrom != null
            && onlyFinishedOmitted
            && endedFrom.isAfter(Instant.ofEpochMilli(omittedRank)))
        && !(startedFrom != null && !startedFrom.isBefore(completeSince()));
  }

  /** No run that started at or after this time was omitted. */
  Instant completeSince() {
    return Instant.ofEpochMilli(omittedStartMs + 1);
  }
}
