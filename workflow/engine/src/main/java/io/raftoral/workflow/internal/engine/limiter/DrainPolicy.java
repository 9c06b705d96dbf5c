package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.internal.engine.owners.EffectStats;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which local steps still start while a leader waits for a moment without any, so that it
 * can transfer leadership (decision 0135). A step starts only if it is much shorter than one that is
 * running anyway. The running steps therefore get ever shorter, and a long one stops few others. Not
 * thread-safe.
 */
public final class DrainPolicy {
  private static final int SAFETY_FACTOR = 4;
  private static final int MAX_TRIED_STEPS = 1_000;

  /** The time before the deadline that is left for committing the last outcomes. */
  private static final long COMMIT_MS = 1_000;

  private final EffectStats stats;
  private final long graceMs;

  /** The steps of unknown duration of which one attempt has started, to measure it. */
  private final Set<String> tried = new HashSet<>();

  private long remainingMs;

  public DrainPolicy(EffectStats stats, long graceMs) {
    this.stats = stats;
    this.graceMs = graceMs;
    remainingMs = graceMs;
  }

  public void setRemainingMs(long ms) {
    remainingMs = ms;
  }

  /** Whether an attempt starts now, given the age of the oldest one that is running. */
  public boolean admits(String step, long oldestMs) {
    long slowestMs = stats.slowestRecentMs(step);
    return slowestMs < 0
        ? remainingMs > graceMs / 2 && tried.size() < MAX_TRIED_STEPS && tried.add(step)
        : SAFETY_FACTOR * (slowestMs + 1) <= Math.min(oldestMs, remainingMs - COMMIT_MS);
  }
}
