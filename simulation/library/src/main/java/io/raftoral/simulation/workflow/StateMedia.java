package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.table.Table;
import java.util.ArrayDeque;

/**
 * The disk that holds a node's applied state. It outlives processes; a crash loses any suffix of
 * what is not flushed.
 */
public final class StateMedia {
  private MemoryDisk disk = new MemoryDisk();
  private final ArrayDeque<Long> unsynced = new ArrayDeque<>();
  private long durableIndex;
  private boolean failing;

  /** Whether the current process has observed a failure of this disk. */
  private boolean noticed;

  /** Opens the table for a new process. */
  Table open() {
    return disk.attach();
  }

  /**
   * Loses a random suffix of the unflushed writes, because the state store has no write-ahead log.
   */
  public void crash(SimRandom random) {
    noticed = false;
    int kept = random.nextInt(disk.unsynced() + 1);
    disk.crash(kept);
    for (int i = 0; i < kept && !unsynced.isEmpty(); i++) {
      durableIndex = unsynced.removeFirst();
    }
    unsynced.clear();
  }

  /** Replaces the disk with an empty one. */
  public void wipe() {
    disk = new MemoryDisk();
    unsynced.clear();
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
    return failing || noticed;
  }

  /** Records a failed store operation. */
  void failed() {
    noticed = failing;
  }

  /** Returns the applied index that would survive a crash. */
  public long durableIndex() {
    return durableIndex;
  }

  /** A batch was written that brought the state to {@code index}. */
  void written(long index) {
    unsynced.addLast(index);
    noteDurable();
  }

  private void noteDurable() {
    while (unsynced.size() > disk.unsynced()) {
      durableIndex = unsynced.removeFirst();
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
