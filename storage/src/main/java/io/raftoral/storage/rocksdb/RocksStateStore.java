package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import io.raftoral.storage.table.TableStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.MutableColumnFamilyOptions;

/**
 * Stores a node's applied state in RocksDB. The write-ahead log is disabled, because the Raft log
 * serves that purpose. Batches stay in memory until the memtable is full or {@link #flush()} is
 * called.
 *
 * <p>Values are stored in blob files, which are deleted once unreferenced. A few values of a
 * long-lived run could keep a file alive forever. Blob garbage collection relocates such values,
 * but rewrites a share of all values on every compaction, which costs 8 to 9% of a workflow step's
 * CPU time. It is therefore enabled only while the garbage ratio is high.
 */
public final class RocksStateStore extends TableStateStore {
  /**
   * The size of each of at most six memtables. Suits a small service: at most 160 MiB, including
   * caches.
   */
  static final long WRITE_BUFFER_BYTES = 16L << 20;

  /** The garbage ratio above which blob garbage collection starts. */
  static final double GC_START_RATIO = 0.5;

  /** The garbage ratio at which blob garbage collection stops. */
  private static final double GC_STOP_RATIO = 0.25;

  /** The oldest share of the blob files that a compaction collects: RocksDB's default. */
  private static final double GC_AGE_CUTOFF = 0.25;

  /** What a compaction may write before a cancellation stops it. */
  private static final long CANCEL_MARGIN_BYTES = 8L << 20;

  private static final int MAX_RECLAIM_ROUNDS = 8;

  private final RocksTable rocks;
  private final Path directory;
  private final String name;
  private boolean collecting;
  private double ageCutoff = GC_AGE_CUTOFF;

  /** Whether {@link #reclaimSpace} controls the garbage collection. */
  private boolean reclaiming;

  private RocksStateStore(RocksTable rocks, Table disk, Path directory, String name) {
    super(disk, name);
    this.rocks = rocks;
    this.directory = directory;
    this.name = name;
  }

  /**
   * Opens the store in {@code directory}, created if it was never there.
   *
   * @throws io.raftoral.storage.StorageException if it is in use, damaged, of a newer format, or
   *     the disk fails
   */
  public static RocksStateStore open(Path directory) {
    return open(directory, WRITE_BUFFER_BYTES);
  }

  /** Opens the store with a custom memtable size, for tests. */
  static RocksStateStore open(Path directory, long writeBufferBytes) {
    return open(directory, writeBufferBytes, UnaryOperator.identity());
  }

  /**
   * Opens the store for tests.
   *
   * @param disk wraps the table to inject faults
   */
  static RocksStateStore open(Path directory, long writeBufferBytes, UnaryOperator<Table> disk) {
    RocksLibrary.load();
    String name = "state store " + directory;
    RocksFiles files = new RocksFiles(directory, name);
    boolean created = files.created();
    RocksTable rocks =
        RocksTable.open(
            directory,
            name,
            RocksTuning.forState(writeBufferBytes),
            created ? RocksTable.Mode.EXISTING : RocksTable.Mode.CREATE);
    boolean ready = false;
    try {
      if (created) {
        rocks.visitFiles(files::requirePresent);
        TableStateStore.check(rocks, name);
      } else {
        TableStateStore.stamp(rocks);
      }
      for (IncomingRange range : IncomingRange.toInstall(directory)) {
        FileReplacement.installCommitted(rocks, name, range);
      }
      files.markCreated();
      ready = true;
      return new RocksStateStore(rocks, disk.apply(rocks), directory, name);
    } catch (IOException e) {
      throw StorageException.of(
          name, "cannot check for an incoming snapshot in " + IncomingRange.parent(directory), e);
    } finally {
      if (!ready) {
        rocks.close();
      }
    }
  }

  @Override
  public void flush() {
    super.flush();
    collectGarbage();
  }

  /**
   * Toggles blob garbage collection by garbage ratio. Toggling writes to disk, so it can report a
   * disk failure.
   */
  private synchronized void collectGarbage() {
    boolean shouldCollect =
        garbageBytes() > (collecting ? GC_STOP_RATIO : GC_START_RATIO) * blobBytes();
    double cutoff = shouldCollect ? automaticCutoff() : ageCutoff;
    if ((shouldCollect != collecting || cutoff != ageCutoff) && !reclaiming) {
      collecting = shouldCollect;
      tuneCollection(false, cutoff);
    }
  }

  private long garbageBytes() {
    return rocks.property(Family.STATE, "rocksdb.live-blob-file-garbage-size");
  }

  private long blobBytes() {
    return rocks.property(Family.STATE, "rocksdb.live-blob-file-size");
  }

  /** An automatic compaction cannot be cancelled, so what it rewrites must fit on the disk. */
  private double automaticCutoff() {
    return Math.min(
        GC_AGE_CUTOFF, directory.toFile().getUsableSpace() / 2.0 / Math.max(1, blobBytes()));
  }

  private synchronized void tuneCollection(boolean reclaim, double cutoff) {
    reclaiming = reclaim;
    ageCutoff = cutoff;
    rocks.tune(
        Family.STATE,
        MutableColumnFamilyOptions.builder()
            .setEnableBlobGarbageCollection(collecting || reclaim)
            .setBlobGarbageCollectionAgeCutoff(ageCutoff)
            // Automatic compactions cannot be cancelled before they fill the disk.
            .setDisableAutoCompactions(reclaim)
            .build());
  }

  /**
   * Frees the disk space of deleted records, which RocksDB otherwise does only after many more
   * writes. Blocks. Each compaction gives up once it has used half of the free space. Calls must
   * not overlap.
   */
  public void reclaimSpace(LongSupplier freeBytes) {
    if (!canCompact(freeBytes.getAsLong() / 2)) {
      return;
    }
    try {
      // Compacting only the keys reveals the garbage, and deletes the files that hold nothing else.
      if (!compact(0, freeBytes)) {
        return;
      }
      // Rewrite as many of the oldest files as fit, which frees the space for rewriting more.
      double cutoff = freeBytes.getAsLong() / 4.0 / Math.max(1, blobBytes() - garbageBytes());
      for (int round = 0;
          round < MAX_RECLAIM_ROUNDS
              && garbageBytes()
                  > Math.min(GC_STOP_RATIO * blobBytes(), freeBytes.getAsLong() / 2.0);
          round++) {
        cutoff = Math.min(1, cutoff);
        cutoff *= compact(cutoff, freeBytes) ? 2 : 0.5;
      }
    } finally {
      tuneCollection(false, automaticCutoff());
    }
  }

  private boolean canCompact(long budgetBytes) {
    // A compaction starts with a flush, which cannot be cancelled.
    return budgetBytes
        >= Math.max(
            CANCEL_MARGIN_BYTES, rocks.property(Family.STATE, "rocksdb.cur-size-all-mem-tables"));
  }

  /** Rewrites the keys and the oldest share of the blob files; returns whether it has finished. */
  private boolean compact(double cutoff, LongSupplier freeBytes) {
    long halfBytes = freeBytes.getAsLong() / 2;
    if (!canCompact(halfBytes)) {
      return false;
    }
    tuneCollection(true, cutoff);
    return rocks.compact(Family.STATE, () -> freeBytes.getAsLong() < halfBytes);
  }

  @Override
  public @Nullable String damage() {
    String corruptFile = rocks.damage();
    return corruptFile != null ? corruptFile : super.damage();
  }

  /** Whether blob garbage collection is enabled. */
  synchronized boolean isCollectingGarbage() {
    return collecting;
  }

  @Override
  public Replacement replace(byte[] from, byte[] to) {
    return new FileReplacement(rocks, this, directory, name, from, to);
  }

  RocksTable table() {
    return rocks;
  }

  /** Returns the state's approximate size, including unflushed memtables. */
  public long sizeBytes() {
    return rocks.property(Family.STATE, "rocksdb.total-sst-files-size")
        + rocks.property(Family.STATE, "rocksdb.total-blob-file-size")
        + rocks.property(Family.STATE, "rocksdb.cur-size-all-mem-tables");
  }
}
