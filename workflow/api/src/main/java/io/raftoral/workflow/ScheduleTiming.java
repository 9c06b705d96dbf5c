package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.CronExpression;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.jspecify.annotations.Nullable;

/** Defines when a schedule starts runs: by a cron expression or at a fixed interval. */
public sealed interface ScheduleTiming {

  /**
   * A timing defined by a cron expression in a time zone. It has five fields (minute, hour, day of
   * month, month, day of week), or six that begin with the second.
   *
   * <p>The day fields also accept {@code ?} (any day), {@code L} (the last day), {@code L-2},
   * {@code 15W} (the nearest weekday), {@code LW}, {@code MON#1} (the first Monday) and {@code
   * FRIL} (the last Friday). If five fields restrict both days, either may match. Six fields may
   * restrict only one, and need the days of the week by name.
   *
   * <p>A daily schedule still runs once a day across daylight saving changes: all skipped times
   * produce a single run at the end of the gap, and repeated times count once. Expressions with
   * {@code *} or a step in the minute or hour field do not make up for skipped times. Those with
   * {@code *} in the hour field run in every elapsed hour.
   *
   * <p>In five fields, Sunday is 0 or 7, and both days must match if one begins with {@code *}. A
   * year is refused, as are a number above 27 in {@code L-n} or {@code nW}, and a step in the day
   * of the week of six fields. New time zone rules apply within a minute.
   *
   * @param expression the cron expression, such as {@code 30 6 * * MON-FRI}
   * @param zone a time zone ID that the leader's JVM knows, such as {@code Europe/Paris}
   */
  record Cron(String expression, String zone) implements ScheduleTiming {
    private CronExpression parse() {
      try {
        return CronExpression.parse(expression);
      } catch (IllegalArgumentException malformed) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            "\""
                + expression
                + "\" is not a valid cron expression ([second,] minute, hour, day of month, month, day of week): "
                + malformed.getMessage());
      }
    }

    private ZoneId knownZone() {
      try {
        return ZoneId.of(zone);
      } catch (DateTimeException unknown) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            "Java "
                + Runtime.version().feature()
                + " does not know the time zone \""
                + zone
                + "\": use a name such as UTC or Europe/Paris");
      }
    }

    @Override
    public String toString() {
      return expression + " " + zone;
    }
  }

  /**
   * A fixed interval that counts from the schedule's {@linkplain ScheduleOptions#withStart start}.
   * Without one it counts from the Unix epoch (UTC), so an hourly schedule is due on the hour.
   *
   * @param period the interval, at least one second
   */
  record Every(Duration period) implements ScheduleTiming {
    /** The shortest period: one second. */
    public static final Duration MIN = Duration.ofSeconds(1);

    /** Checks that {@code period} is not shorter than {@link #MIN}. */
    public Every {
      if (period.compareTo(MIN) < 0) {
        throw new ConfigurationException(
            "the period of a schedule must be at least " + MIN + ", but is " + period);
      }
    }

    @Override
    public String toString() {
      return "every " + period;
    }
  }

  /**
   * Returns the first due time after the given instant, or null if there is none. Uses this JVM's
   * time zone rules.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the cron expression or time zone is
   *     invalid
   */
  default @Nullable Instant next(Instant after) {
    return next(after, ScheduleOptions.DEFAULT);
  }

  /**
   * Returns the first due time after the given instant, for a schedule with the {@linkplain
   * ScheduleOptions#withStart start} and {@linkplain ScheduleOptions#withEnd end} of the given
   * options. Otherwise like {@link #next(Instant)}.
   */
  default @Nullable Instant next(Instant after, ScheduleOptions options) {
    Instant start = options.start();
    Instant end = options.end();
    Instant from = start != null && after.isBefore(start) ? start.minusMillis(1) : after;
    Instant next =
        switch (this) {
          case Every every -> {
            long periodMs = every.period().toMillis();
            long originMs = start == null ? 0 : start.toEpochMilli();
            long lastMs =
                from.toEpochMilli() - Math.floorMod(from.toEpochMilli() - originMs, periodMs);
            yield lastMs > Long.MAX_VALUE - periodMs
                ? null
                : Instant.ofEpochMilli(lastMs + periodMs);
          }
          case Cron cron -> {
            ZonedDateTime match = cron.parse().next(from.atZone(cron.knownZone()));
            yield match == null ? null : match.toInstant();
          }
        };
    return next == null || end == null || next.isBefore(end) ? next : null;
  }

  /** Returns a timing defined by a cron expression in the given time zone; see {@link Cron}. */
  static ScheduleTiming cron(String expression, ZoneId zone) {
    return new Cron(expression, zone.getId());
  }

  /** Returns a timing with a fixed interval of at least one second; see {@link Every}. */
  static ScheduleTiming every(Duration period) {
    return new Every(period);
  }
}
