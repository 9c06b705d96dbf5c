package io.raftoral.workflow;

import io.raftoral.workflow.RestartJournal.Step;
import java.time.Instant;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds an ancestor that has acted on a run's failure. Such an ancestor never learns that the run
 * was resumed, so it may repeat the run's work, or may already have refunded it.
 */
final class RestartAncestors {
  private RestartAncestors() {}

  /** Describes the nearest such ancestor; empty if there is none. */
  static String findConflict(RaftoralClient client, RunDescription run) {
    if (run.summary().status() == RunStatus.COMPLETED) {
      return "";
    }
    // Reused IDs can form a cycle.
    Set<String> visited = new HashSet<>();
    RunDescription child = run;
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
      if (parent == null || !journal.mentionsChild(id) || journal.compensatesWithChild(id)) {
        break;
      }
      String reaction = reaction(parent, journal, child.summary());
      if (!reaction.isEmpty()) {
        return String.format(
            Locale.ROOT,
            "its %s \"%s\" %s",
            visited.size() == 1 ? "parent" : "ancestor",
            child.parent(),
            reaction);
      }
      child = parent;
    }
    return "";
  }

  private static String reaction(RunDescription parent, RestartJournal journal, RunSummary child) {
    long received =
        child.status() == RunStatus.COMPLETED || child.status() == RunStatus.CONTINUED_AS_NEW
            ? Long.MAX_VALUE
            : journal.childEnds.getOrDefault(child.workflowId(), Long.MAX_VALUE);
    for (Step step : journal.steps) {
      if (step.position > received || journal.compensatesAfter(step, received)) {
        return "has continued with " + step;
      }
    }
    if (journal.endsWithException() || journal.end.equals("terminated")) {
      return parent.summary().successor() == 0 ? "" : "was restarted, and may start it again";
    }
    // Waiting for a message leaves no entry, so an open run has continued unless it is blocked.
    boolean blockedByFailure = parent.problem() != null && journal.lastWait <= received;
    return received == Long.MAX_VALUE || blockedByFailure
        ? ""
        : "has continued since it received the failure at position " + received;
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
