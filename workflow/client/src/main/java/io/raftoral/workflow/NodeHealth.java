package io.raftoral.workflow;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node is; see {@link RaftoralNode#health()}.
 *
 * @param failure why the node serves nothing any more; null while it runs
 * @param leader name of the node that leads, as far as this one knows; null if it knows none
 * @param leads whether that is this node
 * @param caughtUp whether this node has applied everything that was committed when the present leader was elected, and
 *     votes again if it came without its data: until then the other nodes cannot spare one more
 * @param applyLag how many entries are committed, as far as this node knows, that it has not applied yet
 * @param openRuns how many runs have not ended
 * @param blockedRuns how many runs cannot go on here
 * @param stuckRuns how many runs have a thread here that does not come out of the workflow's code
 * @param problems conditions that currently limit the node; empty if there are none
 */
public record NodeHealth(
    @Nullable String failure,
    @Nullable String leader,
    boolean leads,
    long term,
    boolean caughtUp,
    long appliedIndex,
    long applyLag,
    long openRuns,
    long blockedRuns,
    long stuckRuns,
    List<NodeProblem> problems) {
  /** Copies the list. */
  public NodeHealth {
    problems = List.copyOf(problems);
  }

  /** The health of a node that reports no problems. */
  public NodeHealth(
      @Nullable String failure,
      @Nullable String leader,
      boolean leads,
      long term,
      boolean caughtUp,
      long appliedIndex,
      long applyLag,
      long openRuns,
      long blockedRuns,
      long stuckRuns) {
    this(failure, leader, leads, term, caughtUp, appliedIndex, applyLag, openRuns, blockedRuns, stuckRuns, List.of());
  }

  /** Whether the node has neither stopped nor a problem that prevents it from executing workflows. Quorum is not considered. */
  public boolean available() {
    return failure == null && problems.stream().noneMatch(problem -> problem.severity() == NodeProblem.Severity.UNAVAILABLE);
  }
}
