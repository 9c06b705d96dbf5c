package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Selects the runs to list. A run must match all conditions, and a null condition matches every
 * run. The {@code with…} methods return a modified copy.
 *
 * @param type the workflow type name
 * @param status the run status
 * @param startedFrom the earliest start time, inclusive
 * @param startedBefore the latest start time, exclusive
 * @param variables up to {@value #MAX_VARIABLES} conditions on replicated variables. To make a
 *     value filterable, assign it to a variable
 * @param pageSize the maximum number of runs per page, 1 to 1000
 * @param pageToken the previous page's {@link RunPage#nextPageToken}; empty for the first page
 * @param stuckFor the minimum time for which a run has been {@linkplain RunActivity#stuckSince
 *     stuck}
 * @param workflowId the workflow ID, whose runs are listed oldest first
 * @param diverged whether to list only runs whose code {@linkplain RunDescription#divergences
 *     diverged} from the journal on a node
 * @param newest whether to list only the latest run of each workflow ID, omitting runs that were
 *     restarted or continued as new
 * @param changed a {@linkplain WorkflowContext#changed change ID}; selects open runs that execute
 *     the new code of that change
 * @param unchanged a change ID; selects open runs that passed that point before the change and
 *     execute the old code
 */
public record RunFilter(
    @Nullable String type,
    @Nullable RunStatus status,
    @Nullable Instant startedFrom,
    @Nullable Instant startedBefore,
    List<VariableCondition> variables,
    int pageSize,
    String pageToken,
    @Nullable Duration stuckFor,
    @Nullable String workflowId,
    boolean diverged,
    boolean newest,
    @Nullable String changed,
    @Nullable String unchanged) {
  /** The maximum number of runs per page. */
  public static final int MAX_PAGE_SIZE = 1000;

  /** The maximum number of conditions on variables. */
  public static final int MAX_VARIABLES = 16;

  /** A filter that matches all runs, with 100 per page. */
  public static final RunFilter ALL =
      new RunFilter(
          null, null, null, null, List.of(), 100, "", null, null, false, false, null, null);

  /** Copies {@code variables} and validates the ranges. */
  public RunFilter {
    variables = List.copyOf(variables);
    if (pageSize < 1 || pageSize > MAX_PAGE_SIZE) {
      throw new ConfigurationException(
          "pageSize must be 1 to " + MAX_PAGE_SIZE + ", but is " + pageSize);
    }
    if (variables.size() > MAX_VARIABLES) {
      throw new ConfigurationException(
          "a filter may have "
              + MAX_VARIABLES
              + " conditions on variables, but this one has "
              + variables.size());
    }
    if (stuckFor != null && stuckFor.isNegative()) {
      throw new ConfigurationException("stuckFor must not be negative, but is " + stuckFor);
    }
    if (changed != null && changed.isEmpty() || unchanged != null && unchanged.isEmpty()) {
      throw new ConfigurationException("the change ID must not be empty");
    }
  }

  /**
   * Returns a copy that selects runs of the named workflow type. For a workflow class, the name
   * defaults to its simple name. Null selects all types.
   */
  public RunFilter withType(@Nullable String name) {
    return with(copy -> copy.type = name);
  }

  /** Returns a copy that selects runs with the given status; null for any. */
  public RunFilter withStatus(@Nullable RunStatus wanted) {
    return with(copy -> copy.status = wanted);
  }

  /**
   * Returns a copy that selects runs started in {@code [from, before)}. A null bound is unlimited.
   */
  public RunFilter withStarted(@Nullable Instant from, @Nullable Instant before) {
    return with(copy -> {
      copy.startedFrom = from;
      copy.startedBefore = before;
    });
  }

  /** Returns a copy with all variable conditions replaced by the given ones. */
  public RunFilter withVariables(List<VariableCondition> conditions) {
    return with(copy -> copy.variables = conditions);
  }

  /**
   * Returns a copy with an additional variable condition, such as {@code where("cents",
   * Comparison.AT_LEAST, "10000")}.
   *
   * @param json the value to compare with, as JSON; strings must be quoted
   */
  public RunFilter where(String variable, VariableCondition.Comparison comparison, String json) {
    List<VariableCondition> more = new ArrayList<>(variables);
    more.add(new VariableCondition(variable, comparison, json));
    return withVariables(more);
  }

  /** Returns a copy that requests the page after {@code page}. */
  public RunFilter after(RunPage page) {
    return withPageToken(page.nextPageToken());
  }

  /**
   * Returns a copy that requests the page with the given token, or the first page if it is empty.
   */
  public RunFilter withPageToken(String token) {
    return with(copy -> copy.pageToken = token);
  }

  /** Returns a copy with the given page size. */
  public RunFilter withPageSize(int size) {
    return with(copy -> copy.pageSize = size);
  }

  /**
   * Returns a copy that selects runs that have been stuck for at least the given duration; see
   * {@link RunActivity#stuckSince}.
   */
  public RunFilter withStuckFor(Duration time) {
    return with(copy -> copy.stuckFor = time);
  }

  /**
   * Returns a copy that selects all runs of one workflow ID, including those created by
   * continue-as-new, restarts and ID reuse.
   */
  public RunFilter withWorkflowId(String id) {
    return with(copy -> copy.workflowId = id);
  }

  /**
   * Returns a copy that selects runs whose code diverged from the journal on a node; see {@link
   * RunDescription#divergences}.
   */
  public RunFilter withDiverged() {
    return with(copy -> copy.diverged = true);
  }

  /** Returns a copy that selects only the latest run of each workflow ID. */
  public RunFilter withNewest() {
    return with(copy -> copy.newest = true);
  }

  /**
   * Returns a copy that selects open runs executing the new code of a {@linkplain
   * WorkflowContext#changed code change}. While any exist, the version check must stay in the code.
   */
  public RunFilter withChanged(String changeId) {
    return with(copy -> copy.changed = changeId);
  }

  /**
   * Returns a copy that selects open runs executing the old code of a {@linkplain
   * WorkflowContext#changed code change}. While any exist, the old code must stay. Runs that the
   * node cannot classify, because their code is missing or has diverged, are included.
   *
   * <p>The node replays every open run to evaluate this filter, which is slow if there are many.
   * Conclude that no run is left only after reading all pages, as {@link RaftoralClient#stream}
   * does.
   *
   * <p>The request is refused with code {@code BAD_REQUEST} if a node has not encountered this
   * change ID since it started. In that case the ID is wrong, the node has older code, or no run
   * has reached the change yet.
   */
  public RunFilter withUnchanged(String changeId) {
    return with(copy -> copy.unchanged = changeId);
  }

  private RunFilter with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new RunFilter(
        copy.type,
        copy.status,
        copy.startedFrom,
        copy.startedBefore,
        copy.variables,
        copy.pageSize,
        copy.pageToken,
        copy.stuckFor,
        copy.workflowId,
        copy.diverged,
        copy.newest,
        copy.changed,
        copy.unchanged);
  }

  /** The components, while a {@code with…} method changes them. */
  private final class Copy {
    @Nullable String type = type();
    @Nullable RunStatus status = status();
    @Nullable Instant startedFrom = startedFrom();
    @Nullable Instant startedBefore = startedBefore();
    List<VariableCondition> variables = variables();
    int pageSize = pageSize();
    String pageToken = pageToken();
    @Nullable Duration stuckFor = stuckFor();
    @Nullable String workflowId = workflowId();
    boolean diverged = diverged();
    boolean newest = newest();
    @Nullable String changed = changed();
    @Nullable String unchanged = unchanged();
  }
}
