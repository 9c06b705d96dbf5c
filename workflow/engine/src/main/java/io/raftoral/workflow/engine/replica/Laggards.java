package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches the wakeups of shadow threads that have new journal entries. They are woken together a few times per second
 * rather than for each outcome, because a wakeup costs more than replaying an outcome. The delay grows with the number
 * of threads: the more workflows there are, the fewer steps each takes in a given time.
 */
public final class Laggards {
  /** The delay grows by one base delay for every this many threads in the previous batch. */
  private static final int THREADS_PER_LAG = 100;

  /** The maximum delay, as a multiple of the base delay. Unread entries stay in memory during the delay. */
  private static final int MAX_LAGS = 8;

  private final EngineRuntime runtime;
  private final int lagMs;

  // Guarded by this.
  private List<Branch> behind = new ArrayList<>();
  private int wokenLast;

  public Laggards(EngineRuntime runtime, int lagMs) {
    this.runtime = runtime;
    this.lagMs = lagMs;
  }

  /** Whether wakeups may be deferred. */
  boolean allowed() {
    return lagMs > 0;
  }

  /** Adds a branch to the next batch of wakeups. */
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
