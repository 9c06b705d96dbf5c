package io.raftoral.workflow.engine.schedule;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.wire.Schedule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Computes the due times of schedules, in milliseconds since the Unix epoch. */
public final class Timings {
  /**
   * The maximum number of missed times counted in one call, which takes a few hundred milliseconds.
   */
  static final int MAX_COUNTED = 100_000;

  private Timings() {}

  /**
   * Returns the first due time after {@code afterMs}, or {@link Schedule#NEVER} if there is none.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the timing is invalid on this node
   */
  public static long next(ScheduleTiming timing, long afterMs) {
    Instant next = timing.next(Instant.ofEpochMilli(afterMs));
    return next == null ? Schedule.NEVER : next.toEpochMilli();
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
  static SkippedTimes countSkipped(ScheduleTiming timing, long afterMs, long toMs) {
    if (timing instanceof ScheduleTiming.Every every) {
      long periodMs = every.period().toMillis();
      long times = Math.max(0, Math.floorDiv(toMs, periodMs) - Math.floorDiv(afterMs, periodMs));
      return new SkippedTimes(
          times, times == 0 ? afterMs : Math.floorDiv(toMs, periodMs) * periodMs);
    }
    SkippedTimes skipped = new SkippedTimes(0, afterMs);
    long next = next(timing, afterMs);
    while (next != Schedule.NEVER && next <= toMs && skipped.times() < MAX_COUNTED) {
      skipped = new SkippedTimes(skipped.times() + 1, next);
      next = next(timing, next);
    }
    return skipped;
  }

  /**
   * Returns the due times in {@code [fromMs, toMs)}.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if there are none, or more than {@code
   *     max}
   */
  public static List<Long> between(ScheduleTiming timing, long fromMs, long toMs, int max) {
    List<Long> times = new ArrayList<>();
    long next = next(timing, fromMs - 1);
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
      next = next(timing, next);
    }
    if (times.isEmpty()) {
      throw badRequest("the schedule has no due time between " + formatRange(fromMs, toMs));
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
