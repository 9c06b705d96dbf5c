package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.workflow.RunProblem;

/** The result of replaying a stored run with this process's code. */
public sealed interface ReplayResult {
  /** The code matched the whole journal. */
  record Replayed() implements ReplayResult {}

  /** The code cannot replay the journal, so a replica of the run would be blocked. */
  record Blocked(RunProblem problem) implements ReplayResult {}

  /** The replay timed out or was not allowed to start, which proves nothing about the code. */
  record Inconclusive(String reason) implements ReplayResult {}

  /** There is nothing to replay: the run was deleted, or its type runs only on other nodes. */
  record Skipped() implements ReplayResult {}
}
