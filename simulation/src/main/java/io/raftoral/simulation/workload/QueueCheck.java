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
  private record Seen(Entry entry, long fromNanos, long toNanos) {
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
   * @param running the concurrency limit
   * @param limitLiftedNanos when the limit was lifted
   * @param calls returns a workflow's calls to the service
   */
  static @Nullable String check(
      List<Entry> entries, int running, long limitLiftedNanos, Function<String, List<Call>> calls) {
    List<Seen> seen = new ArrayList<>();
    for (Entry entry : entries) {
      List<Call> all = calls.apply(entry.id());
      if (!all.isEmpty()) {
        seen.add(new Seen(entry, all.getFirst().beganNanos(), all.getLast().beganNanos()));
      }
    }
    seen.sort(Comparator.comparingLong(each -> each.entry().run()));
    for (int i = 0; i < seen.size(); i++) {
      Seen one = seen.get(i);
      for (Seen later : seen.subList(i + 1, seen.size())) {
        boolean sameKey =
            !one.entry().key().isEmpty() && one.entry().key().equals(later.entry().key());
        boolean wentFirst =
            one.entry().priority() != later.entry().priority() && later.toNanos() < one.fromNanos();
        if (sameKey && !wentFirst && later.fromNanos() <= one.toNanos()) {
          return one + " and then, of the same key, " + later;
        }
      }
      List<Seen> overlapping =
          seen.stream().filter(other -> other.isDuring(one.fromNanos())).toList();
      if (overlapping.size() > running && one.fromNanos() < limitLiftedNanos) {
        return running + " may run concurrently, but these overlapped: " + overlapping;
      }
    }
    return null;
  }
}
