package io.raftoral.workflow;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A page of runs that were found.
 *
 * @param nextPageToken the next page; empty if there is none
 * @param total how many runs match in all; {@link #UNKNOWN} if each has to be looked at for that
 * @param examined how many runs were looked at for this page
 * @param index the answering node's index
 * @param failures why those that match have ended without a result, the most frequent errors first, at most 50; empty where the total
 *     is not known
 * @param groups those that match by what was asked for, the largest first, at most 50
 */
public record RunMatches(
    List<Match> matches,
    String nextPageToken,
    long total,
    long examined,
    IndexState index,
    List<FailureCount> failures,
    List<Group> groups) {
  /** In place of a total. */
  public static final long UNKNOWN = -1;

  /**
   * A run that was found.
   *
   * @param parent id of the run that has started it as a child; empty if none has
   * @param failure why it ended without a result, as the exception's class and message, or the reason of who ended it; empty if it
   *     has not
   * @param values what its type makes {@linkplain WorkflowType#withSearchable searchable}, as JSON by name, in the type's order
   */
  public record Match(RunSummary run, String parent, String failure, Map<String, String> values) {
    /** Copies {@code values}. */
    public Match {
      values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    /** A run of which is not known why it ended. */
    public Match(RunSummary run, String parent) {
      this(run, parent, "", Map.of());
    }
  }

  /**
   * Runs that have something in common.
   *
   * @param value JSON of the searchable value, or a text with type and version; empty for runs that have none
   * @param failed how many of them failed or timed out
   * @param tookMs how long those that completed took on average; -1 if none has
   */
  public record Group(String value, long runs, long open, long failed, long tookMs) {}

  /** How many runs ended with errors that differ in their numbers alone. */
  public record FailureCount(String failure, long runs) {}

  /**
   * The search index of the node that answered. Runs are missing from it while it is being built, and when they exceed {@link
   * NodeBuilder#maxIndexBytes}. {@link RaftoralClient#list} and {@link RaftoralClient#describe(String)} do not use it, and find every run.
   *
   * @param complete whether the index has every run that could be part of this answer
   * @param runs how many runs it has
   * @param omitted about how many runs it leaves out to stay within its budget; 0 if none of them could be part of this answer
   * @param completeSince it has every run that started at or after this time; null if {@code omitted} is 0
   */
  public record IndexState(boolean complete, long runs, long omitted, @Nullable Instant completeSince) {
    /** Creates the state of an index that is within its budget. */
    public IndexState(boolean complete, long runs) {
      this(complete, runs, 0, null);
    }
  }

  /** Copies {@code matches}. */
  public RunMatches {
    matches = List.copyOf(matches);
    failures = List.copyOf(failures);
    groups = List.copyOf(groups);
  }

  /** A page of runs whose errors were not counted. */
  public RunMatches(List<Match> matches, String nextPageToken, long total, long examined, IndexState index) {
    this(matches, nextPageToken, total, examined, index, List.of(), List.of());
  }
}
