package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.engine.state.KeyLayout.Range;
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
 * What a batch has put and deleted, by key. Nearly all of it is looked up, and little walked over: it is put in order when somebody
 * does that for the first time, and stays so until the batch ends. A few values are kept beyond that, which saves reading them back.
 */
final class WrittenKeys {
  /** How many values are kept for later batches. */
  static final int MAX_KEPT = 4_096;

  private final Map<Key, Written> written = new LinkedHashMap<>();

  /** Some of what the store has or gets with this batch, the eldest first. */
  private final LinkedHashMap<Key, Written> kept = new LinkedHashMap<>();

  private @Nullable NavigableMap<byte[], Written> inOrder;
  private long bytes;

  /**
   * The last that the batch has done to a key.
   *
   * @param value null if it has deleted it
   * @param isNew whether the store has nothing there
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Written(byte @Nullable [] value, boolean isNew) {}

  /** Bytes that are compared by what they are. */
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

  @Nullable Written get(byte[] key) {
    return written.get(new Key(key));
  }

  /** The same, or else what an earlier batch has put and kept. */
  @Nullable Written getOrKept(byte[] key) {
    Key wanted = new Key(key);
    Written last = written.get(wanted);
    return last != null ? last : kept.get(wanted);
  }

  /** Keeps what this batch has put for a key until something else is, or there are too many. */
  void keep(byte[] key) {
    Key wanted = new Key(key);
    kept.put(wanted, Objects.requireNonNull(written.get(wanted)));
    if (kept.size() > MAX_KEPT) {
      kept.pollFirstEntry();
    }
  }

  /** Returns what was there. */
  @Nullable Written put(byte[] key, Written last) {
    if (inOrder != null) {
      inOrder.put(key, last);
    }
    bytes += last.value() == null ? 0 : last.value().length;
    Key changed = new Key(key);
    kept.remove(changed);
    return written.put(changed, last);
  }

  void remove(byte[] key) {
    Key gone = new Key(key);
    written.remove(gone);
    kept.remove(gone);
    if (inOrder != null) {
      inOrder.remove(key);
    }
  }

  void removeAll(Range range) {
    new ArrayList<>(in(range).keySet()).forEach(this::remove);
  }

  /** What belongs to a range, in the order of keys. */
  NavigableMap<byte[], Written> in(Range range) {
    if (inOrder == null) {
      inOrder = new TreeMap<>(Arrays::compareUnsigned);
      each(inOrder::put);
    }
    return inOrder.subMap(range.from(), true, range.to(), false);
  }

  /** How many keys the batch has changed. */
  int size() {
    return written.size();
  }

  /** How long all values were that it has put. */
  long bytes() {
    return bytes;
  }

  /** Visits all, in any order. */
  void each(BiConsumer<byte[], Written> visitor) {
    written.forEach((key, last) -> visitor.accept(key.bytes, last));
  }

  /** The batch is written. */
  void clear() {
    written.clear();
    bytes = 0;
    inOrder = null;
  }

  /** The store has another state. */
  void forget() {
    kept.clear();
  }
}
