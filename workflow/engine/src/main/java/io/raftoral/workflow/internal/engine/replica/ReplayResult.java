package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The result of replaying a stored run with this process's code. */
public sealed interface ReplayResult {
  /** The code matched the whole journal. */
  record Replayed(ReplayGuard.Frontier frontier) implements ReplayResult {}

  /** The code cannot replay the journal, so a replica of the run would be blocked or stuck. */
  record Blocked(RunProblem problem) implements ReplayResult {}

  /** The replay was not allowed to start, which proves nothing about the code. */
  record Inconclusive(String reason) implements ReplayResult {}

  /** The payload store is unavailable, so the replay must be repeated. */
  record Postponed(String reason) implements ReplayResult {}

  /** There is nothing to replay: the run was deleted, or its type runs only on other nodes. */
  record Skipped() implements ReplayResult {}

  /** An error proves nothing, so its subject counts as blocked until a repeated check succeeds. */
  static ReplayResult failedWith(Error error) {
    // The error's message may quote a value.
    return new Blocked(
        RunProblem.of(
            RunProblem.Kind.ENGINE_FAILURE,
            "the check failed with " + error.getClass().getName() + ", and is repeated"));
  }

  /** Returns null while the replica is still replaying. */
  static @Nullable ReplayResult of(RunHost host) {
    try (ShortLock _ = host.hold()) {
      Boolean complete = host.isReplayComplete();
      if (complete == null) {
        return null;
      }
      if (complete) {
        ReplayGuard guard = Objects.requireNonNull(host.incarnation()).guard();
        RunProblem next = guard.checkNextSteps();
        return next == null ? new Replayed(guard.frontier()) : new Blocked(next);
      }
      RunProblem problem = host.blockage().problem();
      if (problem != null) {
        return host.blockage().isBlockedBy(BlockCause.STORE_OUTAGE)
            ? new Postponed(problem.message())
            : new Blocked(problem);
      }
      return host.isClosed()
          ? new Skipped()
          : new Inconclusive("the node is in safe mode, or suspects the run of crashing it");
    }
  }
}
