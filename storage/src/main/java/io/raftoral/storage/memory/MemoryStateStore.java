package io.raftoral.storage.memory;

import io.raftoral.storage.table.TableStateStore;

/**
 * A state store over a {@link MemoryDisk}. Each batch is one write to the disk, made at once;
 * {@link #flush()} is a sync. After a simulated crash, the store contains some prefix of its
 * batches, which includes all flushed ones.
 */
public final class MemoryStateStore extends TableStateStore {

  /** Opens what is on the disk. */
  public MemoryStateStore(MemoryDisk disk) {
    super(disk.attach(), "state store in memory");
  }
}
