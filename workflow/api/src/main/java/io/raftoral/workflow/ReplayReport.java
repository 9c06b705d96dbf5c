package io.raftoral.workflow;

import java.util.List;

/**
 * The result of {@link Replayer#replay()}.
 *
 * @param replayedRuns the number of runs whose whole journal the code matched
 * @param failedRuns the number of runs that the code could not replay, including those that timed
 *     out
 * @param failures the first {@value #MAX_FAILURES} of the failed runs
 */
public record ReplayReport(long replayedRuns, long failedRuns, List<Failure> failures) {
  /** The maximum number of failures that a report describes. */
  public static final int MAX_FAILURES = 1_000;

  private static final int FAILURES_SHOWN = 10;

  /**
   * A run that the code could not replay.
   *
   * @param problem why a node with this code would block the run; of kind {@code STUCK} if the
   *     replay timed out
   */
  public record Failure(String workflowId, String type, int version, RunProblem problem) {}

  /** Copies the list. */
  public ReplayReport {
    failures = List.copyOf(failures);
  }

  /** Returns a summary with the first few failures. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(failedRuns)
        .append(" of ")
        .append(replayedRuns + failedRuns)
        .append(" runs cannot be replayed");
    for (Failure failure : failures.subList(0, Math.min(FAILURES_SHOWN, failures.size()))) {
      text.append("\n  ").append(failure.workflowId());
      text.append(" (").append(failure.type());
      text.append(", version ").append(failure.version()).append("): ");
      text.append(failure.problem().message());
    }
    return failedRuns > FAILURES_SHOWN
        ? text + "\n  and " + (failedRuns - FAILURES_SHOWN) + " more"
        : text.toString();
  }
}
