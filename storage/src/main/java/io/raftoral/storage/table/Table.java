package io.raftoral.storage.table;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStore.Leaper;
import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.table.RawBatch.Family;
import org.jspecify.annotations.Nullable;

/**
 * Ordered keys and values in several families. Batches are atomic and seen at once. A crash leaves
 * a prefix of those appended that contains all from before the last {@link #sync()}.
 *
 * <p>All methods may be called from any thread; {@link #append} from one at a time. All throw
 * {@link io.raftoral.storage.StorageException}: {@code CLOSED} after {@link #close()}, otherwise
 * saying what the disk said.
 */
public interface Table extends AutoCloseable {

  /** The value of {@code key}, or null. */
  byte @Nullable [] get(Family family, byte[] key);

  /** Walks upwards over {@code [from, to)} as it is at this moment. */
  void scan(Family family, byte[] from, byte[] to, Visitor visitor);

  /** Walks downwards over {@code [from, to)} as it is at this moment. */
  void scanBackwards(Family family, byte[] from, byte[] to, Visitor visitor);

  /**
   * Walks upwards over some keys in {@code [from, to)} as they are at this moment; see {@link
   * StateStore#leap}.
   */
  default void leap(Family family, byte[] from, byte[] to, Leaper visitor) {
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

  /** Holds a family still as it is now. */
  StateStore.View view(Family family);

  /** See {@link StateStore#skipGap}. */
  default byte[] skipGap(Family family, byte[] from) {
    return from;
  }

  /** Writes a batch. It is not durable before {@link #sync()}. The batch is left as it is. */
  void append(RawBatch batch);

  /** Makes durable what was appended. Blocks. */
  void sync();

  /** What a family takes on the disk, about, in bytes; 0 if it is not known. */
  default long sizeBytes(Family family) {
    return 0;
  }

  /** Waits for those who are inside, then closes. Nothing is synced. May be called twice. */
  @Override
  void close();
}
