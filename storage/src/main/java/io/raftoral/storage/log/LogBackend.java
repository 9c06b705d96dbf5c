package io.raftoral.storage.log;

import io.raftoral.storage.table.RawBatch;

/**
 * Stores the logs of a node's groups: the seam between {@link GroupCommitLog} and the files.
 * Batches are atomic. A crash preserves a prefix of the batches, including all appended before the
 * last {@link #sync()}.
 *
 * <p>One thread writes; any thread may read. All methods throw {@link
 * io.raftoral.storage.StorageException}.
 */
public interface LogBackend extends AutoCloseable {
  /** Returns read access to the records. Writes that are not yet durable may be invisible. */
  StoredLogs stored();

  /**
   * Writes a batch of {@link LogRecords} without modifying it. Not durable until {@link #sync()}.
   */
  void append(RawBatch batch);

  /**
   * Offers to remove the entries up to {@code lastIndex} without deletion records. The next batch
   * moves the log's start there. A backend that accepts must keep the entries until that batch is
   * durable, and may keep them longer. Called only for a store with a single group.
   *
   * @return false if the batch has to delete the entries
   */
  default boolean reclaimPrefix(long group, long lastIndex) {
    return false;
  }

  /** Makes durable what was appended. Blocks. */
  void sync();

  /** Called by the writer thread when it becomes idle, and periodically while it is. */
  default void rest() {}

  /** Called by the writer thread after the last write of a clean shutdown. */
  default void prepareClose() {}

  /** Returns the approximate size on disk. */
  long sizeBytes();

  /** Waits for calls in progress, then closes without syncing. Idempotent. */
  @Override
  void close();
}
