package io.raftoral.workflow;

import io.raftoral.workflow.base.Texts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What one branch of an open run does, or waits for. All times are the group's.
 *
 * @param branch the path of the branch, as in {@link HistoryEntry}; empty for the main one
 * @param kind "effect"; "retry", an effect that failed and will be tried again; "timer", "signal", "child", "condition" and
 *     "branches", which it waits for; "queue", in which it waits for its turn; "memory", if it waits for the memory budget;
 *     "compute" and "code", which it runs; "blocked", if it cannot go on. Later releases may have more
 * @param name of the effect, signal, child, queue or computation; empty for other kinds
 * @param attempt of the effect, from 1: the one that runs, or that comes next; 0 for other kinds
 * @param since when that began
 * @param until when the attempt is interrupted, the effect tried again, or the waiting over; null if no time is set
 * @param node that runs it; empty if no node needs to, since the run sleeps, or if it is not known
 * @param failingSince when the first attempt began, if one has failed
 * @param error what the last attempt failed with, or what blocks the run; empty if nothing did
 * @param reportedAt when the effect reported progress last, null if it has not
 * @param reported JSON of what it reported then, cut after {@value #MAX_REPORTED} bytes; null if it has not, in lists, and from nodes of
 *     older releases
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
  /** How much of an error there is, in characters. The journal has all of it. */
  public static final int MAX_ERROR = 500;

  /** How much of a report there is. */
  public static final int MAX_REPORTED = 4 << 10;

  /** An activity of which nothing is known that was reported. */
  public RunActivity(
      String branch,
      String kind,
      String name,
      int attempt,
      Instant since,
      @Nullable Instant until,
      String node,
      @Nullable Instant failingSince,
      String error,
      @Nullable Instant reportedAt) {
    this(branch, kind, name, attempt, since, until, node, failingSince, error, reportedAt, null);
  }

  /** The same with what was reported. */
  public RunActivity withReported(@Nullable String json) {
    return new RunActivity(branch, kind, name, attempt, since, until, node, failingSince, error, reportedAt, json);
  }

  /**
   * Since when the run should have made progress and has not: an effect runs that reports nothing, or fails again and again, or
   * the run's code does not come to an end, or cannot go on. Null while it waits for a time, a signal, a child, a queue permit or its
   * branches, unless that wait is deadlocked or names a queue that does not exist.
   */
  public @Nullable Instant stuckSince() {
    return switch (kind) {
      case "effect", "retry", "compute", "code", "blocked" -> {
        Instant begun = failingSince == null ? since : failingSince;
        yield reportedAt != null && reportedAt.isAfter(begun) ? reportedAt : begun;
      }
      default -> isBlockedWait() ? since : null;
    };
  }

  /** An error without a failed attempt explains why a wait for a child or a permit cannot end. */
  private boolean isBlockedWait() {
    return (kind.equals("child") || kind.equals("queue")) && failingSince == null && !error.isEmpty();
  }

  /** Whether that is at least so long ago. */
  public boolean isStuckFor(Duration time, Instant now) {
    Instant stuck = stuckSince();
    return stuck != null && Duration.between(stuck, now).compareTo(time) >= 0;
  }

  /** What says most about a run: the branch that is stuck for longest, or else one that waits for something from outside. */
  public static Optional<RunActivity> foremost(List<RunActivity> ofBranches) {
    return ofBranches.stream()
        .min(
            Comparator.comparing(RunActivity::stuckSince, Comparator.nullsLast(Comparator.naturalOrder()))
                .thenComparing(activity -> activity.kind.equals("branches")));
  }

  /** All of it as one line, for people. */
  public String text() {
    StringBuilder text = new StringBuilder(branch.isEmpty() ? "" : "branch " + branch + " ").append(brief());
    if (kind.equals("blocked")) {
      return text.append(": ").append(error).toString();
    }
    text.append(node.isEmpty() || !runs() ? "" : " on " + node).append(", since ").append(shown(since));
    if (until != null && !kind.equals("timer") && !kind.equals("retry")) {
      text.append(", at most until ").append(shown(until));
    }
    if (reportedAt != null) {
      text.append(", last report at ").append(shown(reportedAt));
      text.append(reported == null ? "" : ": " + Texts.cut(reported, HistoryEntry.SHOWN_CHARS));
    }
    if (failingSince != null) {
      text.append(", fails since ").append(shown(failingSince)).append(" with ").append(error);
    }
    return isBlockedWait() ? text.append(": ").append(error).toString() : text.toString();
  }

  /** What it does, without since when and where. */
  public String brief() {
    return switch (kind) {
      case "effect" -> "runs effect " + name + (attempt > 1 ? ", attempt " + attempt : "");
      case "retry" -> "tries effect " + name + " again" + (until == null ? "" : " at " + shown(until)) + ", attempt " + attempt;
      case "timer" -> "waits" + (until == null ? "" : " until " + shown(until));
      case "signal" -> "waits for signal " + name;
      case "child" -> "waits for child " + name;
      case "condition" -> "waits for a condition";
      case "branches" -> "waits for its branches";
      case "queue" -> "waits in queue " + name;
      case "compute" -> "computes " + name;
      case "code" -> "runs its code";
      case "memory" -> "waits for memory";
      case "wait" -> "waits";
      case "blocked" -> "cannot go on" + (node.isEmpty() ? "" : " on " + node);
      default -> (kind + " " + name).stripTrailing();
    };
  }

  private boolean runs() {
    return kind.equals("effect") || kind.equals("compute") || kind.equals("code");
  }

  private static String shown(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
