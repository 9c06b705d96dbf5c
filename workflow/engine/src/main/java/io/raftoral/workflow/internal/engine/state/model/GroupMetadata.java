package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.internal.wire.Format;
import org.jspecify.annotations.Nullable;

/**
 * The group-wide metadata, written in the same batch as the changes that it describes.
 *
 * @param format the group's {@link Format}
 * @param applied the last log entry that the state contains
 * @param clockMs the group's clock: the latest time in any applied command. Never decreases
 * @param nextRun the number of the next run
 * @param openRuns the number of runs that have not ended
 * @param endedRuns the number of finished runs that are retained
 * @param asleepRuns the number of open runs that are sleeping
 * @param clusterId distinguishes the cluster from others with the same name; empty in format 1
 */
public record GroupMetadata(
    int format,
    SnapshotMetadata applied,
    long clockMs,
    long nextRun,
    long openRuns,
    long endedRuns,
    long asleepRuns,
    String clusterId) {
  public static final GroupMetadata EMPTY =
      new GroupMetadata(Format.FIRST, SnapshotMetadata.EMPTY, 0, 1, 0, 0, 0, "");

  /** Whether applied entries are added to the running checksum. */
  public boolean hasLogChecksum() {
    return OldLogRule.LOG_CHECKSUM.isIn(format);
  }

  public GroupMetadata withApplied(SnapshotMetadata changed) {
    return new GroupMetadata(
        format, changed, clockMs, nextRun, openRuns, endedRuns, asleepRuns, clusterId);
  }

  /**
   * Advances the group's clock, which stays monotonic even if leaders' clocks differ or go
   * backwards.
   */
  public GroupMetadata withClockAdvanced(long timeMs) {
    return timeMs <= clockMs
        ? this
        : new GroupMetadata(
            format, applied, timeMs, nextRun, openRuns, endedRuns, asleepRuns, clusterId);
  }

  /** Counts a new open run, which takes the next run number. */
  public GroupMetadata withRunStarted() {
    return new GroupMetadata(
        format, applied, clockMs, nextRun + 1, openRuns + 1, endedRuns, asleepRuns, clusterId);
  }

  /** Skips the run numbers below {@code run}. */
  public GroupMetadata withNextRunAtLeast(long run) {
    return new GroupMetadata(
        format,
        applied,
        clockMs,
        Math.max(nextRun, run),
        openRuns,
        endedRuns,
        asleepRuns,
        clusterId);
  }

  /** Adds these differences to the run counts. */
  public GroupMetadata plusRuns(long open, long ended, long asleep) {
    return new GroupMetadata(
        format,
        applied,
        clockMs,
        nextRun,
        openRuns + open,
        endedRuns + ended,
        asleepRuns + asleep,
        clusterId);
  }

  /** Raises the format, and sets the cluster ID if there is none yet. */
  public GroupMetadata withFormat(int higher, String id) {
    return new GroupMetadata(
        higher,
        applied,
        clockMs,
        nextRun,
        openRuns,
        endedRuns,
        asleepRuns,
        clusterId.isEmpty() ? id : clusterId);
  }

  /**
   * Returns the metadata for a cluster that is restored from a backup of this state.
   *
   * @param otherId replaces the cluster ID, if there is one; null to keep it
   */
  public GroupMetadata forRestoredCluster(ConfState members, @Nullable String otherId) {
    return new GroupMetadata(
        format,
        new SnapshotMetadata(applied.index(), applied.term(), members),
        clockMs,
        nextRun,
        openRuns,
        endedRuns,
        asleepRuns,
        otherId == null || clusterId.isEmpty() ? clusterId : otherId);
  }
}
