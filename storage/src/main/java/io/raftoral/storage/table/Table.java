package io.raftoral.storage.table;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStore.SeekingVisitor;
import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.table.RawBatch.Family;
import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store with column families. Batches are atomic and immediately visible. A
 * crash preserves a prefix of the batches, including all appended before the last {@link #sync()}.
 *
 * <p>Thread-safe, except that calls to {@link #append} must not overlap. All methods throw {@link
 * io.raftoral.storage.StorageException} on a disk error, or with {@code CLOSED} after {@link
 * #close()}.
 */
public interface Table extends AutoCloseable {

  /** The value of {@code key}, or null. */
  byte @Nullable [] get(Family family, byte[] key);

  /** Scans a snapshot of {@code [from, to)} in ascending order. */
  void scan(Family family, byte[] from, byte[] to, Visitor visitor);

  /** Scans a snapshot of {@code [from, to)} in descending order. */
  void scanBackwards(Family family, byte[] from, byte[] to, Visitor visitor);

  /** Performs an ascending skip scan of {@code [from, to)}; see {@link StateStore#skipScan}. */
  default void skipScan(Family family, byte[] from, byte[] to, SeekingVisitor visitor) {
    for (byte[] next = from; next != null; ) {
      byte[] @Nullable [] further = new byte[1][];
      scan(
          family,
          next,
          to,
          (key, value) -> {
            further[0] = visitor.visit(key, value);
            return false;
          });
      next = further[0];
    }
  }

  /** Returns a point-in-time view of a family. */
  StateStore.View view(Family family);

  /** See {@link StateStore#skipGap}. */
  default byte[] skipGap(Family family, byte[] from) {
    return from;
  }

  /** Writes a batch. It is not durable before {@link #sync()}. The batch is left as it is. */
  void append(RawBatch batch);

  /** Makes durable what was appended. Blocks. */
  void sync();

  /** Returns a family's approximate size on disk, or 0 if unknown. */
  default long sizeBytes(Family family) {
    return 0;
  }

  /** Waits for calls in progress, then closes without syncing. Idempotent. */
  @Override
  void close();
}
