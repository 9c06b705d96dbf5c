package io.raftoral.workflow.internal.restart;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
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
  private static final int MAX_READ_SIBLINGS = 20;

  private RestartAncestors() {}

  /**
   * Describes the nearest such ancestor; empty if there is none.
   *
   * @param strict whether to include ancestors that probably leave the failure to an operator
   */
  static String findConflict(RaftoralClient client, RunDescription run, boolean strict) {
    if (run.summary().status() == RunStatus.COMPLETED) {
      return "";
    }
    // Reused IDs can form a cycle.
    Set<String> visited = new HashSet<>();
    RunDescription child = run;
    boolean inBatch = false;
    while (child.summary().endedAt() != null
        && !child.parent().isEmpty()
        && visited.add(child.parent())) {
      Parent found = parentOf(client, child);
      if (found == null) {
        break;
      }
      RunDescription parent = found.run;
      RestartJournal journal = found.journal;
      String id = child.summary().workflowId();
      RunStatus status = child.summary().status();
      // The result of a batch may list its failures.
      boolean hidesFailure =
          !inBatch && (status == RunStatus.COMPLETED || status == RunStatus.CONTINUED_AS_NEW);
      long received =
          hidesFailure ? Long.MAX_VALUE : journal.childEnds.getOrDefault(id, Long.MAX_VALUE);
      inBatch =
          inBatch
              || (!strict
                  && received != Long.MAX_VALUE
                  && isBatch(client, journal, child.summary()));
      String reaction =
          journal.compensatesWithChild(id)
              ? compensationReaction(journal, id, received, strict)
              : reaction(parent, journal, received, inBatch);
      if (!reaction.isEmpty()) {
        return String.format(
            Locale.ROOT,
            "its %s \"%s\" %s",
            visited.size() == 1 ? "parent" : "ancestor",
            child.parent(),
            reaction);
      }
      if (journal.compensatesWithChild(id)) {
        break;
      }
      child = parent;
    }
    return "";
  }

  /** A run whose journal mentions a child. */
  record Parent(RunDescription run, RestartJournal journal) {}

  /** Returns the latest run of a child's parent, or else the one in which the child ended. */
  static @Nullable Parent parentOf(RaftoralClient client, RunDescription child) {
    RunDescription parent =
        child.parent().isEmpty() ? null : describeIfRetained(client, child.parent(), 0);
    if (parent == null) {
      return null;
    }
    String id = child.summary().workflowId();
    RestartJournal journal = read(client, parent);
    if (!journal.mentionsChild(id) && child.summary().endedAt() != null) {
      parent = describeIfRetained(client, child.parent(), parentRunAtEnd(client, child));
      journal = parent == null ? journal : read(client, parent);
    }
    return parent != null && journal.mentionsChild(id) ? new Parent(parent, journal) : null;
  }

  /** Whether a child is one of several of its type, which are not alternatives. */
  static boolean isBatch(RaftoralClient client, RestartJournal parent, RunSummary child) {
    return !parent.hasAlternatives
        && parent
            .siblingsOf(child.workflowId())
            .limit(MAX_READ_SIBLINGS)
            .map(id -> describeIfRetained(client, id, 0))
            // Successful items may have been deleted already.
            .anyMatch(sibling -> sibling == null || sibling.summary().type().equals(child.type()));
  }

  private static String compensationReaction(
      RestartJournal journal, String child, long received, boolean strict) {
    if (journal.hasFallback(child, received)) {
      return "has continued its compensation since the failure at position " + received;
    }
    // A wait for a message leaves no entry, so it may be inside the compensation or after its saga.
    return strict && !journal.status().ended() && received != Long.MAX_VALUE
        ? "is still open, and its compensation may have caught the failure"
        : "";
  }

  private static String reaction(
      RunDescription parent, RestartJournal journal, long received, boolean inBatch) {
    for (RestartStep step : journal.steps) {
      if (step.position > received || journal.compensatesAfter(step, received)) {
        return "has continued with " + step;
      }
    }
    if (journal.endsWithException() || journal.status() == RunStatus.TERMINATED) {
      return parent.summary().successor() == 0 ? "" : "was restarted, and may start it again";
    }
    // Waiting for a message leaves no entry, so an open run has continued unless it is blocked.
    boolean blockedByFailure = parent.problem() != null && journal.lastWait <= received;
    boolean onlyCollects = inBatch && (journal.status().ended() || awaitsOnlyChildren(parent));
    return received == Long.MAX_VALUE || blockedByFailure || onlyCollects
        ? ""
        : "has continued since it received the failure at position " + received;
  }

  private static boolean awaitsOnlyChildren(RunDescription run) {
    return !run.activities().isEmpty()
        && run.activities().stream()
            .allMatch(each -> each.kind().equals("child") || each.kind().equals("branches"));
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
