package io.raftoral.storage.table;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch.Family;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A state store backed by a table, which subclasses supply.
 *
 * <p>A record is the caller's value followed by a big-endian CRC-32C (4 bytes) of key and value. It
 * detects corruption in JVM or RocksDB memory, and records stored under the wrong key. The format
 * version is such a record, under the key {@code "format"} in the {@code meta} family.
 *
 * <p>After a write or flush fails, all later ones fail with the same cause. The disk's content is
 * then unknown, and a successful flush would wrongly report it as durable.
 */
public class TableStateStore implements StateStore {
  private static final byte VERSION = 1;
  private static final byte[] FORMAT = {'f', 'o', 'r', 'm', 'a', 't'};

  private final Table table;
  private final String name;
  // Serializes the batches of different groups, which come from different threads. Syncs and
  // batches do not block each other.
  private final ReentrantLock writeLock = new ReentrantLock();
  private volatile @Nullable RuntimeException failure;
  private volatile boolean closed;
  private volatile @Nullable String damage;

  /**
   * Takes over the table.
   *
   * @param name names the store in messages
   */
  public TableStateStore(Table table, String name) {
    this.table = table;
    this.name = name;
  }

  /** Durably writes a new store's format version. */
  public static void stamp(Table table) {
    RawBatch batch = new RawBatch();
    batch.put(Family.META, FORMAT, RawBatch.sealed(FORMAT, new byte[] {VERSION}));
    table.append(batch);
    table.sync();
  }

  /** Rejects a store whose format version is newer or missing. */
  public static void check(Table table, String store) {
    byte[] stored = table.get(Family.META, FORMAT);
    if (stored == null) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          store
              + " is damaged: the record of its format version is missing. "
              + StorageException.REJOIN_ADVICE);
    }
    byte[] version = verifyAndUnwrap(store, FORMAT, stored);
    if (version.length != 1 || version[0] != VERSION) {
      throw new StorageException(
          StorageException.Kind.NEWER_FORMAT,
          store
              + " has format version "
              + (version.length == 0 ? 0 : version[0])
              + ", but this release supports version "
              + VERSION
              + "; run the newer release that wrote it");
    }
  }

  private static byte[] verifyAndUnwrap(String store, byte[] key, byte[] stored) {
    if (!RawBatch.isSealed(key, stored)) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          store
              + " is damaged: the record "
              + HexFormat.of().formatHex(key)
              + " does not match its checksum; check disk and memory. "
              + StorageException.REJOIN_ADVICE);
    }
    return Arrays.copyOf(stored, stored.length - RawBatch.CHECKSUM_BYTES);
  }

  private byte[] unwrap(byte[] key, byte[] stored) {
    try {
      return verifyAndUnwrap(name, key, stored);
    } catch (StorageException e) {
      damage = e.getMessage();
      throw e;
    }
  }

  /** Describes the corruption that a read has found, with the remedy; null if none has. */
  public @Nullable String damage() {
    return damage;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    byte[] stored = table.get(Family.STATE, key);
    return stored == null ? null : unwrap(key, stored);
  }

  @Override
  public void write(Batch batch) {
    if (!(batch instanceof TableBatch tableBatch)) {
      throw new IllegalArgumentException(
          "the batch was made by another kind of store: " + batch.getClass().getName());
    }
    if (tableBatch.raw.count() == 0) {
      return;
    }
    writeLock.lock();
    try {
      runUnlessFailed(() -> table.append(tableBatch.raw));
    } finally {
      writeLock.unlock();
    }
    tableBatch.raw.clear();
  }

  @Override
  public Batch newBatch() {
    return new TableBatch();
  }

  @Override
  public void scan(byte[] from, byte[] to, Visitor visitor) {
    table.scan(Family.STATE, from, to, verifyingVisitor(visitor));
  }

  @Override
  public void scanBackwards(byte[] from, byte[] to, Visitor visitor) {
    table.scanBackwards(Family.STATE, from, to, verifyingVisitor(visitor));
  }

  @Override
  public void skipScan(byte[] from, byte[] to, SeekingVisitor visitor) {
    table.skipScan(
        Family.STATE, from, to, (key, stored) -> visitor.visit(key, unwrap(key, stored)));
  }

  @Override
  public byte[] skipGap(byte[] from) {
    return table.skipGap(Family.STATE, from);
  }

  private Visitor verifyingVisitor(Visitor visitor) {
    return (key, stored) -> visitor.visit(key, unwrap(key, stored));
  }

  @Override
  public View view() {
    View tableView = table.view(Family.STATE);
    return new View() {
      @Override
      public void scan(byte[] from, byte[] to, Visitor visitor) {
        tableView.scan(from, to, verifyingVisitor(visitor));
      }

      @Override
      public void close() {
        tableView.close();
      }
    };
  }

  /** Stages the replacement in memory. The RocksDB store overrides this to use files. */
  @Override
  public Replacement replace(byte[] from, byte[] to) {
    return new BatchReplacement(this, from, to);
  }

  /** Runs a store-wide change while blocking batches. If it fails, so does every later write. */
  public void exclusively(Runnable change) {
    writeLock.lock();
    try {
      runUnlessFailed(change);
    } finally {
      writeLock.unlock();
    }
  }

  @Override
  public void flush() {
    runUnlessFailed(table::sync);
  }

  /**
   * Flushes and closes, waiting for calls in progress; scans abort with an exception. If {@link
   * #flush()} fails, its exception is thrown after closing.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    try {
      flush();
    } finally {
      abandon();
    }
  }

  /**
   * Simulates a process kill by closing without a flush. Later calls throw {@code
   * StorageException.Kind.CLOSED}. The underlying storage can be reopened immediately.
   */
  public void abandon() {
    closed = true;
    table.close();
  }

  private void runUnlessFailed(Runnable work) {
    RuntimeException earlierFailure = failure;
    if (earlierFailure != null) {
      StorageException.Kind kind =
          earlierFailure instanceof StorageException e ? e.kind() : StorageException.Kind.IO;
      throw new StorageException(
          kind,
          name + " rejects writes because an earlier write failed: " + earlierFailure.getMessage(),
          earlierFailure);
    }
    try {
      work.run();
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    }
  }

  /** New content for a range, gathered in one batch: for stores that are in memory anyway. */
  public static final class BatchReplacement implements Replacement {
    private final StateStore store;
    private final byte[] from;
    private final byte[] to;
    private final Batch batch;
    private byte @Nullable [] last;

    /**
     * New content for {@code [from, to)} of {@code store}, put in place by one batch of that store.
     */
    public BatchReplacement(StateStore store, byte[] from, byte[] to) {
      this.store = store;
      this.from = from.clone();
      this.to = to.clone();
      this.batch = store.newBatch();
      batch.deleteRange(from, to);
    }

    @Override
    public void put(byte[] key, byte[] value) {
      requireNext(key, last, from, to);
      batch.put(key.clone(), value.clone());
      last = key.clone();
    }

    @Override
    public void install() {
      store.write(batch);
      store.flush();
    }

    @Override
    public void close() {}
  }

  /** Checks that {@code key} is in the range that is replaced and comes after {@code last}. */
  public static void requireNext(byte[] key, byte @Nullable [] last, byte[] from, byte[] to) {
    if (Arrays.compareUnsigned(key, from) < 0 || Arrays.compareUnsigned(key, to) >= 0) {
      throw new IllegalArgumentException("a key is outside of the range that is replaced");
    }
    if (last != null && Arrays.compareUnsigned(key, last) <= 0) {
      throw new IllegalArgumentException("keys must be in strictly ascending order");
    }
  }

  private static final class TableBatch implements Batch {
    private final RawBatch raw = new RawBatch();

    @Override
    public void put(byte[] key, byte[] value) {
      raw.beginPut(Family.STATE, key.length);
      raw.write(key);
      raw.beginValue(value.length + RawBatch.CHECKSUM_BYTES);
      raw.write(value);
      raw.endValueWithChecksum();
    }

    @Override
    public void put(byte[] key, int length, StateStore.ValueWriter value) {
      raw.beginPut(Family.STATE, key.length);
      raw.write(key);
      raw.beginValue(length + RawBatch.CHECKSUM_BYTES);
      raw.write(length, value);
      raw.endValueWithChecksum();
    }

    @Override
    public void delete(byte[] key) {
      raw.delete(Family.STATE, key);
    }

    @Override
    public void deleteRange(byte[] from, byte[] to) {
      raw.deleteRange(Family.STATE, from, to);
    }
  }
}
