package com.example.libraries.hosts;

import io.raftoral.storage.rocksdb.RocksStateStore;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Adds evenly spaced keys to a state store, by a flush and by a snapshot, and prints how many keys
 * have the expected value. The arguments are the directory and a key prefix from 1 to 99.
 */
public final class SequentialKeys {
  private static final int KEYS = 20_000;

  private SequentialKeys() {}

  public static void main(String[] args) {
    byte flushed = Byte.parseByte(args[1]);
    byte ingested = (byte) (flushed + 1);
    try (var store = RocksStateStore.open(Path.of(args[0]))) {
      var batch = store.newBatch();
      for (int i = 0; i < KEYS; i++) {
        batch.put(key(flushed, i), valueOf(key(flushed, i)));
      }
      store.write(batch);
      store.flush();
      try (var snapshot =
          store.replace(new byte[] {ingested}, new byte[] {(byte) (ingested + 1)})) {
        for (int i = 0; i < KEYS; i++) {
          snapshot.put(key(ingested, i), valueOf(key(ingested, i)));
        }
        snapshot.install();
      }
      int[] intact = {0};
      store.scan(
          new byte[] {1},
          new byte[] {101},
          (key, value) -> {
            intact[0] += Arrays.equals(value, valueOf(key)) ? 1 : 0;
            return true;
          });
      System.out.println("intact keys: " + intact[0] + ".");
    }
  }

  private static byte[] key(byte prefix, long number) {
    return ByteBuffer.allocate(9).put(prefix).putLong(number).array();
  }

  private static byte[] valueOf(byte[] key) {
    return Arrays.copyOf(key, 40);
  }
}
