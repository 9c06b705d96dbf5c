package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches the wakeups of shadow threads that have new journal entries. They are woken together a
 * few times per second rather than for each outcome, because a wakeup costs more than replaying an
 * outcome. The delay grows with the number of threads: the more workflows there are, the fewer
 * steps each takes in a given time.
 */
public final class ShadowWakeups {
  /** The delay grows by one base delay for every this many threads in the previous batch. */
  private static final int THREADS_PER_DELAY_STEP = 100;

  /**
   * The maximum delay, as a multiple of the base delay. Unread entries stay in memory during the
   * delay.
   */
  private static final int MAX_DELAY_FACTOR = 8;

  private final EngineRuntime runtime;
  private final int baseDelayMs;

  @GuardedBy("this")
  private List<Runnable> pending = new ArrayList<>();

  @GuardedBy("this")
  private int lastBatchSize;

  public ShadowWakeups(EngineRuntime runtime, int baseDelayMs) {
    this.runtime = runtime;
    this.baseDelayMs = baseDelayMs;
  }

  /** Whether wakeups may be deferred. */
  boolean isEnabled() {
    return baseDelayMs > 0;
  }

  /** Adds a wakeup to the next batch. */
  void add(Runnable wakeup) {
    boolean first;
    long delayFactor;
    synchronized (this) {
      first = pending.isEmpty();
      pending.add(wakeup);
      delayFactor = Math.min(MAX_DELAY_FACTOR, 1 + lastBatchSize / THREADS_PER_DELAY_STEP);
    }
    if (first) {
      runtime.schedule(delayFactor * baseDelayMs, this::wakeAll);
    }
  }

  private void wakeAll() {
    List<Runnable> all;
    synchronized (this) {
      all = pending;
      lastBatchSize = all.size();
      pending = new ArrayList<>();
    }
    all.forEach(Runnable::run);
  }
}
