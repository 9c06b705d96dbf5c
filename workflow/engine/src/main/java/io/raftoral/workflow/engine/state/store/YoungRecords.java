package io.raftoral.workflow.engine.state.store;

import io.raftoral.workflow.engine.state.codec.RecordPage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Buffers sequentially numbered records for {@link RecordPage}s, most of which are removed before their batch is
 * written. A record stays an object until the batch is written or pages are scanned. If it is removed earlier, it is
 * never serialized.
 *
 * @param <V> the immutable record type
 */
public final class YoungRecords<V> implements StateWriter.Unsettled {
  private final BiFunction<Long, V, byte[]> key;
  private final Function<V, byte[]> encode;

  /** The buffered records, indexed from number {@link #first}. Null marks a gap or a removed record. */
  private final List<@Nullable V> young = new ArrayList<>(0);

  private long first;

  public YoungRecords(BiFunction<Long, V, byte[]> key, Function<V, byte[]> encode) {
    this.key = key;
    this.encode = encode;
  }

  /** Adds a record, whose number must be the highest so far. */
  public void add(StateWriter writer, long number, V record) {
    if (young.isEmpty()) {
      first = number;
      writer.pagesLack(this);
    }
    while (first + young.size() < number) {
      young.add(null);
    }
    young.add(record);
  }

  /** Replaces a buffered record. Returns false if the record has already been flushed to its page. */
  public boolean replace(long number, V record) {
    if (take(number) == null) {
      return false;
    }
    young.set((int) (number - first), record);
    return true;
  }

  /** Removes and returns a buffered record, or returns null if it has already been flushed to its page. */
  public @Nullable V take(long number) {
    return number >= first && number - first < young.size() ? young.set((int) (number - first), null) : null;
  }

  @Override
  public void settle(StateWriter writer) {
    for (int i = 0; i < young.size(); i++) {
      V record = young.get(i);
      if (record != null) {
        long number = first + i;
        byte[] at = key.apply(number, record);
        if (number - number % RecordPage.SIZE >= first) {
          writer.beginsPage(at);
        }
        writer.put(at, encode.apply(record));
      }
    }
    young.clear();
  }
}
