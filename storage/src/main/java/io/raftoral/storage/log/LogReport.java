package io.raftoral.storage.log;

import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A summary of one group's stored log, for operators.
 *
 * @param hardState term, vote and commit index
 * @param snapshot the last snapshot that replaced the log, or {@link SnapshotMetadata#EMPTY}
 * @param firstIndex the first stored entry
 * @param lastIndex the last entry, or {@code firstIndex - 1} if the log is empty
 * @param lastTerm the term at {@code lastIndex}
 * @param bytes the uncompressed size of the entries
 */
public record LogReport(
    long group,
    HardState hardState,
    SnapshotMetadata snapshot,
    long firstIndex,
    long lastIndex,
    long lastTerm,
    long bytes) {

  /** The groups that have a log, ascending. */
  public static List<Long> groups(StoredLogs stored, String where) {
    LogFormat.check(stored, where, false);
    return stored.groups();
  }

  /**
   * Reads and verifies every record of a group, as recovery does.
   *
   * @param progress receives the index of each entry read
   * @throws io.raftoral.storage.StorageException if a record is corrupt
   */
  public static LogReport read(StoredLogs stored, String where, long group, LongConsumer progress) {
    long[] bytes = new long[1];
    StoredGroupLog log =
        new StoredGroupLog(
            stored,
            where,
            group,
            0,
            (value, index) -> {
              bytes[0] += value.length;
              progress.accept(index);
            });
    return new LogReport(
        group,
        log.hardState(),
        log.replacedBy(),
        log.firstIndex(),
        log.lastIndex(),
        log.term(log.lastIndex()),
        bytes[0]);
  }
}
