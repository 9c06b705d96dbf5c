package io.raftoral.simulation.workload;

import io.raftoral.simulation.workload.EffectLedger.Call;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks a queue's guarantees as the external service observes them. The concurrency limit holds,
 * workflows with one key do not overlap, and those with one key and priority run in start order. A
 * workflow counts as running from its first side effect to its last.
 */
final class QueueCheck {
  private QueueCheck() {}

  /** A workflow that was started into the queue. Runs are numbered in the order of the log. */
  record Entry(String id, long run, String key, int priority) {}

  /** The interval in which the service observed a workflow. */
  private record Interval(Entry entry, long fromNanos, long toNanos) {
    boolean isDuring(long nanos) {
      return fromNanos <= nanos && nanos <= toNanos;
    }

    @Override
    public String toString() {
      return entry + " from " + fromNanos / 1_000_000 + " to " + toNanos / 1_000_000 + " ms";
    }
  }

  /**
   * Describes a violation, or returns null.
   *
   * @param concurrencyLimit the concurrency limit
   * @param limitLiftedNanos when the limit was lifted
   * @param calls returns a workflow's calls to the service
   */
  static @Nullable String check(
      List<Entry> entries,
      int concurrencyLimit,
      long limitLiftedNanos,
      Function<String, List<Call>> calls) {
    List<Interval> intervals = new ArrayList<>();
    for (Entry entry : entries) {
      List<Call> all = calls.apply(entry.id());
      if (!all.isEmpty()) {
        intervals.add(new Interval(entry, all.getFirst().beganNanos(), all.getLast().beganNanos()));
      }
    }
    intervals.sort(Comparator.comparingLong(each -> each.entry().run()));
    for (int i = 0; i < intervals.size(); i++) {
      Interval interval = intervals.get(i);
      for (Interval later : intervals.subList(i + 1, intervals.size())) {
        boolean sameKey =
            !interval.entry().key().isEmpty() && interval.entry().key().equals(later.entry().key());
        boolean overtookByPriority =
            interval.entry().priority() != later.entry().priority()
                && later.toNanos() < interval.fromNanos();
        if (sameKey && !overtookByPriority && later.fromNanos() <= interval.toNanos()) {
          return interval + " and then, of the same key, " + later;
        }
      }
      List<Interval> overlapping =
          intervals.stream().filter(other -> other.isDuring(interval.fromNanos())).toList();
      if (overlapping.size() > concurrencyLimit && interval.fromNanos() < limitLiftedNanos) {
        return concurrencyLimit + " may run concurrently, but these overlapped: " + overlapping;
      }
    }
    return null;
  }
}
