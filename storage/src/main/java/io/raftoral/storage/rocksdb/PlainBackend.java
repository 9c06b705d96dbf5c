package io.raftoral.storage.rocksdb;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores logs in plain RocksDB: batches go to its write-ahead log and memtable, then to SST files.
 *
 * <p>Entries before the log's start are removed by deleting whole SST files. A tombstone would make
 * the newest file overlap all older ones, and RocksDB would rewrite them.
 *
 * <p>RocksDB names its write-ahead logs {@code *.log}, so cleanup jobs delete or truncate them.
 * Their content is also in the memtables, and a flush makes it durable again.
 */
final class PlainBackend extends TableBackend {
  private static final Logger LOG = QueuedLog.of(PlainBackend.class);

  private static final int MAX_WAL_REPLACEMENTS = 10;

  private final RocksTable rocks;
  private final NewestWal newest;

  private final boolean syncing;
  private final @Nullable Object lockFileKey;

  /** Whether the current write-ahead log has a record. */
  private boolean written;

  /** Whether a sync has checked the write-ahead log since the last {@link #rest}. */
  private boolean checked;

  /** Entries whose files are deleted after the next sync, which makes the new start durable. */
  private @Nullable Prefix obsolete;

  private record Prefix(long group, long lastIndex) {}

  /** The database must have been opened with {@link RocksTuning#writingAhead}. */
  PlainBackend(RocksTable rocks, NewestWal newest, boolean syncing) {
    super(rocks);
    this.rocks = rocks;
    this.newest = newest;

    this.syncing = syncing;
    lockFileKey = lockFileKey();
  }

  @Override
  public void append(RawBatch batch) {
    rocks.appendAhead(batch);
    written = true;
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
    if (newest.isIntact(written)) {
      newest.synced();
    } else {
      replaceWal();
    }
    checked = true;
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
  public void rest() {
    if (!checked && !newest.isIntact(written)) {
      replaceWal();
    }
    checked = false;
  }

  @Override
  public void prepareClose() {
    if (ownsDirectory()) {
      rocks.sync();
      newest.flushed();
    }
  }

  private void replaceWal() {
    // Without its directory, a flush would stop the node while a backup can still save its data.
    for (int i = 0; ownsDirectory(); i++) {
      if (i == MAX_WAL_REPLACEMENTS) {
        throw new StorageException(
            StorageException.Kind.IO,
            "another program keeps removing the *.log files in "
                + newest.directory()
                + ": stop it");
      }
      // RocksDB starts a new write-ahead log only if both the old one and a memtable have a record.
      rocks.appendAhead(new RawBatch());
      LogFormat.stamp(new TableBackend(rocks), LogFormat.PLAIN);
      rocks.syncAhead();
      written = false;
      if (newest.isIntact(false)) {
        newest.synced();
        LOG.error(
            "Another program has deleted or truncated the write-ahead log (*.log) in {}. Its entries were"
                + " saved from memory, but a crash at that moment would have lost them. Exclude the data directory"
                + " from log rotation and cleanup jobs",
            newest.directory());
        return;
      }
    }
  }

  /** Returns false if the directory has been removed or replaced. */
  private boolean ownsDirectory() {
    return Objects.equals(lockFileKey, lockFileKey());
  }

  private @Nullable Object lockFileKey() {
    try {
      return Files.readAttributes(newest.directory().resolve("LOCK"), BasicFileAttributes.class)
          .fileKey();
    } catch (IOException removed) {
      return null;
    }
  }

  @Override
  public long sizeBytes() {
    return super.sizeBytes() + rocks.property(Family.LOG, "rocksdb.cur-size-all-mem-tables");
  }
}
