package io.raftoral.workflow;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/** An immutable, insertion-ordered map whose modified copies share their structure. */
final class PersistentMap<K, V> extends AbstractMap<K, V> {
  /** The same entries, sorted for lookup by their keys' hash codes, and by insertion number. */
  private final PersistentList<Slot<K, V>> byHash;

  private final PersistentList<Slot<K, V>> byNumber;

  private record Slot<K, V>(int hash, long number, Entry<K, V> entry) {}

  private PersistentMap(List<Slot<K, V>> byHash, List<Slot<K, V>> byNumber) {
    this.byHash = PersistentList.copyOf(byHash);
    this.byNumber = PersistentList.copyOf(byNumber);
  }

  /** Returns a copy, or the map itself if it is persistent. */
  static <K, V> PersistentMap<K, V> copyOf(Map<K, V> map) {
    return map instanceof PersistentMap<K, V> same
        ? same
        : new PersistentMap<K, V>(List.of(), List.of()).with(map);
  }

  /** Returns a copy with these entries. A key that is already present keeps its place. */
  PersistentMap<K, V> with(Map<K, V> added) {
    PersistentMap<K, V> map = this;
    for (Entry<K, V> entry : added.entrySet()) {
      map = map.with(entry.getKey(), entry.getValue());
    }
    return map;
  }

  private PersistentMap<K, V> with(K key, V value) {
    int index = find(key);
    if (index >= 0) {
      Slot<K, V> old = byHash.get(index);
      var entry = new SimpleImmutableEntry<>(old.entry.getKey(), value);
      return replace(index, List.of(new Slot<>(old.hash, old.number, entry)));
    }
    long number = byNumber.isEmpty() ? 0 : byNumber.getLast().number + 1;
    var slot =
        List.of(new Slot<>(Objects.hashCode(key), number, new SimpleImmutableEntry<>(key, value)));
    return new PersistentMap<>(byHash.splice(~index, 0, slot), byNumber.splice(size(), 0, slot));
  }

  /** Returns a copy without a key, which must be present. */
  PersistentMap<K, V> without(Object key) {
    return replace(find(key), List.of());
  }

  private PersistentMap<K, V> replace(int index, List<Slot<K, V>> slots) {
    int place =
        Collections.binarySearch(
            byNumber, byHash.get(index), Comparator.comparingLong(Slot::number));
    return new PersistentMap<>(byHash.splice(index, 1, slots), byNumber.splice(place, 1, slots));
  }

  /** Returns a key's index in {@link #byHash}, or the complement of its insertion point. */
  private int find(Object key) {
    int hash = Objects.hashCode(key);
    int index = 0;
    for (int end = size(); index < end; ) {
      int middle = (index + end) >>> 1;
      if (byHash.get(middle).hash < hash) {
        index = middle + 1;
      } else {
        end = middle;
      }
    }
    for (; index < size() && byHash.get(index).hash == hash; index++) {
      if (Objects.equals(key, byHash.get(index).entry.getKey())) {
        return index;
      }
    }
    return ~index;
  }

  /** Returns the entry with a key, or null if there is none. */
  public @Nullable Entry<K, V> entry(Object key) {
    int index = find(key);
    return index < 0 ? null : byHash.get(index).entry;
  }

  @Override
  public @Nullable V get(Object key) {
    Entry<K, V> entry = entry(key);
    return entry == null ? null : entry.getValue();
  }

  @Override
  public boolean containsKey(Object key) {
    return find(key) >= 0;
  }

  @Override
  public int size() {
    return byHash.size();
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return byNumber.stream().map(Slot::entry).iterator();
      }

      @Override
      public Spliterator<Entry<K, V>> spliterator() {
        return Spliterators.spliterator(this, Spliterator.ORDERED | Spliterator.DISTINCT);
      }

      @Override
      public int size() {
        return byNumber.size();
      }
    };
  }
}
