package io.raftoral.workflow;

import java.time.Instant;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The conditions and sort order of a search; see {@link RaftoralClient#search}. A run must match
 * all conditions, and a null or empty condition matches every run. The {@code with…} methods return
 * a modified copy.
 *
 * @param filter further conditions, the page size and the page token
 * @param statuses the statuses to include
 * @param idPrefix a prefix of the workflow ID
 * @param endedFrom the earliest end time, inclusive
 * @param endedBefore the latest end time, exclusive
 * @param parent the workflow ID of the parent
 * @param text a case-insensitive substring of the workflow ID or of a {@linkplain
 *     WorkflowType#withSearchable search attribute}. A space at either end stands for a word
 *     boundary
 * @param failure a substring of the error or reason of a run that ended without a result; see
 *     {@link #withFailure}
 * @param dueBefore selects open runs that are waiting for a time before this one, earliest first
 *     regardless of {@code order}. If the total is unknown, only 10,000 runs may have been examined
 * @param groupBy a search attribute, {@link #RELEASE} or {@link #VERSION}, by which matches are
 *     also counted; empty for no grouping
 */
public record RunSearch(
    RunFilter filter,
    Set<RunStatus> statuses,
    String idPrefix,
    @Nullable Instant endedFrom,
    @Nullable Instant endedBefore,
    String parent,
    Order order,
    String text,
    String failure,
    @Nullable Instant dueBefore,
    String groupBy) {
  /**
   * The pseudo-attribute for the release of your service that ended a run. Use it for grouping, or
   * as the name in a {@link VariableCondition}. Nodes detect their release from the JAR that
   * contains the workflow class.
   */
  public static final String RELEASE = "#release";

  /** The built-in search attribute that names a run's first step that waits for an operator. */
  public static final String WAITING = "#waiting";

  /**
   * The built-in search attribute of runs with a step that is being retried or waits for an
   * operator. Its value is {@code "STEP: EXCEPTION_CLASS"}, or an array of up to 20 such strings. A
   * condition holds if it holds for any of them. See {@link FailingStepGroup#filter}.
   */
  public static final String FAILING = "#failing";

  /**
   * Narrows {@link #FAILING} to one message, as {@code "STEP: EXCEPTION_CLASS: MESSAGE"}. It is not
   * indexed, and supports only equality. See {@link FailingStepGroup.Message#filter}.
   */
  public static final String FAILING_MESSAGE = "#failingMessage";

  /**
   * The built-in search attribute of runs that may have left work half done. Its value is {@link
   * RunWarning#COMPENSATION_INCOMPLETE} if they have such a warning, or else {@link
   * RunWarning#OUTCOME_UNKNOWN}. An open run without any of these may have {@link
   * RunWarning#CLEANUP_OVERDUE}.
   */
  public static final String ATTENTION = "#attention";

  /** The pseudo-attribute for grouping runs by workflow version. */
  public static final String VERSION = "version";

  /** A search that matches all runs, newest first. */
  public static final RunSearch ALL =
      new RunSearch(RunFilter.ALL, Set.of(), "", null, null, "", Order.NEWEST, "", "", null, "");

  /** The sort order of search results. */
  public enum Order {
    /** By start time, newest first. */
    NEWEST,
    /** By start time, oldest first. */
    OLDEST,
    /** By end time, latest first. Open runs come first. */
    ENDED_LAST,
    /** By end time, earliest first. Open runs come last. */
    ENDED_FIRST,
    /** By workflow ID, ascending in UTF-8 byte order. */
    ID,
    /** By workflow ID, descending. */
    ID_DESCENDING,
    /** By workflow type name, ascending, and then by start time. */
    TYPE,
    /** By workflow type name, descending. */
    TYPE_DESCENDING
  }

  /** Copies {@code statuses}. */
  public RunSearch {
    statuses = Set.copyOf(statuses);
  }

  /** Returns a copy with the given filter. */
  public RunSearch withFilter(RunFilter changed) {
    return with(copy -> copy.filter = changed);
  }

  /**
   * Returns a copy that selects runs with one of the given statuses, or any status if the set is
   * empty.
   */
  public RunSearch withStatuses(Set<RunStatus> changed) {
    return with(copy -> copy.statuses = changed);
  }

  /** Returns a copy that selects runs whose workflow ID starts with the given prefix. */
  public RunSearch withIdPrefix(String changed) {
    return with(copy -> copy.idPrefix = changed);
  }

  /**
   * Returns a copy that selects runs whose workflow ID or search attributes contain the given
   * string.
   */
  public RunSearch withText(String changed) {
    return with(copy -> copy.text = changed);
  }

  /**
   * Returns a copy that selects runs whose error contains the given string. Case is ignored. A
   * number matches only the same number, and {@code #} matches any number or ID.
   */
  public RunSearch withFailure(String changed) {
    return with(copy -> copy.failure = changed);
  }

  /**
   * Returns a copy that selects runs that ended in {@code [from, before)}. A null bound is
   * unlimited.
   */
  public RunSearch withEnded(@Nullable Instant from, @Nullable Instant before) {
    return with(copy -> {
      copy.endedFrom = from;
      copy.endedBefore = before;
    });
  }

  /** Returns a copy that selects the children of the given workflow. */
  public RunSearch withParent(String id) {
    return with(copy -> copy.parent = id);
  }

  /** Returns a copy with the given sort order. */
  public RunSearch withOrder(Order changed) {
    return with(copy -> copy.order = changed);
  }

  /** Returns a copy that selects open runs that are due to resume before the given time. */
  public RunSearch withDueBefore(@Nullable Instant time) {
    return with(copy -> copy.dueBefore = time);
  }

  /** Returns a copy that also counts matches by the values of the named attribute. */
  public RunSearch withGroupBy(String name) {
    return with(copy -> copy.groupBy = name);
  }

  /** Returns a copy that requests the page after {@code page}. */
  public RunSearch after(RunMatches page) {
    return withFilter(filter.withPageToken(page.nextPageToken()));
  }

  private RunSearch with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new RunSearch(
        copy.filter,
        copy.statuses,
        copy.idPrefix,
        copy.endedFrom,
        copy.endedBefore,
        copy.parent,
        copy.order,
        copy.text,
        copy.failure,
        copy.dueBefore,
        copy.groupBy);
  }

  /** The components, while a {@code with…} method changes them. */
  private final class Copy {
    RunFilter filter = filter();
    Set<RunStatus> statuses = statuses();
    String idPrefix = idPrefix();
    @Nullable Instant endedFrom = endedFrom();
    @Nullable Instant endedBefore = endedBefore();
    String parent = parent();
    Order order = order();
    String text = text();
    String failure = failure();
    @Nullable Instant dueBefore = dueBefore();
    String groupBy = groupBy();
  }
}
