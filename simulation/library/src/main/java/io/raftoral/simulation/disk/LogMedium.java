package io.raftoral.simulation.disk;

import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.table.Table;
import java.io.IOException;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The simulated on-disk data of a log store, which outlives the process. */
abstract class LogMedium {
  private boolean created;
  private long newestDurableBatch;

  /** Whether a log store was opened here before. */
  final boolean created() {
    return created;
  }

  /**
   * Opens the backend for a new process.
   *
   * @param crashInjector wraps the table that stands in for RocksDB in a segmented log, to inject
   *     crashes
   * @param mover runs background tasks
   */
  abstract LogBackend open(UnaryOperator<Table> crashInjector, SimMover mover);

  /** Records that the log store exists, so that later processes must find it. */
  final void markCreated() {
    created = true;
  }

  /** Returns the number, from 1, of the newest batch that is known to be durable. */
  final long durable() {
    return newestDurableBatch;
  }

  /** Records that this batch and all earlier ones are durable. */
  void settled(SimBackend.Batch batch) {
    newestDurableBatch = batch.record();
  }

  /** Makes the next sync fail if {@code sync} is true, and otherwise the next write. */
  abstract void failNext(boolean sync);

  /** Cancels pending faults. */
  abstract void repair();

  /** Whether this process has seen the disk fail. */
  abstract boolean failed();

  /**
   * Simulates a process crash or a power cut.
   *
   * @return the number of unsynced batches that survive
   */
  abstract int crash(boolean power) throws IOException;

  /**
   * Flips a bit in live data.
   *
   * @param logs the durable logs of all groups
   * @return false if there is no live data
   */
  abstract boolean flipBit(Map<Long, LogImage> logs);
}
