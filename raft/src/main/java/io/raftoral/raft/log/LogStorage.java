package io.raftoral.raft.log;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Snapshot;
import java.util.List;

/**
 * Read-only access to the durable Raft log, which the core calls on its own thread.
 *
 * <p>The core reads only entries that were acknowledged to it as durable, and holds the others in
 * memory itself. Indexes range from {@link #firstIndex()} to {@link #lastIndex()}. Of the entry
 * before the first, only the term is available.
 */
public interface LogStorage {

  /** Returns the hard state that was durable when the node started. */
  HardState hardState();

  /** Returns the configuration as of the durable applied index. */
  ConfState confState();

  /**
   * Returns the index of the first entry that has not been compacted, which is 1 if the log was
   * never compacted.
   */
  long firstIndex();

  /** Returns the index of the last durable entry, or {@code firstIndex() - 1} if there is none. */
  long lastIndex();

  /**
   * Returns the term of the entry at an index.
   *
   * @param index from {@code firstIndex() - 1} to {@code lastIndex()}
   * @throws CompactedException if {@code index} has been compacted
   * @throws IndexOutOfBoundsException if {@code index} is beyond the last entry
   */
  long term(long index);

  /**
   * Returns the entries in {@code [from, to)} that fit in {@code maxBytes}, but at least one.
   *
   * @throws CompactedException if {@code from} has been compacted
   * @throws IndexOutOfBoundsException if {@code to} is beyond {@code lastIndex() + 1}
   */
  List<Entry> entries(long from, long to, long maxBytes);

  /**
   * Returns the latest snapshot that can be sent to a follower.
   *
   * @throws SnapshotUnavailableException if the snapshot is still being created; the core retries
   *     later
   */
  Snapshot snapshot();

  /** Thrown when the requested log index has been compacted and replaced by a snapshot. */
  final class CompactedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception with the requested index and the first index that is still available.
     */
    public CompactedException(long index, long firstIndex) {
      super(
          "log index " + index + " was compacted; the first one left is " + firstIndex,
          null,
          false,
          false);
    }
  }

  /** Thrown when a snapshot is temporarily unavailable. */
  final class SnapshotUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the reason why the snapshot is unavailable. */
    public SnapshotUnavailableException(String why) {
      super(why, null, false, false);
    }
  }
}
