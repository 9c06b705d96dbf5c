package io.raftoral.workflow;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a node's health; see {@link RaftoralNode#health()}.
 *
 * @param failure the reason why the node has stopped serving; null while it is running
 * @param leader the name of the leader known to this node; null if it knows none
 * @param leads whether this node is the leader
 * @param caughtUp whether this node has applied everything that was committed when the current
 *     leader was elected and, if it lost its data, is voting again. Until then, do not take down
 *     another node
 * @param applyLag the number of entries that this node knows to be committed but has not applied
 *     yet
 * @param openRuns the number of runs that have not ended
 * @param blockedRuns the number of runs that are blocked on this node
 * @param stuckRuns the number of runs with a thread on this node that is stuck in workflow code
 * @param problems conditions that currently limit the node; empty if there are none
 * @param gated whether an {@linkplain ReplayCheck#ENFORCE enforced} replay check has kept work away
 *     from the node since it started. A readiness probe must fail while this is true; once false,
 *     it stays false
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
    List<NodeProblem> problems,
    boolean gated) {
  /** Copies the list. */
  public NodeHealth {
    problems = List.copyOf(problems);
  }

  /**
   * Returns whether the node is running and has no problem that prevents it from executing
   * workflows. Quorum is not considered.
   */
  public boolean available() {
    return failure == null
        && problems.stream()
            .noneMatch(problem -> problem.severity() == NodeProblem.Severity.UNAVAILABLE);
  }
}
