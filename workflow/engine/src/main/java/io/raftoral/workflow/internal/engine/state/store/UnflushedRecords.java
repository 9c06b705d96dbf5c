package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Buffers sequentially numbered records for {@link RecordPage}s, most of which are removed before
 * their batch is written. A record stays an object until the batch is written or pages are scanned.
 * If it is removed earlier, it is never serialized.
 *
 * @param <V> the immutable record type
 */
public final class UnflushedRecords<V> implements StateWriter.RecordBuffer {
  private final BiFunction<Long, V, byte[]> keyFunction;
  private final Function<V, byte[]> encode;

  /**
   * The buffered records, indexed from number {@link #firstNumber}. Null marks a gap or a removed
   * record.
   */
  private final List<@Nullable V> buffered = new ArrayList<>(0);

  private long firstNumber;

  public UnflushedRecords(BiFunction<Long, V, byte[]> key, Function<V, byte[]> encode) {
    this.keyFunction = key;
    this.encode = encode;
  }

  /** Adds a record, whose number must be the highest so far. */
  public void add(StateWriter writer, long number, V record) {
    if (buffered.isEmpty()) {
      firstNumber = number;
      writer.registerUnflushed(this);
    }
    while (firstNumber + buffered.size() < number) {
      buffered.add(null);
    }
    buffered.add(record);
  }

  /**
   * Replaces a buffered record. Returns false if the record has already been flushed to its page.
   */
  public boolean replace(long number, V record) {
    if (take(number) == null) {
      return false;
    }
    buffered.set((int) (number - firstNumber), record);
    return true;
  }

  /**
   * Removes and returns a buffered record, or returns null if it has already been flushed to its
   * page.
   */
  public @Nullable V take(long number) {
    return get(number) == null ? null : buffered.set((int) (number - firstNumber), null);
  }

  /** Like {@link #take}, but keeps the record. */
  public @Nullable V get(long number) {
    return number >= firstNumber && number - firstNumber < buffered.size()
        ? buffered.get((int) (number - firstNumber))
        : null;
  }

  @Override
  public void flush(StateWriter writer) {
    for (int i = 0; i < buffered.size(); i++) {
      V record = buffered.get(i);
      if (record != null) {
        long number = firstNumber + i;
        byte[] storeKey = keyFunction.apply(number, record);
        if (number - number % RecordPage.CAPACITY >= firstNumber) {
          writer.markPageEmpty(storeKey);
        }
        writer.put(storeKey, encode.apply(record));
      }
    }
    buffered.clear();
  }
}
