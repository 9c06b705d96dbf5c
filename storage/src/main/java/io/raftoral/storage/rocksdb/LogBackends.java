package io.raftoral.storage.rocksdb;

import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.segments.SegmentBackend;
import io.raftoral.storage.wal.WalDirectory;
import io.raftoral.storage.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Opens a log store's backend, first migrating a directory that has the other {@link LogLayout}.
 *
 * <p>The format version in the SST files determines the layout. It changes only once all data is in
 * SST files, so an interrupted migration leaves the store unchanged and restarts at the next open.
 * Under {@link LogFormat#PLAIN}, the segment files are ignored and emptied.
 */
public final class LogBackends {
  private final Path directory;
  private final String name;
  private final LogStoreOptions options;

  /** Whether the store was created earlier, and therefore must exist. */
  private final boolean created;

  /** If false, writes are reported durable without a sync. Only for benchmarks. */
  private final boolean syncing;

  LogBackends(
      Path directory, String name, LogStoreOptions options, boolean created, boolean syncing) {
    this.directory = directory;
    this.name = name;
    this.options = options;
    this.created = created;
    this.syncing = syncing;
  }

  /**
   * Returns the backend factory for the log in {@code directory}.
   *
   * @param syncing false for a log that never syncs
   * @throws StorageException if a log was created earlier and its files are incomplete
   */
  public static LogBackends in(Path directory, LogStoreOptions options, boolean syncing) {
    String name = "log store " + directory;
    return new LogBackends(
        directory, name, options, new RocksFiles(directory, name).created(), syncing);
  }

  /** Whether there was a log before it was opened. */
  public boolean created() {
    return created;
  }

  /**
   * Records that the log exists, so that its absence is later treated as corruption, not a first
   * start.
   */
  public void markCreated() {
    new RocksFiles(directory, name).markCreated();
  }

  /**
   * Opens the log; the caller closes it.
   *
   * @param type null to keep the layout of an existing log, and to use RocksDB for a new one
   */
  public LogBackend open(@Nullable LogLayout type) {
    RocksLibrary.load();
    if (created) {
      new RocksFiles(directory, name).deleteTrash();
    }
    NewestWal.require(directory, name, true);
    return switch (type) {
      case SEGMENTS -> segments();
      case ROCKSDB -> openRocksDbLayout(false);
      case null -> openRocksDbLayout(created);
    };
  }

  private LogBackend segments() {
    RocksTable rocks = open(RocksTuning.forLog(options));
    try {
      TableBackend tables = new TableBackend(rocks);
      if (LogFormat.version(tables, name) == LogFormat.PLAIN) {
        emptySegments();
        // This also flushes RocksDB's memtables.
        LogFormat.stamp(tables, LogFormat.SEGMENTS);
      }
      NewestWal.forget(directory, name);
      return segments(tables, segmentsOf(directory, syncing));
    } catch (Throwable e) {
      rocks.close();
      throw e;
    }
  }

  /** Opens the RocksDB layout. A log in segments is migrated, unless {@code keepSegments}. */
  private LogBackend openRocksDbLayout(boolean keepSegments) {
    NewestWal newest = new NewestWal(directory, name);
    RocksTable rocks =
        open(RocksTuning.forLog(options).writingAhead(newest, options.maxWalBytes()));
    try {
      TableBackend tables = new TableBackend(rocks);
      if (LogFormat.version(tables, name) != LogFormat.PLAIN) {
        if (keepSegments) {
          rocks.close();
          return segments();
        }
        takeOverSegments(tables);
        LogFormat.stamp(tables, LogFormat.PLAIN);
      }
      // Release 0.1.0 looks for segments before checking the version, and would report corruption
      // without them.
      emptySegments();
      return new PlainBackend(rocks, newest, syncing);
    } catch (Throwable e) {
      rocks.close();
      throw e;
    }
  }

  /** Moves all that the segments hold to {@code tables}. */
  void takeOverSegments(TableBackend tables) {
    SegmentBackend segmentBackend = segments(tables, segmentsOf(directory, true));
    try {
      LogFormat.check(segmentBackend.stored(), name, !created);
      segmentBackend.dissolve();
    } catch (Throwable e) {
      segmentBackend.close();
      throw e;
    }
  }

  private SegmentBackend segments(TableBackend tables, WalDirectory segments) {
    return SegmentBackend.open(
        segments,
        name,
        tables,
        limits(),
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("raftoral-log-mover").daemon().factory()),
        created);
  }

  /** Creates an empty segment log next to a database that does not use one. */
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
    return RocksTable.open(
        directory, name, tuning, created ? RocksTable.Mode.EXISTING : RocksTable.Mode.CREATE);
  }

  /** Returns a read-only view of a store that may be in use. */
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
