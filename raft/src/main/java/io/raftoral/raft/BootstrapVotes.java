package io.raftoral.raft;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The bootstraps that a node without data has voted for. Any of them may have been won, and the
 * winner's first entry then prevents all others, so the node must be able to vote for that log
 * again. It must not vote for a log from before its data loss, which may lack committed entries.
 *
 * <p>The hard state has room for only one ID, so a restarted node knows only the earliest.
 */
final class BootstrapVotes {
  private static final int MAX_IDS = 1024;
  private static final long NONE = Long.MAX_VALUE;

  private final Set<Long> ids = new LinkedHashSet<>();
  private long earliest = NONE;

  /** A lower bound on the IDs that this node has voted for, but no longer knows. */
  private long earliestForgotten = NONE;

  /** Restores the stored lower bound after a restart. */
  void restore(long lowerBound) {
    earliest = lowerBound;
    earliestForgotten = lowerBound;
  }

  /** Records a vote. The ID is 0 if the candidate has none. */
  void add(long bootstrapId) {
    if (ids.size() == MAX_IDS) {
      ids.clear();
      earliestForgotten = earliest;
    }
    ids.add(bootstrapId);
    if (bootstrapId != 0) {
      earliest = Math.min(earliest, bootstrapId);
    }
  }

  /** Returns a lower bound on the IDs, or {@link Long#MAX_VALUE} if there are none. */
  long earliest() {
    return earliest;
  }

  /**
   * Returns whether this node may vote for a log of the given bootstrap. In case of doubt, it does
   * so only if the candidate knows of no commit. The stored time identifies the earliest vote.
   */
  boolean allowsVoteFor(long bootstrapId, long candidatesCommit) {
    if (ids.contains(bootstrapId)) {
      return BootstrapLineage.isExact(bootstrapId) || candidatesCommit == 0;
    }
    boolean isEarliest = bootstrapId <= BootstrapLineage.withVoteMark(earliestForgotten);
    return bootstrapId >= earliestForgotten && (isEarliest || candidatesCommit == 0);
  }
}
