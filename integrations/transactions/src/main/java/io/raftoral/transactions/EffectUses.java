package io.raftoral.transactions;

import io.raftoral.workflow.EffectContext;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects a second transactional step in one side effect execution, which would reuse the operation
 * key and get the first step's result. Executions are compared by identity, because the {@link
 * EffectContext} of a repeated execution equals that of the original.
 */
final class EffectUses {
  private static final Map<Use, Boolean> USES = new ConcurrentHashMap<>();
  private static final ReferenceQueue<EffectContext> STALE_KEYS = new ReferenceQueue<>();

  private EffectUses() {}

  /** Records a step. Returns false if this execution already has one in the same database. */
  static boolean isFirst(EffectContext effect, Object database) {
    for (Object staleKey = STALE_KEYS.poll(); staleKey != null; staleKey = STALE_KEYS.poll()) {
      USES.remove(staleKey);
    }
    return USES.putIfAbsent(new Use(effect, database), true) == null;
  }

  private static final class Use extends WeakReference<EffectContext> {
    private final Object database;
    private final int hash;

    Use(EffectContext effect, Object database) {
      super(effect, STALE_KEYS);
      this.database = database;
      hash = 31 * System.identityHashCode(effect) + System.identityHashCode(database);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // see the class comment
    public boolean equals(@Nullable Object other) {
      if (this == other) {
        return true;
      }
      EffectContext execution = get();
      return execution != null
          && other instanceof Use that
          && that.database == database
          && that.refersTo(execution);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
