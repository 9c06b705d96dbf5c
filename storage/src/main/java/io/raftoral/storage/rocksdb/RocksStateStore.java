package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import io.raftoral.storage.table.TableStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/**
 * The applied state of a node in one RocksDB without a write-ahead log: the Raft log is one.
 * Batches are in memory until a table of them is full or {@link #flush()} writes it out.
 *
 * <p>Values lie in files of their own. A file goes by itself when nothing refers to it any more;
 * what a long run has written among others that are gone would hold it back for ever. RocksDB can
 * move such values to new files when it merges tables, but then it moves a part of all that is
 * there, needed or not, each time: 8 to 9 % of what a workflow's step takes of the processor. So it
 * is told to only while there is much garbage.
 */
public final class RocksStateStore extends TableStateStore {
  /**
   * Size of one in-memory table, of which there are six at most: for a small service, at most 160
   * MiB with all caches.
   */
  static final long WRITE_BUFFER_BYTES = 16L << 20;

  /** Values are moved from when this part of their files is garbage. */
  static final double MUCH_GARBAGE = 0.5;

  /** They are moved until it is no more than this. */
  private static final double LITTLE_GARBAGE = 0.25;

  private final RocksTable rocks;
  private final Path directory;
  private final String name;
  private boolean collecting;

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

  /** For tests, with another size of in-memory tables. */
  static RocksStateStore open(Path directory, long writeBufferBytes) {
    return open(directory, writeBufferBytes, UnaryOperator.identity());
  }

  /**
   * For tests.
   *
   * @param disk may put something that fails between the store and the database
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
        FileReplacement.installDecided(rocks, name, range);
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
   * Looks how much garbage there is. That writes to the disk at times, so a disk that fails shows
   * here, too.
   */
  private synchronized void collectGarbage() {
    long garbage = rocks.property(Family.STATE, "rocksdb.live-blob-file-garbage-size");
    long all = rocks.property(Family.STATE, "rocksdb.live-blob-file-size");
    boolean wanted = garbage > (collecting ? LITTLE_GARBAGE : MUCH_GARBAGE) * all;
    if (wanted != collecting) {
      rocks.collectGarbage(Family.STATE, wanted);
      collecting = wanted;
    }
  }

  /** Whether values are moved so that the files of others can go. */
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

  /** What the state takes on disk and in memory that is not yet on disk, about, in bytes. */
  public long sizeBytes() {
    return rocks.property(Family.STATE, "rocksdb.total-sst-files-size")
        + rocks.property(Family.STATE, "rocksdb.total-blob-file-size")
        + rocks.property(Family.STATE, "rocksdb.cur-size-all-mem-tables");
  }
}
