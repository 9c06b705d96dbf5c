package io.raftoral.workflow;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A page of search results; see {@link RaftoralClient#search}.
 *
 * @param nextPageToken the token of the next page; empty on the last page
 * @param total the total number of matching runs; {@link #UNKNOWN} if counting would require
 *     scanning every run
 * @param examined the number of runs examined for this page
 * @param index the state of the responding node's search index
 * @param failures up to 50 errors with which matching runs ended, most frequent first; empty if the
 *     total is unknown. See {@link #failuresTruncated}
 * @param groups up to 1,000 groups of matching runs, by {@link RunSearch#groupBy}, largest first;
 *     see {@link #groupsTruncated}
 */
public record RunMatches(
    List<Match> matches,
    String nextPageToken,
    long total,
    long examined,
    IndexState index,
    List<FailureCount> failures,
    List<Group> groups) {
  /** The value of {@code total} when the number of matches is unknown. */
  public static final long UNKNOWN = -1;

  /** The label of the last {@link FailureCount} if it sums up the errors that are not listed. */
  public static final String OTHER_FAILURES = "…";

  /**
   * A run that matches a search.
   *
   * @param parent the parent's workflow ID; empty if there is no parent
   * @param failure the exception's class and message, or the reason given for ending the run, if it
   *     ended without a result; otherwise empty
   * @param values the run's {@linkplain WorkflowType#withSearchable search attributes} as JSON by
   *     name, in declaration order
   */
  public record Match(RunSummary run, String parent, String failure, Map<String, String> values) {
    /** Copies {@code values}. */
    public Match {
      values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }
  }

  /**
   * Aggregate counts for matching runs that have the same value of the grouping attribute.
   *
   * @param value the search attribute as JSON, or a string with the type and version; empty for
   *     runs without a value
   * @param failed the number of runs that failed or timed out
   * @param tookMs the average duration of the completed runs, in milliseconds; -1 if none has
   *     completed
   */
  public record Group(String value, long runs, long open, long failed, long tookMs) {}

  /**
   * The number of runs that ended with the same error. The label shows where errors may differ:
   * {@code #} stands for any number or ID, and a final {@code …} for the rest of a long message.
   */
  public record FailureCount(String failure, long runs) {}

  /**
   * The state of the responding node's search index. The index lacks runs while it is being built,
   * and when they exceed {@link NodeBuilder#maxIndexBytes}. {@link RaftoralClient#list} and {@link
   * RaftoralClient#describe(String)} do not use the index, and find every run.
   *
   * @param complete whether the index contains every run that could match this request
   * @param runs the number of runs in the index
   * @param omitted the approximate number of runs omitted to stay within the budget; 0 if none of
   *     them could match this request
   * @param completeSince the index contains every run that started at or after this time; null if
   *     {@code omitted} is 0
   */
  public record IndexState(
      boolean complete, long runs, long omitted, @Nullable Instant completeSince) {}

  /** Copies {@code matches}. */
  public RunMatches {
    matches = List.copyOf(matches);
    failures = List.copyOf(failures);
    groups = List.copyOf(groups);
  }

  /**
   * Whether some matching runs may be in none of the {@link #groups}, because there are too many
   * groups or the total is unknown. Applies only to a search with {@link RunSearch#groupBy}.
   */
  public boolean groupsTruncated() {
    return total == UNKNOWN
        || !groups.isEmpty() && groups.stream().mapToLong(Group::runs).sum() < total;
  }

  /**
   * Whether {@link #failures} may lack errors, because the total is unknown or the list ends with
   * {@link #OTHER_FAILURES}.
   */
  public boolean failuresTruncated() {
    return total == UNKNOWN
        || failures.stream().anyMatch(count -> count.failure().equals(OTHER_FAILURES));
  }
}
