package io.raftoral.workflow;

import io.raftoral.workflow.RestartJournal.Step;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds an ancestor that has continued after a run's failure. Such an ancestor never learns that
 * the run was resumed, so it may repeat the run's work, or may already have refunded it.
 */
final class RestartAncestors {
  private static final int MAX_NAMED_ANCESTORS = 3;

  /**
   * What an ancestor has done.
   *
   * @param reason empty if no ancestor has continued
   * @param acted whether it has acted on the failure; otherwise it may leave that to an operator
   */
  record Conflict(String reason, boolean acted) {
    static final Conflict NONE = new Conflict("", false);
  }

  private RestartAncestors() {}

  /** Describes the nearest ancestor that has acted, or else those that have continued. */
  static Conflict findConflict(RaftoralClient client, RunDescription run) {
    if (run.summary().status() == RunStatus.COMPLETED) {
      return Conflict.NONE;
    }
    // Reused IDs can form a cycle.
    Set<String> visited = new HashSet<>();
    RunDescription child = run;
    List<String> risks = new ArrayList<>();
    while (child.summary().endedAt() != null
        && !child.parent().isEmpty()
        && visited.add(child.parent())) {
      RunDescription parent = describeIfRetained(client, child.parent(), 0);
      if (parent == null) {
        break;
      }
      String id = child.summary().workflowId();
      RestartJournal journal = read(client, parent);
      if (!journal.mentionsChild(id)) {
        parent = describeIfRetained(client, child.parent(), parentRunAtEnd(client, child));
        journal = parent == null ? journal : read(client, parent);
      }
      if (parent == null || !journal.mentionsChild(id)) {
        break;
      }
      RunStatus status = child.summary().status();
      // The result of a run that has caught the failure may report it.
      boolean caught = !risks.isEmpty();
      boolean hidesFailure =
          !caught && (status == RunStatus.COMPLETED || status == RunStatus.CONTINUED_AS_NEW);
      long received =
          hidesFailure ? Long.MAX_VALUE : journal.childEnds.getOrDefault(id, Long.MAX_VALUE);
      Conflict reaction =
          journal.compensatesWithChild(id)
              ? compensationReaction(journal, id, received, caught)
              : reaction(parent, journal, received, caught);
      String relation = visited.size() == 1 ? "its parent" : "its ancestor";
      String reason = relation + " \"" + child.parent() + "\" " + reaction.reason();
      if (reaction.acted()) {
        return new Conflict(reason, true);
      }
      if (!reaction.reason().isEmpty() && risks.size() < MAX_NAMED_ANCESTORS) {
        risks.add(reason);
      }
      if (journal.compensatesWithChild(id)) {
        break;
      }
      child = parent;
    }
    return new Conflict(String.join(", and ", risks), false);
  }

  private static Conflict compensationReaction(
      RestartJournal journal, String child, long received, boolean caught) {
    if (journal.hasFallback(child, received)) {
      return new Conflict("has continued its compensation since position " + received, !caught);
    }
    // A wait for a message leaves no entry, so it may be inside the compensation or after its saga.
    return journal.end.isEmpty() && received != Long.MAX_VALUE
        ? new Conflict("is still open, and its compensation may have caught the failure", false)
        : Conflict.NONE;
  }

  /** If a descendant has {@code caught} the failure, ordinary steps may just use its result. */
  private static Conflict reaction(
      RunDescription parent, RestartJournal journal, long received, boolean caught) {
    for (Step step : journal.steps) {
      if ((step.position > received && !caught) || journal.compensatesAfter(step, received)) {
        return new Conflict("has continued with " + step, true);
      }
    }
    boolean failed = journal.endsWithException() || journal.end.equals("terminated");
    if (failed && parent.summary().successor() != 0) {
      return new Conflict("was restarted, and may start it again", true);
    }
    // Waiting for a message leaves no entry, so an open run has continued unless it is blocked.
    boolean blockedByFailure = parent.problem() != null && journal.lastWait <= received;
    if (received == Long.MAX_VALUE || (!caught && (failed || blockedByFailure))) {
      return Conflict.NONE;
    }
    return !caught && onlySleeps(parent)
        ? new Conflict("has continued with a sleep since the failure at position " + received, true)
        : new Conflict(
            "has continued since it received the outcome at position " + received, false);
  }

  /** A sleep after a failure is how workflow code backs off before its own next attempt. */
  private static boolean onlySleeps(RunDescription run) {
    return run.activities().stream()
        .map(RunActivity::kind)
        .filter(kind -> !kind.equals("branches"))
        .distinct()
        .toList()
        .equals(List.of("timer"));
  }

  /** Returns the parent's run that was open when the child ended; 0 stands for the latest. */
  private static long parentRunAtEnd(RaftoralClient client, RunDescription child) {
    Instant end = child.summary().endedAt();
    return client.stream(RunFilter.ALL.withWorkflowId(child.parent()))
        .filter(parent -> parent.endedAt() == null || !parent.endedAt().isBefore(end))
        .mapToLong(RunSummary::run)
        .findFirst()
        .orElse(0);
  }

  private static RestartJournal read(RaftoralClient client, RunDescription run) {
    return RestartJournal.readIfRetained(client, run.summary().workflowId(), run.summary().run());
  }

  static @Nullable RunDescription describeIfRetained(RaftoralClient client, String id, long run) {
    try {
      return run == 0 ? client.describe(id) : client.describe(id, run);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return null;
    }
  }
}
