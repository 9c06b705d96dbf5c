package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A probabilistic filter that rules out most absent workflow IDs without reading the store. Every
 * node does this lookup for every start, and an absent key is the most expensive to look up,
 * because every table of the store must be checked.
 *
 * <p>Each slot has a sorted array of 16-bit hashes, which takes two bytes of heap per ID. False
 * positives are possible but false negatives are not, so the filter changes no result and may
 * differ between nodes. A slot is loaded from the store only once its failed lookups have cost
 * about as much as loading it, so nothing is read at startup.
 *
 * <p>{@link #mightContain} is thread-safe. The other methods are confined to the thread that holds
 * the {@code Applier}.
 */
public final class IdFilter {
  /** A slot with more IDs is not filtered. This caps the filter at eight million IDs and 16 MiB. */
  static final int MAX_IDS_PER_SLOT = 2_048;

  /** One lookup of an absent ID costs about as much as scanning this many IDs. */
  private static final int SCANNED_IDS_PER_MISS = 16;

  /** Null for a slot that is not loaded. The arrays are copy-on-write. */
  private final AtomicReferenceArray<short @Nullable []> hashes =
      new AtomicReferenceArray<>(KeyLayout.SLOTS);

  /**
   * For a loaded slot, the IDs removed since it was loaded. For any other, the IDs added since it
   * was unloaded.
   */
  private final short[] changes = new short[KeyLayout.SLOTS];

  /** The slots to load after the current batch is written. */
  private final BitSet slotsToLoad = new BitSet();

  /** False if the store certainly lacks the {@linkplain KeyLayout#id key of an id}. */
  boolean mightContain(byte[] key) {
    short[] slotHashes = hashes.get(KeyLayout.slotOf(key));
    return slotHashes == null || Arrays.binarySearch(slotHashes, hash(key)) >= 0;
  }

  /**
   * Adds the key of an ID. Must be called before the key is written.
   *
   * @param runs the number of stored runs, which approximates the number of IDs
   */
  void add(byte[] key, long runs) {
    int slot = KeyLayout.slotOf(key);
    short[] slotHashes = hashes.get(slot);
    if (slotHashes == null) {
      long expectedIds = runs / KeyLayout.SLOTS;
      if (expectedIds < MAX_IDS_PER_SLOT && ++changes[slot] > expectedIds / SCANNED_IDS_PER_MISS) {
        slotsToLoad.set(slot);
      }
      return;
    }
    short hash = hash(key);
    int insertionIndex = -Arrays.binarySearch(slotHashes, hash) - 1;
    if (insertionIndex < 0) {
      return;
    }
    if (slotHashes.length == MAX_IDS_PER_SLOT) {
      unloadOversizedSlot(slot);
      return;
    }
    short[] newHashes = new short[slotHashes.length + 1];
    System.arraycopy(slotHashes, 0, newHashes, 0, insertionIndex);
    newHashes[insertionIndex] = hash;
    System.arraycopy(
        slotHashes,
        insertionIndex,
        newHashes,
        insertionIndex + 1,
        slotHashes.length - insertionIndex);
    hashes.set(slot, newHashes);
  }

  /**
   * Records that an ID is being deleted. Another ID may share its hash, so the hash stays until the
   * slot is reloaded.
   */
  void remove(byte[] key) {
    int slot = KeyLayout.slotOf(key);
    short[] slotHashes = hashes.get(slot);
    if (slotHashes != null && ++changes[slot] > SCANNED_IDS_PER_MISS + slotHashes.length / 2) {
      slotsToLoad.set(slot);
    }
  }

  /**
   * Loads the slots for which that now pays off. The store must contain all additions and removals
   * so far.
   */
  void loadPendingSlots(KeyLayout keys, StateStore store) {
    for (int slot = slotsToLoad.nextSetBit(0); slot >= 0; slot = slotsToLoad.nextSetBit(slot + 1)) {
      loadSlot(slot, keys.ids(slot), store);
    }
    slotsToLoad.clear();
  }

  private void loadSlot(int slot, KeyLayout.Range ids, StateStore store) {
    short[][] found = {new short[SCANNED_IDS_PER_MISS]};
    int[] count = {0};
    store.scan(
        ids.from(),
        ids.to(),
        (key, value) -> {
          if (count[0] == found[0].length) {
            found[0] = Arrays.copyOf(found[0], 2 * count[0]);
          }
          found[0][count[0]++] = hash(key);
          return count[0] <= MAX_IDS_PER_SLOT;
        });
    if (count[0] > MAX_IDS_PER_SLOT) {
      unloadOversizedSlot(slot);
      return;
    }
    short[] slotHashes = Arrays.copyOf(found[0], count[0]);
    Arrays.sort(slotHashes);
    hashes.set(slot, slotHashes);
    changes[slot] = 0;
  }

  /**
   * Unloads a slot that has too many IDs. It is retried after as many additions again, since some
   * IDs may be gone by then.
   */
  private void unloadOversizedSlot(int slot) {
    hashes.set(slot, null);
    changes[slot] = -MAX_IDS_PER_SLOT;
  }

  /** Marks every slot as loaded and empty. The store must contain no IDs. */
  void markStoreEmpty() {
    short[] none = {};
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      hashes.set(slot, none);
    }
  }

  /** Unloads every slot, before the store's state is replaced. */
  public void unloadAll() {
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      hashes.set(slot, null);
    }
    Arrays.fill(changes, (short) 0);
    slotsToLoad.clear();
  }

  /**
   * Fibonacci hashing: takes the upper bits of a product with the golden ratio, which depend on all
   * input bits.
   */
  private static short hash(byte[] key) {
    return (short) (Arrays.hashCode(key) * 0x9E37_79B9 >>> Short.SIZE);
  }
}
