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
  private static final Duration MIN_WAIT_TO_ASK_WHY = Duration.ofSeconds(1);

  private static final Duration MAX_TO_ASK_WHY = Duration.ofSeconds(2);

  /** Thousands of waits can time out together, and each diagnosis asks every node. */
  private static final Semaphore CONCURRENT = new Semaphore(64);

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
            + "\" had not finished after "
            + waited
            + (problem.isEmpty()
                ? "; it is still running: wait longer (awaitResult(), --timeout), or see what it does now (describe)"
                : nobody(problem)),
        problem);
  }

  /**
   * Returns a suffix for other timeout messages; empty if some node may be running the workflow.
   */
  String reason(String id, Duration waited) {
    return nobody(problem(id, waited));
  }

  private static String nobody(String problem) {
    return problem.isEmpty() ? "" : "; no node can run it at present: " + problem;
  }

  /**
   * Returns why no node can run a workflow. Empty if one may be running it, or if the nodes do not
   * respond within a fraction of {@code waited}.
   */
  private String problem(String id, Duration waited) {
    if (waited.compareTo(MIN_WAIT_TO_ASK_WHY) < 0 || !CONCURRENT.tryAcquire()) {
      return "";
    }
    try {
      Duration tenth = waited.dividedBy(10);
      Deadline deadline =
          Deadline.after(tenth.compareTo(MAX_TO_ASK_WHY) < 0 ? tenth : MAX_TO_ASK_WHY);
      if (!(requester.ask(new Request.Replicas(id, Decision.NONE), deadline)
          instanceof Answer.Replicas all)) {
        return "";
      }
      boolean goesOn =
          all.replicas().stream()
              .anyMatch(
                  one ->
                      switch (one.state()) {
                        case ACTIVE, ASLEEP, ENDED -> true;
                        case BLOCKED, SHADOW, COLD, UNKNOWN, UNREACHABLE -> false;
                      });
      return goesOn
          ? ""
          : all.replicas().stream()
              .map(RunReplica::problem)
              .filter(Objects::nonNull)
              .map(RunProblem::message)
              .distinct()
              .collect(Collectors.joining("; "));
    } catch (RaftoralException nobodyAnswers) {
      return "";
    } finally {
      CONCURRENT.release();
    }
  }
}
