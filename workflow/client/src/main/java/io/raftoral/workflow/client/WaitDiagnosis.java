package io.raftoral.workflow.client;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.Replicas.Decision;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/**
 * Finds out, after a wait has timed out, whether any node can run the workflow that was waited for.
 */
final class WaitDiagnosis {
  /** Shorter waits are treated as polls, and are not diagnosed. */
  private static final Duration MIN_DIAGNOSED_WAIT = Duration.ofSeconds(1);

  private static final Duration MAX_DIAGNOSIS_TIME = Duration.ofSeconds(2);

  /** Thousands of waits can time out together, and each diagnosis asks every node. */
  private static final Semaphore DIAGNOSIS_PERMITS = new Semaphore(64);

  private final Requester requester;

  WaitDiagnosis(Requester requester) {
    this.requester = requester;
  }

  /** Returns the exception for a wait for a result that has timed out. */
  StillRunningException stillRunning(String id, Duration waited) {
    String problem = problem(id, waited);
    return new StillRunningException(
        "workflow \""
            + id
            + "\" was not known to have finished after "
            + waited
            + (problem.isEmpty()
                ? "; either no leader could confirm its result (cluster status), or it is still running:"
                    + " wait longer (awaitResult(), --timeout), or see what it does now (describe)"
                : blockedSuffix(problem)),
        problem);
  }

  /**
   * Returns a suffix for other timeout messages; empty if some node may be running the workflow.
   */
  String reason(String id, Duration waited) {
    return blockedSuffix(problem(id, waited));
  }

  static String blockedSuffix(String problem) {
    return problem.isEmpty() ? "" : "; no node can run it at present: " + problem;
  }

  /**
   * Returns why no node can run a workflow. Empty if one may be running it, or if the nodes do not
   * respond within a fraction of {@code waited}.
   */
  String problem(String id, Duration waited) {
    if (waited.compareTo(MIN_DIAGNOSED_WAIT) < 0 || !DIAGNOSIS_PERMITS.tryAcquire()) {
      return "";
    }
    try {
      Duration tenth = waited.dividedBy(10);
      Deadline deadline =
          Deadline.after(tenth.compareTo(MAX_DIAGNOSIS_TIME) < 0 ? tenth : MAX_DIAGNOSIS_TIME);
      if (!(requester.ask(new Request.Replicas(id, Decision.NONE), deadline)
          instanceof Answer.Replicas response)) {
        return "";
      }
      boolean isRunnableOrEnded =
          response.replicas().stream()
              .anyMatch(
                  replica ->
                      switch (replica.state()) {
                        case ACTIVE, ASLEEP, ENDED -> true;
                        case BLOCKED, SHADOW, COLD, UNKNOWN, UNREACHABLE -> false;
                      });
      if (!isRunnableOrEnded
          && response.replicas().stream().allMatch(replica -> replica.problem() == null)
          && requester.ask(new Request.Describe(id), deadline) instanceof Answer.Described run
          && run.description().activities().stream().anyMatch(each -> each.kind().equals("held"))) {
        return "it is held after a restore, until raftoral recovery resume";
      }
      return isRunnableOrEnded
          ? ""
          : response.replicas().stream()
              .map(RunReplica::problem)
              .filter(Objects::nonNull)
              .map(RunProblem::message)
              .distinct()
              .collect(Collectors.joining("; "));
    } catch (RaftoralException noResponse) {
      return "";
    } finally {
      DIAGNOSIS_PERMITS.release();
    }
  }
}
