package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.engine.state.KeyLayout.Range;
import io.raftoral.storage.StateStore;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Records whose keys differ in their last four bits alone, under one key of the store. Tickets and places of queues are numbered as they
 * come and mostly go within milliseconds: one by one, writing them would cost more than all else that a queue does.
 *
 * <p>Stored: two bytes with a bit for each record that is there, then each of these as length:4 and bytes. An empty page is not stored.
 */
final class RecordPage {
  /** How many records one has at most. */
  static final int SIZE = 16;

  private final byte[] key;
  private final byte[] @Nullable [] records = new byte[SIZE][];

  /** The page with this key, from what the store has there. */
  RecordPage(byte[] key, byte @Nullable [] stored) {
    this.key = key;
    if (stored != null) {
      ByteBuffer in = ByteBuffer.wrap(stored);
      int present = in.getChar();
      for (int i = 0; i < SIZE; i++) {
        if ((present >> i & 1) == 1) {
          byte[] record = new byte[in.getInt()];
          in.get(record);
          records[i] = record;
        }
      }
    }
  }

  /** The key of the page on which a record is. */
  static byte[] keyOf(byte[] recordKey) {
    byte[] key = recordKey.clone();
    key[key.length - 1] &= (byte) -SIZE;
    return key;
  }

  private static int place(byte[] recordKey) {
    return recordKey[recordKey.length - 1] & SIZE - 1;
  }

  byte[] key() {
    return key;
  }

  byte @Nullable [] get(byte[] recordKey) {
    return records[place(recordKey)];
  }

  /** Puts a record, or deletes it with null. */
  void set(byte[] recordKey, byte @Nullable [] record) {
    records[place(recordKey)] = record;
  }

  /** Shows its records that are in a range, each with its own key. Returns whether the visitor wants more. */
  boolean visit(Range range, StateStore.Visitor visitor) {
    for (int i = 0; i < SIZE; i++) {
      byte[] record = records[i];
      if (record != null) {
        byte[] recordKey = key.clone();
        recordKey[key.length - 1] |= (byte) i;
        boolean within = Arrays.compareUnsigned(recordKey, range.from()) >= 0 && Arrays.compareUnsigned(recordKey, range.to()) < 0;
        if (within && !visitor.visit(recordKey, record)) {
          return false;
        }
      }
    }
    return true;
  }

  /** What the store is to have; null if nothing. */
  byte @Nullable [] encode() {
    int present = 0;
    int bytes = Character.BYTES;
    for (int i = 0; i < SIZE; i++) {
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
