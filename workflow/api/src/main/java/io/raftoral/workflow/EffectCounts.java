package io.raftoral.workflow;

import java.util.Map;

/**
 * Named counters for resources that side effects consume, such as tokens, pages or cents; see
 * {@link EffectContext#counts()}. The totals are stored with the run, so they survive node failures
 * and carry over through continue-as-new. This interface is thread-safe.
 */
public interface EffectCounts {
  /** The maximum number of counters per run. */
  int MAX_NAMES = 64;

  /** An instance that discards all counts, for testing side effects. */
  EffectCounts NONE =
      new EffectCounts() {
        @Override
        public void add(String name, long amount) {
          // The count is discarded.
        }

        @Override
        public Map<String, Long> sums() {
          return Map.of();
        }
      };

  /**
   * Adds an amount to the named counter. It is stored with the outcome of this attempt, whether
   * that succeeds or fails. It is lost if the node fails during the attempt.
   *
   * @param name the counter name, 1 to 128 characters
   * @throws IllegalStateException if the run would have more than {@value #MAX_NAMES} counters
   */
  void add(String name, long amount);

  /**
   * Returns the run's totals by counter name. They include this attempt, the run's finished
   * attempts, and those of the runs it continues. Attempts discarded by a restart are excluded.
   */
  Map<String, Long> sums();
}
