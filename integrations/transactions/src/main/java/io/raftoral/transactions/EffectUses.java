package io.raftoral.transactions;

import io.raftoral.workflow.EffectContext;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Which executions of side effects have made their step in a database. Another one would have the same key, and be given the first
 * one's outcome. Executions are told apart as objects: one that is repeated equals the first.
 */
final class EffectUses {
  private static final Map<Use, Boolean> USES = new ConcurrentHashMap<>();
  private static final ReferenceQueue<EffectContext> GONE = new ReferenceQueue<>();

  private EffectUses() {}

  /** Notes a step; false if this execution has made one in the same database. */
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
    @SuppressWarnings("ReferenceEquality") // of both: see above
    public boolean equals(@Nullable Object other) {
      if (this == other) {
        return true;
      }
      EffectContext mine = get();
      return mine != null && other instanceof Use that && that.database == database && that.refersTo(mine);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
