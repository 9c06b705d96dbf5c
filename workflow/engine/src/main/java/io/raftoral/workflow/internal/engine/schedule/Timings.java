package io.raftoral.workflow.internal.engine.schedule;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleWindow;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Computes the due times of schedules, in milliseconds since the Unix epoch. */
public final class Timings {
  /**
   * The maximum number of missed times counted in one call, which takes a few hundred milliseconds.
   */
  static final int MAX_COUNTED = 100_000;

  /** Without a catch-up window, an older start needs a backfill, and older times may coalesce. */
  static final long RECENT_MS = 3_600_000;

  private Timings() {}

  /**
   * Returns the first due time after {@code afterMs}, or {@link Schedule#NEVER} if there is none.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the timing is invalid on this node
   */
  public static long next(Schedule schedule, long afterMs) {
    Instant next =
        schedule
            .timing()
            .next(
                Instant.ofEpochMilli(afterMs), schedule.window().applyTo(ScheduleOptions.DEFAULT));
    return next == null ? Schedule.NEVER : next.toEpochMilli();
  }

  /**
   * Refuses a schedule that matches no time. One that has ended is accepted, because services save
   * their schedules at every startup.
   */
  public static void requireDueTime(Schedule schedule, long nowMs) {
    Instant start = schedule.window().start();
    long firstMs =
        start == null
            ? next(schedule.withWindow(ScheduleWindow.ALWAYS), nowMs)
            : next(schedule, start.toEpochMilli() - 1);
    if (firstMs == Schedule.NEVER) {
      throw badRequest(
          "schedule \""
              + schedule.id()
              + "\" is never due: no "
              + (start == null ? "future " : "")
              + "time matches "
              + schedule.timing()
              + schedule.window().suffix());
    }
  }

  /**
   * Returns the time after which a new or changed schedule is due. That is normally now. A start
   * that the caller has just computed is already in the past, and must still get its run.
   *
   * @param replaced the stored schedule that it replaces, if any
   */
  public static long passedMs(Schedule schedule, @Nullable Schedule replaced, long nowMs) {
    Schedule.Progress before = replaced == null ? Schedule.Progress.NONE : replaced.progress();
    if (before.nextMs() != Schedule.NEVER && before.nextMs() <= nowMs) {
      // Catch up on the times since the last run, as the schedule would have without the change.
      return before.nextMs();
    }
    Instant start = schedule.window().start();
    long maxLateMs =
        schedule.catchUpMs() == Schedule.UNLIMITED_MS ? RECENT_MS : schedule.catchUpMs();
    return start == null
            || replaced != null && start.equals(replaced.window().start())
            || nowMs - start.toEpochMilli() > maxLateMs
        ? nowMs
        : Math.min(nowMs, Math.max(start.toEpochMilli() - 1, before.passedMs()));
  }

  /**
   * Consecutive due times that are skipped together.
   *
   * @param times how many there are
   * @param lastMs the last of them
   */
  record SkippedTimes(long times, long lastMs) {}

  /**
   * Counts the due times in {@code (afterMs, toMs]}; at most {@link #MAX_COUNTED} for a cron
   * expression.
   */
  static SkippedTimes countSkipped(Schedule schedule, long afterMs, long toMs) {
    SkippedTimes skipped = new SkippedTimes(0, afterMs);
    long next = next(schedule, afterMs);
    if (schedule.timing() instanceof ScheduleTiming.Every every
        && next != Schedule.NEVER
        && next <= toMs) {
      Instant end = schedule.window().end();
      long periodMs = every.period().toMillis();
      long later =
          ((end == null ? toMs : Math.min(toMs, end.toEpochMilli() - 1)) - next) / periodMs;
      return new SkippedTimes(1 + later, next + later * periodMs);
    }
    while (next != Schedule.NEVER && next <= toMs && skipped.times() < MAX_COUNTED) {
      skipped = new SkippedTimes(skipped.times() + 1, next);
      next = next(schedule, next);
    }
    return skipped;
  }

  /**
   * Returns the due times in {@code [fromMs, toMs)}.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if there are none, or more than {@code
   *     max}
   */
  public static List<Long> between(Schedule schedule, long fromMs, long toMs, int max) {
    List<Long> times = new ArrayList<>();
    long next = next(schedule, fromMs - 1);
    while (next != Schedule.NEVER && next < toMs) {
      if (times.size() == max) {
        throw badRequest(
            "the schedule has more than "
                + max
                + " due times between "
                + formatRange(fromMs, toMs)
                + "; request a shorter range");
      }
      times.add(next);
      next = next(schedule, next);
    }
    if (times.isEmpty()) {
      throw badRequest(
          "the schedule has no due time between "
              + formatRange(fromMs, toMs)
              + (schedule.window().isLimited() ? ": it runs" + schedule.window().suffix() : ""));
    }
    return times;
  }

  private static String formatRange(long fromMs, long toMs) {
    return Instant.ofEpochMilli(fromMs) + " and " + Instant.ofEpochMilli(toMs);
  }

  private static RefusedException badRequest(String message) {
    return new RefusedException(RefusedException.Code.BAD_REQUEST, message);
  }
}
