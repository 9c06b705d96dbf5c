package io.raftoral.transactions;

import io.raftoral.workflow.EffectContext;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects a second transactional step in one side effect execution, which would reuse the key and
 * get the first step's result. Executions are compared by identity, because a repeated execution
 * equals the original.
 */
final class EffectUses {
  private static final Map<Use, Boolean> USES = new ConcurrentHashMap<>();
  private static final ReferenceQueue<EffectContext> GONE = new ReferenceQueue<>();

  private EffectUses() {}

  /** Records a step. Returns false if this execution already has one in the same database. */
  static boolean isFirst(EffectContext effect, Object database) {
    for (Object gone = GONE.poll(); gone != null; gone = GONE.poll()) {
      USES.remove(gone);
    }
    return USES.putIfAbsent(new Use(effect, database), true) == null;
  }

  private static final class Use extends WeakReference<EffectContext> {
    private final Object database;
    private final int hash;

    Use(EffectContext effect, Object database) {
      super(effect, GONE);
      this.database = database;
      hash = 31 * System.identityHashCode(effect) + System.identityHashCode(database);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // see the class comment
    public boolean equals(@Nullable Object other) {
      if (this == other) {
        return true;
      }
      EffectContext mine = get();
      return mine != null
          && other instanceof Use that
          && that.database == database
          && that.refersTo(mine);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
