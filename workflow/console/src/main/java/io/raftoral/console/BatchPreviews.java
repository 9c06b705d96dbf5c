package io.raftoral.console;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.function.LongPredicate;

/**
 * Remembers the runs of recent previews, for conditions that cannot be checked after a run's end.
 */
final class BatchPreviews {
  /** A preview takes at most 800 KB. */
  private static final int MAX_KEPT = 20;

  private record Key(Filters filter, Instant asOf) {}

  private final LinkedHashMap<Key, long[]> sortedRuns = new LinkedHashMap<>();

  synchronized void add(Filters filter, Instant asOf, Collection<Long> runs) {
    sortedRuns.put(new Key(filter, asOf), runs.stream().mapToLong(run -> run).sorted().toArray());
    if (sortedRuns.size() > MAX_KEPT) {
      sortedRuns.pollFirstEntry();
    }
  }

  /** Any run may have been in a preview that this console does not know. */
  synchronized LongPredicate mayInclude(Filters filter, Instant asOf) {
    long[] runs = sortedRuns.get(new Key(filter, asOf));
    return run -> runs == null || Arrays.binarySearch(runs, run) >= 0;
  }
}
