package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.BulkCheckpoints;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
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
 * <p>Each checkpoint contains the whole map, so it suits tens of entries, not thousands: keep a
 * growing map in an ordinary field, which replay rebuilds. Values must not be mutated in place, and
 * keys and values must survive a JSON round trip. Entries and iterators are read-only. Use the map
 * only on the workflow's own thread. Outside a run it behaves as an ordinary map.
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
    Map<K, V> newEntries = new LinkedHashMap<>(entries());
    V previous = newEntries.put(key, value);
    assign(newEntries);
    return previous;
  }

  /** Puts all entries with one checkpoint. */
  @Override
  public void putAll(Map<? extends K, ? extends V> added) {
    if (!added.isEmpty()) {
      Map<K, V> newEntries = new LinkedHashMap<>(entries());
      newEntries.putAll(added);
      assign(newEntries);
    }
  }

  @Override
  public @Nullable V remove(Object key) {
    if (!entries().containsKey(key)) {
      return null;
    }
    Map<K, V> newEntries = new LinkedHashMap<>(entries());
    V previous = newEntries.remove(key);
    assign(newEntries);
    return previous;
  }

  /** Removes all entries with one checkpoint. */
  @Override
  public void clear() {
    if (!entries().isEmpty()) {
      assign(new LinkedHashMap<>());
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

  private void assign(Map<K, V> newEntries) {
    if (Workflow.isRunning()) {
      Workflow.context().<Map<K, V>>replicated(name, Map.class, entries).set(newEntries);
    }
    entries = newEntries;
  }
}
