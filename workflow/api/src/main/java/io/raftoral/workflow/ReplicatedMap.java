package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.BulkCheckpoints;
import io.raftoral.workflow.internal.base.CollectionChange;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/**
 * An insertion-ordered map for workflow classes that records every modification as a checkpoint.
 * Declare it as a final field without {@code @Replicated}: {@code private final
 * ReplicatedMap<String, Integer> stock = new ReplicatedMap<>("stock");}.
 *
 * <p>A checkpoint contains only the changed entries, but the whole map must fit the size limit of a
 * value. Values must not be mutated in place, and keys and values must survive a JSON round trip.
 * Entries and iterators are read-only. Use the map only on the workflow's own thread. Outside a run
 * it behaves as an ordinary map.
 */
public final class ReplicatedMap<K, V> extends AbstractMap<K, V> {
  private final String name;
  private Map<K, V> entries = new LinkedHashMap<>();

  /**
   * Creates an empty map.
   *
   * @param name the variable name in the journal, unique within the workflow
   */
  public ReplicatedMap(String name) {
    this.name = name;
    if (Workflow.isRunning()) {
      // Declared here, so that all branches use the same variable.
      Workflow.context().replicated(name, Map.class, entries);
    }
  }

  /** Returns the variable name in the journal. */
  public String name() {
    return name;
  }

  @Override
  public @Nullable V get(Object key) {
    return entries().get(key);
  }

  @Override
  public boolean containsKey(Object key) {
    return entries().containsKey(key);
  }

  @Override
  public @Nullable V put(K key, V value) {
    V previous = get(key);
    putAll(Collections.singletonMap(key, value));
    return previous;
  }

  /** Puts all entries with one checkpoint. */
  @Override
  public void putAll(Map<? extends K, ? extends V> added) {
    if (!added.isEmpty()) {
      Map<K, V> replaced = select(added.keySet());
      // A key that is present stays, and an equal one may have other JSON.
      Map<K, V> written = new LinkedHashMap<>(replaced);
      written.putAll(added);
      Map<K, V> after = PersistentMap.copyOf(entries()).with(written);
      assign(after, CollectionChange.PUT, written, replaced);
    }
  }

  @Override
  public @Nullable V remove(Object key) {
    V previous = get(key);
    if (containsKey(key)) {
      Map<K, V> after = PersistentMap.copyOf(entries()).without(key);
      assign(after, CollectionChange.REMOVE, Map.of(), select(Collections.singleton(key)));
    }
    return previous;
  }

  /** Removes all entries with one checkpoint. */
  @Override
  public void clear() {
    if (!entries().isEmpty()) {
      assign(new LinkedHashMap<>(), CollectionChange.REMOVE, Map.of(), entries());
    }
  }

  /** Returns a read-only view. An iterator keeps the entries that the map had at its creation. */
  @Override
  public Set<Map.Entry<K, V>> entrySet() {
    if (Workflow.isRunning()
        && !Workflow.isEffect()
        && Workflow.context() instanceof BulkCheckpoints run
        && !run.has(RecordedRule.MAP_ENTRY_VIEWS)) {
      return currentEntries();
    }
    return new AbstractSet<>() {
      @Override
      public Iterator<Map.Entry<K, V>> iterator() {
        return currentEntries().iterator();
      }

      @Override
      public Spliterator<Map.Entry<K, V>> spliterator() {
        return Spliterators.spliterator(this, Spliterator.ORDERED | Spliterator.DISTINCT);
      }

      @Override
      public int size() {
        return entries().size();
      }
    };
  }

  private Set<Map.Entry<K, V>> currentEntries() {
    return Collections.unmodifiableMap(entries()).entrySet();
  }

  /**
   * Returns the entries visible to the current thread. A side effect sees them as they were when it
   * started.
   */
  private Map<K, V> entries() {
    return InheritedVariables.valueOf(name, entries);
  }

  /** Returns the current entries that have one of these keys. */
  private Map<K, V> select(Set<?> keys) {
    PersistentMap<K, V> current = PersistentMap.copyOf(entries());
    Map<K, V> found = new LinkedHashMap<>();
    for (Object key : keys) {
      Map.Entry<K, V> entry = current.entry(key);
      if (entry != null) {
        found.put(entry.getKey(), entry.getValue());
      }
    }
    return found;
  }

  private void assign(Map<K, V> after, String operation, Map<K, V> added, Map<K, V> removed) {
    if (Workflow.isRunning()) {
      if (Workflow.context() instanceof BulkCheckpoints run
          && run.has(RecordedRule.COLLECTION_CHANGES)) {
        var change = new CollectionChange<>(entries, after, List.of(operation), added, removed);
        run.recordChange(name, Map.class, change);
      } else {
        Workflow.context()
            .<Map<K, V>>replicated(name, Map.class, entries)
            .set(new LinkedHashMap<>(after));
      }
    }
    entries = after;
  }
}
