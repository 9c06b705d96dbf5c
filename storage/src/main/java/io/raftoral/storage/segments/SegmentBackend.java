package io.raftoral.storage.segments;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.wal.WalDirectory;
import io.raftoral.storage.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;

/**
 * A log backend that stores entries in a {@link WriteAheadLog} (WAL) and spills long-lived ones to
 * a {@link TableBackend}, "the tables", which is RocksDB in production. Batches are written only to
 * the WAL, and entries are read from it. When free segments run low, live entries in the oldest
 * segments move to the tables. Raft has usually compacted them already, so nearly every entry is
 * written once.
 *
 * <p><strong>Visibility.</strong> {@link SegmentIndex} locates each record. A change takes effect
 * only once it is durable in the WAL: the database may flush at any time, and must never persist a
 * change that the WAL could lose.
 *
 * <p><strong>Recovery.</strong> The tables contain all changes up to {@link
 * LogRecords#newestRecord}, and possibly later ones. The WAL is replayed from that record to its
 * end, in order, so repeated changes produce the same final state.
 */
public final class SegmentBackend implements LogBackend {
  /** The number of changes indexed per batch during recovery. */
  private static final int RECOVERY_BATCH_CHANGES = 10_000;

  /** The approximate chunk size for moving entries. Each chunk blocks other reads and writes. */
  private static final int CHUNK_BYTES = 256 << 10;

  /** The tables are synced after this many chunks, before the database would stall writes. */
  private static final int CHUNKS_BEFORE_SYNC = 32;

  private final String store;
  private final TableBackend tables;
  private final SegmentIndex index;
  private final WriteAheadLog files;

  /** Moves entries from the files to the tables. */
  private final ExecutorService mover;

  /** The number of segments kept free for new writes. */
  private final int spareFiles;

  /** Changes that are written but not known to be durable. Confined to the writer. */
  private final List<LogRecords.Change> unsynced = new ArrayList<>();

  private SegmentBackend(
      WalDirectory directory,
      String store,
      TableBackend tables,
      WriteAheadLog.Limits limits,
      ExecutorService mover,
      boolean created)
      throws IOException {
    this.store = store;
    this.tables = tables;
    this.mover = mover;
    this.spareFiles = Math.max(1, limits.maxSegments() / 4);
    this.index = new SegmentIndex(store, tables, (position, into) -> files().read(position, into));
    long newest = LogRecords.newestRecord(tables);
    // Open an existing log even if the store's marker is missing, so that data is never discarded.
    if (created || newest > 0 || WriteAheadLog.exists(directory)) {
      this.files =
          WriteAheadLog.open(
              directory,
              store,
              limits,
              this::fileEnded,
              newest,
              (sequence, position, batch) -> {
                unsynced.addAll(LogRecords.changes(batch, batch.length, position));
                if (unsynced.size() >= RECOVERY_BATCH_CHANGES) {
                  index.take(unsynced);
                }
              });
      index.take(unsynced);
      files.release(newest);
    } else {
      this.files = WriteAheadLog.create(directory, store, limits, this::fileEnded);
    }
    keepSpareFiles();
  }

  private WriteAheadLog files() {
    return files;
  }

  /**
   * Opens the log in {@code directory}.
   *
   * @param tables need not be durable until synced; closed with this backend, or if opening fails
   * @param mover moves entries to the tables, one task at a time. A write that needs a free segment
   *     waits for it, so an executor without threads must run a task immediately if one is already
   *     queued
   * @param created whether the log must already exist
   */
  public static SegmentBackend open(
      WalDirectory directory,
      String store,
      TableBackend tables,
      WriteAheadLog.Limits limits,
      ExecutorService mover,
      boolean created) {
    boolean open = false;
    try {
      SegmentBackend backend = new SegmentBackend(directory, store, tables, limits, mover, created);
      open = true;
      return backend;
    } catch (IOException e) {
      throw StorageException.of(store, "cannot open its write-ahead log", e);
    } finally {
      if (!open) {
        mover.shutdown();
        tables.close();
      }
    }
  }

  /** Returns a read-only view of the segments and tables of a store that may be in use. */
  public static StoredLogs inspect(WalDirectory directory, String store, TableBackend tables) {
    TreeMap<Long, byte[]> records = new TreeMap<>();
    SegmentIndex index =
        new SegmentIndex(
            store,
            tables,
            (position, into) -> {
              Map.Entry<Long, byte[]> record = records.floorEntry(position);
              if (record != null) {
                int at = (int) (position - record.getKey());
                into.put(
                    record.getValue(),
                    at,
                    Math.min(into.remaining(), record.getValue().length - at));
              }
            });
    try {
      WriteAheadLog.read(
          directory,
          store,
          LogRecords.newestRecord(tables),
          (sequence, position, batch) -> {
            records.put(position, batch);
            index.take(LogRecords.changes(batch, batch.length, position));
          });
    } catch (IOException e) {
      throw StorageException.of(store, "cannot read its write-ahead log", e);
    }
    return index;
  }

  @Override
  public StoredLogs stored() {
    return index;
  }

  @Override
  public void append(RawBatch batch) {
    try {
      long position = files.append(batch.stored(), batch.sizeBytes());
      unsynced.addAll(LogRecords.changes(batch.stored(), batch.sizeBytes(), position));
    } catch (IOException e) {
      throw StorageException.of(store, "cannot be written", e);
    }
  }

  @Override
  public void sync() {
    try {
      files.sync();
    } catch (IOException e) {
      throw StorageException.of(store, "cannot be synced", e);
    }
    index.take(unsynced);
  }

  @Override
  public void rest() {
    try {
      files.seal();
    } catch (IOException e) {
      throw StorageException.of(store, "cannot be written", e);
    }
  }

  /** Called when a segment is full and durable, before the next one starts. */
  private void fileEnded() {
    index.take(unsynced);
    keepSpareFiles();
  }

  private void keepSpareFiles() {
    if (files.spareFiles() < spareFiles) {
      mover.execute(() -> {
        try {
          // Free an extra half of the spare count, to avoid running for every segment. This
          // never includes the newest full segment, whose content may not be indexed yet.
          int missingSpares = spareFiles - files.spareFiles();
          if (missingSpares > 0) {
            free(missingSpares + spareFiles / 2);
          }
        } catch (IOException | RuntimeException | Error e) {
          files.fail(e);
        }
      });
    }
  }

  /**
   * Moves the live entries of the oldest full segments to the tables, so that the segments can be
   * reused.
   */
  private void free(int count) throws IOException {
    WriteAheadLog.Oldest oldest = files.oldest(count);
    if (oldest == null) {
      return;
    }
    int chunks = 0;
    for (SegmentIndex.Group group : index.all()) {
      for (long next = 0; next < Long.MAX_VALUE; ) {
        next = move(group, next, oldest.endPlace());
        if (next < Long.MAX_VALUE && ++chunks % CHUNKS_BEFORE_SYNC == 0) {
          tables.sync();
        }
      }
    }
    RawBatch mark = new RawBatch();
    LogRecords.putNewestRecord(mark, oldest.last());
    tables.append(mark);
    tables.sync();
    index.lock.lock();
    try {
      index.all().forEach(group -> group.leave(oldest.endPlace()));
      files.release(oldest.last());
    } finally {
      index.lock.unlock();
    }
  }

  /**
   * Copies a chunk of entries, starting at index {@code from} and located before {@code endPlace},
   * to the tables, along with the group's pending deletions and metadata. Holds the lock
   * throughout, so that a later truncation also reaches the tables.
   *
   * @return the index to continue from, or {@link Long#MAX_VALUE} when done
   */
  private long move(SegmentIndex.Group group, long from, long endPlace) throws IOException {
    RawBatch chunk = new RawBatch();
    index.lock.lock();
    try {
      group.settle(chunk);
      long next = Math.max(from, group.first);
      int entries = 0;
      for (;
          next < group.end && group.place(next) < endPlace && chunk.sizeBytes() < CHUNK_BYTES;
          next++) {
        if (group.place(next) != SegmentIndex.Group.NOWHERE) {
          LogRecords.putEntry(chunk, group.number, next, index.read(group, next));
          group.stored(next);
          entries++;
        }
      }
      if (chunk.count() > 0) {
        tables.append(chunk);
      }
      return entries == 0 ? Long.MAX_VALUE : next;
    } finally {
      index.lock.unlock();
    }
  }

  /**
   * Moves the whole log to the tables and closes this backend, leaving the tables open. Call before
   * the first write, while all segments count as full.
   */
  public void dissolve() {
    try {
      mover.close();
      free(Integer.MAX_VALUE);
      closeFiles();
    } catch (IOException e) {
      throw StorageException.of(store, "cannot move its entries out of its write-ahead log", e);
    }
  }

  @Override
  public long sizeBytes() {
    return files.sizeBytes() + tables.sizeBytes();
  }

  /** Closes the backend. The next open replays the log, as after a crash. */
  @Override
  public void close() {
    try {
      closeFiles();
    } catch (IOException e) {
      throw StorageException.of(store, "cannot close its write-ahead log", e);
    } finally {
      tables.close();
    }
  }

  private void closeFiles() throws IOException {
    index.close();
    mover.close();
    index.lock.lock();
    try {
      files.close();
    } finally {
      index.lock.unlock();
    }
  }
}
