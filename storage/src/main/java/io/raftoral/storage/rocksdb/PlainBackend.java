package io.raftoral.storage.rocksdb;

import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import org.jspecify.annotations.Nullable;

/**
 * Stores logs in plain RocksDB: batches go to its write-ahead log and memtable, then to SST files.
 *
 * <p>Entries before the log's start are removed by deleting whole SST files. A tombstone would make
 * the newest file overlap all older ones, and RocksDB would rewrite them.
 */
final class PlainBackend extends TableBackend {
  private final RocksTable rocks;
  private final NewestWal newest;

  private final boolean syncing;

  /** Entries whose files are deleted after the next sync, which makes the new start durable. */
  private @Nullable Prefix obsolete;

  private record Prefix(long group, long lastIndex) {}

  /** The database must have been opened with {@link RocksTuning#writingAhead}. */
  PlainBackend(RocksTable rocks, NewestWal newest, boolean syncing) {
    super(rocks);
    this.rocks = rocks;
    this.newest = newest;

    this.syncing = syncing;
  }

  @Override
  public void append(RawBatch batch) {
    rocks.appendAhead(batch);
  }

  @Override
  public boolean reclaimPrefix(long group, long lastIndex) {
    obsolete = new Prefix(group, lastIndex);
    return true;
  }

  @Override
  public void sync() {
    if (syncing) {
      rocks.syncAhead();
    }
    newest.synced();
    if (obsolete != null) {
      // Start at index 0, to include files that earlier deletions had to skip.
      rocks.deleteFilesWithin(
          Family.LOG,
          LogRecords.entryKey(obsolete.group(), 0),
          LogRecords.entryKey(obsolete.group(), obsolete.lastIndex() + 1));
      obsolete = null;
    }
  }

  @Override
  public long sizeBytes() {
    return super.sizeBytes() + rocks.property(Family.LOG, "rocksdb.cur-size-all-mem-tables");
  }
}
