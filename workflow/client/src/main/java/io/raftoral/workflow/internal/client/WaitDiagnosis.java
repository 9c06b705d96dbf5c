package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds out, after a wait has timed out, whether any node can run the workflow that was waited for,
 * and what the workflow waits for.
 */
final class WaitDiagnosis {
  /** Shorter waits are treated as polls, and are not diagnosed. */
  private static final Duration MIN_DIAGNOSED_WAIT = Duration.ofSeconds(1);

  private static final Duration MAX_DIAGNOSIS_TIME = Duration.ofSeconds(2);

  /** Thousands of waits can time out together, and each diagnosis asks every node. */
  private static final Semaphore DIAGNOSIS_PERMITS = new Semaphore(64);

  /** How many generations of awaited children are described. */
  private static final int MAX_CHILD_DEPTH = 3;

  private final Requester requester;

  WaitDiagnosis(Requester requester) {
    this.requester = requester;
  }

  /** Returns the exception for a wait for a result that has timed out. */
  StillRunningException stillRunning(String id, Duration waited) {
    Finding finding =
        diagnose(
            waited,
            Finding.NONE,
            deadline -> {
              String problem = problem(id, deadline);
              return new Finding(problem, problem.isEmpty() ? activity(id, 0, deadline) : "");
            });
    String advice = "wait longer (awaitResult(), --timeout), or see what it does now (describe)";
    return new StillRunningException(
        "workflow \""
            + id
            + "\" was not known to have finished after "
            + waited
            + (!finding.problem().isEmpty()
                ? blockedSuffix(finding.problem())
                : finding.activity().isEmpty()
                    ? "; either no leader could confirm its result (cluster status), or it is still running: "
                        + advice
                    : "; it is still running, and " + finding.activity() + "; " + advice),
        finding.problem());
  }

  private record Finding(String problem, String activity) {
    static final Finding NONE = new Finding("", "");
  }

  /**
   * Describes what a run waits for; empty if that is unknown. It omits exception messages, which
   * may be confidential.
   */
  private String activity(String id, int depth, Deadline deadline) {
    StringBuilder text = new StringBuilder();
    try {
      if (!(requester.ask(new Request.Describe(id), deadline) instanceof Answer.Described run)) {
        return "";
      }
      RunActivity activity = run.description().summary().activity();
      if (activity == null) {
        return "";
      }
      text.append(activity.brief());
      if (activity.kind().equals("child") && depth < MAX_CHILD_DEPTH) {
        String ofChild = activity(activity.name(), depth + 1, deadline);
        text.append(ofChild.isEmpty() ? "" : ", which " + ofChild);
      } else if (activity.failingSince() != null
          && requester.ask(new Request.AskFailingSteps(id), deadline)
              instanceof Answer.FailingSteps steps) {
        // While a retry waits in a queue, the activity has the queue's name.
        FailingGroupCodec.decode(steps).stream()
            .min(Comparator.comparing(group -> !group.step().equals(activity.name())))
            .ifPresent(group -> text.append("; ").append(lastFailure(group)));
      }
    } catch (RaftoralException noResponse) {
      // The part that is known still helps.
    }
    return text.toString();
  }

  private static String lastFailure(FailingStepGroup group) {
    return "step "
        + group.step()
        + " threw "
        + group.failureType()
        + (group.sampleAttempt() == 0 ? "" : " in attempt " + group.sampleAttempt())
        + (group.maxAttempts() == 0 ? "" : " of " + group.maxAttempts());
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
    return diagnose(waited, "", deadline -> problem(id, deadline));
  }

  private static <T> T diagnose(Duration waited, T unknown, Function<Deadline, T> diagnosis) {
    if (waited.compareTo(MIN_DIAGNOSED_WAIT) < 0 || !DIAGNOSIS_PERMITS.tryAcquire()) {
      return unknown;
    }
    try {
      Duration tenth = waited.dividedBy(10);
      return diagnosis.apply(
          Deadline.after(tenth.compareTo(MAX_DIAGNOSIS_TIME) < 0 ? tenth : MAX_DIAGNOSIS_TIME));
    } catch (RaftoralException noResponse) {
      return unknown;
    } finally {
      DIAGNOSIS_PERMITS.release();
    }
  }

  private String problem(String id, Deadline deadline) {
    if (!(requester.ask(new Request.Replicas(id, Decision.NONE), deadline)
        instanceof Answer.Replicas response)) {
      return "";
    }
    boolean isRunnableOrEnded =
        response.replicas().stream()
            .anyMatch(replica ->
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
  }
}
