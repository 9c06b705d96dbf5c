package io.raftoral.workflow.engine.schedule;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.wire.Schedule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** When schedules are due, in milliseconds since 1970. */
public final class Timings {
  /** How many times are counted at once that were missed: it takes some hundred milliseconds. */
  static final int MAX_COUNTED = 100_000;

  private Timings() {}

  /**
   * The first time after {@code afterMs}, {@link Schedule#NEVER} if there is none.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the timing makes no sense here
   */
  public static long next(ScheduleTiming timing, long afterMs) {
    Instant next = timing.next(Instant.ofEpochMilli(afterMs));
    return next == null ? Schedule.NEVER : next.toEpochMilli();
  }

  /**
   * Times that are left out together.
   *
   * @param lastMs the last of them
   */
  record SkippedTimes(long times, long lastMs) {}

  /** The times after {@code afterMs} and up to {@code toMs}; of a cron expression the first {@link #MAX_COUNTED} at most. */
  static SkippedTimes countSkipped(ScheduleTiming timing, long afterMs, long toMs) {
    if (timing instanceof ScheduleTiming.Every every) {
      long periodMs = every.period().toMillis();
      long times = Math.max(0, Math.floorDiv(toMs, periodMs) - Math.floorDiv(afterMs, periodMs));
      return new SkippedTimes(times, times == 0 ? afterMs : Math.floorDiv(toMs, periodMs) * periodMs);
    }
    SkippedTimes all = new SkippedTimes(0, afterMs);
    long next = next(timing, afterMs);
    while (next != Schedule.NEVER && next <= toMs && all.times() < MAX_COUNTED) {
      all = new SkippedTimes(all.times() + 1, next);
      next = next(timing, next);
    }
    return all;
  }

  /**
   * The times from {@code fromMs} on and before {@code toMs}.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if there are more than {@code max}, or none
   */
  public static List<Long> between(ScheduleTiming timing, long fromMs, long toMs, int max) {
    List<Long> times = new ArrayList<>();
    long next = next(timing, fromMs - 1);
    while (next != Schedule.NEVER && next < toMs) {
      if (times.size() == max) {
        throw badRequest("more than " + max + " times lie between " + formatRange(fromMs, toMs) + "; ask for a part of them at a time");
      }
      times.add(next);
      next = next(timing, next);
    }
    if (times.isEmpty()) {
      throw badRequest("no time of the schedule lies between " + formatRange(fromMs, toMs));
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
