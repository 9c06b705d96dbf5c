package io.raftoral.raft.message;

import io.raftoral.raft.membership.ConfState;

/**
 * Identifies the log prefix that a snapshot covers (Raft paper, section 7).
 *
 * @param index the index of the last entry that the snapshot covers, or 0 for no snapshot
 * @param term the term of that entry
 * @param confState the configuration in effect at that entry
 */
public record SnapshotMetadata(long index, long term, ConfState confState) {
  /** The metadata for the empty log of a cluster that has no members yet. */
  public static final SnapshotMetadata EMPTY = new SnapshotMetadata(0, 0, ConfState.EMPTY);
}
