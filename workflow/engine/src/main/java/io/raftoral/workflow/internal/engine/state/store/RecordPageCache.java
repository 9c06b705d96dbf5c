package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write-back cache of the {@link RecordPage}s that the applier has used recently. A changed page
 * is written once, at the end of the batch.
 */
final class RecordPageCache {
  /** The number of pages that stay cached between batches. */
  static final int MAX_CACHED_PAGES = 1_024;

  private final StateStore store;

  /** In insertion order, oldest first. */
  private final LinkedHashMap<WriteBuffer.Key, CachedPage> cachedPages = new LinkedHashMap<>();

  private final List<CachedPage> changed = new ArrayList<>();

  private static final class CachedPage {
    private final RecordPage page;
    private boolean isStored;
    private boolean isChanged;

    CachedPage(byte[] key, byte @Nullable [] stored) {
      page = new RecordPage(key, stored);
      isStored = stored != null;
    }
  }

  RecordPageCache(StateStore store) {
    this.store = store;
  }

  private CachedPage load(byte[] recordKey) {
    byte[] key = RecordPage.keyOf(recordKey);
    return cachedPages.computeIfAbsent(
        new WriteBuffer.Key(key), _ -> new CachedPage(key, store.get(key)));
  }

  /** Declares that the store has no page for this record, which saves a read. */
  void markPageEmpty(byte[] recordKey) {
    byte[] key = RecordPage.keyOf(recordKey);
    cachedPages.computeIfAbsent(new WriteBuffer.Key(key), _ -> new CachedPage(key, null));
  }

  byte @Nullable [] get(byte[] recordKey) {
    return load(recordKey).page.get(recordKey);
  }

  /** Puts a record, or deletes it if {@code record} is null. */
  void set(byte[] recordKey, byte @Nullable [] record) {
    CachedPage cachedPage = load(recordKey);
    cachedPage.page.set(recordKey, record);
    if (!cachedPage.isChanged) {
      cachedPage.isChanged = true;
      changed.add(cachedPage);
    }
  }

  /** Visits the records of a range in page order, including the batch's changes. */
  void scan(Range range, StateStore.Visitor visitor) {
    byte[] from = RecordPage.keyOf(range.from());
    Deque<RecordPage> changedPages =
        new ArrayDeque<>(
            changed.stream()
                .map(each -> each.page)
                .filter(page ->
                    Arrays.compareUnsigned(page.key(), from) >= 0
                        && Arrays.compareUnsigned(page.key(), range.to()) < 0)
                .sorted(Comparator.comparing(RecordPage::key, Arrays::compareUnsigned))
                .toList());
    boolean[] keepScanning = {true};
    store.scan(
        from,
        range.to(),
        (key, stored) -> {
          while (keepScanning[0]
              && !changedPages.isEmpty()
              && Arrays.compareUnsigned(changedPages.getFirst().key(), key) < 0) {
            keepScanning[0] = changedPages.removeFirst().visit(range, visitor);
          }
          boolean isOutdated =
              !changedPages.isEmpty() && Arrays.equals(changedPages.getFirst().key(), key);
          keepScanning[0] =
              keepScanning[0]
                  && (isOutdated ? changedPages.removeFirst() : new RecordPage(key, stored))
                      .visit(range, visitor);
          return keepScanning[0];
        });
    while (keepScanning[0] && !changedPages.isEmpty()) {
      keepScanning[0] = changedPages.removeFirst().visit(range, visitor);
    }
  }

  /** The number of pages that the batch has changed. */
  int changedCount() {
    return changed.size();
  }

  /**
   * Adds the changed pages to the batch, which the caller must write next, and evicts the oldest
   * pages.
   */
  void write(StateStore.Batch batch) {
    for (CachedPage each : changed) {
      byte[] bytes = each.page.encode();
      if (bytes != null) {
        batch.put(each.page.key(), bytes);
      } else if (each.isStored) {
        batch.delete(each.page.key());
      }
      each.isStored = bytes != null;
      each.isChanged = false;
    }
    changed.clear();
    while (cachedPages.size() > MAX_CACHED_PAGES) {
      cachedPages.pollFirstEntry();
    }
  }

  /** Clears the cache after the store's state was replaced. */
  void clear() {
    cachedPages.clear();
  }
}
