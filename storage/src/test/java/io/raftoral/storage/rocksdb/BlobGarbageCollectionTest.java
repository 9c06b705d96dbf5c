package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore.Batch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlobGarbageCollectionTest {
  private static final int VALUE_BYTES = 1_000;
  private static final int VALUES_PER_ROUND = 500;

  /** One value in this many is never deleted. */
  private static final int KEEP_ONE_IN = 20;

  private final Random random = new Random(3);

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void collectsBlobGarbageOnlyWhileTheRatioIsHigh() {
    RocksStateStore store = RocksStateStore.open(directory.resolve("state"), 64 << 10);
    int round = 0;
    for (; round < 20; round++) {
      write(store, round, false);
      assertThat(store.isCollectingGarbage()).isFalse();
    }
    // From here on, each round deletes most of the values written twenty rounds earlier.
    while (!store.isCollectingGarbage() && round < 1_000) {
      write(store, round++, true);
    }
    assertThat(store.isCollectingGarbage()).isTrue();
    while (store.isCollectingGarbage() && round < 2_000) {
      write(store, round++, true);
    }
    assertThat(store.isCollectingGarbage()).isFalse();
    long liveBytes =
        (long) round * VALUES_PER_ROUND * VALUE_BYTES / KEEP_ONE_IN
            + 20L * VALUES_PER_ROUND * VALUE_BYTES;
    assertThat(store.sizeBytes()).isLessThan(3 * liveBytes);
    store.close();
  }

  private void write(RocksStateStore store, int round, boolean deletes) {
    Batch batch = store.newBatch();
    for (int i = 0; i < VALUES_PER_ROUND; i++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      batch.put(key(round, i), value);
      if (deletes && i % KEEP_ONE_IN != 0) {
        batch.delete(key(round - 20, i));
      }
    }
    store.write(batch);
    store.flush();
  }

  private static byte[] key(int round, int number) {
    return ByteBuffer.allocate(Long.BYTES).putInt(number).putInt(round).array();
  }

  private RocksStateStore storeWithDeletedValues() {
    RocksStateStore store = RocksStateStore.open(directory.resolve("state"));
    write(store, 0, false);
    Batch batch = store.newBatch();
    batch.deleteRange(key(0, 1), key(0, VALUES_PER_ROUND));
    store.write(batch);
    return store;
  }

  @Test
  void reclaimsAFileThatOneValueKeepsAlive() {
    try (RocksStateStore store = storeWithDeletedValues()) {
      byte[] kept = store.get(key(0, 0));
      store.reclaimSpace(() -> Long.MAX_VALUE);
      assertThat(store.sizeBytes()).isLessThan(VALUES_PER_ROUND * VALUE_BYTES / 10);
      assertThat(store.get(key(0, 0))).hasSize(VALUE_BYTES).isEqualTo(kept);
    }
  }

  @Test
  void reclaimingNeedsFreeSpaceAndCanBeCancelled() {
    try (RocksStateStore store = storeWithDeletedValues()) {
      store.reclaimSpace(() -> 0);
      assertThat(store.sizeBytes()).isGreaterThan(VALUES_PER_ROUND * VALUE_BYTES);
      // Every reading is less than half of the one before.
      AtomicLong freeBytes = new AtomicLong(Long.MAX_VALUE);
      store.reclaimSpace(() -> freeBytes.updateAndGet(bytes -> bytes / 4));
      write(store, 1, false);
      assertThat(store.get(key(0, 0))).hasSize(VALUE_BYTES);
    }
  }
}
