package io.raftoral.workflow.engine.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the in-memory filter that avoids store reads for unused workflow IDs. */
class IdFilterTest {
  private static final int SLOT = 7;

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final IdFilter filter = new IdFilter();
  private int next;

  /** Returns ID keys that are patched to belong to the same slot. */
  private List<byte[]> newIds(int count) {
    List<byte[]> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] key = keys.id("order-" + next++);
      key[Long.BYTES] = 0;
      key[Long.BYTES + 1] = SLOT;
      ids.add(key);
    }
    return ids;
  }

  private List<byte[]> added(int count, long runs) {
    List<byte[]> ids = newIds(count);
    StateStore.Batch batch = store.newBatch();
    for (byte[] id : ids) {
      filter.add(id, runs);
      batch.put(id, new byte[0]);
    }
    store.write(batch);
    filter.loadPendingSlots(keys, store);
    return ids;
  }

  private void remove(List<byte[]> ids) {
    StateStore.Batch batch = store.newBatch();
    for (byte[] id : ids) {
      filter.remove(id);
      batch.delete(id);
    }
    store.write(batch);
    filter.loadPendingSlots(keys, store);
  }

  private long doubted(List<byte[]> ids) {
    return ids.stream().filter(filter::mightContain).count();
  }

  @Test
  void hasFewFalsePositives() {
    added(1, 0);
    added(250, 0);
    assertThat(doubted(newIds(10_000))).isLessThan(100);
  }

  @Test
  void tracksAnInitiallyEmptyStateWithoutStoreReads() {
    filter.markStoreEmpty();
    assertThat(doubted(newIds(100))).isZero();
    assertThat(doubted(added(5, 1_000_000))).isEqualTo(5);
  }

  @Test
  void hasNoFalseNegatives() {
    Random random = new Random(1);
    List<byte[]> there = new ArrayList<>();
    for (int round = 0; round < 300; round++) {
      there.addAll(added(random.nextInt(30), random.nextInt(1_000_000)));
      List<byte[]> gone =
          there.subList(0, random.nextInt(10) == 0 ? random.nextInt(there.size() + 1) : 0);
      remove(gone);
      gone.clear();
      if (random.nextInt(50) == 0) {
        filter.unloadAll();
      }
      assertThat(doubted(there)).isEqualTo(there.size());
    }
  }

  @Test
  void loadsASlotOfALargeStateOnlyAfterManyStarts() {
    long runs = 1_000_000;
    added(5, runs);
    assertThat(doubted(newIds(100))).isEqualTo(100);
    added(15, runs);
    assertThat(doubted(newIds(100))).isLessThan(5);
  }

  @Test
  void forgetsIdsThatWereRemoved() {
    List<byte[]> ids = added(1_000, 0);
    remove(ids);
    assertThat(doubted(ids)).isZero();
  }

  @Test
  void fallsBackToTheStoreUntilAnOverfullSlotShrinks() {
    added(1, 0);
    List<byte[]> ids = added(IdFilter.MAX_IDS_PER_SLOT + 200, 0);
    assertThat(doubted(newIds(100))).isEqualTo(100);

    remove(ids);
    for (int i = 0; i < 3; i++) {
      remove(added(IdFilter.MAX_IDS_PER_SLOT / 2, 0));
    }
    assertThat(doubted(newIds(100))).isLessThan(5);
  }

  @Test
  void isInvalidatedWhenTheStateIsReplaced() {
    added(10, 0);
    filter.unloadAll();
    assertThat(doubted(newIds(100))).isEqualTo(100);
  }
}
