package io.raftoral.simulation.disk;

import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.table.RawBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/** Wraps the production log backend, and reports which batches have become durable. */
final class SimBackend implements LogBackend {
  private final LogBackend delegate;
  private final Consumer<Batch> onDurable;
  private final Deque<Batch> unsynced = new ArrayDeque<>();
  private long newestDurableBatch;

  /**
   * What one batch changes.
   *
   * @param record its number in the log store
   * @param known the newest batch that was known to be durable when it was written; the write-ahead
   *     log records this
   */
  record Batch(long record, long known, List<StoredChange> changes) {}

  /**
   * Wraps a backend whose newest batch is {@code newestDurableBatch}.
   *
   * @param onDurable receives each durable batch, in order
   */
  SimBackend(LogBackend delegate, long newestDurableBatch, Consumer<Batch> onDurable) {
    this.delegate = delegate;
    this.newestDurableBatch = newestDurableBatch;
    this.onDurable = onDurable;
  }

  /** Returns the number of batches that a power cut may lose. */
  int unsynced() {
    return unsynced.size();
  }

  /** Reports the oldest {@code count} unsynced batches as durable. */
  void settle(int count) {
    for (int i = 0; i < count; i++) {
      Batch batch = unsynced.remove();
      newestDurableBatch = batch.record();
      onDurable.accept(batch);
    }
  }

  @Override
  public StoredLogs stored() {
    return delegate.stored();
  }

  @Override
  public void append(RawBatch batch) {
    long known = newestDurableBatch;
    delegate.append(batch);
    unsynced.add(
        new Batch(newestDurableBatch + unsynced.size() + 1, known, StoredChange.of(batch)));
  }

  @Override
  public void sync() {
    delegate.sync();
    settle(unsynced.size());
  }

  @Override
  public void rest() {
    delegate.rest();
  }

  @Override
  public long sizeBytes() {
    return delegate.sizeBytes();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
