package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Up to 16 records whose keys differ only in the last four bits, stored under a single key. Queue
 * tickets and permits are numbered consecutively and mostly deleted within milliseconds; writing
 * them individually would cost more than all other work of a queue.
 *
 * <p>The encoding is a two-byte bitmap of the records that are present, followed by each record as
 * length:4 and its bytes. An empty page is not stored.
 */
public final class RecordPage {
  /** The maximum number of records in a page. */
  public static final int CAPACITY = 16;

  private final byte[] key;
  private final byte[] @Nullable [] records = new byte[CAPACITY][];

  /** Decodes a page; {@code stored} is null for an empty one. */
  public RecordPage(byte[] key, byte @Nullable [] stored) {
    this.key = key;
    if (stored != null) {
      ByteBuffer in = ByteBuffer.wrap(stored);
      int present = in.getChar();
      for (int i = 0; i < CAPACITY; i++) {
        if ((present >> i & 1) == 1) {
          byte[] record = new byte[in.getInt()];
          in.get(record);
          records[i] = record;
        }
      }
    }
  }

  /** Returns the key of the page that contains a record. */
  public static byte[] keyOf(byte[] recordKey) {
    byte[] key = recordKey.clone();
    key[key.length - 1] &= (byte) -CAPACITY;
    return key;
  }

  private static int indexOf(byte[] recordKey) {
    return recordKey[recordKey.length - 1] & CAPACITY - 1;
  }

  public byte[] key() {
    return key;
  }

  public byte @Nullable [] get(byte[] recordKey) {
    return records[indexOf(recordKey)];
  }

  /** Sets a record, or deletes it if {@code record} is null. */
  public void set(byte[] recordKey, byte @Nullable [] record) {
    records[indexOf(recordKey)] = record;
  }

  /**
   * Visits the records within a range, each with its own key. Returns false if the visitor stopped
   * the scan.
   */
  public boolean visit(Range range, StateStore.Visitor visitor) {
    for (int i = 0; i < CAPACITY; i++) {
      byte[] record = records[i];
      if (record != null) {
        byte[] recordKey = key.clone();
        recordKey[key.length - 1] |= (byte) i;
        boolean within =
            Arrays.compareUnsigned(recordKey, range.from()) >= 0
                && Arrays.compareUnsigned(recordKey, range.to()) < 0;
        if (within && !visitor.visit(recordKey, record)) {
          return false;
        }
      }
    }
    return true;
  }

  /** Encodes the page; returns null if it is empty. */
  public byte @Nullable [] encode() {
    int present = 0;
    int bytes = Character.BYTES;
    for (int i = 0; i < CAPACITY; i++) {
      byte[] record = records[i];
      if (record != null) {
        present |= 1 << i;
        bytes += Integer.BYTES + record.length;
      }
    }
    if (present == 0) {
      return null;
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).putChar((char) present);
    for (byte[] record : records) {
      if (record != null) {
        out.putInt(record.length).put(record);
      }
    }
    return out.array();
  }
}
