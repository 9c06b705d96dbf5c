package io.raftoral.raft;

import static io.raftoral.raft.BootstrapLineage.millis;
import static io.raftoral.raft.BootstrapLineage.series;
import static io.raftoral.raft.message.HardState.FOUNDING_BITS;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * The bootstraps that a node without data has voted for. Any of them may have been won, and the
 * winner's first entry then prevents all others, so the node must be able to vote for that log
 * again. It must not vote for a log from before its data loss, which may lack committed entries.
 *
 * <p>The node accepts the IDs that it has voted for. In the {@linkplain BootstrapLineage series} of
 * its latest vote it also accepts later IDs, so that it can complete a quorum for an election that
 * it has missed. Only that rule depends on the clocks.
 *
 * <p>The hard state holds a record of the votes, in place of the bootstrap ID. It has room for the
 * latest series, and for one ID of the previous series. It has one timestamp for both, so that ID
 * is lost if a wrong clock has made it later than the latest series.
 *
 * <pre>
 * bit 62       1, which no bootstrap ID has
 * bits 28-61   the time of that ID or of the latest series, whichever is earlier, in units of 256 ms
 * bits 14-27   the previous series, or 0
 * bits 0-13    the latest series
 * </pre>
 */
final class BootstrapVotes {
  private static final int MAX_IDS = 1024;
  private static final long MARK = 1L << 62;
  private static final int TIME_SHIFT = 2 * FOUNDING_BITS;
  private static final int TIME_UNIT_BITS = 8;
  private static final long MAX_TIME = (MARK - 1) >>> TIME_SHIFT;

  /** The IDs, {@linkplain #rounded rounded} as in the record. */
  private final SequencedSet<Long> ids = new LinkedHashSet<>();

  /** The earliest ID in the latest series, or 0 if there are no votes. */
  private long earliest;

  // The IDs in the latest and the previous series that are most likely to have been won.
  private long likelyWinner;
  private long previous;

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

  /** Restores the votes after a restart. Returns a lower bound on the latest ID, in its series. */
  long restore(long record) {
    long time = unmarked(record) >>> TIME_SHIFT << TIME_UNIT_BITS << FOUNDING_BITS;
    add(time | series(record >>> FOUNDING_BITS), false);
    add(time | series(record), false);
    return earliest;
  }

  /**
   * Records a vote. An inexact ID identifies no bootstrap, and is ignored.
   *
   * @param forItself whether this node is the candidate, which rarely wins without knowing it
   */
  void add(long bootstrapId, boolean forItself) {
    if (!BootstrapLineage.isExact(bootstrapId)) {
      return;
    }
    if (!isInLatestSeries(bootstrapId)) {
      previous = likelyWinner;
      likelyWinner = bootstrapId;
      earliest =
          ids.stream()
              .filter(id -> series(id) == series(likelyWinner))
              .reduce(likelyWinner, Math::min);
    } else if (!forItself) {
      likelyWinner = bootstrapId;
    }
    earliest = Math.min(earliest, bootstrapId);
    ids.add(rounded(bootstrapId));
    if (ids.size() > MAX_IDS) {
      ids.removeFirst();
    }
  }

  /** Returns the record to store, or 0 if there are no votes. */
  long record() {
    if (earliest == 0) {
      return 0;
    }
    long ms = millis(previous == 0 ? earliest : Math.min(previous, earliest));
    long time = Math.min(ms >>> TIME_UNIT_BITS, MAX_TIME);
    return MARK | time << TIME_SHIFT | series(previous) << FOUNDING_BITS | series(earliest);
  }

  /** Returns whether this node may vote for a log of the given bootstrap. */
  boolean allowsVoteFor(long bootstrapId) {
    return isInLatestSeries(bootstrapId)
        ? bootstrapId >= earliest
        : ids.contains(rounded(bootstrapId));
  }

  private boolean isInLatestSeries(long bootstrapId) {
    return earliest != 0 && series(bootstrapId) == series(earliest);
  }

  private static long rounded(long bootstrapId) {
    return millis(bootstrapId) >>> TIME_UNIT_BITS << TIME_UNIT_BITS << FOUNDING_BITS
        | series(bootstrapId);
  }
}
