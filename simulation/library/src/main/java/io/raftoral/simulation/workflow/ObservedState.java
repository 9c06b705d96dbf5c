package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.StateStore.SeekingVisitor;
import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.ForwardingTable;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the state store's table in one simulated process, and maintains an incremental digest: the
 * sum of the hashes of all key-value pairs. The simulator compares digests to check that all nodes
 * have the same state.
 */
public final class ObservedState extends ForwardingTable {
  /** Receives the writes of run and schedule records. */
  public interface RecordObserver {
    /**
     * A record was written or removed.
     *
     * @param before the previous value, or null
     * @param value the new value, or null for a deletion
     */
    void recordWritten(StateKey key, byte @Nullable [] before, byte @Nullable [] value);
  }

  private final StateMedia media;
  private final Table table;
  private final RecordObserver observer;
  private final Consumer<byte[]> onRead;
  private final Runnable flushing;

  /** The nesting depth of scans. */
  private int scanDepth;

  private long digest;
  private long nextIndex;
  private long writtenIndex;
  private boolean restoring;

  /**
   * Opens the state on a disk.
   *
   * @param onRead receives each key that was read, and the start key of each scan
   * @param flushing called when a flush starts; the flush completes when it returns
   */
  public ObservedState(
      StateMedia media, RecordObserver observer, Consumer<byte[]> onRead, Runnable flushing) {
    this(media, media.open(), observer, onRead, flushing);
  }

  private ObservedState(
      StateMedia media,
      Table table,
      RecordObserver observer,
      Consumer<byte[]> onRead,
      Runnable flushing) {
    super(table);
    this.media = media;
    this.table = table;
    this.observer = observer;
    this.onRead = onRead;
    this.flushing = flushing;
    table.scan(
        Family.STATE,
        new byte[0],
        StateKey.END,
        (key, stored) -> {
          digest += SimRandom.hash(key, content(stored));
          return true;
        });
  }

  /** What the engine has written, without the checksum of the store. */
  private static byte[] content(byte[] stored) {
    return Arrays.copyOf(stored, stored.length - RawBatch.CHECKSUM_BYTES);
  }

  /** The digest of the present state. */
  public long digest() {
    return digest;
  }

  /** Returns the applied index of the last written batch. */
  long writtenIndex() {
    return writtenIndex;
  }

  /** The keys of all records that belong to runs or schedules. */
  List<StateKey> keysOfWork() {
    List<StateKey> keys = new ArrayList<>();
    table.scan(
        Family.STATE,
        new byte[0],
        StateKey.END,
        (bytes, value) -> {
          StateKey key = new StateKey(bytes);
          if (key.isOfRun() || key.isOfSchedule() || key.isExpiryEntry()) {
            keys.add(key);
          }
          return true;
        });
    return keys;
  }

  /** The next batch brings the state to {@code index}. */
  void next(long index) {
    nextIndex = index;
  }

  /**
   * Suppresses write notifications during a snapshot installation, which rewrites existing
   * journals.
   */
  void restoring(boolean on) {
    restoring = on;
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    byte @Nullable [] value = table.get(family, key);
    onRead(key);
    return value;
  }

  @Override
  public void scan(Family family, byte[] from, byte[] to, Visitor visitor) {
    scanDepth++;
    try {
      table.scan(family, from, to, visitor);
    } finally {
      scanDepth--;
    }
    onRead(from);
  }

  /** Reports a read, except during a scan, which must not be preempted. */
  private void onRead(byte[] key) {
    if (scanDepth == 0) {
      onRead.accept(key);
    }
  }

  @Override
  public byte[] skipGap(Family family, byte[] from) {
    return table.skipGap(family, from);
  }

  @Override
  public void skipScan(Family family, byte[] from, byte[] to, SeekingVisitor visitor) {
    table.skipScan(family, from, to, visitor);
  }

  @Override
  public void append(RawBatch batch) {
    Map<StateKey, byte @Nullable []> before = new LinkedHashMap<>();
    Map<StateKey, byte @Nullable []> after = new LinkedHashMap<>();
    for (RawBatch.Cursor cursor = batch.changes(); cursor.next(); ) {
      switch (cursor.kind()) {
        case PUT -> set(new StateKey(cursor.key()), content(cursor.second()), before, after);
        case DELETE -> set(new StateKey(cursor.key()), null, before, after);
        case DELETE_RANGE -> {
          byte[] from = cursor.key();
          byte[] to = cursor.second();
          List<StateKey> keys = new ArrayList<>();
          table.scan(Family.STATE, from, to, (key, value) -> keys.add(new StateKey(key)));
          after.keySet().stream().filter(key -> key.isWithin(from, to)).forEach(keys::add);
          keys.forEach(key -> set(key, null, before, after));
        }
      }
    }
    onDisk(() -> table.append(batch));
    media.written(nextIndex);
    writtenIndex = nextIndex;
    after.forEach((key, value) -> {
      byte @Nullable [] old = before.get(key);
      digest -= old == null ? 0 : SimRandom.hash(key.bytes(), old);
      digest += value == null ? 0 : SimRandom.hash(key.bytes(), value);
      if (!restoring && (key.isOfRun() || key.isOfSchedule() || key.execution() != null)) {
        observer.recordWritten(key, old, value);
      }
    });
  }

  private void set(
      StateKey key,
      byte @Nullable [] value,
      Map<StateKey, byte @Nullable []> before,
      Map<StateKey, byte @Nullable []> after) {
    if (!before.containsKey(key)) {
      byte @Nullable [] stored = table.get(Family.STATE, key.bytes());
      before.put(key, stored == null ? null : content(stored));
    }
    after.put(key, value);
  }

  @Override
  public void sync() {
    long written = media.writes();
    flushing.run();
    onDisk(() -> media.flush(written));
  }

  private void onDisk(Runnable operation) {
    try {
      operation.run();
    } catch (StorageException e) {
      media.failed();
      throw e;
    }
  }
}
