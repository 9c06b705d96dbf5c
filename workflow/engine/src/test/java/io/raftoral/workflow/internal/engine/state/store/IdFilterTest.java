package io.raftoral.workflow.internal.engine.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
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

  private List<byte[]> addIds(int count, long storedRuns) {
    List<byte[]> ids = newIds(count);
    StateStore.Batch batch = store.newBatch();
    for (byte[] id : ids) {
      filter.add(id, storedRuns);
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

  private long countPossibleMatches(List<byte[]> ids) {
    return ids.stream().filter(filter::mightContain).count();
  }

  @Test
  void hasFewFalsePositives() {
    addIds(1, 0);
    addIds(250, 0);
    assertThat(countPossibleMatches(newIds(10_000))).isLessThan(100);
  }

  @Test
  void tracksAnInitiallyEmptyStateWithoutStoreReads() {
    filter.markStoreEmpty();
    assertThat(countPossibleMatches(newIds(100))).isZero();
    assertThat(countPossibleMatches(addIds(5, 1_000_000))).isEqualTo(5);
  }

  @Test
  void hasNoFalseNegatives() {
    Random random = new Random(1);
    List<byte[]> storedIds = new ArrayList<>();
    for (int round = 0; round < 300; round++) {
      storedIds.addAll(addIds(random.nextInt(30), random.nextInt(1_000_000)));
      List<byte[]> removedIds =
          storedIds.subList(0, random.nextInt(10) == 0 ? random.nextInt(storedIds.size() + 1) : 0);
      remove(removedIds);
      removedIds.clear();
      if (random.nextInt(50) == 0) {
        filter.unloadAll();
      }
      assertThat(countPossibleMatches(storedIds)).isEqualTo(storedIds.size());
    }
  }

  @Test
  void loadsASlotOfALargeStateOnlyAfterManyStarts() {
    long storedRuns = 1_000_000;
    addIds(5, storedRuns);
    assertThat(countPossibleMatches(newIds(100))).isEqualTo(100);
    addIds(15, storedRuns);
    assertThat(countPossibleMatches(newIds(100))).isLessThan(5);
  }

  @Test
  void forgetsIdsThatWereRemoved() {
    List<byte[]> ids = addIds(1_000, 0);
    remove(ids);
    assertThat(countPossibleMatches(ids)).isZero();
  }

  @Test
  void fallsBackToTheStoreUntilAnOverfullSlotShrinks() {
    addIds(1, 0);
    List<byte[]> ids = addIds(IdFilter.MAX_IDS_PER_SLOT + 200, 0);
    assertThat(countPossibleMatches(newIds(100))).isEqualTo(100);

    remove(ids);
    for (int i = 0; i < 3; i++) {
      remove(addIds(IdFilter.MAX_IDS_PER_SLOT / 2, 0));
    }
    assertThat(countPossibleMatches(newIds(100))).isLessThan(5);
  }

  @Test
  void isInvalidatedWhenTheStateIsReplaced() {
    addIds(10, 0);
    filter.unloadAll();
    assertThat(countPossibleMatches(newIds(100))).isEqualTo(100);
  }
}
