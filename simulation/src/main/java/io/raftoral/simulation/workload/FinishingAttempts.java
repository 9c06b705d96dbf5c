package io.raftoral.simulation.workload;

import io.raftoral.workflow.EffectContext;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** Tracks the attempts of steps, which may finish before their run times out. */
final class FinishingAttempts {
  /** How often the engine looks whether the attempts of an overdue run have ended. */
  private static final long RECHECK_MS = 1_000;

  /** The part of a side effect or verifier that takes time. */
  interface Work {
    void run() throws InterruptedException;
  }

  private final LongSupplier nowMs;
  private final Map<Long, Integer> runningByRun = new HashMap<>();
  private final Map<Long, Long> endedMsByRun = new HashMap<>();

  FinishingAttempts(LongSupplier nowMs) {
    this.nowMs = nowMs;
  }

  void perform(EffectContext effect, Work work) throws InterruptedException {
    long run = EffectLedger.runOf(effect);
    runningByRun.merge(run, 1, Integer::sum);
    try {
      work.run();
    } finally {
      runningByRun.merge(run, -1, Integer::sum);
      endedMsByRun.put(run, nowMs.getAsLong());
    }
  }

  /** Returns until when the attempts so far may delay a run's timeout, or 0. */
  long delayUntilMs(long run) {
    if (runningByRun.getOrDefault(run, 0) > 0) {
      return nowMs.getAsLong();
    }
    Long endedMs = endedMsByRun.get(run);
    return endedMs == null ? 0 : endedMs + RECHECK_MS;
  }
}
