package io.raftoral.workflow.internal.restart;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.restart.RestartAncestors.Parent;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Refuses to retry a step while an ancestor that has received the run's failure is open, and
 * explains how to finish the work instead (decision 0097).
 */
final class OpenAncestors {
  /** The activities that a termination and a restart only postpone. */
  private static final Set<String> WAITS =
      Set.of("timer", "signal", "condition", "child", "branches", "blocked");

  private static final int MAX_READ_CHILDREN = 20;

  private OpenAncestors() {}

  /**
   * Returns the reason and the advice; empty if there is no such ancestor.
   *
   * @param mayRetry false if the retry would be refused even without that ancestor
   */
  static Optional<String> findRefusal(RaftoralClient client, RunDescription run, boolean mayRetry) {
    Set<String> visited = new HashSet<>();
    boolean mayRewind = mayRetry;
    for (RunDescription child = run; visited.add(child.parent()); ) {
      String id = child.summary().workflowId();
      Parent parent = RestartAncestors.parentOf(client, child);
      Long received = parent == null ? null : parent.journal().childEnds.get(id);
      if (parent == null || received == null) {
        break;
      }
      RunSummary receiver = parent.run().summary();
      if (isOpen(client, receiver)) {
        return Optional.of(
            "its "
                + (visited.size() == 1 ? "parent" : "ancestor")
                + " \""
                + receiver.workflowId()
                + "\" has received the failure and is still open, so it may repeat the work. "
                + advice(client, parent, id, received, mayRewind));
      }
      // The result of a batch may list its failures.
      boolean isBatch =
          receiver.status() == RunStatus.COMPLETED
              && RestartAncestors.isBatch(client, parent.journal(), child.summary());
      boolean passesFailureOn = isBatch || parent.journal().endsWithException();
      if (!passesFailureOn || parent.journal().compensatesWithChild(id)) {
        break;
      }
      mayRewind &= receiver.status() == RunStatus.FAILED && isUnhandled(parent, received);
      child = parent.run();
    }
    return Optional.empty();
  }

  /** A run that has continued as new may have passed the failure on in its input. */
  private static boolean isOpen(RaftoralClient client, RunSummary run) {
    RunDescription latest =
        run.status() == RunStatus.CONTINUED_AS_NEW
            ? RestartAncestors.describeIfRetained(client, run.workflowId(), 0)
            : null;
    return latest == null
        ? !run.status().ended()
        : !latest.summary().status().ended() && latest.previous() != 0;
  }

  /**
   * The receiver must not run between the retry and its restart, so it is terminated first. Its
   * open ancestors would react to that, so they are terminated before it, and restarted after it.
   */
  private static String advice(
      RaftoralClient client, Parent receiver, String child, long received, boolean mayRewind) {
    String wait =
        "Let it finish: its code decides what becomes of the failed work. Afterwards, use retryStep again if it has failed, or has only collected the results of a batch";
    if (!mayRewind || !isUnhandled(receiver, received) || !isIdle(client, receiver, child)) {
      return wait;
    }
    List<String> ids = new ArrayList<>(List.of(receiver.run().summary().workflowId()));
    Parent outer = RestartAncestors.parentOf(client, receiver.run());
    while (outer != null && !outer.run().summary().status().ended()) {
      String id = outer.run().summary().workflowId();
      if (ids.contains(id) || !isIdle(client, outer, ids.getLast())) {
        return wait;
      }
      ids.add(id);
      outer = RestartAncestors.parentOf(client, outer.run());
    }
    StringBuilder advice = new StringBuilder("To finish the work, ");
    ids.reversed().forEach(id -> advice.append("terminate \"" + id + "\" if it is open, then "));
    advice.append("use retryStep on child \"" + child + "\", then restart \"" + ids.getFirst());
    advice.append("\" from position " + (received - 1) + ", which repeats no step");
    ids.stream().skip(1).forEach(id -> advice.append(", then restart \"" + id + "\""));
    return advice.toString();
  }

  /** Whether nothing has happened since a failure that may have replaced the failed work. */
  private static boolean isUnhandled(Parent parent, long received) {
    RestartJournal journal = parent.journal();
    return journal.lastCancel < received
        && journal.lastMessage() < received
        && journal.steps.stream().allMatch(step -> step.position < received)
        && !journal.hasSleepingCompensation()
        && !(journal.hasAlternatives && journal.childEnds.size() > 1);
  }

  /** Whether terminating a run would interrupt no step, and no child but {@code except}. */
  private static boolean isIdle(RaftoralClient client, Parent parent, String except) {
    List<String> unawaited =
        parent.journal().steps.stream()
            .filter(RestartStep::isChild)
            .map(step -> step.name)
            .filter(id -> !id.equals(except) && !parent.journal().childEnds.containsKey(id))
            .toList();
    List<RunActivity> activities = parent.run().activities();
    return !activities.isEmpty()
        && activities.stream().allMatch(activity -> WAITS.contains(activity.kind()))
        && unawaited.size() <= MAX_READ_CHILDREN
        && unawaited.stream()
            .map(id -> RestartAncestors.describeIfRetained(client, id, 0))
            .allMatch(other -> other == null || other.summary().status().ended());
  }
}
