package io.raftoral.workflow;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.jspecify.annotations.Nullable;

/** Defines when a schedule starts runs: by a cron expression or at a fixed interval. */
public sealed interface ScheduleTiming {

  /**
   * A timing defined by a five-field cron expression (minute, hour, day of month, month, day of
   * week) in a time zone.
   *
   * <p>A daily schedule still runs once a day across daylight saving changes: all skipped times
   * produce a single run at the end of the gap, and repeated times count once. Expressions with
   * {@code *} or a step in the minute or hour field do not make up for skipped times. Those with
   * {@code *} in the hour field run in every elapsed hour.
   *
   * @param expression the cron expression, such as {@code 30 6 * * MON-FRI}. At the end of a range,
   *     write Sunday as 7: {@code SAT-7}
   * @param zone a time zone ID that the leader's JVM knows, such as {@code Europe/Paris}
   */
  record Cron(String expression, String zone) implements ScheduleTiming {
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
   * A fixed interval aligned to the Unix epoch (UTC), so an hourly schedule is due on the hour.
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
    return switch (this) {
      case Every every -> {
        long periodMs = every.period().toMillis();
        yield Instant.ofEpochMilli(
            Math.floorDiv(after.toEpochMilli(), periodMs) * periodMs + periodMs);
      }
      case Cron cron -> {
        ZonedDateTime next = CronExpression.of(cron).next(after.atZone(cron.knownZone()));
        yield next == null ? null : next.toInstant();
      }
    };
  }

  /** Returns a timing defined by a cron expression in the given time zone; see {@link Cron}. */
  static ScheduleTiming cron(String expression, ZoneId zone) {
    return new Cron(expression, zone.getId());
  }

  /**
   * Returns a timing with a fixed interval of at least one second, aligned to the Unix epoch (UTC).
   */
  static ScheduleTiming every(Duration period) {
    return new Every(period);
  }
}
