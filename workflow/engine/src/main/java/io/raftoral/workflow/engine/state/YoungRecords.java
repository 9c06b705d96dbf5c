package io.raftoral.workflow.engine.state;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records on {@link RecordPage}s that are numbered as they come, and most of which go before their batch is written. A new one stays an
 * object until then, or until somebody walks over pages; one that goes sooner never gets a key or bytes.
 *
 * @param <V> what they say; never changed
 */
final class YoungRecords<V> implements StateWriter.Unsettled {
  private final BiFunction<Long, V, byte[]> key;
  private final Function<V, byte[]> encode;

  /** Those that are on no page, from number {@link #first} on. */
  private final List<@Nullable V> young = new ArrayList<>(0);

  private long first;

  YoungRecords(BiFunction<Long, V, byte[]> key, Function<V, byte[]> encode) {
    this.key = key;
    this.encode = encode;
  }

  /** Adds one with the highest number so far. */
  void add(StateWriter writer, long number, V record) {
    if (young.isEmpty()) {
      first = number;
      writer.pagesLack(this);
    }
    while (first + young.size() < number) {
      young.add(null);
    }
    young.add(record);
  }

  /** Puts another in the place of one. Returns false if that is on its page. */
  boolean replace(long number, V record) {
    if (take(number) == null) {
      return false;
    }
    young.set((int) (number - first), record);
    return true;
  }

  /** Removes one, and returns it; null if it is on its page. */
  @Nullable V take(long number) {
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
