package io.raftoral.workflow.engine.state;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records of one kind on {@link RecordPage}s, most of which go before their batch is written. A new one stays an object until then, or
 * until somebody walks over pages; one that goes sooner never gets a key or bytes. All who read or change one by its key do so here.
 *
 * @param <K> tells them apart
 * @param <V> what they say; never changed
 */
final class YoungRecords<K, V> {
  private final StateWriter writer;
  private final Function<K, byte[]> key;
  private final Function<V, byte[]> encode;
  private final Function<byte[], V> decode;

  /** Those that are on no page. */
  private final Map<K, V> young = new LinkedHashMap<>();

  YoungRecords(StateWriter writer, Function<K, byte[]> key, Function<V, byte[]> encode, Function<byte[], V> decode) {
    this.writer = writer;
    this.key = key;
    this.encode = encode;
    this.decode = decode;
    writer.pagesLack(this);
  }

  /** Adds one that is not there. */
  void add(K which, V record) {
    young.put(which, record);
  }

  @Nullable V get(K which) {
    V record = young.get(which);
    byte[] stored = record == null ? writer.get(key.apply(which)) : null;
    return stored == null ? record : decode.apply(stored);
  }

  /** Changes one that is there. */
  void replace(K which, V record) {
    if (young.replace(which, record) == null) {
      writer.put(key.apply(which), encode.apply(record));
    }
  }

  /** Removes one, and returns it; null if it is not there. */
  @Nullable V take(K which) {
    V record = young.remove(which);
    if (record != null) {
      return record;
    }
    byte[] at = key.apply(which);
    byte[] stored = writer.get(at);
    if (stored == null) {
      return null;
    }
    writer.delete(at);
    return decode.apply(stored);
  }

  /** Removes one that is there. */
  void remove(K which) {
    if (young.remove(which) == null) {
      writer.delete(key.apply(which));
    }
  }

  /** Puts all on their pages. */
  void settle() {
    if (!young.isEmpty()) {
      young.forEach((which, record) -> writer.put(key.apply(which), encode.apply(record)));
      young.clear();
    }
  }
}
