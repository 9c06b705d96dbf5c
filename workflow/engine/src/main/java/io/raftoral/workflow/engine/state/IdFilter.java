package io.raftoral.workflow.engine.state;

import io.raftoral.storage.StateStore;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Says of most workflow ids that the state lacks them, without reading the store. Every start asks that, on every node, and a key that
 * is not there is the dearest to look for: each of the store's tables has to deny it.
 *
 * <p>For each slot it keeps 16 bits of a hash of every id, sorted: two bytes of heap an id. It may hold more than the store does, never
 * less, so it changes no answer and need not be the same on all nodes. A slot of which it knows nothing is read from the store once the
 * looks in vain have cost about as much as that does; so opening a state reads nothing.
 *
 * <p>{@link #mayHave} is for any thread; all else is confined to whoever has the {@link Applier}.
 */
final class IdFilter {
  /** The store answers for a slot that has more ids: eight million in all, and 16 MiB. */
  static final int MAX_IDS_OF_SLOT = 2_048;

  /** Looking for one id that is not there takes as long as walking over so many. */
  private static final int IDS_FOR_A_MISS = 16;

  /** Null for a slot of which nothing is known. An array is never changed. */
  private final AtomicReferenceArray<short @Nullable []> hashes = new AtomicReferenceArray<>(KeyLayout.SLOTS);

  /** Of a slot that is known, how many ids were removed since it was read; of another, how many were added since it became unknown. */
  private final short[] changes = new short[KeyLayout.SLOTS];

  /** Slots to be read when the present batch is written. */
  private final BitSet wanted = new BitSet();

  /** False if the store certainly lacks the {@linkplain KeyLayout#id key of an id}. */
  boolean mayHave(byte[] key) {
    short[] known = hashes.get(KeyLayout.slotOf(key));
    return known == null || Arrays.binarySearch(known, hash(key)) >= 0;
  }

  /**
   * The key of an id is about to be written.
   *
   * @param runs how many the state has, which is about as many as it has ids
   */
  void add(byte[] key, long runs) {
    int slot = KeyLayout.slotOf(key);
    short[] known = hashes.get(slot);
    if (known == null) {
      long expected = runs / KeyLayout.SLOTS;
      if (expected < MAX_IDS_OF_SLOT && ++changes[slot] > expected / IDS_FOR_A_MISS) {
        wanted.set(slot);
      }
      return;
    }
    short hash = hash(key);
    int at = -Arrays.binarySearch(known, hash) - 1;
    if (at < 0) {
      return;
    }
    if (known.length == MAX_IDS_OF_SLOT) {
      giveUp(slot);
      return;
    }
    short[] more = new short[known.length + 1];
    System.arraycopy(known, 0, more, 0, at);
    more[at] = hash;
    System.arraycopy(known, at, more, at + 1, known.length - at);
    hashes.set(slot, more);
  }

  /** The key of an id is about to be deleted. Its hash may be another's too, so it stays until the slot is read again. */
  void remove(byte[] key) {
    int slot = KeyLayout.slotOf(key);
    short[] known = hashes.get(slot);
    if (known != null && ++changes[slot] > IDS_FOR_A_MISS + known.length / 2) {
      wanted.set(slot);
    }
  }

  /** The store has all that was added and removed: reads the slots that are worth it by now. */
  void written(KeyLayout keys, StateStore store) {
    for (int slot = wanted.nextSetBit(0); slot >= 0; slot = wanted.nextSetBit(slot + 1)) {
      read(slot, keys.ids(slot), store);
    }
    wanted.clear();
  }

  private void read(int slot, KeyLayout.Range ids, StateStore store) {
    short[][] found = {new short[IDS_FOR_A_MISS]};
    int[] count = {0};
    store.scan(
        ids.from(),
        ids.to(),
        (key, value) -> {
          if (count[0] == found[0].length) {
            found[0] = Arrays.copyOf(found[0], 2 * count[0]);
          }
          found[0][count[0]++] = hash(key);
          return count[0] <= MAX_IDS_OF_SLOT;
        });
    if (count[0] > MAX_IDS_OF_SLOT) {
      giveUp(slot);
      return;
    }
    short[] known = Arrays.copyOf(found[0], count[0]);
    Arrays.sort(known);
    hashes.set(slot, known);
    changes[slot] = 0;
  }

  /** The slot has too many ids. It is tried again after as many more, since some may be gone by then. */
  private void giveUp(int slot) {
    hashes.set(slot, null);
    changes[slot] = -MAX_IDS_OF_SLOT;
  }

  /** The store has no id at all. */
  void empty() {
    short[] none = {};
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      hashes.set(slot, none);
    }
  }

  /** Knows nothing from now on: the store is about to hold another state. */
  void clear() {
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      hashes.set(slot, null);
    }
    Arrays.fill(changes, (short) 0);
    wanted.clear();
  }

  /** The upper bits of a product with the golden ratio, which all bits of the factor move. */
  private static short hash(byte[] key) {
    return (short) (Arrays.hashCode(key) * 0x9E37_79B9 >>> Short.SIZE);
  }
}
