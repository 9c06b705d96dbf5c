package io.raftoral.workflow.internal.base;

import io.raftoral.workflow.internal.base.CronField.Unit;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A cron expression in the format of crontab(5): minute, hour, day of month, month and day of week,
 * or a nickname such as {@code @daily}. If both day fields are restricted, a day matches when
 * either field does.
 *
 * <p>Six fields begin with the second, as in Spring and Quartz. Whatever those two read differently
 * is refused, because an expression does not say where it was copied from.
 *
 * <p>Daylight saving changes are handled as in Vixie cron. If the clock jumps forward over matching
 * times, the expression fires once, at the end of the gap. If the clock is set back, a repeated
 * time fires only once. There are two exceptions for frequent schedules: with a star or a step in
 * the minute or hour field, skipped times do not fire, and with a star in the hour field, repeated
 * times fire twice.
 */
public final class CronExpression {
  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *",
          "@monthly", "0 0 1 * *",
          "@weekly", "0 0 * * 0",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@hourly", "0 * * * *");

  /** How far ahead to search. A fifth Monday in February can be forty years from the last one. */
  private static final int MAX_YEARS = 41;

  /** Days of the week that are numbered, or that depend on the day with which a week begins. */
  private static final Pattern AMBIGUOUS_WEEKDAYS =
      Pattern.compile("(^|[,-])[0-9]|(^|,)[^,-]*/|SUN(DAY)?-SUN");

  private static final Pattern ZONE_PREFIX = Pattern.compile("(?:CRON_)?TZ=(\\S*)\\s*(.*)");

  private final boolean hasSeconds;
  private final CronField seconds;
  private final CronField minutes;
  private final CronField hours;
  private final CronField daysOfMonth;
  private final CronField months;
  private final CronField daysOfWeek;

  private CronExpression(String[] parts) {
    hasSeconds = parts.length == 6;
    int first = hasSeconds ? 1 : 0;
    seconds = new CronField(Unit.SECOND, hasSeconds ? parts[0] : "0");
    minutes = new CronField(Unit.MINUTE, parts[first]);
    hours = new CronField(Unit.HOUR, parts[first + 1]);
    daysOfMonth = new CronField(Unit.DAY_OF_MONTH, parts[first + 2]);
    months = new CronField(Unit.MONTH, parts[first + 3]);
    daysOfWeek = new CronField(Unit.DAY_OF_WEEK, parts[first + 4]);
  }

  /**
   * Parses an expression.
   *
   * @throws IllegalArgumentException if the expression is invalid
   */
  public static CronExpression parse(String expression) {
    String text = expression.strip();
    rejectOtherDialects(text);
    String[] parts =
        NICKNAMES
            .getOrDefault(text.toLowerCase(Locale.ROOT), text)
            .toUpperCase(Locale.ROOT)
            // A caller with a Turkish locale turns "fri" into "FRİ".
            .replace('İ', 'I')
            .split("\\s+", -1);
    if (parts.length == 7 || parts.length == 6 && parts[5].matches("[0-9]{4}.*")) {
      throw new IllegalArgumentException(
          "a year is not supported; remove the last field, and give the schedule a start or an end");
    }
    if (parts.length != 5 && parts.length != 6) {
      throw new IllegalArgumentException("it has " + parts.length + " fields, not 5 or 6");
    }
    if (parts.length == 6 && AMBIGUOUS_WEEKDAYS.matcher(parts[5]).find()) {
      throw new IllegalArgumentException(
          "Spring and Quartz number the days of the week differently, so six fields need names"
              + " instead of \""
              + parts[5]
              + "\", such as MON-FRI, MON,WED, MON#1 or FRIL");
    }
    CronExpression parsed = new CronExpression(parts);
    if (parsed.hasSeconds && !parsed.daysOfMonth.isAny() && !parsed.daysOfWeek.isAny()) {
      throw new IllegalArgumentException(
          "six fields cannot restrict both the day of month and the day of week, so write ? for one."
              + " The first Monday of a month is \""
              + String.join(" ", parts[0], parts[1], parts[2], "?", parts[4], "MON#1")
              + "\"");
    }
    return parsed;
  }

  private static void rejectOtherDialects(String text) {
    Matcher zoned = ZONE_PREFIX.matcher(text);
    if (zoned.matches()) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "the time zone is a separate setting, so use the expression \"%s\" and the zone %s",
              zoned.group(2),
              zoned.group(1)));
    }
    String lowerCase = text.toLowerCase(Locale.ROOT);
    if (lowerCase.startsWith("@every")) {
      throw new IllegalArgumentException(
          "an interval is another kind of timing: use ScheduleTiming.every in Java, --every on the"
              + " command line, or everyMs over HTTP");
    }
    if (text.startsWith("@") && !NICKNAMES.containsKey(lowerCase)) {
      throw new IllegalArgumentException(
          "the nicknames are @hourly, @daily, @weekly, @monthly and @yearly");
    }
  }

  /** Returns the first due time after {@code after}, in the same zone, or null if there is none. */
  public @Nullable ZonedDateTime next(ZonedDateTime after) {
    ZonedDateTime nextMatch = nextExistingMatch(after);
    return minutes.hasStarOrStep() || hours.hasStarOrStep()
        ? nextMatch
        : endOfGap(after, nextMatch);
  }

  /**
   * Returns the end of the first daylight saving gap that skips a matching time, or {@code
   * nextMatch} if no such gap precedes it.
   */
  private @Nullable ZonedDateTime endOfGap(ZonedDateTime after, @Nullable ZonedDateTime nextMatch) {
    ZoneRules rules = after.getZone().getRules();
    Instant last = (nextMatch == null ? after.plusYears(MAX_YEARS) : nextMatch).toInstant();
    ZoneOffsetTransition transition = rules.nextTransition(after.toInstant());
    while (transition != null && !transition.getInstant().isAfter(last)) {
      if (transition.isGap() && skipsMatchingTime(transition)) {
        return transition.getInstant().atZone(after.getZone());
      }
      transition = rules.nextTransition(transition.getInstant());
    }
    return nextMatch;
  }

  private boolean skipsMatchingTime(ZoneOffsetTransition gap) {
    LocalDateTime from = gap.getDateTimeBefore();
    LocalDateTime time = from.truncatedTo(ChronoUnit.MINUTES);
    for (time = time.isBefore(from) ? time.plusMinutes(1) : time;
        time.isBefore(gap.getDateTimeAfter());
        time = time.plusMinutes(1)) {
      if (months.has(time.getMonthValue())
          && hasDay(time.toLocalDate())
          && hours.has(time.getHour())
          && minutes.has(time.getMinute())) {
        return true;
      }
    }
    return false;
  }

  /** Returns the first match after {@code after}, ignoring times that a clock change skips. */
  private @Nullable ZonedDateTime nextExistingMatch(ZonedDateTime after) {
    ZoneId zone = after.getZone();
    int lastYear = after.getYear() + MAX_YEARS;
    ZonedDateTime time = after.withNano(0).plusSeconds(1);
    while (time.getYear() <= lastYear) {
      if (!months.has(time.getMonthValue())) {
        time = time.toLocalDate().withDayOfMonth(1).plusMonths(1).atStartOfDay(zone);
      } else if (!hasDay(time.toLocalDate())) {
        time = time.toLocalDate().plusDays(1).atStartOfDay(zone);
      } else if (!hours.has(time.getHour())) {
        // Advance to the next full hour by elapsed time, which also works across a clock change.
        time = time.withSecond(0).plusMinutes(60 - time.getMinute());
      } else if (!minutes.has(time.getMinute()) || !hours.startsWithStar() && isRepeated(time)) {
        time = time.withSecond(0).plusMinutes(1);
      } else if (!seconds.has(time.getSecond())) {
        time = time.plusSeconds(seconds.distanceToMatch(time.getSecond()));
      } else {
        return time;
      }
    }
    return null;
  }

  private boolean hasDay(LocalDate day) {
    boolean month = daysOfMonth.has(day);
    boolean week = daysOfWeek.has(day);
    return daysOfMonth.startsWithStar() || daysOfWeek.startsWithStar()
        ? month && week
        : month || week;
  }

  /** Whether this is the second occurrence of a local time, after the clock was set back. */
  private static boolean isRepeated(ZonedDateTime time) {
    List<ZoneOffset> offsets = time.getZone().getRules().getValidOffsets(time.toLocalDateTime());
    return offsets.size() > 1 && !time.getOffset().equals(offsets.getFirst());
  }
}
