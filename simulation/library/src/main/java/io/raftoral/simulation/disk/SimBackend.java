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
  private final LogBackend next;
  private final Consumer<Batch> durable;
  private final Deque<Batch> unsynced = new ArrayDeque<>();
  private long settled;

  /**
   * What one batch changes.
   *
   * @param record its number in the log store
   * @param known the newest batch that was known to be durable when it was written; the write-ahead
   *     log records this
   */
  record Batch(long record, long known, List<StoredChange> changes) {}

  /**
   * Wraps a backend whose newest batch is {@code settled}.
   *
   * @param durable receives each durable batch, in order
   */
  SimBackend(LogBackend next, long settled, Consumer<Batch> durable) {
    this.next = next;
    this.settled = settled;
    this.durable = durable;
  }

  /** Returns the number of batches that a power cut may lose. */
  int unsynced() {
    return unsynced.size();
  }

  /** The first {@code count} of the batches that were not synced are durable. */
  void settle(int count) {
    for (int i = 0; i < count; i++) {
      Batch batch = unsynced.remove();
      settled = batch.record();
      durable.accept(batch);
    }
  }

  @Override
  public StoredLogs stored() {
    return next.stored();
  }

  @Override
  public void append(RawBatch batch) {
    long known = settled;
    next.append(batch);
    unsynced.add(new Batch(settled + unsynced.size() + 1, known, StoredChange.of(batch)));
  }

  @Override
  public void sync() {
    next.sync();
    settle(unsynced.size());
  }

  @Override
  public void rest() {
    next.rest();
  }

  @Override
  public long sizeBytes() {
    return next.sizeBytes();
  }

  @Override
  public void close() {
    next.close();
  }
}
