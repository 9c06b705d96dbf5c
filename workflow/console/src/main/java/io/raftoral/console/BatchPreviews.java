package io.raftoral.console;

import io.raftoral.console.web.Problem.ProblemException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;

/** Remembers the runs of recent previews, because a batch may affect only what was confirmed. */
final class BatchPreviews {
  private static final int MAX_KEPT = 1_000;

  /** The limit for all previews together: 16 MB. */
  private static final int MAX_RUNS = 2_000_000;

  private record Key(Filters filter, Instant asOf) {}

  /** The runs that a dry run has counted. */
  static final class Preview {
    private final long[] sortedRuns;
    private final int leftOut;

    Preview(Collection<Long> runs, int leftOut) {
      sortedRuns = runs.stream().mapToLong(run -> run).sorted().toArray();
      this.leftOut = leftOut;
    }

    boolean includes(long run) {
      return Arrays.binarySearch(sortedRuns, run) >= 0;
    }

    /** Returns how many workflows are excluded if {@code matching} of the runs still match. */
    int leftOut(int matching) {
      return leftOut + sortedRuns.length - matching;
    }
  }

  /** Least recently stored first. */
  private final LinkedHashMap<Key, Preview> previews = new LinkedHashMap<>();

  /** Stores a new preview, and returns its {@code asOf}, which no other one of the filter has. */
  synchronized Instant add(Filters filter, Instant countedAt, Preview preview) {
    Instant asOf = countedAt;
    while (previews.containsKey(new Key(filter, asOf))) {
      asOf = asOf.plusMillis(1);
    }
    put(filter, asOf, preview);
    return asOf;
  }

  /** Replaces a preview with the part of it that a later dry run has counted. */
  synchronized void narrow(Filters filter, Instant asOf, Preview part) {
    // A concurrent dry run may have narrowed it already.
    Preview current = find(filter, asOf);
    var runs = Arrays.stream(part.sortedRuns).filter(current::includes).boxed().toList();
    put(filter, asOf, new Preview(runs, part.leftOut(runs.size())));
  }

  private synchronized void put(Filters filter, Instant asOf, Preview preview) {
    previews.putLast(new Key(filter, asOf), preview);
    while (previews.size() > MAX_KEPT
        || previews.values().stream().mapToInt(each -> each.sortedRuns.length).sum() > MAX_RUNS) {
      previews.pollFirstEntry();
    }
  }

  synchronized Preview find(Filters filter, Instant asOf) {
    Preview preview = previews.get(new Key(filter, asOf));
    if (preview == null) {
      throw new ProblemException(
          409,
          "UNKNOWN_PREVIEW",
          "nothing was done: this console has no preview of this filter as of "
              + asOf
              + ". It may have been restarted. Send a new dry run without \"asOf\". To select runs by their"
              + " start time, use \"filter.startedBefore\"");
    }
    return preview;
  }
}
