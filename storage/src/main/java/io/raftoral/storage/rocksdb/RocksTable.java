package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStore.SeekingVisitor;
import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A table backed by RocksDB. Batches stay in memory until {@link #sync()} flushes them to SST
 * files. Only {@link #appendAhead} also writes to RocksDB's write-ahead log.
 *
 * <p>Calling a closed RocksDB crashes the JVM, so every call holds a read lock, and closing takes
 * the write lock. Closing waits for calls in progress; scans check for it and abort early.
 */
final class RocksTable implements Table {
  private static final long CANCEL_CHECK_NANOS = 5_000_000;

  private final String store;
  private final RocksTuning tuning;
  private final RocksDB db;
  private final Map<Family, ColumnFamilyHandle> handles = new EnumMap<>(Family.class);
  private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
  private final WriteOptions logged = new WriteOptions();

  /** Views that were not closed. */
  private final Set<SnapshotView> views = ConcurrentHashMap.newKeySet();

  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
  private volatile boolean closed;
  private volatile @Nullable String damage;

  private RocksTable(
      String store, RocksTuning tuning, RocksDB db, List<ColumnFamilyHandle> handles) {
    this.store = store;
    this.tuning = tuning;
    this.db = db;
    for (ColumnFamilyHandle handle : handles) {
      this.handles.put(Family.ofNumber(handle.getID()), handle);
    }
  }

  /**
   * Opens a database and takes over {@code tuning}, which is closed with it or if it cannot be
   * opened.
   *
   * @param store the store's name in messages
   * @param mode whether the database may be created or modified
   */
  static RocksTable open(Path directory, String store, RocksTuning tuning, Mode mode) {
    List<ColumnFamilyDescriptor> descriptors = tuning.families();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    boolean open = false;
    try {
      boolean create = mode == Mode.CREATE;
      tuning.options().setCreateIfMissing(create).setCreateMissingColumnFamilies(create);
      if (mode != Mode.READ_ONLY) {
        tuning.writeDirectly(directory);
      }
      RocksDB db =
          mode == Mode.READ_ONLY
              ? RocksDB.openReadOnly(tuning.options(), directory.toString(), descriptors, handles)
              : RocksDB.open(tuning.options(), directory.toString(), descriptors, handles);
      open = true;
      return new RocksTable(store, tuning, db, handles);
    } catch (RocksDBException e) {
      throw RocksErrors.translate(store, "cannot be opened", e);
    } finally {
      if (!open) {
        tuning.close();
      }
    }
  }

  /** How a database is opened. */
  enum Mode {
    /** The database is new, or its creation was interrupted. */
    CREATE,
    /** The database must exist. */
    EXISTING,
    /** The database must exist and is not modified. Another process may have it open. */
    READ_ONLY
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    lockIfOpen();
    try {
      return db.get(handle(family), key);
    } catch (RocksDBException e) {
      throw readFailure(e);
    } finally {
      unlockAfterCall();
    }
  }

  @Override
  public void scan(Family family, byte[] from, byte[] to, Visitor visitor) {
    walk(family, from, to, visitor, false, null);
  }

  @Override
  public void scanBackwards(Family family, byte[] from, byte[] to, Visitor visitor) {
    walk(family, from, to, visitor, true, null);
  }

  @Override
  public void skipScan(Family family, byte[] from, byte[] to, SeekingVisitor visitor) {
    lockIfOpen();
    try (Slice upper = new Slice(to);
        ReadOptions options = new ReadOptions().setIterateUpperBound(upper);
        RocksIterator iterator = db.newIterator(handle(family), options)) {
      iterator.seek(from);
      while (iterator.isValid()) {
        requireOpen();
        byte @Nullable [] next = visitor.visit(iterator.key(), iterator.value());
        if (next == null) {
          return;
        }
        // The target is often the adjacent key, and next() costs a tenth of a seek.
        iterator.next();
        if (iterator.isValid() && Arrays.compareUnsigned(iterator.key(), next) < 0) {
          iterator.seek(next);
        }
      }
      // An iterator that met a bad block looks like one that is at its end.
      iterator.status();
    } catch (RocksDBException e) {
      throw readFailure(e);
    } finally {
      unlockAfterCall();
    }
  }

  private void walk(
      Family family,
      byte[] from,
      byte[] to,
      Visitor visitor,
      boolean backwards,
      @Nullable Snapshot snapshot) {
    lockIfOpen();
    // An iterator sees the database as it was when it was made; the bounds keep it from reading
    // blocks beyond them.
    try (Slice lower = new Slice(from);
        Slice upper = new Slice(to);
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lower).setIterateUpperBound(upper);
        RocksIterator iterator =
            db.newIterator(
                handle(family), snapshot == null ? options : options.setSnapshot(snapshot))) {
      if (backwards) {
        iterator.seekToLast();
      } else {
        iterator.seekToFirst();
      }
      while (iterator.isValid()) {
        requireOpen();
        if (!visitor.visit(iterator.key(), iterator.value())) {
          return;
        }
        if (backwards) {
          iterator.prev();
        } else {
          iterator.next();
        }
      }
      // An iterator that met a bad block looks like one that is at its end.
      iterator.status();
    } catch (RocksDBException e) {
      throw readFailure(e);
    } finally {
      unlockAfterCall();
    }
  }

  @Override
  public StateStore.View view(Family family) {
    lockIfOpen();
    try {
      SnapshotView view = new SnapshotView(family, db.getSnapshot());
      views.add(view);
      return view;
    } finally {
      unlockAfterCall();
    }
  }

  /** A RocksDB snapshot. Closing the store releases any that are still open. */
  private final class SnapshotView implements StateStore.View {
    private final Family family;
    private final Snapshot snapshot;

    SnapshotView(Family family, Snapshot snapshot) {
      this.family = family;
      this.snapshot = snapshot;
    }

    @Override
    public void scan(byte[] from, byte[] to, Visitor visitor) {
      lockIfOpen();
      try {
        if (!views.contains(this)) {
          throw new StorageException(
              StorageException.Kind.CLOSED, "a view of " + store + " is closed");
        }
        walk(family, from, to, visitor, false, snapshot);
      } finally {
        unlockAfterCall();
      }
    }

    @Override
    public void close() {
      lock.readLock().lock();
      try {
        release();
      } finally {
        lock.readLock().unlock();
      }
    }

    private void release() {
      if (views.remove(this)) {
        db.releaseSnapshot(snapshot);
      }
    }
  }

  /**
   * Replaces the state in {@code [from, to)} by ingesting SST files. This is atomic for readers but
   * not across a crash, after which the caller must repeat it.
   */
  void replaceRange(byte[] from, byte[] to, IncomingRange.Offer offer) {
    if (lock.getReadHoldCount() > 0) {
      throw new IllegalStateException(store + " cannot be modified during iteration");
    }
    lock.writeLock().lock();
    try (IngestExternalFileOptions options =
        new IngestExternalFileOptions().setMoveFiles(offer.mayTake())) {
      requireOpen();
      ColumnFamilyHandle state = handle(Family.STATE);
      // Drop whole files unless a view still needs them. The range deletion covers the remaining
      // keys, and compacting it away lets the new files be ingested at the bottom level.
      if (views.isEmpty()) {
        db.deleteFilesInRanges(state, List.of(from, to), false);
      }
      db.deleteRange(state, unlogged, from, to);
      writeTables(List.of(state));
      db.compactRange(state, from, to);
      if (!offer.files().isEmpty()) {
        db.ingestExternalFile(state, offer.files(), options);
      }
    } catch (RocksDBException e) {
      throw RocksErrors.translate(store, "cannot ingest the incoming snapshot", e);
    } finally {
      lock.writeLock().unlock();
    }
  }

  RocksTuning tuning() {
    return tuning;
  }

  @Override
  public void append(RawBatch batch) {
    write(batch, unlogged);
  }

  /** Writes a batch that is durable after {@link #syncAhead}, long before it is in a table file. */
  void appendAhead(RawBatch batch) {
    write(batch, logged);
  }

  private void write(RawBatch batch, WriteOptions options) {
    run(
        "cannot be written",
        () -> {
          try (WriteBatch raw = new WriteBatch(batch.toByteArray())) {
            db.write(options, raw);
          }
          requireNoBackgroundError();
        });
  }

  @Override
  public void sync() {
    run("cannot be synced", () -> writeTables(handles.values()));
  }

  /** Makes the batches of {@link #appendAhead} durable. */
  void syncAhead() {
    run("cannot be synced", db::syncWal);
  }

  /**
   * Deletes the SST files whose keys are all in {@code [from, to)}, except in level 0 and during
   * their compaction. Reads of that range are undefined afterwards.
   */
  void deleteFilesWithin(Family family, byte[] from, byte[] to) {
    run(
        "cannot delete obsolete files",
        () -> db.deleteFilesInRanges(handle(family), List.of(from, to), false));
  }

  @Override
  public long sizeBytes(Family family) {
    return property(family, "rocksdb.total-sst-files-size");
  }

  /**
   * A number that RocksDB reports about one family, as in {@code rocksdb.estimate-live-data-size}.
   */
  long property(Family family, String name) {
    lockIfOpen();
    try {
      return db.getLongProperty(handle(family), name);
    } catch (RocksDBException e) {
      throw RocksErrors.translate(store, "cannot report property " + name, e);
    } finally {
      unlockAfterCall();
    }
  }

  /** Passes the names of the live files to {@code visitor}, with file deletion suspended. */
  void visitFiles(Consumer<List<String>> visitor) {
    run(
        "cannot list its files",
        () -> {
          db.disableFileDeletions();
          try {
            // Strip the leading slash.
            visitor.accept(
                db.getLiveFiles(false).files.stream().map(file -> file.substring(1)).toList());
          } finally {
            db.enableFileDeletions();
          }
        });
  }

  private StorageException readFailure(RocksDBException e) {
    StorageException failure = RocksErrors.translate(store, "cannot be read", e);
    if (failure.kind() == StorageException.Kind.DAMAGED) {
      damage = failure.getMessage();
    }
    return failure;
  }

  /** Describes the corruption that a read has found; null if none has. */
  @Nullable String damage() {
    return damage;
  }

  /** Changes a family's options. */
  void tune(Family family, MutableColumnFamilyOptions changed) {
    run("cannot be tuned", () -> db.setOptions(handle(family), changed));
  }

  /**
   * Compacts a whole family. Gives up, and deletes its unfinished output, when {@code mustStop}
   * holds, or when a snapshot installation or {@link #close} is waiting.
   *
   * @return whether it has finished
   */
  boolean compact(Family family, BooleanSupplier mustStop) {
    lockIfOpen();
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      options
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
          .setAllowWriteStall(true)
          .setCanceled(false);
      AtomicReference<@Nullable RocksDBException> failure = new AtomicReference<>();
      Thread compaction =
          Thread.ofPlatform()
              .daemon()
              .name("raftoral-compaction")
              .start(() -> {
                try {
                  db.compactRange(handle(family), null, null, options);
                } catch (RocksDBException e) {
                  failure.set(e);
                }
              });
      try {
        while (compaction.isAlive() && !lock.hasQueuedThreads() && !mustStop.getAsBoolean()) {
          LockSupport.parkNanos(CANCEL_CHECK_NANOS);
        }
      } finally {
        options.setCanceled(true);
        while (compaction.isAlive()) {
          LockSupport.parkNanos(CANCEL_CHECK_NANOS);
        }
      }
      RocksDBException e = failure.get();
      if (e != null
          && (e.getStatus() == null || e.getStatus().getCode() != Status.Code.Incomplete)) {
        throw RocksErrors.translate(store, "cannot be compacted", e);
      }
      return e == null;
    } finally {
      unlockAfterCall();
    }
  }

  /** Reads every block of every file and compares it with its checksum. */
  void verifyChecksums() {
    run("failed checksum verification", () -> db.verifyChecksum());
  }

  /** Writes the in-memory tables of a family to files. */
  void flushTables(Family family) {
    run("cannot be written", () -> writeTables(List.of(handle(family))));
  }

  private void writeTables(Collection<ColumnFamilyHandle> families) throws RocksDBException {
    // Without allowWriteStall, the flush waits until another file would not stall writes: forever,
    // if compaction is blocked.
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
      db.flush(options, List.copyOf(families));
    }
    requireNoBackgroundError();
  }

  /**
   * Fails if a flush or compaction has ever failed, even if RocksDB has resumed since. An event
   * listener would miss errors: RocksJava throws instead of calling it for the reasons that its
   * enum lacks.
   */
  private void requireNoBackgroundError() throws RocksDBException {
    if (db.getLongProperty("rocksdb.background-errors") > 0) {
      // While RocksDB is stopped, a write fails with the original error.
      try (WriteBatch empty = new WriteBatch()) {
        db.write(unlogged, empty);
      }
      throw new RocksDBException(
          "a background flush or compaction has failed, for example on a full disk; the file LOG in that directory has the cause");
    }
  }

  @Override
  public void close() {
    if (lock.getReadHoldCount() > 0) {
      throw new IllegalStateException(store + " cannot be closed during iteration");
    }
    closed = true;
    lock.writeLock().lock();
    try {
      if (!db.isOwningHandle()) {
        return;
      }
      List.copyOf(views).forEach(SnapshotView::release);
      handles.values().forEach(ColumnFamilyHandle::close);
      db.close();
      unlogged.close();
      logged.close();
      tuning.close();
    } finally {
      lock.writeLock().unlock();
    }
  }

  private ColumnFamilyHandle handle(Family family) {
    ColumnFamilyHandle handle = handles.get(family);
    if (handle == null) {
      throw new IllegalArgumentException(store + " has no family " + family.storedName());
    }
    return handle;
  }

  /** A database operation. */
  private interface Work {
    void run() throws RocksDBException;
  }

  /**
   * Runs an operation while keeping the database open.
   *
   * @param errorText the error text, as in {@code cannot be written}
   */
  private void run(String errorText, Work work) {
    lockIfOpen();
    try {
      work.run();
    } catch (RocksDBException e) {
      throw RocksErrors.translate(store, errorText, e);
    } finally {
      unlockAfterCall();
    }
  }

  private void lockIfOpen() {
    lock.readLock().lock();
    if (closed) {
      lock.readLock().unlock();
      requireOpen();
    }
  }

  private void unlockAfterCall() {
    lock.readLock().unlock();
  }

  private void requireOpen() {
    if (closed) {
      throw new StorageException(StorageException.Kind.CLOSED, store + " is closed");
    }
  }
}
