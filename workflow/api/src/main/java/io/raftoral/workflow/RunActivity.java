package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.Texts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes what one branch of an open run is executing or waiting for. All times are in cluster
 * time.
 *
 * @param branch the branch path, as in {@link HistoryEntry}; empty for the main branch
 * @param kind "effect", "compute" or "code" while executing; "retry" while a failed side effect
 *     awaits its next attempt, or an operator if {@code until} is null; "timer", "signal", "child",
 *     "condition" or "branches" while waiting for one of those; "queue" while waiting for a permit;
 *     "paused" while a step is held by the {@linkplain RaftoralClient#pauseType pause of its type};
 *     "worker" while a task waits for a worker; "throttled" while too many attempts of the step are
 *     running on its node; "unrecorded" in addition to such a wait, if the attempt may have begun
 *     before a failover; "memory" while waiting for the memory budget; "cancelling" in a run's
 *     description, in addition to a step for which its cancellation waits; "cancelled" for a run
 *     that is still open an hour after its cancellation; "held" for a run that a {@linkplain
 *     ClusterRecovery restore} holds; or "blocked". Later releases may add kinds
 * @param name the name of the side effect, signal, child, queue or computation; empty for other
 *     kinds
 * @param attempt the number of the side effect's current or next attempt, starting at 1; 0 for
 *     other kinds
 * @param since when this activity started
 * @param until when the attempt times out, the retry is due or the wait ends; null if there is no
 *     such time
 * @param node the node that executes the branch; empty if the run is suspended or the node is
 *     unknown
 * @param failingSince when the first attempt started, if an attempt has failed
 * @param error the last attempt's error, or what blocks the run; empty if there is none
 * @param reportedAt when the side effect last reported progress; null if it has not
 * @param reported the last progress report as JSON, truncated to {@value #MAX_REPORTED} bytes; null
 *     if there is none, and in lists
 */
public record RunActivity(
    String branch,
    String kind,
    String name,
    int attempt,
    Instant since,
    @Nullable Instant until,
    String node,
    @Nullable Instant failingSince,
    String error,
    @Nullable Instant reportedAt,
    @Nullable String reported) {
  /** The maximum length of {@code error}, in characters. The journal contains the full error. */
  public static final int MAX_ERROR = 500;

  /** The maximum size of {@code reported}, in bytes. */
  public static final int MAX_REPORTED = 4 << 10;

  /** Returns a copy with the given progress value. */
  public RunActivity withReported(@Nullable String json) {
    return new RunActivity(
        branch, kind, name, attempt, since, until, node, failingSince, error, reportedAt, json);
  }

  /**
   * Returns the time since which this branch has made no progress, or null if it is waiting
   * normally. A branch makes no progress while a side effect runs without reporting or keeps
   * failing, while it is throttled or waits for a worker, or while its code does not finish or is
   * blocked. Waiting for a timer, signal, child, permit or other branches is normal, unless the
   * wait is deadlocked, names a queue that does not exist, or holds a message back.
   */
  public @Nullable Instant stuckSince() {
    return switch (kind) {
      case "effect", "retry", "worker", "throttled", "compute", "code", "blocked", "cancelled" -> {
        Instant startTime = failingSince == null ? since : failingSince;
        yield reportedAt != null && reportedAt.isAfter(startTime) ? reportedAt : startTime;
      }
      default -> isBlockedWait() ? since : null;
    };
  }

  /**
   * Whether this is a wait for a child or a permit that can never end. Such a wait has an
   * explanation in {@code error}, but no failed attempt.
   */
  private boolean isBlockedWait() {
    return (kind.equals("child") || kind.equals("queue"))
        && failingSince == null
        && !error.isEmpty();
  }

  /**
   * Returns whether this branch has made no progress for at least the given duration; see {@link
   * #stuckSince}.
   */
  public boolean isStuckFor(Duration time, Instant now) {
    Instant stuck = stuckSince();
    return stuck != null && Duration.between(stuck, now).compareTo(time) >= 0;
  }

  /**
   * Returns the most informative of a run's activities: the one stuck for longest, or else one that
   * is not merely waiting for other branches.
   */
  public static Optional<RunActivity> foremost(List<RunActivity> ofBranches) {
    return ofBranches.stream()
        .min(
            Comparator.comparing(
                    RunActivity::stuckSince, Comparator.nullsLast(Comparator.naturalOrder()))
                .thenComparing(activity -> activity.kind.equals("branches")));
  }

  /** Formats the activity with all its details as one human-readable line. */
  public String text() {
    StringBuilder text =
        new StringBuilder(branch.isEmpty() ? "" : "branch " + branch + " ").append(brief());
    if (kind.equals("blocked")) {
      return text.append(": ").append(error).toString();
    }
    text.append(node.isEmpty() || !isExecuting() ? "" : " on " + node)
        .append(", since ")
        .append(formatTime(since));
    if (until != null && !kind.equals("timer") && !kind.equals("retry")) {
      text.append(", deadline ").append(formatTime(until));
    }
    if (reportedAt != null) {
      text.append(", last report at ").append(formatTime(reportedAt));
      text.append(reported == null ? "" : ": " + Texts.cut(reported, HistoryEntry.SHOWN_CHARS));
    }
    if (failingSince != null) {
      text.append(", failing since ")
          .append(formatTime(failingSince))
          .append(" with ")
          .append(error);
    }
    return isBlockedWait() ? text.append(": ").append(error).toString() : text.toString();
  }

  /** Returns a short description of the activity, without its start time or node. */
  public String brief() {
    return switch (kind) {
      case "effect" -> "runs effect " + name + (attempt > 1 ? ", attempt " + attempt : "");
      case "retry" ->
          (until == null
                  ? "waits for an operator to retry effect " + name
                  : "retries effect " + name + " at " + formatTime(until))
              + ", attempt "
              + attempt;
      case "timer" -> "waits" + (until == null ? "" : " until " + formatTime(until));
      case "signal" -> "waits for signal " + name;
      case "child" -> "waits for child " + name;
      case "condition" -> "waits for a condition";
      case "branches" -> "waits for its branches";
      case "queue" -> "waits in queue " + name;
      case "worker" ->
          "waits for a worker for task " + name + (attempt > 1 ? ", attempt " + attempt : "");
      case "throttled" ->
          "waits for other calls of step " + name + (attempt > 1 ? ", attempt " + attempt : "");
      case "paused" -> "paused before step " + name + (attempt > 1 ? ", attempt " + attempt : "");
      case "unrecorded" -> "may have begun effect " + name + " before a failover";
      case "cancelling" -> "its cancellation waits for step " + name;
      case "compute" -> "computes " + name;
      case "code" -> "runs its code";
      case "memory" -> "waits for memory";
      case "held" -> "held after a restore";
      case "wait" -> "waits";
      case "blocked" -> "blocked" + (node.isEmpty() ? "" : " on " + node);
      default -> (kind + " " + name).stripTrailing();
    };
  }

  private boolean isExecuting() {
    return kind.equals("effect") || kind.equals("compute") || kind.equals("code");
  }

  private static String formatTime(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
