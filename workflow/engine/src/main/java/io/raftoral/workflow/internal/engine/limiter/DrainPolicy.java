package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.internal.engine.owners.EffectStats;

/**
 * Decides which local steps still start while a leader waits for a moment without any, so that it
 * can transfer leadership (decision 0135). A measured step starts only if it is much shorter than
 * one that is running anyway. The running steps therefore get ever shorter, and a long one stops
 * few others. Any other step starts only if its timeout ends it in time. Not thread-safe.
 */
public final class DrainPolicy {
  private static final int SAFETY_FACTOR = 4;

  /** The time before the deadline that is left for committing the last outcomes. */
  private static final long COMMIT_MS = 1_000;

  private final EffectStats stats;
  private long remainingMs;

  public DrainPolicy(EffectStats stats, long graceMs) {
    this.stats = stats;
    remainingMs = graceMs;
  }

  public void setRemainingMs(long ms) {
    remainingMs = ms;
  }

  /** Whether an attempt starts now, given the age of the oldest one that is running. */
  public boolean admits(String step, long timeoutMs, long oldestMs) {
    long slowestMs = stats.slowestRecentMs(step);
    return slowestMs < 0
        ? timeoutMs <= remainingMs - COMMIT_MS
        : SAFETY_FACTOR * (slowestMs + 1) <= Math.min(oldestMs, remainingMs - COMMIT_MS);
  }
}
