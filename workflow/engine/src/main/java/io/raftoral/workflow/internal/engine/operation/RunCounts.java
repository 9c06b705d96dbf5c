package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.EffectCounts;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The counters that a run's side effects increment. The totals are derived from the journal and the
 * initial values.
 */
final class RunCounts {
  /** The total of each counter, sorted by name. */
  private volatile Map<String, Long> sums;

  RunCounts(Map<String, Long> initialSums) {
    sums = initialSums;
  }

  private static Map<String, Long> sum(Map<String, Long> one, Map<String, Long> other) {
    TreeMap<String, Long> sum = new TreeMap<>(one);
    other.forEach((name, amount) -> sum.merge(name, amount, Long::sum));
    return Collections.unmodifiableMap(sum);
  }

  /** Adds the counts of a finished attempt. */
  synchronized void add(Map<String, Long> attemptCounts) {
    if (!attemptCounts.isEmpty()) {
      sums = sum(sums, attemptCounts);
    }
  }

  Map<String, Long> sums() {
    return sums;
  }

  /** The counters of an attempt in flight, on the node that runs it. */
  final class AttemptCounts implements EffectCounts {
    private volatile Map<String, Long> attemptAmounts = Map.of();

    /** The amounts that this attempt has added. */
    Map<String, Long> own() {
      return attemptAmounts;
    }

    @Override
    public synchronized void add(String name, long amount) {
      RunEnvironment.checkName("count", name);
      Map<String, Long> totals = sums();
      if (!totals.containsKey(name) && totals.size() >= MAX_NAMES) {
        throw new IllegalStateException(
            "a run can have at most "
                + MAX_NAMES
                + " counters, so counter "
                + name
                + " cannot be added");
      }
      attemptAmounts = sum(attemptAmounts, Map.of(name, amount));
    }

    @Override
    public Map<String, Long> sums() {
      return sum(sums, attemptAmounts);
    }
  }
}
