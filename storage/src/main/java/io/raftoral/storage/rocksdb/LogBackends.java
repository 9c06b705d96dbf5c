package io.raftoral.storage.rocksdb;

import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.segments.SegmentBackend;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.wal.WalDirectory;
import io.raftoral.storage.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executors;

/**
 * Opens what lies under a log store, and has a directory that a store of the other type wrote changed first.
 *
 * <p>The stamp in the database's table files says what counts. It changes when everything is in table files, so a change
 * that is cut short leaves the store as it was, and the next one that opens it begins again: what lies beside the database
 * counts for nothing under {@link LogFormat#PLAIN}, and is emptied.
 */
public final class LogBackends {
  private final Path directory;
  private final String name;
  private final LogStoreOptions options;

  /** Whether there must be a store. */
  private final boolean created;

  /** False: calls durable what the disk was not asked about; for measuring alone. */
  private final boolean syncing;

  LogBackends(Path directory, String name, LogStoreOptions options, boolean created, boolean syncing) {
    this.directory = directory;
    this.name = name;
    this.options = options;
    this.created = created;
    this.syncing = syncing;
  }

  /**
   * The backends of the log in {@code directory}.
   *
   * @param syncing false for a log that never waits for the disk
   * @throws StorageException if there was a log once, and its files are not whole
   */
  public static LogBackends in(Path directory, LogStoreOptions options, boolean syncing) {
    String name = "log store " + directory;
    return new LogBackends(directory, name, options, new RocksFiles(directory, name).created(), syncing);
  }

  /** Whether there was a log before it was opened. */
  public boolean created() {
    return created;
  }

  /** From now on a missing log is damage, and not a first start. */
  public void markCreated() {
    new RocksFiles(directory, name).markCreated();
  }

  /** Opens the log in this layout; the caller closes it. */
  public LogBackend open(LogLayout type) {
    RocksLibrary.load();
    NewestWal.require(directory, name);
    return switch (type) {
      case SEGMENTS -> segments();
      case ROCKSDB -> plain();
    };
  }

  private LogBackend segments() {
    RocksTable rocks = open(RocksTuning.forLog(options));
    try {
      TableBackend tables = new TableBackend(rocks);
      if (LogFormat.version(tables, name) == LogFormat.PLAIN) {
        emptySegments();
        // Writes all that RocksDB has in memory to table files too.
        LogFormat.stamp(tables, LogFormat.SEGMENTS);
      }
      NewestWal.forget(directory, name);
      return segments(tables, segmentsOf(directory, syncing));
    } catch (Throwable e) {
      rocks.close();
      throw e;
    }
  }

  private LogBackend plain() {
    NewestWal newest = new NewestWal(directory, name);
    RocksTable rocks = open(RocksTuning.forLog(options).writingAhead(newest, options.maxWalBytes()));
    try {
      TableBackend tables = new TableBackend(rocks);
      if (LogFormat.version(tables, name) != LogFormat.PLAIN) {
        takeOverSegments(tables);
        LogFormat.stamp(tables, LogFormat.PLAIN);
      }
      // Release 0.1.0 looks for it before it looks at the stamp, and would speak of damage.
      emptySegments();
      return new PlainBackend(rocks, newest, syncing);
    } catch (Throwable e) {
      rocks.close();
      throw e;
    }
  }

  /** Logs in a RocksDB as it comes: batches go to its write-ahead log and its memory, and from there to table files. */
  private static final class PlainBackend extends TableBackend {
    private final RocksTable rocks;
    private final NewestWal newest;
    private final boolean syncing;

    /** Over a database that was opened with {@link RocksTuning#writingAhead}. */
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
    public void sync() {
      rocks.flushAhead(syncing);
      newest.synced();
    }

    @Override
    public long sizeBytes() {
      return super.sizeBytes() + rocks.property(Family.LOG, "rocksdb.cur-size-all-mem-tables");
    }
  }

  /** Moves all that the segments hold to {@code tables}. */
  void takeOverSegments(TableBackend tables) {
    SegmentBackend before = segments(tables, segmentsOf(directory, true));
    try {
      LogFormat.check(before.stored(), name, !created);
      before.dissolve();
    } catch (Throwable e) {
      before.close();
      throw e;
    }
  }

  private SegmentBackend segments(TableBackend tables, WalDirectory segments) {
    return SegmentBackend.open(
        segments,
        name,
        tables,
        limits(),
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name("raftoral-log-mover").daemon().factory()),
        created);
  }

  /** Leaves an empty log beside a database that does without one. */
  private void emptySegments() {
    try {
      WriteAheadLog.create(segmentsOf(directory, true), name, limits(), () -> {}).close();
    } catch (IOException e) {
      throw StorageException.of(name, "cannot empty its write-ahead log", e);
    }
  }

  private WriteAheadLog.Limits limits() {
    return new WriteAheadLog.Limits(options.walSegmentBytes(), options.maxWalSegments());
  }

  private RocksTable open(RocksTuning tuning) {
    return RocksTable.open(directory, name, tuning, created ? RocksTable.Mode.EXISTING : RocksTable.Mode.CREATE);
  }

  /** What a store holds that may be in use. Nothing is changed. */
  static StoredLogs inspect(Path directory, String name, RocksTable files) {
    TableBackend tables = new TableBackend(files);
    return LogFormat.version(tables, name) == LogFormat.PLAIN
        ? tables
        : SegmentBackend.inspect(segmentsOf(directory, true), name, tables);
  }

  private static WalDirectory segmentsOf(Path directory, boolean syncing) {
    Path absolute = directory.toAbsolutePath();
    return WalDirectory.of(absolute.resolveSibling(absolute.getFileName() + ".wal"), syncing);
  }
}
