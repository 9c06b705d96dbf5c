package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.ArrayList;
import java.util.List;

/**
 * Threads of shadows that have something to read in their journals. They are woken together, some times a second, and not for each
 * outcome: waking a thread costs more than what it then does. The more they are, the less often: each of many workflows takes fewer
 * steps in a given time.
 */
final class Laggards {
  /** For so many threads that were woken together, the next ones lag by as much more as a few do. */
  private static final int THREADS_PER_LAG = 100;

  /** How many times as long as a few they lag at most. What they have yet to read is kept in memory meanwhile. */
  private static final int MAX_LAGS = 8;

  private final EngineRuntime runtime;
  private final int lagMs;

  // Guarded by this.
  private List<Branch> behind = new ArrayList<>();
  private int wokenLast;

  Laggards(EngineRuntime runtime, int lagMs) {
    this.runtime = runtime;
    this.lagMs = lagMs;
  }

  /** Whether shadows may lag behind. */
  boolean allowed() {
    return lagMs > 0;
  }

  /** Has a thread woken soon. */
  void add(Branch branch) {
    boolean first;
    long lags;
    synchronized (this) {
      first = behind.isEmpty();
      behind.add(branch);
      lags = Math.min(MAX_LAGS, 1 + wokenLast / THREADS_PER_LAG);
    }
    if (first) {
      runtime.schedule(lags * lagMs, this::wake);
    }
  }

  private void wake() {
    List<Branch> all;
    synchronized (this) {
      all = behind;
      wokenLast = all.size();
      behind = new ArrayList<>();
    }
    all.forEach(Branch::catchUp);
  }
}
