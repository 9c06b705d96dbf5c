package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.OverlapPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The due times that a schedule warns about. They are stored, because the outage that makes a
 * schedule miss a time also resets the nodes' counters.
 *
 * @param missed the number of due times from {@code firstMissedMs} to {@code lastMissedMs} that
 *     were outside the catch-up window
 * @param detectedMs when a time was last missed or dropped
 * @param blocked the number of due times since the latest start that the previous run or the queue
 *     has kept from starting
 * @param dropped the backfilled, triggered and buffered times that were accepted and then got no
 *     run, in order; empty before format 9
 */
public record ScheduleSkips(
    long missed,
    long firstMissedMs,
    long lastMissedMs,
    long detectedMs,
    long blocked,
    List<Long> dropped) {
  /** Nothing to warn about. */
  public static final ScheduleSkips NONE = new ScheduleSkips(0, 0, 0, 0, 0, List.of());

  /** The number of dropped times that are kept: enough for one backfill. */
  private static final int MAX_DROPPED = 1_000;

  /** A frequent schedule routinely skips times during a run, so shorter gaps are not reported. */
  private static final long MIN_STALL_MS = Duration.ofHours(1).toMillis();

  /** Missed times stay visible this long, even if the schedule starts its next run at once. */
  private static final long MIN_WARNING_MS = Duration.ofDays(1).toMillis();

  /** Returns a copy with more missed times. */
  public ScheduleSkips plusMissed(long count, long firstMs, long lastMs, long nowMs) {
    return new ScheduleSkips(
        missed + count, missed == 0 ? firstMs : firstMissedMs, lastMs, nowMs, blocked, dropped);
  }

  public ScheduleSkips withoutMissed() {
    return new ScheduleSkips(0, 0, 0, dropped.isEmpty() ? 0 : detectedMs, blocked, dropped);
  }

  /** Returns a copy with more dropped times. Beyond the limit, earlier drops are forgotten. */
  public ScheduleSkips plusDropped(List<Long> timesMs, long nowMs) {
    List<Long> all =
        Stream.concat(timesMs.stream(), dropped.stream())
            .distinct()
            .limit(MAX_DROPPED)
            .sorted()
            .toList();
    return new ScheduleSkips(missed, firstMissedMs, lastMissedMs, nowMs, blocked, all);
  }

  public ScheduleSkips withoutDropped(Collection<Long> timesMs) {
    List<Long> rest = dropped.stream().filter(timeMs -> !timesMs.contains(timeMs)).toList();
    return new ScheduleSkips(missed, firstMissedMs, lastMissedMs, detectedMs, blocked, rest);
  }

  public ScheduleSkips withBlocked(long count) {
    return new ScheduleSkips(missed, firstMissedMs, lastMissedMs, detectedMs, count, dropped);
  }

  /** Returns the skips that remain once the run for a due time has started. */
  ScheduleSkips afterStart(long dueMs) {
    return dueMs - detectedMs >= MIN_WARNING_MS
        ? NONE
        : withBlocked(0).withoutDropped(List.of(dueMs));
  }

  /** Whether the schedule's due times have been blocked for long enough to warn. */
  public static boolean isStalled(Schedule schedule) {
    Schedule.Progress progress = schedule.progress();
    long sinceMs = Math.max(progress.lastMs(), progress.started() == 0 ? schedule.createdMs() : 0);
    return progress.skips().blocked > 0
        && !progress.paused()
        && (progress.passedMs() - sinceMs >= MIN_STALL_MS || schedule.hasFullBacklog());
  }

  /** Returns the schedule's warnings, without looking at its last run. */
  public static List<String> warnings(Schedule schedule) {
    return warnings(schedule, workflowId -> Optional.empty());
  }

  /**
   * Returns the schedule's warnings, each with its remedy.
   *
   * @param failingStep returns the name of a failing step of a workflow
   */
  public static List<String> warnings(
      Schedule schedule, Function<String, Optional<String>> failingStep) {
    ScheduleSkips skips = schedule.progress().skips();
    List<String> warnings = new ArrayList<>();
    if (skips.missed > 0) {
      warnings.add(
          "missed "
              + dueTimes(skips.missed, skips.firstMissedMs, skips.lastMissedMs)
              + ", because no run could start within the catch-up window;"
              + " backfill the schedule, and consider a longer window");
    }
    droppedWarning(schedule, Long.MIN_VALUE, Long.MAX_VALUE).ifPresent(warnings::add);
    List<Long> waiting = schedule.progress().waiting();
    if (isStalled(schedule) && schedule.overlap() == OverlapPolicy.WAIT && !waiting.isEmpty()) {
      warnings.add(
          "has a backlog of "
              + (schedule.hasFullBacklog() ? "at least " : "")
              + dueTimes(waiting.size(), waiting.getFirst(), waiting.getLast())
              + ", because "
              + stallAdvice(schedule, failingStep));
    } else if (isStalled(schedule)) {
      warnings.add(
          "started no run for "
              + dueTimes(skips.blocked)
              + ", because "
              + stallAdvice(schedule, failingStep));
    }
    return warnings;
  }

  private static String stallAdvice(
      Schedule schedule, Function<String, Optional<String>> failingStep) {
    String previous = schedule.progress().lastWorkflowId();
    Optional<String> step = previous.isEmpty() ? Optional.empty() : failingStep.apply(previous);
    boolean skips = schedule.overlap() != OverlapPolicy.WAIT;
    if (step.isPresent()) {
      return "step "
          + step.get()
          + " of run "
          + previous
          + " keeps failing; repair its cause (raftoral workflow failing), "
          + (skips ? "retry the step, and then backfill the schedule" : "and retry the step");
    }
    return (schedule.queue() == null
            ? "run "
                + previous
                + " was still open; if it waits for a failing step (raftoral workflow failing), repair that step; otherwise cancel the run if it is stuck"
            : "its previous run was still open or its queue rejected new runs; check both")
        + (skips ? ", backfill the schedule" : "")
        + ", and consider a run timeout";
  }

  /** Returns the warning about the dropped times in {@code [fromMs, toMs)}, if there are any. */
  public static Optional<String> droppedWarning(Schedule schedule, long fromMs, long toMs) {
    List<Long> times =
        schedule.progress().skips().dropped.stream()
            .filter(timeMs -> fromMs <= timeMs && timeMs < toMs)
            .toList();
    if (times.isEmpty()) {
      return Optional.empty();
    }
    List<String> causes = new ArrayList<>();
    if (schedule.queue() != null) {
      causes.add(
          "queue \""
              + schedule.queue().queue()
              + "\" was full, draining or deleted, or had a run with the same deduplication key");
    }
    if (schedule.overlap() == OverlapPolicy.CANCEL_OTHER) {
      causes.add(
          "CANCEL_OTHER replaces the waiting times at each due time, unless the schedule is paused");
    }
    return Optional.of(
        "skipped "
            + dueTimes(times.size(), times.getFirst(), times.getLast())
            + (causes.isEmpty() ? "" : ", because " + String.join(", or because ", causes))
            + "; backfill or trigger the schedule again when the runs can start");
  }

  private static String dueTimes(long count, long firstMs, long lastMs) {
    return dueTimes(count)
        + (count == 1 ? " at " : " from ")
        + Instant.ofEpochMilli(firstMs)
        + (count == 1 ? "" : " to " + Instant.ofEpochMilli(lastMs));
  }

  private static String dueTimes(long count) {
    return count + (count == 1 ? " due time" : " due times");
  }

  WorkflowProto.Schedule.Skips encode() {
    return WorkflowProto.Schedule.Skips.newBuilder()
        .setMissed(missed)
        .setFirstMissedMs(firstMissedMs)
        .setLastMissedMs(lastMissedMs)
        .setDetectedMs(detectedMs)
        .setBlocked(blocked)
        .addAllDroppedMs(dropped)
        .build();
  }

  static ScheduleSkips decode(WorkflowProto.Schedule.Skips in) {
    return new ScheduleSkips(
        in.getMissed(),
        in.getFirstMissedMs(),
        in.getLastMissedMs(),
        in.getDetectedMs(),
        in.getBlocked(),
        List.copyOf(in.getDroppedMsList()));
  }
}
