package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.table.Table;
import java.util.ArrayDeque;

/**
 * The disk that holds a node's applied state. It outlives processes; a crash loses any number of
 * the newest unflushed writes.
 */
public final class StateMedia {
  private MemoryDisk disk = new MemoryDisk();
  private final ArrayDeque<Long> unsyncedIndexes = new ArrayDeque<>();
  private long durableIndex;
  private boolean failing;

  /** Whether the current process has observed a failure of this disk. */
  private boolean failureObserved;

  /** Opens the table for a new process. */
  Table open() {
    return disk.attach();
  }

  /**
   * Loses a random suffix of the unflushed writes, because the state store has no write-ahead log.
   */
  public void crash(SimRandom random) {
    failureObserved = false;
    int survivingBatches = random.nextInt(disk.unsynced() + 1);
    disk.crash(survivingBatches);
    for (int i = 0; i < survivingBatches && !unsyncedIndexes.isEmpty(); i++) {
      durableIndex = unsyncedIndexes.removeFirst();
    }
    unsyncedIndexes.clear();
  }

  /** Replaces the disk with an empty one. */
  public void wipe() {
    disk = new MemoryDisk();
    unsyncedIndexes.clear();
    durableIndex = 0;
  }

  /** The next writes, or flushes, fail until the node is healed or dies. */
  public void fail(boolean flush) {
    failing = true;
    if (flush) {
      disk.failSyncs(StorageException.Kind.IO);
    } else {
      disk.failWrites(StorageException.Kind.FULL);
    }
  }

  /** Repairs the disk. A process that saw it fail stays broken, and may report that much later. */
  public void heal() {
    failing = false;
    disk.repair();
  }

  /** Whether an injected fault explains a store error. */
  public boolean explainsError() {
    return failing || failureObserved;
  }

  /** Records a failed store operation. */
  void failed() {
    failureObserved = failing;
  }

  /** Returns the applied index that would survive a crash. */
  public long durableIndex() {
    return durableIndex;
  }

  /** A batch was written that brought the state to {@code index}. */
  void written(long index) {
    unsyncedIndexes.addLast(index);
    noteDurable();
  }

  private void noteDurable() {
    while (unsyncedIndexes.size() > disk.unsynced()) {
      durableIndex = unsyncedIndexes.removeFirst();
    }
  }

  /** How many batches were written. */
  long writes() {
    return disk.writes();
  }

  /** Makes the first {@code writes} batches durable. */
  void flush(long writes) {
    disk.sync(writes);
    noteDurable();
  }
}
