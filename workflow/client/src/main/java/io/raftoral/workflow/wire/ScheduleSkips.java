package io.raftoral.workflow.wire;

import io.raftoral.proto.v1.WorkflowProto;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The due times that a schedule warns about. They are stored, because the outage that makes a
 * schedule miss a time also resets the nodes' counters.
 *
 * @param missed the number of due times from {@code firstMissedMs} to {@code lastMissedMs} that
 *     were outside the catch-up window
 * @param detectedMs when the last of them was skipped
 * @param blocked the number of due times since the latest start that the previous run or the queue
 *     has kept from starting
 */
public record ScheduleSkips(
    long missed, long firstMissedMs, long lastMissedMs, long detectedMs, long blocked) {
  /** Nothing to warn about. */
  public static final ScheduleSkips NONE = new ScheduleSkips(0, 0, 0, 0, 0);

  /** A frequent schedule routinely skips times during a run, so shorter gaps are not reported. */
  private static final long MIN_STALL_MS = Duration.ofHours(1).toMillis();

  /** Missed times stay visible this long, even if the schedule starts its next run at once. */
  private static final long MIN_WARNING_MS = Duration.ofDays(1).toMillis();

  /** Returns a copy with more missed times. */
  public ScheduleSkips plusMissed(long count, long firstMs, long lastMs, long nowMs) {
    return new ScheduleSkips(
        missed + count, missed == 0 ? firstMs : firstMissedMs, lastMs, nowMs, blocked);
  }

  public ScheduleSkips withoutMissed() {
    return NONE.withBlocked(blocked);
  }

  public ScheduleSkips withBlocked(long count) {
    return new ScheduleSkips(missed, firstMissedMs, lastMissedMs, detectedMs, count);
  }

  /** Returns the skips that remain once the run for a due time has started. */
  ScheduleSkips afterStart(long dueMs) {
    return dueMs - detectedMs >= MIN_WARNING_MS ? NONE : withBlocked(0);
  }

  /** Whether the schedule's due times have been blocked for long enough to warn. */
  public static boolean isStalled(Schedule schedule) {
    Schedule.Progress progress = schedule.progress();
    long sinceMs = Math.max(progress.lastMs(), progress.started() == 0 ? schedule.createdMs() : 0);
    return progress.skips().blocked > 0 && progress.passedMs() - sinceMs >= MIN_STALL_MS;
  }

  /** Returns the schedule's warnings, each with its remedy. */
  public static List<String> warnings(Schedule schedule) {
    ScheduleSkips skips = schedule.progress().skips();
    List<String> warnings = new ArrayList<>();
    if (skips.missed > 0) {
      warnings.add(
          "missed "
              + dueTimes(skips.missed)
              + (skips.missed == 1 ? " at " : " from ")
              + Instant.ofEpochMilli(skips.firstMissedMs)
              + (skips.missed == 1 ? "" : " to " + Instant.ofEpochMilli(skips.lastMissedMs))
              + ", because no run could start within the catch-up window;"
              + " backfill the schedule, and consider a longer window");
    }
    if (isStalled(schedule)) {
      String previous = schedule.progress().lastWorkflowId();
      warnings.add(
          "started no run for "
              + dueTimes(skips.blocked)
              + ", because "
              + (schedule.queue() == null
                  ? "run " + previous + " was still open; cancel that run if it is stuck"
                  : "its previous run was still open or its queue rejected new runs; check both")
              + ", backfill the schedule, and consider a run timeout");
    }
    return warnings;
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
        .build();
  }

  static ScheduleSkips decode(WorkflowProto.Schedule.Skips in) {
    return new ScheduleSkips(
        in.getMissed(),
        in.getFirstMissedMs(),
        in.getLastMissedMs(),
        in.getDetectedMs(),
        in.getBlocked());
  }
}
