package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.spi.NodeSettings.RetentionRule;
import java.util.List;
import java.util.stream.Stream;

/**
 * How long finished runs are kept. The most specific rule applies: type and status, then type, then
 * status, then the default.
 *
 * @param defaultMs for runs that no rule matches; {@link EngineConfig#KEEP_FOREVER} keeps them
 *     forever
 * @param rules exceptions by workflow type and status; of two equally specific ones the later
 *     applies
 */
public record RetentionPolicy(long defaultMs, List<RetentionRule> rules) {
  /** Keeps every run forever. */
  public static final RetentionPolicy KEEP_ALL =
      new RetentionPolicy(EngineConfig.KEEP_FOREVER, List.of());

  /** Copies the rules. */
  public RetentionPolicy {
    rules = List.copyOf(rules);
  }

  /** The retention period of a finished run, or {@link EngineConfig#KEEP_FOREVER}. */
  public long periodMs(String type, RunStatus status) {
    long periodMs = defaultMs;
    int best = 0;
    for (RetentionRule rule : rules) {
      int specificity = (rule.type() == null ? 0 : 2) + (rule.status() == null ? 0 : 1);
      if (specificity >= best
          && (rule.type() == null || rule.type().equals(type))
          && (rule.status() == null || rule.status() == status)) {
        best = specificity;
        periodMs = rule.period().toMillis();
      }
    }
    return periodMs;
  }

  /**
   * Like {@link #periodMs}, but extended to the longest period of {@code others}, so that one
   * mistyped setting deletes nothing. Those without a period for the run do not count.
   */
  public long longestPeriodMs(String type, RunStatus status, List<RetentionPolicy> others) {
    long ownMs = periodMs(type, status);
    return ownMs == EngineConfig.KEEP_FOREVER
        ? ownMs
        : others.stream()
            .mapToLong(other -> other.periodMs(type, status))
            .filter(periodMs -> periodMs != EngineConfig.KEEP_FOREVER)
            .reduce(ownMs, Math::max);
  }

  /** The distinct finite periods, shortest first. */
  public List<Long> periodsMs() {
    return Stream.concat(Stream.of(defaultMs), rules.stream().map(rule -> rule.period().toMillis()))
        .filter(periodMs -> periodMs != EngineConfig.KEEP_FOREVER)
        .distinct()
        .sorted()
        .toList();
  }
}
