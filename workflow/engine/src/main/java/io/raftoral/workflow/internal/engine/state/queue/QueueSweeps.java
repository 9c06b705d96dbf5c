package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a queue, or applies its new per-key limit, in steps if too many permits are held for one
 * command. Meanwhile the queue grants no permits, or cannot be created again.
 *
 * <p>The command handles the numbered keys, of which there are few. The stored record is the store
 * key at which the next step continues.
 */
final class QueueSweeps {
  private static final int RECORDS_PER_SCAN = 100;

  private final StateWriter writer;
  private final QueueState queues;
  private final ConcurrencyKeyTable keys;
  private final QueueScheduler scheduler;

  QueueSweeps(
      StateWriter writer, QueueState queues, ConcurrencyKeyTable keys, QueueScheduler scheduler) {
    this.writer = writer;
    this.queues = queues;
    this.keys = keys;
    this.scheduler = scheduler;
  }

  /** Starts a sweep unless the command can visit all permits itself. Returns whether it did. */
  boolean beginIfLarge(LiveQueue queue) {
    long cost = (long) DeferredWork.RUN_BYTES * queue.running;
    if (writer.deferred.canAfford(cost)) {
      writer.deferred.charge(cost);
      return false;
    }
    boolean isDeleted = queues.find(queue.name) == null;
    for (ConcurrencyKeyState key : new TreeMap<>(queue.numberedKeys).values()) {
      if (isDeleted) {
        keys.remove(queue, key);
      } else {
        scheduler.updatePositions(queue, key);
      }
    }
    // A deleted queue drops its buffered records, so what is left would depend on batch boundaries.
    keys.write(queue);
    writer.flushRecords();
    writer.deferred.put(writer.keys.queueSweep(queue.name), queue.keys.namedKeys().from());
    return true;
  }

  /** Continues sweeps until the budget is spent. */
  void step() {
    while (writer.deferred.hasBudget()) {
      Map.Entry<byte[], byte[]> sweep =
          writer.firstInRange(writer.keys.queueSweeps(), 1).firstEntry();
      if (sweep == null) {
        return;
      }
      byte[] next = visitRecords(writer.keys.sweptQueue(sweep.getKey()), sweep.getValue());
      if (next == null) {
        writer.delete(sweep.getKey());
      } else {
        writer.put(sweep.getKey(), next);
      }
    }
  }

  /** Returns the key at which to continue, or null if the sweep is complete. */
  private byte @Nullable [] visitRecords(String name, byte[] from) {
    LiveQueue queue = queues.find(name);
    if (queue != null) {
      keys.write(queue);
      queues.scheduleDispatch(queue);
    }
    QueueKeys layout = writer.keys.queueKeys(name);
    boolean visitsKeys = Arrays.compareUnsigned(from, layout.namedKeys().to()) < 0;
    byte[] to = (visitsKeys ? layout.namedKeys() : layout.permits()).to();
    NavigableMap<byte[], byte[]> records =
        writer.firstInRange(new KeyLayout.Range(from, to), RECORDS_PER_SCAN + 1);
    byte[] next = records.size() > RECORDS_PER_SCAN ? records.pollLastEntry().getKey() : null;
    for (byte[] key : records.keySet()) {
      writer.deferred.charge(DeferredWork.RUN_BYTES);
      if (queue == null) {
        writer.delete(key);
      } else {
        scheduler.updatePositions(queue, keys.get(queue, layout.keyName(key)));
      }
    }
    return next == null && queue == null && visitsKeys ? layout.permits().from() : next;
  }
}
