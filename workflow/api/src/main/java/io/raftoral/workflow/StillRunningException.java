package io.raftoral.workflow;

import java.util.Optional;

/**
 * Thrown when a run does not end within the caller's timeout. The run continues, and its result can
 * be awaited again. {@link WorkflowHandle#awaitResult()} waits without a time limit.
 */
public final class StillRunningException extends RequestOutcomeUnknownException {
  private static final long serialVersionUID = 1L;

  /** The reason why the run is blocked on every node, or empty if it is not. */
  private final String problem;

  /**
   * Creates an exception with a message that names the run and the timeout.
   *
   * @param problem the reason why the run is blocked on every node, or empty if it is not known to
   *     be blocked
   */
  public StillRunningException(String message, String problem) {
    super(message);
    this.problem = problem;
  }

  /**
   * Returns each node's reason if the run is currently blocked on every node, or empty if a node
   * can execute it.
   */
  public Optional<String> problem() {
    return problem.isEmpty() ? Optional.empty() : Optional.of(problem);
  }
}
