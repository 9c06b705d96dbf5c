package io.raftoral.workflow;

import java.time.Instant;
import java.util.List;

/**
 * Run counts and recent per-second activity, as seen by one node.
 *
 * @param counts the number of runs for each combination of type and status that occurs
 * @param index the state of the search index from which the counts are computed
 * @param since when the node started collecting per-second data; it has none from earlier
 * @param from the start of the first element of {@code seconds}
 * @param seconds per-second activity, oldest first, up to the last complete second
 * @param workflows counts by type and status that include only the latest run of each workflow ID
 */
public record RunStatistics(
    List<Count> counts,
    RunMatches.IndexState index,
    Instant since,
    Instant from,
    List<Second> seconds,
    List<Count> workflows) {
  /** The maximum period for which a node keeps per-second data, in seconds. */
  public static final int MAX_SECONDS = 3600;

  /** The number of runs with a given type and status. */
  public record Count(String type, RunStatus status, long runs) {}

  /**
   * The activity during one second of cluster time.
   *
   * @param ends the number of runs that ended, including failures
   * @param failures the number of runs that failed or timed out
   * @param effects the number of side effect outcomes recorded, including failed attempts
   */
  public record Second(int starts, int ends, int failures, int effects) {}

  /** Copies the lists. */
  public RunStatistics {
    counts = List.copyOf(counts);
    seconds = List.copyOf(seconds);
    workflows = List.copyOf(workflows);
  }
}
