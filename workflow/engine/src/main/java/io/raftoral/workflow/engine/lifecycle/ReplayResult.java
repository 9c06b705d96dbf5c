package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.replica.ReplayGuard;

/** The result of replaying a stored run with this process's code. */
public sealed interface ReplayResult {
  /** The code matched the whole journal. */
  record Replayed(ReplayGuard.Frontier frontier) implements ReplayResult {}

  /** The code cannot replay the journal, so a replica of the run would be blocked or stuck. */
  record Blocked(RunProblem problem) implements ReplayResult {}

  /** The replay was not allowed to start, which proves nothing about the code. */
  record Inconclusive(String reason) implements ReplayResult {}

  /** There is nothing to replay: the run was deleted, or its type runs only on other nodes. */
  record Skipped() implements ReplayResult {}
}
