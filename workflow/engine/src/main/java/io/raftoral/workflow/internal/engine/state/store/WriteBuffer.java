package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the puts and deletes of one batch by key.
 *
 * <p>Point lookups are far more common than scans, so the sorted index is built on the first scan
 * and maintained until the batch ends. Selected values stay cached after the batch, which saves
 * reading them back.
 */
final class WriteBuffer {
  /** The maximum number of values that are cached for later batches. */
  static final int MAX_CACHED_VALUES = 4_096;

  private final Map<Key, Write> written = new LinkedHashMap<>();

  /** Cached values that are in the store or will be with this batch, oldest first. */
  private final LinkedHashMap<Key, Write> cached = new LinkedHashMap<>();

  private @Nullable NavigableMap<byte[], Write> sorted;
  private long bytes;

  /**
   * The batch's last write to a key.
   *
   * @param value null for a delete
   * @param isNew whether the key is absent from the store
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Write(byte @Nullable [] value, boolean isNew) {}

  /** A byte array with value equality, for use as a map key. */
  static final class Key {
    private final byte[] bytes;
    private final int hash;

    Key(byte[] bytes) {
      this.bytes = bytes;
      hash = Arrays.hashCode(bytes);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && hash == key.hash && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  @Nullable Write get(byte[] key) {
    return written.get(new Key(key));
  }

  /** Returns the batch's last write to a key, or else a value cached by an earlier batch. */
  @Nullable Write getOrCached(byte[] key) {
    Key mapKey = new Key(key);
    Write write = written.get(mapKey);
    return write != null ? write : cached.get(mapKey);
  }

  /**
   * Caches the value that this batch has put, until the key is written again or the value is
   * evicted.
   */
  void retainInCache(byte[] key) {
    Key mapKey = new Key(key);
    cached.put(mapKey, Objects.requireNonNull(written.get(mapKey)));
    if (cached.size() > MAX_CACHED_VALUES) {
      cached.pollFirstEntry();
    }
  }

  /** Records a write and returns the batch's previous write to the key, if any. */
  @Nullable Write put(byte[] key, Write write) {
    if (sorted != null) {
      sorted.put(key, write);
    }
    bytes += write.value() == null ? 0 : write.value().length;
    Key changedKey = new Key(key);
    cached.remove(changedKey);
    return written.put(changedKey, write);
  }

  void remove(byte[] key) {
    Key removedKey = new Key(key);
    written.remove(removedKey);
    cached.remove(removedKey);
    if (sorted != null) {
      sorted.remove(key);
    }
  }

  void removeAll(Range range) {
    new ArrayList<>(inRange(range).keySet()).forEach(this::remove);
  }

  /** Returns the writes within a range, in key order. */
  NavigableMap<byte[], Write> inRange(Range range) {
    if (sorted == null) {
      sorted = new TreeMap<>(Arrays::compareUnsigned);
      forEach(sorted::put);
    }
    return sorted.subMap(range.from(), true, range.to(), false);
  }

  /** How many keys the batch has changed. */
  int size() {
    return written.size();
  }

  /** The total size of all values that the batch has put, including overwritten ones. */
  long bytes() {
    return bytes;
  }

  /** Visits all writes, in no particular order. */
  void forEach(BiConsumer<byte[], Write> visitor) {
    written.forEach((key, write) -> visitor.accept(key.bytes, write));
  }

  /** Discards the buffered writes once the batch is written. Cached values remain. */
  void clear() {
    written.clear();
    bytes = 0;
    sorted = null;
  }

  /** Clears the cached values after the store's state was replaced. */
  void clearCache() {
    cached.clear();
  }
}
