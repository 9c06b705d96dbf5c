package io.raftoral.raft;

import static io.raftoral.raft.message.HardState.FOUNDING_BITS;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The bootstraps that a node without data has voted for. Any of them may have been won, and the
 * winner's first entry then prevents all others, so the node must be able to vote for that log
 * again. It must not vote for a log from before its data loss, which may lack committed entries.
 *
 * <p>IDs with the same random bits form a {@linkplain BootstrapLineage series}. A vote for one ID
 * covers the later IDs of its series, because they too were chosen after the data loss.
 *
 * <p>The hard state has room for the two latest series, in place of the bootstrap ID:
 *
 * <pre>
 * bit 62       1, which no bootstrap ID has
 * bits 28-61   a lower bound on the times in both series, in units of 256 ms
 * bits 14-27   the previous series, or 0
 * bits 0-13    the latest series
 * </pre>
 *
 * <p>In a group of three, at most one other series can follow the winner's.
 */
final class BootstrapVotes {
  private static final long MARK = 1L << 62;
  private static final int TIME_SHIFT = 2 * FOUNDING_BITS;
  private static final int TIME_UNIT_BITS = 8;
  private static final long MAX_TIME = (MARK - 1) >>> TIME_SHIFT;

  /** The time of the earliest vote in each series, ordered by the series' latest vote. */
  private final SequencedMap<Long, Long> earliestMs = new LinkedHashMap<>();

  private long stored;

  /** Returns whether a value from the hard state of a node without data is a record of votes. */
  static boolean isRecord(long stored) {
    return stored >= MARK;
  }

  /**
   * Returns a value that is no record of votes. An older release may have bootstrapped the group
   * with such a record as its ID.
   */
  static long unmarked(long bootstrapId) {
    return bootstrapId & ~MARK;
  }

  /** Returns the earliest ID in the latest series of a record. */
  static long latestOf(long record) {
    return millisOf(record) << FOUNDING_BITS | BootstrapLineage.series(record);
  }

  private static long millisOf(long record) {
    return unmarked(record) >>> TIME_SHIFT << TIME_UNIT_BITS;
  }

  /** Restores the votes from their record after a restart. */
  void restore(long record) {
    add(millisOf(record) << FOUNDING_BITS | BootstrapLineage.series(record >>> FOUNDING_BITS));
    add(latestOf(record));
  }

  /** Records a vote. An inexact ID identifies no bootstrap, and is ignored. */
  void add(long bootstrapId) {
    if (!BootstrapLineage.isExact(bootstrapId)) {
      return;
    }
    long series = BootstrapLineage.series(bootstrapId);
    Long earlierMs = earliestMs.remove(series);
    long ms = BootstrapLineage.millis(bootstrapId);
    ms = earlierMs == null ? ms : Math.min(ms, earlierMs);
    Map.Entry<Long, Long> previous = earliestMs.lastEntry();
    earliestMs.put(series, ms);
    long boundMs = previous == null ? ms : Math.min(ms, previous.getValue());
    stored =
        MARK
            | Math.min(boundMs >>> TIME_UNIT_BITS, MAX_TIME) << TIME_SHIFT
            | (previous == null ? 0 : previous.getKey()) << FOUNDING_BITS
            | series;
  }

  /** Returns the record to store, or 0 if there are no votes. */
  long record() {
    return stored;
  }

  /** Returns whether this node may vote for a log of the given bootstrap. */
  boolean allowsVoteFor(long bootstrapId) {
    Long ms = earliestMs.get(BootstrapLineage.series(bootstrapId));
    return ms != null && BootstrapLineage.millis(bootstrapId) >= ms;
  }
}
